package chaos

import (
	"fmt"
	"testing"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// excuse is a reason for which the checks accept what would otherwise be a fault. Its budget keeps it from hiding a
// regression: n runs on fresh seeds may use it perRun + n*mean times. The fixed seeds of make sim have no such margin.
type excuse struct {
	reason string
	perRun int
	mean   float64
}

var (
	noStandbyYet    = excuse{"a session's node failed before the session had a standby", 4, 0.5}
	allRestarted    = excuse{"a session ended when all nodes restarted", 2 * maxClients, 2}
	beforeRestore   = excuse{"somebody entered before a ticket restored the room", 4, 0.3}
	meetingYielded  = excuse{"newcomers saw each other leave and return when an interrupted meeting came back", maxClients, 0.3}
	roomTaken       = excuse{"a newcomer opened the room while its last participant reloaded", 2, 0.05}
	missedFailures  = excuse{"two nodes failed before a client without media noticed", 2, 0.05}
	sessionExpired  = excuse{"a client was offline until its session or standby record expired", 3, 0.08}
	sessionCutOff   = excuse{"a client could reach only nodes that were cut off from its session", 3, 0.08}
	goodbyeLost     = excuse{"a node failed just as a participant left", 2, 0.1}
	moderatorIsLate = excuse{"a restored room still waited for its moderator", 2, 0.1}
)

// fixedSeedsBudget is for all excuses of a test's fixed seeds together. These need none, but a seed does not fix the order of goroutines.
const fixedSeedsBudget = 1

// excuses counts how often each excuse was used.
type excuses map[excuse]int

func (w *world) excuse(e excuse) {
	w.logf("EXCUSED: %s", e.reason)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.excuses[e]++
}

func (used excuses) check(t *testing.T, runs int) {
	t.Helper()
	for e, n := range used {
		budget := e.perRun + int(float64(runs)*e.mean)
		if n > budget {
			t.Errorf("excused %d times in %d runs, want at most %d: %s", n, runs, budget, e.reason)
		} else if runs > 1 {
			t.Logf("excused %d times in %d runs, of %d allowed: %s", n, runs, budget, e.reason)
		}
	}
}

func (used excuses) sum() (total int) {
	for _, n := range used {
		total += n
	}
	return total
}

// playSeeds runs one subtest per seed, and holds all of them together to the budgets.
func playSeeds(t *testing.T, seeds []uint64, play func(*testing.T, uint64) excuses) {
	t.Helper()
	total, runs := excuses{}, 0
	for _, seed := range seeds {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			runs++
			for e, n := range play(t, seed) {
				total[e] += n
			}
		})
	}
	total.check(t, runs)
	if !hasSeedFlags() && !tier.Long() && total.sum() > fixedSeedsBudget {
		t.Errorf("the fixed seeds need the excuses %v, want at most %d in all", total, fixedSeedsBudget)
	}
}
