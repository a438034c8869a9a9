package chaos

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// The tests in this file play one crash each, at a moment that random actions seldom hit.

// enter returns the session of a new client as soon as it is in the room.
func (w *world) enter(at *machine) *session {
	c := w.newClient(at)
	w.running.Go(c.run)
	for c.current() == nil {
		time.Sleep(10 * time.Millisecond)
	}
	return c.current()
}

// meeting lets one client after the other join at the machines, and waits until all have media and a standby.
func (w *world) meeting(at ...*machine) (all []*session) {
	for _, m := range at {
		all = append(all, w.enter(m))
	}
	time.Sleep(3 * time.Second)
	return all
}

func (w *world) kill(m *machine) { w.crash(m, m.Host.Kill, 0) }

func (s *session) resumeAt(m *machine) { s.c.change(func(i *intent) { i.resumeAt = socket(m) }) }

// disappear ends a client without a goodbye.
func (s *session) disappear() {
	s.c.host.Close()
	s.c.hangUp()
}

func (s *session) wantListed(other *session, want bool) {
	s.c.w.T.Helper()
	if s.c.current() != s {
		s.errorf("has lost its session")
	}
	if _, listed := s.roles()[other.Endpoint()]; listed != want {
		s.errorf("lists %s: %v, want %v", other.c.name, listed, want)
	}
}

func (s *session) wantRole(other *session, want string) {
	s.c.w.T.Helper()
	if got := s.roles()[other.Endpoint()]; got != want {
		s.errorf("shows %s as %q, want %q", other.c.name, got, want)
	}
}

func TestOpenerWhoResumedAndLeftStaysGone(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		a, b, c := w.Machines[0], w.Machines[1], w.Machines[2]
		all := w.meeting(a, b)
		opener, witness := all[0], all[1]
		opener.resumeAt(c)
		w.kill(a)
		time.Sleep(3 * time.Second)
		witness.wantListed(opener, true)
		opener.c.hangUp()
		time.Sleep(time.Second)
		witness.wantListed(opener, false)
	})
}

func TestLeaveWhileAnotherIsOnTheWay(t *testing.T) {
	tier.Sim(t)
	for _, stayers := range []int{0, 1} {
		t.Run(fmt.Sprintf("%d stay at the leaver's node", stayers), func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				a, b, c := w.Machines[0], w.Machines[1], w.Machines[2]
				all := w.meeting([]*machine{a, a, b, b}[:3+stayers]...)
				traveller, straggler, leaver := all[0], all[1], all[2]
				traveller.c.host.Stall()
				straggler.disappear()
				w.kill(a)
				leaver.c.hangUp()
				time.Sleep(500 * time.Millisecond)
				traveller.resumeAt(c)
				traveller.c.host.Wake()
				time.Sleep(maxRosterDelay - 500*time.Millisecond)
				traveller.wantListed(leaver, false)
				traveller.wantListed(straggler, true) // its session is kept for a minute

				time.Sleep(30 * time.Second)
				traveller.resumeAt(b) // a move does not prolong that minute
				time.Sleep(20 * time.Second)
				traveller.wantListed(straggler, true)
				time.Sleep(10 * time.Second)
				traveller.wantListed(straggler, false)
			})
		})
	}
}

func TestModeratorDoesNotReturnToRestartedNode(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		a, b := w.Machines[0], w.Machines[1]
		all := w.meeting(a, b)
		moderator, heir := all[0], all[1]
		heir.wantRole(moderator, "moderator")
		moderator.disappear()
		w.kill(a)
		time.Sleep(2 * time.Second)
		w.boot(a)
		time.Sleep(2 * time.Second)
		heir.wantRole(heir, "participant")
		time.Sleep(1500 * time.Millisecond) // 5 s after the crash was noticed
		heir.wantRole(heir, "moderator")
	})
}

func TestModeratorResumesLast(t *testing.T) {
	tier.Sim(t)
	for name, target := range map[string]int{"at the restarted node": 0, "at another node": 2} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				a := w.Machines[0]
				all := w.meeting(a, a)
				moderator, guest := all[0], all[1]
				moderator.c.host.Stall()
				guest.c.host.Stall()
				w.kill(a)
				w.boot(a)
				for _, s := range []*session{guest, moderator} {
					time.Sleep(1500 * time.Millisecond)
					s.resumeAt(w.Machines[target])
					s.c.host.Wake()
				}
				time.Sleep(maxRosterDelay)
				guest.wantListed(moderator, true)
				guest.wantRole(moderator, "moderator")
				moderator.wantRole(moderator, "moderator")
				guest.mu.Lock()
				defer guest.mu.Unlock()
				if guest.roster.wasModerator[guest.endpoint] {
					w.errorf("the guest was moderator for a while")
				}
			})
		})
	}
}

func TestModeratorNeverResumes(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		a := w.Machines[0]
		all := w.meeting(a, a)
		all[0].disappear()
		w.kill(a)
		time.Sleep(maxRosterDelay)
		all[1].wantRole(all[1], "moderator")
	})
}

func TestCrashJustAfterAJoin(t *testing.T) {
	tier.Sim(t)
	for name, returns := range map[string]bool{"the newcomer resumes": true, "the newcomer is gone": false} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				a := w.Machines[0]
				witness := w.meeting(a, a, a, a)[0] // their standbys are at both other nodes
				newcomer := w.enter(a)
				witness.wantListed(newcomer, true)
				if !returns {
					newcomer.disappear()
				}
				w.kill(a)
				time.Sleep(65 * time.Second)
				witness.wantListed(newcomer, returns)
				if returns {
					newcomer.wantListed(witness, true)
				}
			})
		})
	}
}

func TestCrashJustAfterAMove(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		a, b, c := w.Machines[0], w.Machines[1], w.Machines[2]
		all := w.meeting(a, b, c)
		mover := all[0]
		mover.resumeAt(b)
		time.Sleep(700 * time.Millisecond)
		w.kill(b)
		time.Sleep(maxRosterDelay)
		mover.wantListed(all[2], true)
		all[2].wantListed(mover, true)
	})
}

func TestStalledNodeWakesWithSomebodyWhoHasLeft(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		a, b := w.Machines[0], w.Machines[1]
		all := w.meeting(a, a)
		leaver, sleeper := all[0], all[1]
		sleeper.c.host.Stall()
		w.noteOutage(a)
		a.Host.Stall()
		leaver.resumeAt(b)
		time.Sleep(3 * time.Second)
		witness := w.enter(b)
		witness.wantListed(leaver, true)
		leaver.c.hangUp()
		time.Sleep(time.Second)
		a.Host.Wake()
		sleeper.c.host.Wake()
		time.Sleep(maxRosterDelay)
		witness.wantListed(leaver, false)
		sleeper.wantListed(leaver, false)
		witness.wantListed(sleeper, true)
	})
}

func TestTwoMoveAtOnce(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		a, b := w.Machines[0], w.Machines[1]
		all := w.meeting(a, a, a)
		all[0].resumeAt(b)
		all[1].resumeAt(b)
		time.Sleep(3 * time.Second)
		all[0].wantListed(all[1], true)
		all[1].wantListed(all[0], true)
	})
}

func TestFirstToResumeLeavesBeforeTheNext(t *testing.T) {
	tier.Sim(t)
	for name, stayers := range map[string]int{"the room closes at its node": 0, "the next resumes at a third node": 1} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				a, b := w.Machines[0], w.Machines[1]
				all := w.meeting([]*machine{a, a, b}[:2+stayers]...)
				leaver, second := all[0], all[1]
				second.c.host.Stall()
				leaver.resumeAt(b)
				w.kill(a)
				time.Sleep(2 * time.Second)
				leaver.c.hangUp()
				time.Sleep(500 * time.Millisecond)
				second.c.host.Wake()
				second.resumeAt(w.Machines[1+stayers])
				time.Sleep(maxRosterDelay - 2500*time.Millisecond)
				second.wantListed(leaver, false)
			})
		})
	}
}

// TestSenderVisitsForHalfASecond: the room closes and opens again at the sender's node, and the viewer's subscription there ends with it.
func TestSenderVisitsForHalfASecond(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		a, b := w.Machines[0], w.Machines[1]
		sender := w.meeting(a, b)[0]
		w.noteFounders(false)
		sender.c.change(func(i *intent) { i.microphone, i.camera = true, true })
		time.Sleep(2 * time.Second)
		sender.resumeAt(b)
		time.Sleep(500 * time.Millisecond)
		sender.resumeAt(a)
		time.Sleep(maxRosterDelay)
		w.check()
	})
}

// TestLockedRoomKeepsThoseWhoResume at a node that has never seen them enter.
func TestLockedRoomKeepsThoseWhoResume(t *testing.T) {
	tier.Sim(t)
	for _, test := range []struct {
		people  int
		crashes bool
	}{{1, false}, {2, false}, {1, true}, {2, true}} {
		t.Run(fmt.Sprintf("%+v", test), func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				a, b := w.Machines[0], w.Machines[1]
				all := w.meeting([]*machine{a, a}[:test.people]...)
				w.noteFounders(true)
				time.Sleep(200 * time.Millisecond)
				for _, s := range all {
					s.resumeAt(b)
				}
				if test.crashes {
					w.kill(a)
				}
				time.Sleep(maxRosterDelay)
				for _, s := range all {
					s.wantListed(all[0], true)
				}
				w.checkLocked(b)
			})
		})
	}
}

// TestLostModeratorAtANodeThatOpensTheRoomAgain: that node has to be told again whose connection is lost.
func TestLostModeratorAtANodeThatOpensTheRoomAgain(t *testing.T) {
	tier.Sim(t)
	inWorld(t, 1, func(w *world) {
		a, b := w.Machines[0], w.Machines[1]
		all := w.meeting(a, b)
		all[0].disappear()
		time.Sleep(20 * time.Second)
		heir := all[1]
		heir.resumeAt(a)
		w.kill(b)
		time.Sleep(2 * time.Second)
		w.boot(b) // the directory lists it as a holder all the time
		time.Sleep(2 * time.Second)
		heir.resumeAt(b)
		time.Sleep(maxRosterDelay)
		heir.wantRole(heir, "moderator")
	})
}

// TestJoinDuringADrain of a client whose socket was open already, while the node waits for old paths to close.
func TestJoinDuringADrain(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		a := w.Machines[0]
		w.meeting(a, w.Machines[1])
		w.noteFounders(false)
		c := w.newClient(a)
		w.running.Go(c.run)
		time.Sleep(100 * time.Millisecond)
		c.host.Stall()
		w.running.Go(func() {
			time.Sleep(700 * time.Millisecond)
			c.host.Wake()
		})
		w.drain(a, 0)
		time.Sleep(maxRosterDelay)
		w.check()
	})
}

// TestTargetFailsDuringAHandOver of the only participant of a locked room, who goes on at the old node or at a third one.
func TestTargetFailsDuringAHandOver(t *testing.T) {
	tier.Sim(t)
	for _, test := range []struct {
		stalls bool
		next   int
	}{{false, 0}, {false, 2}, {true, 0}, {true, 2}} {
		t.Run(fmt.Sprintf("%+v", test), func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				a, b := w.Machines[0], w.Machines[1]
				w.Network.Connect(a.Host, b.Host, simnet.Link{Delay: 60 * time.Millisecond})
				mover := w.meeting(a)[0]
				w.noteFounders(true)
				time.Sleep(2 * standbyDelay)
				mover.resumeAt(b)
				time.Sleep(350 * time.Millisecond) // the question has reached the old node, and its answer is on the way
				mover.resumeAt(w.Machines[test.next])
				if test.stalls {
					b.Host.Stall()
					time.Sleep(6 * time.Second)
					b.Host.Wake()
				} else {
					w.kill(b)
				}
				time.Sleep(maxRosterDelay)
				mover.wantListed(mover, true)
				w.checkLocked(w.Machines[2])
			})
		})
	}
}
