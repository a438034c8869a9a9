package sip

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	sipgo "github.com/emiago/sipgo/sip"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node/gateway/sip/transport"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/siptest"
)

// scripted returns a call without audio in either direction. All that the node sends goes to the peer's inbox.
func (r *rig) scripted(peer *siptest.Peer, direction string, headers ...string) (*siptest.Call, *answered) {
	r.Helper()
	call := peer.NewCall(siptest.Invite{})
	call.Play(nil)
	r.want(call.Invite(call.SDP(direction), append(headers, "X-Silent: 1")...), 200)
	call.Vanish()
	return call, r.answered()
}

// sendRTP sends packets to a port of the node.
func (r *rig) sendRTP(from *simnet.Host, port int, sequence ...uint16) {
	conn, _ := from.Dial("udp", fmt.Sprint(nodeAddress.Addr(), ":", port))
	for _, n := range sequence {
		data, _ := (&rtp.Packet{Header: rtp.Header{Version: 2, SequenceNumber: n}, Payload: make([]byte, 160)}).Marshal()
		_, _ = conn.Write(data)
	}
	synctest.Wait()
}

func TestRequestsWithinACall(t *testing.T) {
	run(t, func(r *rig) {
		peer := r.peer()
		call, a := r.scripted(peer, "sendrecv")
		for _, c := range []struct {
			method    string
			sequence  int
			old, text string
			status    int
		}{
			{"UPDATE", 1, "", "", 500},
			{"OPTIONS", 5, "", "", 200},
			{"INFO", 2, "Max-Forwards: 70", "Content-Type: application/dtmf", 200},
			{"UPDATE", 5, "", "", 500},
			{"UPDATE", 6, "Max-Forwards: 70", "Require: 100rel", 200},
			{"UPDATE", 7, "Max-Forwards: 70", "Require: precondition", 420},
			{"UPDATE", 8, "Max-Forwards: 70", "Content-Type: application/sdp", 200},
			{"OPTIONS", 9, "Call-ID: ", "Call-ID: other", 481},
			{"BYE", 9, ";tag=", ";tag=other", 481},
			{"INFO", 9, "5060>;tag=", "5060>;x=", 481},
			{"UPDATE", 9, "5060>;tag=", "5060>;x=", 481},
			{"BYE", 3, "", "", 200},
		} {
			request := call.NewRequest(c.method, "")
			request.Headers[4] = fmt.Sprint("CSeq: ", c.sequence, " ", c.method)
			peer.SendText(strings.Replace(request.String(), c.old, c.text, 1))
			r.want(r.next(peer, 0), c.status, "!Session-Expires", "!Content-Type")
			time.Sleep(time.Second)
		}
		peer.Send(call.NewRequest("ACK", ""))
		synctest.Wait()
		equal(r, "further messages and keys", len(peer.Inbox)+len(a.Digits()), 0)
	})
}

func TestHandlerStartsOnceThePeerHasTheAnswer(t *testing.T) {
	run(t, func(r *rig) {
		peer := r.peer()
		call := peer.NewCall(siptest.Invite{})
		r.want(call.Request("INVITE", call.SDP()), 200)
		r.want(call.Request("UPDATE", ""), 200)
		peer.Send(call.NewRequest("ACK", ""))
		synctest.Wait()
		equal(r, "handlers after an ACK with another CSeq", len(r.calls), 0)
		r.want(call.Request("INVITE", ""), 200)
		a := r.answered()
		ack := call.NewRequest("ACK", "")
		r.want(call.Request("UPDATE", ""), 200)
		r.want(call.Invite(""), 500)
		peer.Send(ack)
		peer.Send(ack)
		r.want(call.Request("INVITE", ""), 200)
		peer.Send(call.NewRequest("ACK", "nonsense"))
		receive(r, a.Done(), time.Second, "the end after an unusable answer")
		equal(r, "further handlers", len(r.calls), 0)
	})
}

func TestRequestsGoOnlyToSourcesOfTheTrunk(t *testing.T) {
	run(t, func(r *rig) {
		first, last := r.peer(), r.peer()
		proxy := siptest.NewPeer(r, simnet.Sockets{Host: r.network.Host("192.0.2.2")}, "192.0.2.2:5060", nodeAddress)
		for route, receiver := range map[string]*siptest.Peer{"192.0.2.2": proxy, "192.0.2.1:7": last, "203.0.113.9": last} {
			call, a := r.scripted(first, "sendrecv", "Record-Route: <sip:"+route+";lr>")
			last.Send(call.NewRequest("INFO", ""))
			response := r.next(last, 0)
			a.HangUp()
			bye := r.next(receiver, 0, "CSeq: 1 BYE", "From: "+response.Header("To"))
			equal(r, "length", bye.Header("Content-Length"), "0")
			receiver.Send(bye.Reply(200))
		}
	})
}

func TestClosedConnectionGivesWayOnlyToTheAccountsAtTheSamePeer(t *testing.T) {
	flow := func(over, remote, name string) transport.Flow {
		return transport.Flow{Transport: over, Remote: netip.MustParseAddrPort(remote), ServerName: name}
	}
	for _, c := range []struct{ over, accountOver, account, target, want string }{
		{"tls", "tls", "192.0.2.1:2", "example.net", "192.0.2.1:2 account"},
		{"tls", "tcp", "192.0.2.1:2", "example.net", "192.0.2.1:1 example.net"},
		{"tls", "tls", "192.0.2.2:2", "192.0.2.2", "192.0.2.1:1 via"},
		{"udp", "udp", "192.0.2.1:2", "example.net", "192.0.2.1:1 via"},
	} {
		tr := &trunk{settings: byAddress, flow: flow(c.accountOver, c.account, "account")}
		d := dialog{server: &Server{}, trunk: tr, flow: flow(c.over, "192.0.2.1:1", "via"), target: sipgo.Uri{Host: c.target}}
		equal(t, fmt.Sprint(c), fmt.Sprint(d.nextHop().Remote, " ", d.nextHop().ServerName), c.want)
	}
}

func TestSIPSIsAnsweredWithSIPSOnlyOverTLS(t *testing.T) {
	invite := sipgo.NewRequest(sipgo.INVITE, sipgo.Uri{Scheme: "sips"})
	for over, want := range map[string]string{"tls": "<sips:198.51.100.1:5060;transport=tcp>", "udp": "<sip:198.51.100.1:5060>"} {
		d := dialog{call: &Call{invite: invite, transport: over}, contact: nodeAddress}
		equal(t, over, d.contactHeader().Value(), want)
	}
}

func TestProbeThatCannotConnectEndsASilentCall(t *testing.T) {
	run(t, func(r *rig) {
		conn := r.dialTCP(r.trunk, "5060")
		_, a := r.scripted(siptest.NewStreamPeer(r, simnet.Sockets{Host: r.trunk}, conn, "TCP"), "sendrecv")
		r.sendRTP(r.trunk, 20000, 1)
		_ = conn.Close()
		r.wantEnd(a, ErrNoAudio, 30*time.Second, 41*time.Second)
	})
}

func TestOutcomesOfAProbe(t *testing.T) {
	for _, c := range []struct {
		direction string
		status    int
		silence   time.Duration // before the response
		want      error
	}{
		{"sendrecv", 405, 6 * time.Second, nil},
		{"sendrecv", 481, 5 * time.Second, nil},
		{"sendrecv", 477, 5*time.Second + 1, ErrNoAudio},
		{"sendrecv", 503, 6 * time.Second, ErrNoAudio},
		{"inactive", 503, 6 * time.Second, nil},
		{"inactive", 408, 6 * time.Second, ErrNoAudio},
		{"inactive", 481, 6 * time.Second, ErrNoAudio},
		{"inactive", 200, 33 * time.Second, ErrNoAudio},
	} {
		bubble(t, func(r *rig) {
			peer := r.peer()
			_, a := r.scripted(peer, c.direction)
			r.sendRTP(r.trunk, 20000, 1)
			probe := r.next(peer, map[string]time.Duration{"sendrecv": 30 * time.Second, "inactive": 300250 * time.Millisecond}[c.direction], "OPTIONS")
			r.sendRTP(r.trunk, 20000, 2)
			time.Sleep(c.silence)
			peer.Send(probe.Reply(c.status))
			synctest.Wait()
			equal(r, fmt.Sprint(c), a.Err(), c.want)
		})
	}
}

func TestRefreshFollowsTheResponses(t *testing.T) {
	run(t, func(r *rig) {
		peer := r.peer()
		call, a := r.scripted(peer, "inactive", "Session-Expires: 100", "Allow: UPDATE")
		peer.Send(r.next(peer, 50*time.Second, "UPDATE sip:", "!Min-SE").Reply(200, "Contact: <sip:moved@192.0.2.1>"))
		peer.Send(r.next(peer, 50*time.Second, "UPDATE sip:moved@").Reply(200, "Session-Expires: 10"))
		peer.Send(r.next(peer, 45*time.Second, "Session-Expires: 90").Reply(500, "Min-SE: 200"))
		peer.Send(r.next(peer, 2*time.Second, "UPDATE sip:", "!Min-SE").Reply(501))
		peer.Send(r.next(peer, 4*time.Second, "INVITE sip:").Reply(500))
		r.next(peer, 0, "ACK sip:")
		invite := r.next(peer, 8*time.Second, "CSeq: 6 INVITE")
		equal(r, "type", invite.Header("Content-Type"), "application/sdp")
		peer.Send(call.NewRequest("UPDATE", "no offer", "Content-Type: text/plain"))
		r.want(r.next(peer, 0), 200)
		accepted := invite.Reply(200, "Session-Expires: 90;refresher=uas")
		accepted.Body = strings.Replace(call.SDP("inactive"), "AVP 8", "AVP 9", 1)
		for range 2 {
			peer.Send(accepted)
			r.next(peer, 0, "CSeq: 6 ACK")
		}
		for old, other := range map[string]string{"6 INVITE": "5 INVITE", "INVITE": "UPDATE", "200 Test": "500 Test", "Call-ID: ": "Call-ID: x"} {
			peer.SendText(strings.Replace(accepted.String(), old, other, 1))
			synctest.Wait()
		}
		r.next(peer, time.Minute, "BYE sip:")
		equal(r, "cause", a.Err(), ErrExpired)
		equal(r, "codec", a.Stats().Codec, "G722")
		peer.Send(call.NewRequest("INFO", ""))
		r.want(r.next(peer, 0), 481)
		equal(r, "malformed", r.server.Status().Malformed, 0)
	})
}

func TestCallKeepsItsConnectionAliveAndReplacesIt(t *testing.T) {
	run(t, func(r *rig) {
		conn := r.dialTCP(r.trunk, "5060")
		_, a := r.scripted(siptest.NewStreamPeer(r, simnet.Sockets{Host: r.trunk}, conn, "TCP"), "inactive", "Session-Expires: 100", "Allow: UPDATE")
		r.wantKeepAlives()
		_ = conn.Close()
		time.Sleep(time.Second)
		listener, _ := r.trunk.Listen("tcp", conn.LocalAddr().String())
		conn, _ = listener.Accept()
		peer := siptest.NewStreamPeer(r, simnet.Sockets{Host: r.trunk}, conn, "TCP")
		peer.Send(r.next(peer, 0, "UPDATE sip:").Reply(200))
		synctest.Wait()
		a.HangUp()
		r.next(peer, 0, "BYE sip:")
	})
}

func TestDialogQueues32RequestsAndRefusesThemAtItsEnd(t *testing.T) {
	run(t, func(r *rig) {
		peer := r.peer()
		call, _ := r.scripted(peer, "sendrecv")
		synctest.Wait()
		var stalled *dialog // has no goroutine
		r.server.mu.Lock()
		for tag, d := range r.server.dialogs {
			stalled = &dialog{server: d.server, trunk: d.trunk, call: d.call, callID: d.callID, remoteTag: d.remoteTag}
			stalled.requests = make(chan *transport.Request, cap(d.requests))
			r.server.dialogs[tag] = stalled
		}
		r.server.mu.Unlock()
		for range 17 {
			peer.Send(call.NewRequest("INFO", ""))
			peer.Send(call.NewRequest("ACK", ""))
		}
		synctest.Wait()
		r.want(r.next(peer, 0), 500, "Retry-After: 1")
		equal(r, "overload", r.server.Status().Overload, 2)
		stalled.refuseQueued()
		peer.Send(call.NewRequest("INFO", ""))
		for range 17 {
			r.want(r.next(peer, 0), 481, " INFO\r")
		}
	})
}

func TestEndedCallsAreJudgedFromThreeSecondsOn(t *testing.T) {
	run(t, func(r *rig) {
		peer, stranger := r.peer(), r.network.Host("203.0.113.9")
		want := TrunkStatus{Name: "pbx", LacksKeys: true}
		r.server.count(r.server.trunks[0], func(c *TrunkStatus) { c.LacksKeys = true })
		call := func(direction string, length time.Duration, from *simnet.Host, sequence ...uint16) Stats {
			r.Helper()
			_, a := r.scripted(peer, direction)
			r.sendRTP(from, 20000+int(want.Answered%4*2), sequence...)
			a.Send(make([]int16, 160))
			time.Sleep(length)
			a.HangUp()
			want.Answered++
			equal(r, "status", r.trunkStatus(), want)
			return a.Stats()
		}
		want.PacketsSent = 1
		call("sendrecv", 3*time.Second-1, stranger, 1)
		want.PacketsSent, want.Recent, want.RecentWithoutAudio, want.WithoutAudio, want.RefusedAudioFrom = 2, 1, 1, 1, stranger.Addr()
		call("sendrecv", 3*time.Second, stranger, 1)
		want.Recent = 2
		call("inactive", 3*time.Second-1, r.trunk)
		want.PacketsSent, want.Recent, want.PacketsReceived, want.PacketsLost, want.LacksKeys = 3, 3, 2, 3, false
		stats := call("sendrecv", 3*time.Second, r.trunk, 1, 5)
		equal(r, "stats", stats, Stats{Codec: "PCMA", Transport: "udp", Received: 2, Lost: 3, Sent: 1, BytesReceived: 344, BytesSent: 172})
		for want.Recent < 10 {
			want.Recent++
			call("inactive", 0, r.trunk)
		}
		want.RecentWithoutAudio = 0
		call("inactive", 0, r.trunk)
	})
}
