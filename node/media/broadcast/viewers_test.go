package broadcast

import (
	"context"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

func isRevoked(a *Admission) bool { return a.Revoked().Err() != nil }

func TestWhatRefusesAViewerAlsoRevokesAnAdmission(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*rig)
		want   error
	}{
		"briefly isolated": {func(r *rig) { r.isolatedFor = 10*time.Second - 1 }, nil},
		"isolated":         {func(r *rig) { r.isolatedFor = 10 * time.Second }, webcast.ErrOff},
		"switched off":     {func(r *rig) { r.set(onAir(false)) }, webcast.ErrOff},
		"breakout room":    {func(r *rig) { r.IsBreakout = true }, webcast.ErrOff},
		"other region":     {func(r *rig) { r.forbidden = true }, errForbidden},
		"stopping":         {func(r *rig) { r.Stop(time.Now()) }, errStopping},
		"encrypted":        {func(r *rig) { r.set(module.FieldEncryption.Set(module.Encryption{Check: "check", Since: 1})) }, ErrEncrypted},
		"password":         {func(r *rig) { r.set(module.FieldPassword.Set("password")) }, webcast.ErrViewerKey},
		"lobby":            {func(r *rig) { r.set(module.FieldMembersOnly.Set(true)) }, webcast.ErrViewerKey},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(r *rig) {
				a, ends := r.admit(Viewer{}, nil), c.want != nil
				r.tick(0)
				c.change(r)
				r.tick(0)
				r.admit(Viewer{}, c.want)
				r.equal("revoked, closed and holding", []bool{isRevoked(a), a.Audience().IsClosed(), r.IsHolding()}, []bool{ends, ends, !ends})
			})
		})
	}
}

func TestEachViewerIsJudgedByItsSecretAndLogin(t *testing.T) {
	run(t, func(r *rig) {
		r.set(module.FieldPassword.Set("password"))
		r.admit(Viewer{Secret: "wrong"}, webcast.ErrViewerKey)
		r.admit(Viewer{Secret: "password", Network: throttled}, ErrThrottled)
		r.admit(Viewer{Secret: "key", Person: "eve"}, ErrLogin)
		r.wantEvents()
		byKey, byPassword := r.admit(Viewer{Secret: "key"}, nil), r.admit(Viewer{Secret: "password"}, nil)
		ada, bob := r.admit(Viewer{Secret: "password", Person: "ada"}, nil), r.admit(Viewer{Secret: "password", Person: "bob"}, nil)
		r.set(viewerKey("new"), room.Write{Key: "removed/user-bob", Value: `{"at":1,"outcast":"bob@x"}`}, room.FieldAffiliation.Of("bob@x").Set("outcast"))
		r.tick(0)
		r.equal("revoked", []bool{isRevoked(byKey), isRevoked(byPassword), isRevoked(ada), isRevoked(bob)}, []bool{true, false, false, true})
		r.lockedOut = "ada"
		r.RefreshRights()
		r.equal("revoked", []bool{isRevoked(byPassword), isRevoked(ada)}, []bool{false, true})
	})
}

func TestFeedRunsFromTheFirstViewerToTheLast(t *testing.T) {
	run(t, func(r *rig) {
		first, last := r.admit(Viewer{}, nil), r.admit(Viewer{}, nil)
		r.wantEvents("register")
		first.Release()
		r.tick(0)
		r.equal("revoked and closed", []bool{isRevoked(first), first.Audience().IsClosed()}, []bool{true, false})
		r.equal("wake-up", time.Until(r.Next(time.Now())), 100*time.Millisecond)
		last.Release()
		r.tick(0)
		r.equal("closed, and receivers", []any{first.Audience().IsClosed(), len(r.Receivers)}, []any{true, 0})
		next := r.admit(Viewer{}, nil)
		r.wantEvents("register")
		next.Audience().Close()
		r.tick(0)
		r.equal("revoked after the audience has failed", isRevoked(next), true)
	})
}

func TestAdmissionOutlivesItsRequestAndIsReleasedOnce(t *testing.T) {
	run(t, func(r *rig) {
		ctx, cancel := context.WithCancel(r.t.Context())
		removed := 0
		a := NewAdmission(ctx, Viewer{}, func(*Admission) { removed++ })
		cancel()
		r.equal("revoked", isRevoked(a), false)
		a.Release()
		a.Release()
		r.equal("error, holding and removals", []any{r.Admit(time.Now(), a), r.IsHolding(), removed}, []any{nil, false, 1})
	})
}

func TestStopAndAbandonDisconnectAtOnce(t *testing.T) {
	for _, end := range []func(*rig){(*rig).Abandon, func(r *rig) { r.Stop(time.Now()) }} {
		run(t, func(r *rig) {
			a := r.admit(Viewer{}, nil)
			end(r)
			r.equal("revoked and closed", []bool{isRevoked(a), a.Audience().IsClosed()}, []bool{true, true})
		})
	}
}

func TestViewersOfAllHoldersAreSummedEveryFiveSeconds(t *testing.T) {
	run(t, func(r *rig) {
		start := time.Now()
		a := r.admit(Viewer{}, nil)
		r.watch(a)
		r.HandleReport(start.Add(-time.Second), "b", wire.Audience{Viewers: 20})
		r.HandleReport(start.Add(-time.Second-1), "c", wire.Audience{Viewers: 300})
		r.HandleReport(start, "gone", wire.Audience{Viewers: 4000})
		r.StateChanged(start.Add(time.Second), nil)
		r.Tick(start.Add(5*time.Second - 1))
		r.wantEvents("register")
		r.Tick(start.Add(5 * time.Second))
		r.wantEvents("b {r@conference.x 1}", "c {r@conference.x 1}", `"viewers":321`)
		a.Release()
		r.equal("wake-up", r.Next(start).Sub(start), 10*time.Second)
		r.Tick(start.Add(10 * time.Second))
		r.wantEvents("b {r@conference.x 0}", "c {r@conference.x 0}", `"viewers":20`)

		r.set(onAir(false))
		r.HandleReport(start, "b", wire.Audience{Viewers: 20})
		r.equal("wake-up", r.Next(start), time.Time{})
		r.set(onAir(true))
		r.ApplyMUC(start, r.MUC.Update(webcast.AnnounceViewers))
		r.wantEvents(`"viewers":0`)
	})
}
