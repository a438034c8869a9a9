package sip

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pion/rtp"
	"github.com/pion/srtp/v3"

	"github.com/atoll-mesh/atoll/node/gateway/sip/codec"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/siptest"
)

func TestEveryCodecCarriesAudioBothWays(t *testing.T) {
	run(t, func(r *rig) {
		for _, peer := range []*siptest.Peer{r.peer(), r.streamPeer()} {
			for _, c := range []codec.Codec{codec.PCMA, codec.PCMU, codec.G722} {
				call, a := r.dial(peer, siptest.Invite{Codec: c})
				r.wantAudio(call, a)
				if stats := a.Stats(); stats.Codec != string(c) || a.SampleRate != c.SampleRate() || stats.Received < 30 || stats.Sent < 30 || stats.Lost != 0 {
					r.Errorf("%s: %d Hz, %+v", c, a.SampleRate, stats)
				}
				r.want(call.HangUp(), 200)
				r.wantEnd(a, ErrHungUp, 0, time.Second)
			}
		}
		if status := r.trunkStatus(); status.Calls != 0 || status.Answered != 6 || status.WithoutAudio != 0 {
			r.Errorf("%+v", status)
		}
	})
}

func TestCallOverTLS(t *testing.T) {
	run(t, func(r *rig) {
		certificate, roots := newCertificate("node.example.org"), x509.NewCertPool()
		roots.AddCert(certificate.Certificate)
		r.restart(func(o *Options) {
			o.Certificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return new(certificate.TLS()), nil }
		}, byAddress)
		conn := tls.Client(r.dialTCP(r.trunk, "5061"), &tls.Config{ServerName: "node.example.org", RootCAs: roots})
		if err := conn.Handshake(); err != nil {
			r.Fatal(err)
		}
		call := siptest.NewStreamPeer(r, simnet.Sockets{Host: r.trunk}, conn, "TLS").NewCall(siptest.Invite{})
		r.want(call.Invite(call.SDP()), 200, "Contact: <sip:198.51.100.1:5061;transport=tls>")
		a := r.answered()
		r.wantAudio(call, a)
		a.HangUp()
		receive(r, call.Ended(), time.Second, "BYE")
	})
}

func TestCallerIsText(t *testing.T) {
	run(t, func(r *rig) {
		peer := r.peer()
		for _, c := range []struct {
			invite       siptest.Invite
			number, name string
		}{
			{siptest.Invite{Number: "+49-30-(12)34;cpc=ordinary", Name: `Ann \"A\" <b>`}, "+49301234", `Ann "A" <b>`},
			{siptest.Invite{Number: "%2B4930", Name: "a\x1b[2J\u202eb\n\xffc"}, "+4930", "a[2Jb c"},
			{siptest.Invite{Number: "ann", Name: strings.Repeat("ä", 99)}, "", strings.Repeat("ä", 64)},
			{siptest.Invite{Number: strings.Repeat("1", 24), Headers: []string{"Privacy: none"}}, strings.Repeat("1", 24), ""},
			{siptest.Invite{Number: strings.Repeat("1", 25)}, "", ""},
			{siptest.Invite{Name: "Ann", Headers: []string{"Privacy: user;critical"}}, "", ""},
			{siptest.Invite{Name: "Ann", Headers: []string{"Privacy: header"}}, "", ""},
			{siptest.Invite{Number: "Anonymous", Name: "Anonymous"}, "", ""},
			{siptest.Invite{Number: "4930", Name: "Ann", Headers: []string{"Privacy: critical; ID", "P-Asserted-Identity: <tel:+4930>"}}, "", ""},
		} {
			call, a := r.dial(peer, c.invite)
			if a.Number != c.number || a.Name != c.name || a.Called != "100" || a.Header("max-forwards") != "70" {
				r.Errorf("%+v is %q, %q", c.invite, a.Number, a.Name)
			}
			call.HangUp()
		}
	})
}

func TestHundredPINsWithLoss(t *testing.T) {
	run(t, func(r *rig) {
		r.network.Connect(r.host, r.trunk, simnet.Link{Delay: 10 * time.Millisecond, Jitter: 40 * time.Millisecond, Reorder: true})
		call, a := r.dial(r.peer(), siptest.Invite{})
		random, loss := rand.New(rand.NewPCG(1, 1)), rand.New(rand.NewPCG(2, 2))
		call.Lose(func() bool { return loss.Float64() < 0.05 })
		for range 100 {
			pin := ""
			for len(pin) < 10 {
				pin += strings.Repeat(fmt.Sprint(random.IntN(10)), 1+random.IntN(3))
			}
			pin = pin[:10] + "#"
			call.Press(pin)
			if _, keys := a.take(); keys != pin {
				r.Fatalf("%s arrived as %s", pin, keys)
			}
		}
		if stats := a.Stats(); stats.Lost < stats.Received/30 {
			r.Errorf("too little was lost: %+v", stats)
		}
	})
}

func TestKeysByInfo(t *testing.T) {
	run(t, func(r *rig) {
		peer := r.peer()
		call, a := r.dial(peer, siptest.Invite{})
		again := call.NewRequest("INFO", "Signal=1\r\nDuration=160\r\n", "Content-Type: application/dtmf-relay")
		r.want(call.Do(again), 200)
		r.want(call.Do(again), 200)
		r.want(call.Request("INFO", "Signal=1", "Content-Type: application/dtmf-relay"), 200)
		r.want(call.Request("INFO", "11", "Content-Type: application/dtmf"), 200)
		r.want(call.Request("INFO", "7", "Content-Type: text/plain"), 200)
		if _, keys := a.take(); keys != "11#" {
			r.Errorf("keys %q", keys)
		}
	})
}

func TestHoldKeepsMusicOutAndTheCallUp(t *testing.T) {
	run(t, func(r *rig) {
		call, a := r.dial(r.peer(), siptest.Invite{})
		for offer, answer := range map[string]string{
			call.SDP("sendonly"): "a=recvonly", call.SDP("inactive"): "a=inactive",
			strings.Replace(call.SDP(), "c=IN IP4 192.0.2.1", "c=IN IP4 0.0.0.0", 1): "a=recvonly",
		} {
			r.want(call.Invite(offer), 200, answer)
			if atCaller, atNode := r.levels(call, a); atCaller > -120 || atNode > -120 || !a.OnHold() {
				r.Errorf("on hold: %v, and the levels are %.0f and %.0f dB", a.OnHold(), atCaller, atNode)
			}
			call.Play(nil)
			time.Sleep(2 * time.Minute)
			r.want(call.Invite(call.SDP()), 200, "a=sendrecv")
			r.wantAudio(call, a)
		}
		if len(call.Requests) > 0 {
			r.Errorf("the node sent %s", <-call.Requests)
		}
	})
}

func TestAudioFollowsANewPortAndCodec(t *testing.T) {
	for _, first := range []codec.Codec{codec.G722, codec.PCMU} {
		t.Run(string(first), func(t *testing.T) {
			run(t, func(r *rig) {
				call, a := r.dial(r.peer(), siptest.Invite{Codec: first})
				r.wantAudio(call, a)
				call.Play(nil)
				call.Move()
				r.want(call.Request("UPDATE", call.SDP()), 200)
				since := time.Now()
				time.Sleep(200 * time.Millisecond)
				if len(call.Heard(since)) == 0 {
					r.Error("nothing comes to the new port before it sends")
				}
				other := map[codec.Codec]string{codec.G722: "8", codec.PCMU: "9"}[first]
				r.want(call.Invite(regexp.MustCompile(`AVP \d`).ReplaceAllString(call.SDP(), "AVP "+other)), 200, "AVP "+other+" 101")
				r.wantAudio(call, a)
			})
		})
	}
}

func TestAudioStaysAtTheNewPortWhileTheOldOneSends(t *testing.T) {
	run(t, func(r *rig) {
		call, a := r.dial(r.peer(), siptest.Invite{})
		r.wantAudio(call, a)
		for _, port := range []string{"9000", "9002"} {
			r.want(call.Invite(regexp.MustCompile(`audio \d+`).ReplaceAllString(call.SDP(), "audio "+port)), 200)
			time.Sleep(2 * time.Second)
			if atOldPort, atNode := r.levels(call, a); atOldPort > -120 || atNode < -1 {
				r.Errorf("%.0f dB at the old port, %.0f dB at the node", atOldPort, atNode)
			}
		}
	})
}

func TestTrunkWithoutKeysIsReported(t *testing.T) {
	run(t, func(r *rig) {
		peer := r.peer()
		for _, byInfo := range []bool{false, true} {
			call := peer.NewCall(siptest.Invite{})
			r.want(call.Invite(strings.Replace(call.SDP(), "AVP 8 101", "AVP 8", 1)), 200, "!telephone-event")
			if time.Sleep(minJudged); byInfo {
				r.want(call.Request("INFO", "1", "Content-Type: application/dtmf"), 200)
			}
			if call.HangUp(); r.trunkStatus().LacksKeys == byInfo {
				r.Errorf("with INFO: %v; %+v", byInfo, r.trunkStatus())
			}
		}
	})
}

func TestInviteWithoutOffer(t *testing.T) {
	run(t, func(r *rig) {
		peer := r.peer()
		call := peer.NewCall(siptest.Invite{Codec: codec.PCMU})
		r.want(call.Request("INVITE", ""), 200, "RTP/AVP 9 8 0 101")
		r.want(call.Request("UPDATE", call.SDP()), 500, "Retry-After")
		ack := call.NewRequest("ACK", call.SDP())
		ack.Headers[4] = "CSeq: 1 ACK"
		peer.Send(ack)
		a := r.answered()
		r.wantAudio(call, a)

		r.want(call.Invite(call.SDP("inactive")), 200)
		r.want(call.Request("INVITE", ""), 200, "RTP/AVP 0 9 8 101", "a=sendrecv")
		peer.Send(call.NewRequest("ACK", call.SDP()))
		r.wantAudio(call, a)

		mute := peer.NewCall(siptest.Invite{})
		r.want(mute.Invite(""), 200)
		receive(r, mute.Ended(), time.Second, "BYE after an ACK without an answer")
	})
}

func TestFaxIsDeclinedAndTheCallGoesOn(t *testing.T) {
	run(t, func(r *rig) {
		call, a := r.dial(r.peer(), siptest.Invite{})
		r.want(call.Invite("v=0\r\nc=IN IP4 192.0.2.1\r\nm=image 4000 udptl t38\r\n"), 488, "Warning: 399")
		r.want(call.Request("REFER", "", "Refer-To: <sip:900@example.net>"), 405)
		r.wantAudio(call, a)
	})
}

func TestLargeInvites(t *testing.T) {
	run(t, func(r *rig) {
		call := r.peer().NewCall(siptest.Invite{})
		var headers []string
		for i := range 4 {
			headers = append(headers, fmt.Sprintf("Record-Route: <sip:proxy%d.example.net;lr;state=%s>", i, strings.Repeat("x", 400)))
		}
		body := "--b\r\nContent-Type: application/isup\r\n\r\n\x01\x00\r\n--b\r\nContent-Type: application/sdp\r\n\r\n" + call.SDP() + "\r\n--b--\r\n"
		r.want(call.Invite(body, append(headers, "Content-Type: multipart/mixed;boundary=b")...), 200, headers...)
		a := r.answered()
		r.wantAudio(call, a)
		a.HangUp()
		bye := receive(r, call.Requests, time.Second, "BYE")
		if routes := bye.All("Route"); len(routes) != 4 || !strings.HasPrefix(bye.Start, "BYE sip:caller@192.0.2.1:") || !strings.Contains(routes[0], "proxy0") {
			r.Errorf("got\n%s", bye)
		}
	})
}

func TestRefusals(t *testing.T) {
	run(t, func(r *rig) {
		peer := r.peer()
		call := func() *siptest.Call { return peer.NewCall(siptest.Invite{}) }
		offer := call().SDP()
		r.want(call().Invite(offer, "Require: timer, precondition"), 420, "Unsupported: precondition\r")
		r.want(call().Invite(offer, "Supported: timer", "Session-Expires: 60"), 422, "Min-SE: 90")
		r.want(call().Invite("nonsense"), 400)
		r.want(call().Invite(strings.Replace(offer, "AVP 8", "AVP 18", 1)), 488)
		r.want(call().Request("REGISTER", ""), 405, "Allow: INVITE")
		r.want(call().Request("BYE", ""), 481)
		r.want(call().Request("CANCEL", ""), 481)
		r.want(call().Request("OPTIONS", ""), 200)
		if status := r.trunkStatus(); status.Incompatible != 3 || !strings.Contains(status.Incompatibility, "PCMA") || status.Calls != 0 || len(r.calls) > 0 {
			r.Errorf("%+v", status)
		}
	})
}

func TestSRTP(t *testing.T) {
	run(t, func(r *rig) {
		trunk := byAddress
		trunk.SRTP = true
		r.restart(nil, trunk)
		call := r.peer().NewCall(siptest.Invite{})
		call.Play(nil)
		r.want(call.Invite(call.SDP()), 488)

		// The audio comes from outside the trunk's networks, which only its key can justify.
		socket, err := r.network.Host("203.0.113.9").ListenPacket("udp", ":4000")
		if err != nil {
			r.Fatal(err)
		}
		context := func(secret []byte) *srtp.Context {
			c, err := srtp.CreateContext(secret[:16], secret[16:], srtp.ProtectionProfileAes128CmHmacSha1_80)
			if err != nil {
				r.Fatal(err)
			}
			return c
		}
		secret := []byte("a master key with salt, 30 B..")
		answer := call.Invite(strings.Replace(call.SDP("crypto:7 AES_CM_128_HMAC_SHA1_80 inline:"+base64.StdEncoding.EncodeToString(secret)), "AVP", "SAVP", 1))
		r.want(answer, 200, "RTP/SAVP", "a=crypto:7 ")
		a := r.answered()
		theirs, _ := base64.StdEncoding.DecodeString(regexp.MustCompile(`inline:(\S+)`).FindStringSubmatch(answer.Body)[1])
		send := func(c *srtp.Context, sequence uint16) {
			data, _ := (&rtp.Packet{Header: rtp.Header{Version: 2, PayloadType: 8, SequenceNumber: sequence, Timestamp: 160 * uint32(sequence)}, Payload: make([]byte, 160)}).Marshal()
			if c != nil {
				data, _ = c.EncryptRTP(nil, data, nil)
			}
			_, _ = socket.WriteToUDPAddrPort(data, netip.AddrPortFrom(nodeAddress.Addr(), 20002))
			time.Sleep(FrameDuration)
		}
		send(nil, 1)
		send(context(make([]byte, 30)), 2)
		send(context(secret), 3)
		send(context(secret), 3)
		if pcm, _ := a.take(); len(pcm) != 160 || a.Stats().Received != 1 || !a.Stats().SRTP {
			r.Errorf("%d samples, %+v; want the one packet that is authentic and no replay", len(pcm), a.Stats())
		}
		buffer := make([]byte, 1500)
		_ = socket.SetReadDeadline(time.Now().Add(time.Second))
		n, _, _ := socket.ReadFrom(buffer)
		if plain, err := context(theirs).DecryptRTP(nil, buffer[:n], nil); err != nil || len(plain) != 172 {
			r.Errorf("the node's packet has %d bytes: %v", len(plain), err)
		}
		r.want(call.Invite(call.SDP()), 488)
	})
}

func TestCallerBehindNAT(t *testing.T) {
	run(t, func(r *rig) {
		nat := r.network.NAT("192.0.2.7", simnet.NATConfig{})
		call, a := r.dial(r.peerAt(nat.Host("192.168.1.2")), siptest.Invite{})
		r.wantAudio(call, a)
		for _, inside := range []string{"192.168.1.2", "192.0.2.7"} { // without and with STUN
			offer := func(attributes ...string) string {
				return strings.ReplaceAll(call.SDP(attributes...), "192.168.1.2", inside)
			}
			r.want(call.Invite(regexp.MustCompile(`audio \d+`).ReplaceAllString(offer("sendonly"), "audio 9000")), 200)
			time.Sleep(time.Second)
			r.want(call.Invite(offer()), 200)
			r.wantAudio(call, a)
		}
		a.HangUp()
		receive(r, call.Ended(), time.Second, "BYE through the NAT")
	})
}

func TestStrangersCannotTakeTheAudio(t *testing.T) {
	run(t, func(r *rig) {
		call := r.peer().NewCall(siptest.Invite{})
		call.Play(nil)
		r.want(call.Invite(call.SDP()), 200, "m=audio 20000 ")
		a := r.answered()
		intrude := func(address string) {
			socket, _ := r.network.Host(address).ListenPacket("udp", ":4000")
			data, _ := (&rtp.Packet{Header: rtp.Header{Version: 2, PayloadType: 101, SSRC: 9}, Payload: []byte{1, 0, 0, 0}}).Marshal()
			_, _ = socket.WriteTo(data, &net.UDPAddr{IP: nodeAddress.Addr().AsSlice(), Port: 20000})
			_ = socket.SetReadDeadline(time.Now().Add(200 * time.Millisecond))
			n, _, _ := socket.ReadFrom(make([]byte, 1500))
			if _, keys := a.take(); n > 0 || keys != "" {
				r.Errorf("%s got %d bytes, and pressed %q", address, n, keys)
			}
		}
		intrude("203.0.113.9") // before the caller has sent anything
		r.wantAudio(call, a)
		intrude("192.0.2.200") // another customer of the provider
		r.wantAudio(call, a)
	})
}

func TestAudioIsNotSentIntoTheNodesNetwork(t *testing.T) {
	run(t, func(r *rig) {
		peer := r.peer()
		for _, address := range []string{"127.0.0.1", "224.0.0.1", "192.168.1.10", "198.51.100.1"} {
			call := peer.NewCall(siptest.Invite{})
			call.Play(nil)
			r.want(call.Invite(strings.Replace(call.SDP(), "c=IN IP4 192.0.2.1", "c=IN IP4 "+address, 1)), 200)
			a := r.answered()
			time.Sleep(time.Second)
			synctest.Wait()
			if sent := a.Stats().Sent; sent > 0 {
				r.Errorf("%d packets to %s", sent, address)
			}
			r.wantAudio(call, a)
			call.HangUp()
		}
	})
}
