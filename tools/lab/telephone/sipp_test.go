//go:build lab && long && linux

package telephone_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// together runs subtests at once. They mostly wait, so -parallel must not limit them.
func (r rig) together(tests map[string]func(r rig, name string)) {
	var running sync.WaitGroup
	for name, test := range tests {
		running.Go(func() { r.Run(name, func(t *testing.T) { test(r.in(t), name) }) })
	}
	running.Wait()
}

func TestTelephoneSignalling(t *testing.T) {
	r := newRig(t)
	from := r.lab.Clients(carrier)
	n := r.start(r.lab.Node(hub), byAddress("pbx", from[0].Addr()), byAddress("deaf", from[1].Addr()), byAddress("gone", from[2].Addr()))
	offer, timer := sdp(pcma), []string{"Supported: timer", "Session-Expires: 90"}
	// continues runs a call, after whose steps there must be audio.
	continues := func(steps func(room string) string, flags ...string) func(rig, string) {
		return func(r rig, room string) {
			h := r.open(n, room)
			s := r.sipp(from[0], n.host.Addr(), steps(room)+listen+hangUp, append(flags, "-rtp_echo")...)
			s.awaitListening(h, 3*time.Minute)
			s.succeed(20 * time.Second)
		}
	}
	hold := func(room string) string {
		return dial(room, offer) + expect(200) + ack + pause(3*time.Second) + within("INVITE", sdp(pcma, "a=sendonly")) + expect(200, "a=recvonly") + ack +
			pause(2*time.Minute) + within("INVITE", offer) + expect(200, "a=sendrecv") + ack
	}
	r.together(map[string]func(rig, string){
		"hold":        continues(hold),
		"hold-by-tcp": continues(hold, "-t", "t1"),
		"peer-refreshes": continues(func(room string) string {
			refreshed := expect(200, "Session-Expires: 90;refresher=uac")
			return dial(room, offer, timer...) + refreshed + ack + pause(45*time.Second) + within("UPDATE", "", timer...) + refreshed +
				pause(45*time.Second) + within("INVITE", offer, timer...) + refreshed + ack + pause(20*time.Second)
		}),
		"node-refreshes": continues(func(room string) string {
			return dial(room, offer, timer[1]) + expect(200, "refresher=uas") + ack +
				strings.Repeat(await("INVITE", 50*time.Second, offer)+`<recv request="ACK"/>`, 2) + pause(20*time.Second)
		}),
		"large-invite": continues(func(room string) string {
			route := "Record-Route: <sip:[local_ip]:[local_port];lr;state=" + strings.Repeat("x", 350) + ">"
			return dial(room, offer, route, route, route, route) + expect(200) + ack
		}),
		"odd-offer": continues(func(room string) string {
			return dial(room, "v=0\no=- 1 1 IN IP4 [local_ip]\ns=-\nt=0 0\nc=IN IP4 [media_ip]\n"+pcma+"\nm=image 7000 udptl t38") + expect(200, "m=image 0 udptl t38") + ack
		}),
		"no-offer": continues(func(room string) string { return dial(room, "") + expect(200, "m=audio") + within("ACK", offer) }),
		"precondition": func(r rig, room string) {
			r.sipp(from[0], n.host.Addr(), dial(room, offer, "Require: precondition")+expect(420, "Unsupported: precondition")).succeed(10 * time.Second)
		},
		"new-port": func(r rig, room string) {
			socket, err := from[0].ListenPacket(":7100")
			r.must(err)
			r.Cleanup(func() { _ = socket.Close() })
			var echoed atomic.Int32
			go func() {
				for buffer := make([]byte, 1500); ; echoed.Add(1) {
					size, sender, err := socket.ReadFrom(buffer)
					if err != nil {
						return
					}
					_, _ = socket.WriteTo(buffer[:size], sender)
				}
			}()
			continues(func(room string) string {
				return dial(room, offer) + expect(200) + ack + pause(3*time.Second) + within("INVITE", strings.Replace(offer, "[media_port]", "7100", 1)) + expect(200) + ack
			})(r, room)
			if echoed.Load() < 450 {
				r.Errorf("%d packets have come to the new port in ten seconds", echoed.Load())
			}
		},
		"missing-ack": func(r rig, room string) {
			start := time.Now()
			r.sipp(from[1], n.host.Addr(), dial(room, offer)+expect(200)+await("BYE", 40*time.Second, "")).succeed(41 * time.Second)
			r.must(n.has(`atoll_sip_active_calls{trunk="deaf"}`, 0)())
			r.Logf("RESULT released after %v", time.Since(start).Round(100*time.Millisecond))
			r.must(n.reports("no audio arrived in 1 of the last 1 calls of trunk deaf")())
		},
		"vanished-caller": func(r rig, room string) {
			h := r.open(n, room)
			s := r.sipp(from[2], n.host.Addr(), dial(room, offer)+expect(200)+ack+listen+hangUp, "-rtp_echo")
			s.awaitListening(h, 20*time.Second)
			s.Kill()
			start := time.Now()
			time.Sleep(55 * time.Second)
			r.must(n.has(`atoll_sip_active_calls{trunk="gone"}`, 1)())
			r.eventually(70*time.Second-time.Since(start), n.has(`atoll_sip_active_calls{trunk="gone"}`, 0))
			r.Logf("RESULT released after %v", time.Since(start).Round(100*time.Millisecond))
		},
		"unlisted-source": func(r rig, room string) {
			h := r.open(n, room)
			socket, err := from[3].ListenPacket(":7100")
			r.must(err)
			defer socket.Close()
			// Any message would be unexpected, and fail the call.
			scenario := strings.Replace(dial(room, strings.Replace(offer, "[media_port]", "7100", 1)), ` retrans="500"`, "", 1) + pause(5*time.Second)
			r.sipp(from[3], n.host.Addr(), scenario).succeed(20 * time.Second)
			r.must(socket.SetReadDeadline(time.Now().Add(time.Second)))
			if size, _, _ := socket.ReadFrom(make([]byte, 1500)); size > 0 || h.countCallers() > 0 {
				r.Errorf("%d bytes of audio, %d callers", size, h.countCallers())
			}
			r.must(n.has(`atoll_sip_dropped_total{reason="unlisted"}`, 1)())
		},
	})
}

// keysCapture returns a pcap file with keys as RFC 4733 has them, but without the marker bit.
func keysCapture(keys string) []byte {
	var file bytes.Buffer
	put := func(order binary.ByteOrder, fields ...any) {
		for _, field := range fields {
			_ = binary.Write(&file, order, field)
		}
	}
	put(binary.LittleEndian, uint32(0xa1b2c3d4), uint16(2), uint16(4), uint64(0), uint32(65535), uint32(1))
	for i, key := range keys {
		for k := range 6 {
			step := min(k, 3)
			event := []byte{byte(strings.IndexRune("0123456789*#", key)), byte(step/3<<7 | 10), 0, 0}
			binary.BigEndian.PutUint16(event[2:], uint16(160*(step+1)))
			packet, _ := (&rtp.Packet{Header: rtp.Header{Version: 2, PayloadType: 101, SSRC: 1, SequenceNumber: uint16(6*i + k), Timestamp: uint32(1200 * i)}, Payload: event}).Marshal()
			at := time.Duration(150*i+20*step) * time.Millisecond
			put(binary.LittleEndian, uint32(at/time.Second), uint32(at%time.Second/time.Microsecond), uint32(42+len(packet)), uint32(42+len(packet)))
			put(binary.BigEndian, [12]byte{}, uint16(0x0800), uint16(0x4500), uint16(28+len(packet)), uint32(0), uint16(64<<8|17), [10]byte{}) // Ethernet and IP
			put(binary.BigEndian, uint32(0), uint16(8+len(packet)), uint16(0), packet)
		}
	}
	return file.Bytes()
}

func TestTelephoneHundredPINs(t *testing.T) {
	r := newRig(t)
	from := r.lab.Client(carrier)
	n := r.start(r.lab.Node(hub), byAddress("pbx", from.Addr()))
	r.must(r.lab.ChangeBoth(hub, carrier, func(i *wan.Impairment) { i.Loss = 0.05 }))
	var hosts []*host
	var runs []sipp
	for i := 0; len(hosts) < 10; i++ {
		room := fmt.Sprint("room", i)
		pin, repeats := r.pin(n, room), false
		for k := range len(pin) - 1 {
			repeats = repeats || pin[k] == pin[k+1]
		}
		if !repeats {
			continue
		}
		hosts = append(hosts, r.open(n, room))
		press := fmt.Sprintf(`<nop><action><exec play_pcap_audio="%s"/></action></nop>`, r.write(r.lab.Folder("keys"), room, keysCapture(pin+"#")))
		runs = append(runs, r.sipp(from, n.host.Addr(), invite(sdp(pcma))+expect(200)+ack+press+pause(5*time.Second)+hangUp, "-m", "10", "-l", "1"))
	}
	entered := 0
	for i, run := range runs {
		run.succeed(2 * time.Minute)
		entered += hosts[i].countCallers()
	}
	received := n.metric(`atoll_sip_rtp_packets_total{kind="received",trunk="pbx"}`)
	r.Logf("RESULT %d of 100 callers entered; %.1f %% of their packets were lost", entered, 100-received/(11*6))
	if entered != 100 || received > 0.97*100*11*6 {
		r.Fail()
	}
}

func TestTelephoneThousandCalls(t *testing.T) {
	r := newRig(t)
	from := r.lab.Client(carrier)
	n := r.start(r.lab.Node(hub), byAddress("pbx", from.Addr()))
	h := r.open(n, "busy")
	rest := expect(200) + ack + pause(300*time.Millisecond) + hangUp
	r.sipp(from, n.host.Addr(), dial("busy", sdp(pcma))+rest, "-rtp_echo").succeed(10 * time.Second)
	time.Sleep(6 * time.Second)
	goroutines, files := n.metric("go_goroutines"), n.metric("process_open_fds")

	inMeeting := r.sipp(from, n.host.Addr(), dial("busy", sdp(pcma))+rest, "-rtp_echo", "-m", "500", "-r", "10", "-l", "20")
	byTCP := r.sipp(from, n.host.Addr(), invite(sdp(pcma))+rest, "-rtp_echo", "-m", "500", "-r", "10", "-l", "20", "-t", "tn", "-max_socket", "100")
	inMeeting.succeed(3 * time.Minute)
	byTCP.succeed(time.Minute)
	r.must(n.has(`atoll_sip_calls_total{outcome="answered",trunk="pbx"}`, 1001)())
	took := r.eventually(40*time.Second, func() error {
		if g, f := n.metric("go_goroutines"), n.metric("process_open_fds"); g > goroutines || f > files {
			return fmt.Errorf("%v goroutines and %v files, before the calls %v and %v", g, f, goroutines, files)
		}
		return nil
	})
	r.Logf("RESULT back at %v goroutines and %v files after %v; %d callers had entered the meeting", goroutines, files, took, h.countCallers())
}

func TestTelephoneIsOffWithoutATrunk(t *testing.T) {
	r := newRig(t)
	n := r.start(r.lab.Node(hub))
	sockets, err := n.host.Run(t.Context(), "ss", "-Hlntu")
	if err != nil || !strings.Contains(sockets, ":8080 ") || strings.Contains(sockets, ":506") || strings.Contains(n.get(admin+"/metrics"), "atoll_sip_") {
		t.Errorf("%v\n%s", err, sockets)
	}
}
