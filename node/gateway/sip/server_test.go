package sip

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/gateway/sip/transport"
	"github.com/atoll-mesh/atoll/node/readiness"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/siptest"
)

func TestUnlistedSourceGetsNothing(t *testing.T) {
	run(t, func(r *rig) {
		stranger := r.network.Host("203.0.113.9")
		call := r.peerAt(stranger).NewCall(siptest.Invite{})
		r.want(call.Request("INVITE", call.SDP()), 0)
		if packets := r.network.Stats(r.host, stranger); packets != (simnet.Stats{}) {
			r.Errorf("the node sent %+v", packets)
		}
		if n, _ := io.Copy(io.Discard, r.dialTCP(stranger, "5060")); n != 0 {
			r.Errorf("%d bytes over TCP", n)
		}
		if status := r.server.Status(); status.Unlisted < 2 || status.LastUnlisted != stranger.Addr() || len(r.calls) > 0 {
			r.Errorf("%+v", status)
		}
	})
}

func TestAnotherTrunkCannotTouchACall(t *testing.T) {
	run(t, func(r *rig) {
		r.restart(nil, byAddress, config.Trunk{Name: "other", Networks: []netip.Prefix{netip.MustParsePrefix("203.0.113.9/32")}})
		call, a := r.dial(r.peer(), siptest.Invite{})
		other := r.peerAt(r.network.Host("203.0.113.9"))
		other.Send(call.NewRequest("BYE", ""))
		r.want(receive(r, other.Inbox, time.Second, "a response"), 481)
		r.wantAudio(call, a)
	})
}

func TestPortsAreOpenOnlyWithATrunk(t *testing.T) {
	run(t, func(r *rig) {
		isOpen := func() bool {
			socket, err := r.host.ListenPacket("udp", ":5060")
			if err == nil {
				_ = socket.Close()
			}
			return err != nil
		}
		configure := func(trunks ...config.Trunk) {
			if err := r.server.Configure(trunks); err != nil || isOpen() != (trunks != nil) || (r.server.Status() != nil) != (trunks != nil) {
				r.Fatalf("with %d trunks: open: %v, %v", len(trunks), isOpen(), err)
			}
		}
		call, a := r.dial(r.peer(), siptest.Invite{})
		edited := byAddress
		edited.Language = "de"
		configure(edited)
		r.wantAudio(call, a)
		configure()
		receive(r, call.Ended(), time.Second, "BYE")

		taken, _ := r.host.Listen("tcp", ":5061")
		if err := r.server.Configure([]config.Trunk{byAddress}); err == nil || r.server.Status().Error == "" || isOpen() {
			r.Errorf("with a port in use: %v, %+v", err, r.server.Status())
		}
		_ = taken.Close()
		configure(byAddress)
		r.wantAudio(r.dial(r.peer(), siptest.Invite{}))
	})
}

func TestFullOrDrainingNodeAnswers503(t *testing.T) {
	run(t, func(r *rig) {
		peer := r.peer()
		var call *siptest.Call
		for range 4 {
			call, _ = r.dial(peer, siptest.Invite{})
		}
		fifth := peer.NewCall(siptest.Invite{})
		r.want(fifth.Invite(fifth.SDP()), 503)
		call.HangUp()
		synctest.Wait()
		r.server.Drain(true)
		r.want(fifth.Invite(fifth.SDP()), 503)
		r.want(fifth.Request("OPTIONS", ""), 503)
		r.server.Drain(false)
		call, a := r.dial(peer, siptest.Invite{})
		r.server.Drain(true)
		r.wantAudio(call, a)
		if status := r.trunkStatus(); status.Busy != 1 || status.Calls != 4 {
			r.Errorf("%+v", status)
		}
	})
}

func TestBadInputEndsNoOtherCall(t *testing.T) {
	run(t, func(r *rig) {
		for _, peer := range []*siptest.Peer{r.peer(), r.streamPeer()} {
			call, a := r.dial(peer, siptest.Invite{})
			before := r.server.Status().Malformed
			other := peer.NewCall(siptest.Invite{})
			r.want(other.Request("INVITE", other.SDP(), "Max-Forwards: many"), 400)
			peer.Send(other.NewRequest("INVITE", other.SDP(), "Subject: "+strings.Repeat("x", transport.MaxMessage)))
			peer.Send(other.NewRequest("INVITE", other.SDP()+strings.Repeat("a=x\r\n", transport.MaxMessage/5)))
			peer.SendText("INVITE sip:100@node SIP/2.0\r\nVia: SIP/2.0/UDP x\r\n\r\n")
			peer.SendText("\x00\xff nonsense\r\n\r\n")
			planted := peer.Dial(siptest.Invite{Headers: []string{"X-Panic: 1"}})
			receive(r, planted.Ended(), time.Second, "BYE after the panic")
			r.wantAudio(call, a)
			r.want(call.HangUp(), 200)
			if dropped := r.server.Status().Malformed - before; dropped != 5 || len(r.calls) > 0 {
				r.Errorf("%d messages counted as malformed, %d calls", dropped, len(r.calls))
			}
		}
	})
}

func TestConnectionsAreLimited(t *testing.T) {
	run(t, func(r *rig) {
		for range transport.MaxConnections / 4 {
			r.dialTCP(r.trunk, "5060")
		}
		synctest.Wait()
		_, _ = io.Copy(io.Discard, r.dialTCP(r.trunk, "5060")) // returns when the node closes it
		if status := r.server.Status(); status.Overload != 1 {
			r.Errorf("%+v", status)
		}
		neighbour, pong := r.dialTCP(r.network.Host("192.0.2.2"), "5060"), make([]byte, 4)
		_, _ = neighbour.Write([]byte("\r\n\r\nINVITE sip:"))
		if n, _ := neighbour.Read(pong); string(pong[:n]) != "\r\n" {
			r.Errorf("the pong is %q", pong[:n])
		}
		start := time.Now()
		if _, _ = io.Copy(io.Discard, neighbour); time.Since(start) != 10*time.Second {
			r.Errorf("half a message held its connection for %v", time.Since(start))
		}
	})
}

func TestByeOpensANewConnection(t *testing.T) {
	run(t, func(r *rig) {
		conn := r.dialTCP(r.trunk, "5060")
		call, a := r.dial(siptest.NewStreamPeer(r, simnet.Sockets{Host: r.trunk}, conn, "TCP"), siptest.Invite{})
		r.want(call.Invite(call.SDP("inactive")), 200)
		call.Play(nil)
		time.Sleep(time.Second)
		before := r.network.Stats(r.host, r.trunk).Bytes
		if time.Sleep(time.Minute); r.network.Stats(r.host, r.trunk).Bytes == before {
			r.Error("the connection has been idle for a minute")
		}
		_ = conn.Close()
		time.Sleep(6 * time.Minute) // a call on hold outlasts the probe that cannot be sent
		listener, err := r.trunk.Listen("tcp", conn.LocalAddr().String())
		if err != nil || a.Err() != nil {
			r.Fatal(err, a.Err())
		}
		a.HangUp()
		back, _ := listener.Accept()
		peer := siptest.NewStreamPeer(r, simnet.Sockets{Host: r.trunk}, back, "TCP")
		r.want(receive(r, peer.Inbox, time.Second, "BYE"), 0, "BYE sip:caller@")
	})
}

func TestShortCallsLeaveNothing(t *testing.T) {
	run(t, func(r *rig) {
		peer := r.peer()
		for i := range 100 {
			call, a := r.dial(peer, siptest.Invite{})
			if time.Sleep(2 * FrameDuration); i%2 == 0 {
				call.HangUp()
			} else {
				a.HangUp()
			}
			synctest.Wait()
		}
		if status := r.trunkStatus(); status.Calls != 0 || status.Answered != 100 || len(r.server.dialogs) > 0 {
			r.Errorf("%d dialogs; %+v", len(r.server.dialogs), status)
		}
	})
}

func TestAdvertisedAddress(t *testing.T) {
	run(t, func(r *rig) {
		private, public := r.network.Host("10.0.0.1"), netip.MustParseAddr("198.51.100.77")
		trunk := config.Trunk{Name: "both", Networks: append(byAddress.Networks, netip.MustParsePrefix("10.0.0.0/8"))}
		r.start(private, func(o *Options) {
			o.Public = func() []netip.Addr { return []netip.Addr{netip.MustParseAddr("2001:db8::1"), public} }
		}, trunk)
		lan := r.network.Host("10.0.0.2")
		for _, c := range []struct {
			from          *simnet.Host
			dialled, want string
		}{
			{r.trunk, "meet.example.org", "198.51.100.77:5060"},
			{r.trunk, "203.0.113.1:7000", "198.51.100.77:5060"},
			{lan, "meet.example.org", "10.0.0.1:5060"},
			{lan, "198.51.100.77:5080", "198.51.100.77:5080"},
		} {
			call := siptest.NewPeer(r, simnet.Sockets{Host: c.from}, c.from.Addr().String()+":0", netip.AddrPortFrom(private.Addr(), 5060)).NewCall(siptest.Invite{})
			invite := call.NewRequest("INVITE", call.SDP())
			invite.Start = "INVITE sip:100@" + c.dialled + " SIP/2.0"
			host, _, _ := strings.Cut(c.want, ":")
			r.want(call.Do(invite), 200, "Contact: <sip:"+c.want+">", "c=IN IP4 "+host+"\r")
		}
	})
}

func TestMediaPortsAreEvenAndTakenInTurn(t *testing.T) {
	run(t, func(r *rig) {
		r.restart(func(o *Options) {
			o.Ports.Media, o.Handle = config.PortRange{First: 20001, Last: 20006}, func(*Call) {}
		}, byAddress)
		_, _ = r.host.ListenPacket("udp", ":20004")
		for _, port := range []string{"20002", "20006", "20002"} {
			call := r.peer().NewCall(siptest.Invite{})
			call.AnswerWith(func(siptest.Message) siptest.Message { return siptest.Message{} })
			r.want(call.Invite(call.SDP()), 200, "m=audio "+port)
			receive(r, call.Ended(), time.Second, "BYE when the handler returns")
		}
		equal(r, "malformed", r.server.Status().Malformed, 0)
	})
}

func TestEachCallHasItsOwnKey(t *testing.T) {
	run(t, func(r *rig) {
		key := func() string {
			call := r.peer().NewCall(siptest.Invite{})
			_, rest, _ := strings.Cut(call.Invite(call.SDP("crypto:1 AES_CM_128_HMAC_SHA1_80 inline:"+strings.Repeat("A", 40))).Body, "inline:")
			return rest[:40]
		}
		first := key()
		equal(r, "the keys are the same", key() == first, false)
	})
}

func TestCallNeedsAContactAndOneOf4096Dialogs(t *testing.T) {
	run(t, func(r *rig) {
		call := r.peer().NewCall(siptest.Invite{})
		invite := call.NewRequest("INVITE", call.SDP())
		invite.Headers = invite.Headers[:6]
		r.want(call.Do(invite), 400, "Missing Contact")
		filler := &dialog{trunk: &trunk{}, call: &Call{life: r.Context()}}
		r.server.mu.Lock()
		for i := range 4095 {
			r.server.dialogs[strconv.Itoa(i)] = filler
		}
		r.server.mu.Unlock()
		r.dial(r.peer(), siptest.Invite{})
		r.want(call.Invite(call.SDP()), 503)
	})
}

func TestCloseWaitsTwoSecondsForResponsesAndForAllHandlers(t *testing.T) {
	for _, handler := range []time.Duration{time.Second, 3 * time.Second} {
		bubble(t, func(r *rig) {
			r.restart(func(o *Options) { o.Handle = func(*Call) { time.Sleep(handler) } }, byAddress)
			r.peer().Dial(siptest.Invite{}).Vanish()
			synctest.Wait()
			start, peer := time.Now(), r.peer()
			late := peer.NewCall(siptest.Invite{})
			time.AfterFunc(time.Second, func() { peer.Send(late.NewRequest("INVITE", late.SDP())) })
			_ = r.server.Close()
			equal(r, "time to close", time.Since(start), max(handler, 2*time.Second))
			r.want(receive(r, late.Responses(), time.Second, "a response"), 503)
			_, err := r.host.ListenPacket("udp", ":20002")
			equal(r, "binding the refused call's port", err, nil)
			_ = r.server.Configure([]config.Trunk{byAddress})
			equal(r, "port after Close", r.server.Port("udp"), 0)
		})
	}
}

func TestCloseEndsWithTheLastResponse(t *testing.T) {
	run(t, func(r *rig) {
		r.dial(r.peer(), siptest.Invite{})
		start := time.Now()
		_ = r.server.Close()
		equal(r, "time to close", time.Since(start), 0)
	})
}

func TestServerDefaultsToTheMachinesNetwork(t *testing.T) {
	opts := NewServer(Options{}).opts
	equal[any](t, "network", opts.Network, member.Sockets{})
	equal[any](t, "resolver", opts.Resolver, net.DefaultResolver)
}

func TestPortsCanBeOff(t *testing.T) {
	run(t, func(r *rig) {
		for _, want := range [][2]uint16{{5060, 0}, {0, 5061}, {0, 0}} {
			r.restart(func(o *Options) { o.Ports.Listen.Off, o.Ports.TLS.Off = want[0] == 0, want[1] == 0 }, byAddress)
			equal(r, "ports", [2]uint16{r.server.Port("udp"), r.server.Port("tls")}, want)
		}
		equal(r, "status without ports", r.server.Status(), nil)
		equal(r, "status without a server", (*Server)(nil).Status(), nil)
	})
}

func TestClosedGateAnswers503(t *testing.T) {
	run(t, func(r *rig) {
		gate, peer := readiness.NewGate(), r.peer()
		gate.Set("test", errors.New("closed"))
		r.server.mu.Lock()
		r.server.opts.Gate = gate
		r.server.mu.Unlock()
		refused := peer.NewCall(siptest.Invite{})
		r.want(refused.Invite(refused.SDP()), 503)
		gate.Set("test", nil)
		r.wantAudio(r.dial(peer, siptest.Invite{}))
	})
}
