package failover

import (
	"context"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/handover"
)

const (
	replicated = testRoom + " 0000abcd true"
	released   = testRoom + " 0000abcd false"
	fetched    = "fetch " + testToken
	nominated  = "nomination [0 0 0 9]"
	called     = "watcher: claimed true"
	dismissed  = "watcher: claimed false"
)

func reported(ufrag string, s wire.State) sent { return sent{"peer", state(ufrag, s)} }

func (r *rig) StandBy(jid string, endpoint room.EndpointID, on bool) {
	r.record(fmt.Sprintf("%s %s %t", jid, endpoint, on))
}

func (r *rig) HasRecord(_ string, holder identity.Name) (ok bool) {
	r.locked(func() { ok = !r.noRecord && holder != "stranger" })
	return ok
}

func (r *rig) Fetch(ctx context.Context, token string) error {
	r.record("fetch " + token)
	return r.awaitResult(ctx)
}

func (r *rig) openPath(ufrag string, earlier ...any) {
	r.t.Helper()
	r.s.Session("peer", offer(ufrag))
	opened := state(ufrag, wire.PathOpen)
	opened.Socket, opened.Candidates = testSocket, handover.Candidates(r.edge)
	r.expect(append(earlier, replicated, sent{"peer", opened})...)
}

type client struct {
	net.PacketConn
	standby net.Addr
}

func (c client) sendMedia() {
	must(c.WriteTo(append([]byte{0x80, 111}, make([]byte, 30)...), c.standby))
}

func (c client) sendSTUN(password string, parts ...stun.Setter) {
	must(c.WriteTo(stun.MustBuild(append(parts, stun.NewShortTermIntegrity(password), stun.Fingerprint)...).Raw, c.standby))
}

// connectClient returns the client of an armed path. It answers checks, and records each new nomination.
func (r *rig) connectClient() client {
	r.t.Helper()
	r.openPath("u1")
	r.s.Session("peer", answered("u1", true))
	c := client{must(r.network.Host("192.0.2.2").ListenPacket("udp", ":5000")), net.UDPAddrFromAddrPort(r.edge.Addr())}
	go func() {
		const attrNomination = 0xC001
		buffer, last := make([]byte, 1500), ""
		for {
			n, _, err := c.ReadFrom(buffer)
			if err != nil {
				return
			}
			m := new(stun.Message)
			if stun.Decode(buffer[:n], m) != nil || m.Type != stun.BindingRequest {
				continue
			}
			number, _ := m.Get(attrNomination)
			if event := fmt.Sprint("nomination ", number); m.Contains(stun.AttrUseCandidate) && event != last {
				last = event
				r.record(event)
			}
			c.sendSTUN("client password", stun.BindingSuccess, stun.NewTransactionIDSetter(m.TransactionID))
		}
	}()
	priority := stun.RawAttribute{Type: stun.AttrPriority, Value: []byte{0, 0, 0, 1}}
	c.sendSTUN("local password", stun.BindingRequest, stun.TransactionID, stun.NewUsername("u1:client"), priority)
	r.expectWithin(100*ms, reported("u1", wire.PathValid))
	return c
}

func (r *rig) claimClient() client {
	r.t.Helper()
	c := r.connectClient()
	c.sendMedia() // counts only after the claim
	r.silencePeer()
	r.expectAfter(400*ms, nominated)
	r.equal("stats", r.s.Stats(), Stats{Paths: 1, Claims: 1})
	r.equal("chosen", r.s.IsChosen(testToken), false)
	return c
}

func (r *rig) watch() (cancel func()) {
	r.t.Helper()
	cancel, ok := r.s.Watch(testToken, func(claimed bool) { r.record(fmt.Sprint("watcher: claimed ", claimed)) })
	r.equal("watching", ok, true)
	return cancel
}

func (r *rig) watchArmedPath() (cancel func()) {
	r.t.Helper()
	r.openPath("u1")
	r.s.Session("peer", answered("u1", true))
	return r.watch()
}

func (r *rig) take(m session.Media, dead bool) (session.Media, bool) {
	v := session.Participant{Media: m}
	v.Stream.ResumeToken = testToken
	taken := r.s.Take(&v, dead)
	return v.Media, taken != nil
}

// hasSession relies on the edge's refusal to use a username fragment twice.
func (r *rig) hasSession(ufrag string) bool {
	_, err := r.edge.NewICESession(edge.Credentials{Ufrag: ufrag}, true)
	return err != nil
}

var withKeys = session.Media{LocalKey: []byte{1}}

func TestOnlyTheHolderOfARecordChangesItsPath(t *testing.T) {
	withRig(t, "refusals", func(r *rig) {
		r.openPath("u1")
		for from, frames := range map[identity.Name][]wire.WarmPath{
			"stranger": {offer("u2"), closing("u1"), answered("u1", true)},
			"other":    {offer("u1")},
			"peer":     {offer(""), closing("u2"), answered("u2", true)},
		} {
			for _, f := range frames {
				r.s.Session(from, f)
				r.expect(sent{from, state(f.Ufrag, wire.PathLost)})
			}
		}
	})
}

func TestPathEnds(t *testing.T) {
	lost := []any{released, dismissed, reported("u1", wire.PathLost)}
	withRig(t, "with the next one", func(r *rig) {
		r.watchArmedPath()
		r.openPath("u2", lost...)
		r.equal("the session is open", r.hasSession("u1"), false)
	})
	withRig(t, "with its record", func(r *rig) {
		r.watchArmedPath()
		r.dropRecord()
		r.expectWithin(1230*ms, lost...)
		r.s.Suspect(testToken)
		_, watching := r.s.Watch(testToken, nil)
		_, taken := r.take(withKeys, true)
		r.equal("watching or taken", watching || taken, false)
	})
	withRig(t, "in place of a claim without a record", func(r *rig) {
		r.watchArmedPath()
		r.dropRecord()
		r.silencePeer()
		r.expectAfter(300*ms, lost...)
		r.equal("stats", r.s.Stats(), Stats{})
	})
	withRig(t, "in place of a claim if the watcher has left during the silence", func(r *rig) {
		cancel := r.watchArmedPath()
		r.silencePeer()
		time.Sleep(250 * ms)
		cancel()
		r.expectAfter(150*ms, released, reported("u1", wire.PathLost))
	})
	withRig(t, "with the client's consent", func(r *rig) {
		_ = r.connectClient().Close()
		r.watch()
		r.expectWithin(29 * time.Second)
		r.expectWithin(4*time.Second, lost...)
	})
	withRig(t, "not if the client has never reached it", func(r *rig) {
		r.watchArmedPath()
		r.expectWithin(33 * time.Second)
	})
}

func TestStandbyClaims(t *testing.T) {
	withRig(t, "a watcher after 300 ms, whatever other peers do", func(r *rig) {
		r.s.Session("other", wire.WarmPath{Token: "another", Ufrag: "another", Pwd: "password"})
		r.locked(func() { r.events = nil })
		cancel := r.watchArmedPath()
		r.watch()
		cancel()
		r.expect(dismissed)
		r.silencePeer()
		r.expectAfter(300*ms, called)
		r.watch()
		r.expect(called)
	})
	for lead, want := range map[time.Duration]time.Duration{0: 100 * ms, 899 * ms: 100 * ms, 900 * ms: 300 * ms} {
		withRig(t, fmt.Sprint("a client that lost its socket ", lead, " before the silence"), func(r *rig) {
			r.watchArmedPath()
			r.s.Suspect(testToken)
			r.expectWithin(lead)
			r.silencePeer()
			r.expectAfter(want, called)
		})
	}
	withRig(t, "no earlier because another client has lost its socket", func(r *rig) {
		r.watchArmedPath()
		r.s.Session("peer", wire.WarmPath{Token: "another", Ufrag: "another", Pwd: "password"})
		r.locked(func() { r.events = nil })
		r.silencePeer()
		r.s.Suspect("another")
		r.expectAfter(300*ms, called)
	})
	withRig(t, "a client that stopped watching before the silence", func(r *rig) {
		r.connectClient()
		r.watch()()
		r.silencePeer()
		r.expectAfter(400*ms, nominated)
	})
	for name, change := range map[string]func(*rig){"it watches again": func(r *rig) { r.watch() }, "the holder has restarted": (*rig).restartPeer} {
		withRig(t, "a client that stopped watching during the silence if "+name, func(r *rig) {
			cancel := r.watchArmedPath()
			r.silencePeer()
			r.expectWithin(250 * ms)
			cancel()
			r.expectWithin(149 * ms)
			change(r)
			time.Sleep(2 * ms)
			r.equal("stats", r.s.Stats(), Stats{Paths: 1, Claims: 1})
		})
	}
	withRig(t, "from a holder that has restarted, and does not yield to it", func(r *rig) {
		r.watchArmedPath()
		r.restartPeer()
		r.expectWithin(230*ms, called)
		r.expectWithin(2 * time.Second)
	})
}

func TestStandbyYields(t *testing.T) {
	yielded := []any{released, reported("u1", wire.PathYielded)}
	withRig(t, "after 10 s", func(r *rig) {
		r.claimClient()
		r.expectAfter(10*time.Second, yielded...)
	})
	withRig(t, "to a holder that is back", func(r *rig) {
		r.claimClient()
		r.revivePeer()
		r.expectWithin(10*ms, yielded...)
	})
	withRig(t, "a client that has followed only when the adoption times out", func(r *rig) {
		c := r.claimClient()
		c.sendMedia()
		c.sendMedia()
		r.expect(fetched)
		r.equal("chosen", r.s.IsChosen(testToken), true)
		r.revivePeer()
		r.expectAfter(20*time.Second, yielded...)
	})
	withRig(t, "a client that has resumed elsewhere", func(r *rig) {
		c := r.claimClient()
		r.dropRecord()
		c.sendMedia()
		r.expect(yielded...)
	})
	for result, want := range map[error][]any{nil: nil, errFailed: yielded} {
		withRig(t, fmt.Sprint("a taken session only if the adoption fails: ", result), func(r *rig) {
			r.claimClient().sendMedia()
			r.expect(fetched)
			r.take(withKeys, true)
			r.results <- result
			r.expect(want...)
		})
	}
}

func TestTake(t *testing.T) {
	continued := func(nomination uint32) session.Media {
		return session.Media{
			LocalKey: []byte{1}, LocalUfrag: "u1", LocalPwd: "local password", RemoteUfrag: "client", RemotePwd: "client password", Nomination: nomination,
		}
	}
	for name, c := range map[string]struct {
		setUp       func(*rig) client
		dead, taken bool
		media, want session.Media
	}{
		"dead holder":       {(*rig).connectClient, true, true, withKeys, continued(0)},
		"live holder":       {(*rig).connectClient, false, false, withKeys, withKeys},
		"claimed":           {(*rig).claimClient, false, true, withKeys, continued(9)},
		"higher nomination": {(*rig).claimClient, true, true, continued(12), continued(12)},
		"no keys":           {(*rig).claimClient, true, false, session.Media{}, session.Media{Nomination: 9}},
	} {
		withRig(t, name, func(r *rig) {
			client := c.setUp(r)
			media, taken := r.take(c.media, c.dead)
			r.equal("media", media, c.want)
			r.equal("taken", taken, c.taken)
			_, taken = r.take(withKeys, true)
			r.equal("taken again", taken, false)
			client.sendMedia()
			r.s.Session("peer", wire.WarmPath{Token: testToken, Ufrag: "u1", Pwd: "too late"})
			r.silencePeer()
			r.watch()
			r.expectWithin(time.Second, called)
			r.dropRecord()
			r.expectWithin(1230*ms, released)
			r.equal("the session is open", r.hasSession("u1"), c.taken)
		})
	}
	withRig(t, "no valid pair", func(r *rig) {
		r.watchArmedPath()
		_, taken := r.take(withKeys, true)
		r.equal("taken", taken, false)
		r.expect(called)
	})
}
