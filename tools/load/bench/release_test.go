package bench

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// noisyRun simulates the forwarding scenarios for a node that costs factor times the release. The machine's speed drifts by 20 % from
// pair to pair, each window has 10 % of noise, each process a bias of 2 %, and one window in twenty costs double.
func noisyRun(random *rand.Rand, factor float64) (report Report) {
	noise := func(sigma float64) float64 { return math.Exp(sigma * random.NormFloat64()) }
	noisy := func(cost float64) Window {
		if random.IntN(20) == 0 {
			cost *= 2
		}
		w := window(7)
		w.CPU = time.Duration(float64(w.CPU) * cost * noise(0.1))
		return w
	}
	for _, s := range long() {
		o, node, release := Outcome{Scenario: s}, factor*noise(0.02), noise(0.02)
		for range 10 {
			drift := noise(0.2)
			o.Pairs = append(o.Pairs, Pair{noisy(node * drift), noisy(release * drift)})
		}
		report.Outcomes = append(report.Outcomes, o)
	}
	report.Verdicts = []Verdict{judgePooled(report.Outcomes)}
	return report
}

func TestPooledRatioSeparatesRegressionFromNoise(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for run := range 200 {
		if err := noisyRun(random, 1).Err(); err != nil {
			t.Errorf("run %d, unchanged: %v", run, err)
		}
		if slower := noisyRun(random, 1.2); slower.Err() == nil {
			t.Errorf("run %d, 20 %% slower: %v", run, slower.Verdicts)
		}
	}
}

func TestFewPairsHaveTheWideLimit(t *testing.T) {
	for pairs, missed := range map[int]int{minPooledPairs - 1: 0, minPooledPairs: 1} {
		o := Outcome{Scenario: Scenario{Nodes: 1}, Pairs: slices.Repeat([]Pair{{window(12), window(10)}}, pairs)}
		wantVerdict(t, fmt.Sprint(pairs, " pairs"), judgePooled([]Outcome{o}), missed, 0)
	}
}

func TestScenarioAgainstTheRelease(t *testing.T) {
	pair := func(first, second time.Duration) Pair {
		w := func(first, second time.Duration) Window {
			return Window{CPU: first + second, Each: []time.Duration{first, second}, Sent: 1, Delivered: 1}
		}
		return Pair{w(first, second), w(100, 100)}
	}
	for name, c := range map[string]struct {
		nodes, pairs         int
		pair                 Pair
		missed, inconclusive int
	}{
		"at the limit":          {2, 3, pair(125, 125), 0, 0},
		"single node":           {1, 3, pair(126, 126), 1, 0},
		"dearer sending node":   {2, 3, pair(126, 100), 1, 0},
		"dearer receiving node": {2, 3, pair(100, 152), 1, 0},
		"too few pairs":         {1, 2, pair(100, 100), 0, 1},
	} {
		var v Verdict
		o := Outcome{Scenario: Scenario{Nodes: c.nodes}, Pairs: slices.Repeat([]Pair{c.pair}, c.pairs)}
		o.judgeRelease(&v)
		wantVerdict(t, name, v, c.missed, c.inconclusive)
	}
}

// The ranks are those of the sign test's table.
func TestMedianInterval(t *testing.T) {
	for n, rank := range map[int]float64{3: 1, 10: 2, 20: 6, 100: 40} {
		values := make([]float64, n)
		for i := range values {
			values[i] = float64(n - i)
		}
		if low, high := medianInterval(values); low != rank || high != float64(n+1)-rank {
			t.Errorf("of 1 to %d: %v to %v, want rank %v from each end", n, low, high, rank)
		}
	}
}
