package failover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/edge/ice"
	"github.com/atoll-mesh/atoll/node/handover"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

const (
	restartedAlone    = "ICE restart without a standby"
	restartedIfSilent = "ICE restart if silent"
)

var errFailed = errors.New("failed")

func offer(ufrag string) wire.WarmPath {
	f := closing(ufrag)
	f.Pwd, f.Nomination = "local password", 7
	return f
}

func answered(ufrag string, armed bool) wire.WarmPath {
	f := offer(ufrag)
	f.RemoteUfrag, f.RemotePwd, f.Armed = "client", "client password", armed
	return f
}

func closing(ufrag string) wire.WarmPath {
	return wire.WarmPath{Token: testToken, RoomJID: testRoom, Endpoint: testEndpoint, Ufrag: ufrag}
}

func state(ufrag string, s wire.State) wire.WarmPathState {
	return wire.WarmPathState{Token: testToken, Ufrag: ufrag, State: s}
}

func (r *rig) Transport(context.Context, string, room.EndpointID) (t *edge.Transport) {
	r.locked(func() { t = r.transport })
	return t
}

// Restart offers the username fragments u1, u2 and so on.
func (r *rig) Restart(_ string, _ room.EndpointID, _ *edge.Transport, path handover.WarmPath) error {
	if path == nil {
		r.record(restartedAlone)
		return r.awaitResult(r.t.Context())
	}
	local := edge.Credentials{Pwd: "local password"}
	r.locked(func() {
		r.restarts++
		r.path, local.Ufrag = path, fmt.Sprint("u", r.restarts)
	})
	standby, candidates, err := path.Open(r.t.Context(), local, 7)
	if err != nil {
		r.record(err.Error())
		return handover.ErrNotOffered
	}
	r.record(standby)
	r.record(candidates)
	return r.awaitResult(r.t.Context())
}

func (r *rig) RestartICEIfSilent(string, room.EndpointID) { r.record(restartedIfSilent) }

// receiver notices a contest, because only then does a transport ask about its client's signalling.
type receiver struct {
	edge.Receiver
	contested atomic.Bool
}

func (*receiver) Closed(error) {}

func (r *receiver) IsClientOffline() bool {
	r.contested.Store(true)
	return false
}

func (r *rig) importTransport() *receiver {
	const aes128GCM = 7
	key, salt, to := make([]byte, 16), make([]byte, 12), new(receiver)
	transport := must(r.edge.Import(session.Media{
		LocalUfrag: "u0", RemoteFingerprint: r.edge.Fingerprint(), Profile: aes128GCM, LocalKey: key, LocalSalt: salt, RemoteKey: key, RemoteSalt: salt,
	}, to))
	r.locked(func() { r.transport = transport })
	return to
}

func (r *rig) protect(standby identity.Name) { r.s.Protect(testToken, testRoom, testEndpoint, standby) }

// beginArming returns when the client has the offer. earlier are the events that precede the request to the standby.
func (r *rig) beginArming(ufrag string, earlier ...any) {
	r.t.Helper()
	r.protect("peer")
	r.expect(append(earlier, sent{"peer", offer(ufrag)})...)
	opened := state(ufrag, wire.PathOpen)
	opened.Socket, opened.Candidates = testSocket, []wire.Candidate{{Priority: 1}}
	r.s.Session("peer", opened)
	r.expect(focus.Standby{Node: "peer", Socket: testSocket}, opened.Candidates)
}

func (r *rig) answer(result error) {
	r.path.SetRemote(edge.Credentials{Ufrag: "client", Pwd: "client password"})
	r.results <- result
}

func (r *rig) arm() {
	r.t.Helper()
	r.importTransport()
	r.beginArming("u1")
	r.answer(nil)
	r.expect(sent{"peer", answered("u1", false)}, sent{"peer", answered("u1", true)})
	r.equal("stats", r.s.Stats(), Stats{Armed: 1})
}

var closedFirst = sent{"peer", closing("u1")}

func TestArmingIsPostponed(t *testing.T) {
	withRig(t, "without media or a usable standby", func(r *rig) {
		r.protect("peer")
		r.expect()
		r.importTransport()
		r.silencePeer()
		for _, standby := range []identity.Name{"", "peer"} {
			r.protect(standby)
			r.expect()
		}
		r.revivePeer()
		r.beginArming("u1")
	})
	withRig(t, "by a standby that refuses or does not reply", func(r *rig) {
		r.importTransport()
		r.protect("peer")
		r.expect(sent{"peer", offer("u1")})
		r.s.Session("peer", state("u1", wire.PathLost))
		synctest.Wait()
		r.locked(func() {
			r.equal("refused", slices.Contains(r.events, "open a warm path: peer refuses"), true)
			r.events = nil // their order is open
		})
		r.protect("peer")
		r.expect(sent{"peer", offer("u2")})
		r.expectAfter(time.Second, "open a warm path at peer: context deadline exceeded", sent{"peer", closing("u2")})
		r.beginArming("u3")
	})
	withRig(t, "by a path that is lost during the restart", func(r *rig) {
		r.importTransport()
		r.beginArming("u1")
		r.s.Session("peer", state("u1", wire.PathLost))
		r.answer(nil)
		r.expect(closedFirst)
		r.beginArming("u2")
	})
	withRig(t, "by a link that is down at the end", func(r *rig) {
		r.importTransport()
		r.beginArming("u1")
		r.locked(func() { r.linkDown = true })
		r.answer(nil)
		r.expect(sent{"peer", answered("u1", false)}, sent{"peer", answered("u1", true)}, closedFirst)
		r.beginArming("u2")
	})
}

func TestArmingInProgress(t *testing.T) {
	withRig(t, "is neither replaced nor fenced", func(r *rig) {
		r.importTransport()
		r.beginArming("u1")
		r.protect("other")
		r.s.Session("peer", state("u1", wire.PathYielded))
		r.silencePeer()
		r.expectWithin(2 * time.Second)
		r.equal("stats", r.s.Stats(), Stats{})
	})
	withRig(t, "is valid only on its standby's report", func(r *rig) {
		r.importTransport()
		r.beginArming("u1")
		go func() {
			<-r.path.Valid()
			r.record("valid")
		}()
		r.s.Session("other", state("u1", wire.PathValid))
		r.s.Session("peer", state("u2", wire.PathValid))
		r.s.Session("peer", wire.WarmPathState{Token: "another", Ufrag: "u1", State: wire.PathValid})
		r.expect()
		r.s.Session("peer", state("u1", wire.PathValid))
		r.s.Session("peer", state("u1", wire.PathValid))
		r.expect("valid")
	})
}

func TestAttemptsPerStandbyAreBounded(t *testing.T) {
	withRig(t, "one if the client ignores the offer", func(r *rig) {
		r.importTransport()
		r.beginArming("u1")
		r.results <- handover.ErrUnanswered
		r.expect(closedFirst)
		r.s.Session("peer", state("u1", wire.PathLost))
		r.protect("peer")
		r.expect()
		r.protect("other")
		r.expect(closedFirst, sent{"other", offer("u2")})
	})
	withRig(t, "three if it answers in vain", func(r *rig) {
		r.importTransport()
		var earlier []any
		for _, ufrag := range []string{"u1", "u2", "u3"} {
			r.beginArming(ufrag, earlier...)
			r.answer(errFailed)
			r.expect(sent{"peer", answered(ufrag, false)}, sent{"peer", closing(ufrag)}, restartedIfSilent)
			earlier = []any{sent{"peer", closing(ufrag)}}
		}
		r.protect("peer")
		r.expect()
		r.silencePeer()
		r.expectWithin(time.Second, sent{"peer", closing("u3")})
	})
}

func TestArmedPathLastsUntilItIsOutdated(t *testing.T) {
	for name, outdate := range map[string]func(*rig){
		"lost":      func(r *rig) { r.s.Session("peer", state("u1", wire.PathLost)) },
		"new media": func(r *rig) { r.transport.Close() },
		"ICE restart": func(r *rig) {
			must(r.transport.ReplaceICESession(must(r.transport.NewICESession(ice.Mode{})), edge.Credentials{Ufrag: "client", Pwd: "new"}))
		},
	} {
		withRig(t, name, func(r *rig) {
			r.arm()
			r.protect("peer")
			r.expectWithin(2 * time.Second)
			outdate(r)
			r.beginArming("u2", closedFirst)
			r.s.Session("peer", state("u1", wire.PathLost))
			r.answer(nil)
			synctest.Wait()
			r.equal("stats", r.s.Stats(), Stats{Armed: 1})
		})
	}
	withRig(t, "media ended", func(r *rig) {
		r.arm()
		r.transport.Close()
		r.expectWithin(1230*ms, closedFirst)
		r.equal("stats", r.s.Stats(), Stats{})
	})
}

func TestHolderFences(t *testing.T) {
	for result, want := range map[error][]any{nil: nil, handover.ErrUnanswered: nil, errFailed: {restartedIfSilent}} {
		withRig(t, fmt.Sprint("a silent standby, with the result ", result), func(r *rig) {
			r.arm()
			r.silencePeer()
			r.expectAfter(230*ms, closedFirst, restartedAlone)
			r.equal("stats", r.s.Stats(), Stats{Fences: 1})
			r.equal("outranks a claim", r.transport.Nomination() > edge.ClaimNumber(0), true)
			r.results <- result
			r.expectWithin(time.Second, want...)
		})
	}
	withRig(t, "a standby that has restarted", func(r *rig) {
		r.arm()
		r.restartPeer()
		r.expectWithin(230*ms, closedFirst, restartedAlone)
	})
	withRig(t, "a standby that has yielded", func(r *rig) {
		r.arm()
		r.s.Session("peer", state("u1", wire.PathYielded))
		r.expect(closedFirst, restartedAlone)
	})
	withRig(t, "a standby that has not confirmed a withdrawal", func(r *rig) {
		r.arm()
		r.protect("")
		r.expect(closedFirst)
		r.equal("stats", r.s.Stats(), Stats{})
		r.silencePeer()
		r.expectAfter(230*ms, closedFirst, restartedAlone)
	})
}

func TestHolderDoesNotFence(t *testing.T) {
	withRig(t, "after a confirmed withdrawal", func(r *rig) {
		r.arm()
		r.protect("")
		r.s.Session("peer", state("u1", wire.PathLost))
		r.silencePeer()
		r.expectWithin(time.Second, closedFirst, closedFirst)
	})
	withRig(t, "media that has ended", func(r *rig) {
		r.arm()
		r.transport.Close()
		r.silencePeer()
		r.expectAfter(230*ms, closedFirst)
	})
	withRig(t, "but contests an unarmed client", func(r *rig) {
		client := r.importTransport()
		r.beginArming("u1")
		r.results <- handover.ErrUnanswered
		r.expect(closedFirst)
		r.silencePeer()
		r.expectWithin(time.Second, closedFirst)
		r.equal("contested", client.contested.Load(), true)
	})
}
