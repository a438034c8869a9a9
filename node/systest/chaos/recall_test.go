package chaos

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestCrashAfterReloadAndRecall: the room's only node loses power just after the host has reloaded and two guests were
// recalled from a breakout room, so the standby records disagree. The seed decides where and in which order they resume.
func TestCrashAfterReloadAndRecall(t *testing.T) {
	tier.Sim(t)
	playSeeds(t, seeds(2, 100), func(t *testing.T, seed uint64) excuses {
		return inWorld(t, seed, func(w *world) {
			a := w.Machines[0]
			all := w.hostedMeeting(a, a, a, a)
			for _, s := range all[2:] {
				s.Switch(s.rooms()[0]) // ids are hexadecimal, so the main room is the last
			}
			time.Sleep(time.Second)
			all[0].tell("breakout.localhost", breakoutRequest("timer", `seconds="2"`))
			recall := time.Now().Add(2 * time.Second).Truncate(time.Second)
			time.Sleep(time.Until(recall) - time.Second)
			all[0].c.change(func(i *intent) { i.reload = true })
			time.Sleep(time.Until(recall) + between(w.random, 0, 100*time.Millisecond))
			for _, s := range all {
				at := pick(w.random, w.Machines)
				time.AfterFunc(between(w.random, 700*time.Millisecond, 900*time.Millisecond), func() { s.resumeAt(at) })
			}
			w.crash(a, a.Host.Close, 500*time.Millisecond)
			w.boot(a)
			time.Sleep(8 * time.Second)
			for _, c := range w.clients {
				c.withSession(0, func(s *session, _ uint32) { s.wantRole(w.clients[0].current(), "moderator") })
			}
		})
	})
}
