package chaos

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/tier"
)

var (
	// With five nodes, some are no directory server of a room.
	fiveNodes     = topology{5, 10 * time.Millisecond, 60 * time.Millisecond}
	tenNodes      = topology{10, 120 * time.Millisecond, 120 * time.Millisecond}
	eighteenNodes = topology{18, 120 * time.Millisecond, 120 * time.Millisecond}
)

// wantUndisturbed is checkMeeting for members who must also have kept their sessions.
func (w *world) wantUndisturbed(members []*session) {
	for _, s := range members {
		s.wantListed(s, true)
	}
	w.checkMeeting()
}

// inTier returns all cases in the long tier, and otherwise the first n.
func inTier[T any](n int, cases []T) []T {
	if tier.Long() {
		return cases
	}
	return cases[:n]
}

func TestLockHoldsInALargeCluster(t *testing.T) {
	tier.Sim(t)
	for _, cluster := range inTier(1, []topology{tenNodes, eighteenNodes}) {
		for _, l := range inTier(1, locks) {
			t.Run(fmt.Sprint(cluster.nodes, " nodes, ", l), func(t *testing.T) {
				inCluster(t, 1, cluster, func(w *world) {
					members := w.lockedMeeting(l, w.Machines[0], w.Machines[0])
					for _, m := range w.Machines[cluster.nodes-5:] {
						w.wantLock(m)
					}
					time.Sleep(maxRosterDelay)
					w.wantUndisturbed(members)
				}, l.flags()...)
			})
		}
	}
}

func TestHostOutranksStandIn(t *testing.T) {
	tier.Sim(t)
	for name, act := range map[string]func(standIn, guest, host *session){
		"makes an owner":    func(s, guest, _ *session) { s.setAffiliation(guest, "owner") },
		"makes a moderator": func(s, guest, _ *session) { s.setRole(guest, "moderator") },
		"demotes the host":  func(s, _, host *session) { s.setAffiliation(host, "none"); s.setRole(host, "participant") },
		"kicks the host":    func(s, _, host *session) { s.setRole(host, "none") },
		"bans the host":     func(s, _, host *session) { s.setAffiliation(host, "outcast") },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				a, b := w.Machines[0], w.Machines[1]
				members := w.lockedMeeting(unlocked, a, b, b)
				w.partition(b)
				if !eventually(ghostTime, members[1].isModerator) {
					w.T.Fatal("the first guest does not stand in for the host")
				}
				act(members[1], members[2], members[0])
				time.Sleep(2 * time.Second)
				w.heal()
				w.awaitMerge()
				w.wantUndisturbed(members)
			})
		})
	}
}

// The standby beyond a partition has a record from before the client was told of a stand-in.
func TestRolesAreCorrectedBeyondAPartition(t *testing.T) {
	tier.Sim(t)
	inWorld(t, 1, func(w *world) {
		a, b := w.Machines[0], w.Machines[1]
		members := w.lockedMeeting(byPassword, a, b, b)
		w.partition(b)
		time.Sleep(10 * time.Second)
		for _, s := range members[1:] {
			s.wantRole(members[1], "moderator")
			s.resumeAt(a)
		}
		time.Sleep(maxRosterDelay)
		w.wantUndisturbed(members)
	})
}

func TestLockLastsAsLongAsSessions(t *testing.T) {
	tier.Sim(t)
	for _, c := range []struct {
		lock lock
		gap  time.Duration
	}{{byPassword, 35 * time.Second}, {byLobby, 40 * time.Second}, {byPassword, 55 * time.Second}} {
		t.Run(fmt.Sprint(c.lock, " after ", c.gap), func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				a := w.Machines[0]
				members := w.lockedMeeting(c.lock, a, a)
				for _, s := range members {
					s.c.host.Stall()
					time.AfterFunc(c.gap, s.c.host.Wake)
				}
				w.crash(a, a.Host.Kill, c.gap+10*time.Second)
				w.wantLock(w.Machines[2])
				time.Sleep(maxRosterDelay)
				w.wantUndisturbed(members)
			})
		})
	}
}

func TestYoungerMeetingHasNoAuthority(t *testing.T) {
	tier.Sim(t)
	for _, c := range inTier(2, []struct {
		lock      lock
		latecomer command
	}{
		{unlocked, setsPassword},
		{byLobby, setsLobby},
		{byPassword, setsPassword},
		{byPassword, setsLobby},
		{byLobby, setsPassword},
		{byLobbyRule, waits},
		{unlocked, endsMeeting},
	}) {
		t.Run(fmt.Sprint(c.lock, ", latecomer ", c.latecomer.name), func(t *testing.T) {
			inCluster(t, 1, fiveNodes, func(w *world) {
				members := w.lockedMeeting(c.lock, w.Machines[0], w.Machines[1])
				var opener *machine // a directory server may still know the meeting, so the latecomer tries several nodes
				for _, m := range w.Machines[2:] {
					w.partition(m)
				}
				time.Sleep(40 * time.Second)
				for _, m := range w.Machines[2:] {
					if s := w.latecomer(m).current(); s != nil && s.isModerator() {
						opener = m
						next := w.newStranger(m) // keeps the room's state alive after an end
						w.running.Go(next.visit)
						time.Sleep(200 * time.Millisecond)
						c.latecomer.send(s)
						break
					}
				}
				if opener == nil {
					w.T.Fatal("no node that is cut off opens a room")
				}
				time.Sleep(3 * time.Second)
				w.heal()
				w.awaitMerge()
				w.wantUndisturbed(members)
				w.wantLock(opener)
			}, c.lock.flags()...)
		})
	}
}

func TestLobbyHoldsThroughShortPartition(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 1, fiveNodes, func(w *world) {
		members := w.lockedMeeting(byLobbyRule, w.Machines[0], w.Machines[0])
		for _, m := range w.Machines[1:] { // at least one is no directory server of the room
			w.partition(m)
			w.running.Go(w.newStranger(m).visit)
			time.Sleep(3 * time.Second)
			w.heal()
			time.Sleep(joinTimeout)
		}
		w.wantUndisturbed(members)
	}, byLobbyRule.flags()...)
}

// TestJoinTime measures from the client's dial to its own presence. Every node serves one join, over links that no
// earlier join of its own has opened.
func TestJoinTime(t *testing.T) {
	tier.Sim(t)
	took := map[string][]time.Duration{}
	for _, seed := range inTier(1, []uint64{1, 2, 3, 4}) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			inCluster(t, seed, tenNodes, func(w *world) { w.timeJoins(took) })
		})
	}
	for kind, all := range took {
		slices.Sort(all)
		p95 := all[(len(all)*95+99)/100-1]
		t.Logf("%s: %d joins, median %v, p95 %v, longest %v", kind, len(all), all[len(all)/2], p95, all[len(all)-1])
		if p95 > time.Second {
			t.Errorf("a join of a %s takes %v at p95, want at most 1s", kind, p95)
		}
	}
}

func (w *world) timeJoins(took map[string][]time.Duration) {
	time.Sleep(10 * time.Second)
	for k, m := range w.Machines {
		ctx, cancel := context.WithTimeout(context.Background(), joinTimeout)
		began := time.Now()
		p, err := participant.Join(ctx, participant.Config{
			URL: m.WebSocket(), Domain: "localhost", Room: fmt.Sprint("room", k/2), SignallingOnly: true,
			Network: networkOf(w.newClient(m).host),
		})
		cancel()
		if err != nil {
			w.T.Fatal(err)
		}
		defer p.Leave()
		kind := []string{"new room", "running meeting"}[k%2]
		took[kind] = append(took[kind], time.Since(began))
		if got := p.State().Occupants; len(got) != 2+k%2 { // with the focus
			w.errorf("a join of a %s at %s finds %v", kind, m.Name, got)
		}
		time.Sleep(time.Second)
	}
}
