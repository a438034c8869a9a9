package stripe

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

const step = 100 * time.Millisecond

var allReady = [Max]bool{true, true, true, true, true, true, true, true}

// link is a table with a clock.
type link struct {
	*Table
	now time.Time
}

func newLink() *link { return &link{NewTable(), time.Unix(1_800_000_000, 0)} }

func (l *link) run(d time.Duration, bitrate int, ready [Max]bool) {
	for range d / step {
		l.now = l.now.Add(step)
		l.Update(l.now, bitrate, ready)
	}
}

func (l *link) want(t *testing.T, when string, counts [Max]int) {
	t.Helper()
	if l.counts != counts {
		t.Errorf("%s: %v, want %v", when, l.counts, counts)
	}
}

func TestGrowth(t *testing.T) {
	for bitrate, counts := range map[int][Max]int{
		0: {64}, 100e6 - 1: {64}, 100e6: {32, 32}, 350e6: {16, 16, 16, 16}, 2e9: {8, 8, 8, 8, 8, 8, 8, 8},
	} {
		l := newLink()
		l.run(4*time.Second, bitrate, allReady)
		l.want(t, "at last", counts)
	}
}

func TestOnlyReadyStripesHaveBuckets(t *testing.T) {
	l := newLink()
	l.run(time.Second, 350e6, [Max]bool{true})
	l.want(t, "while dialling", [Max]int{64})
	if !l.Needs(l.now, 3) || l.Needs(l.now, 4) {
		t.Error("350 Mbit/s need four stripes")
	}
	l.run(step, 350e6, allReady)
	l.want(t, "after one update", [Max]int{61, 1, 1, 1})
	l.run(2*time.Second, 350e6, allReady)
	l.run(step, 350e6, [Max]bool{0: true, 3: true})
	l.want(t, "after two have failed", [Max]int{0: 32, 3: 32})
}

func TestShrinkingAndLinger(t *testing.T) {
	l := newLink()
	l.run(29*time.Second, 150e6, allReady)
	l.run(30*time.Second, 0, allReady)
	l.want(t, "30 s after the peak", [Max]int{32, 32})
	l.run(time.Second+31*step, 0, allReady)
	l.want(t, "a bucket per update", [Max]int{63, 1})
	l.run(2*time.Second-step, 0, allReady)
	l.want(t, "at last", [Max]int{64})
	if !l.Needs(l.now, 1) || l.Needs(l.now.Add(step), 1) {
		t.Error("a stripe lingers for 2 s")
	}
}

func TestInvariants(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l, ready := newLink(), allReady
		for range rapid.IntRange(1, 60).Draw(t, "updates") {
			ready[rapid.IntRange(1, Max-1).Draw(t, "stripe")] = rapid.Bool().Draw(t, "ready")
			l.now = l.now.Add(time.Duration(rapid.IntRange(0, 20).Draw(t, "pause")) * time.Second)
			before := l.stripes
			l.run(step, 1e6*rapid.IntRange(0, 1000).Draw(t, "Mbit/s"), ready)
			var counts, taken [Max]int
			for bucket, from := range before {
				to := l.Stripe(bucket)
				if counts[to]++; to != from && ready[from] {
					taken[to]++
				}
			}
			for i, n := range counts {
				if n != l.Count(i) || n > 0 && !(ready[i] && l.Needs(l.now, i)) || taken[i] > 1 {
					t.Fatalf("stripe %d of %v: counted %d, ready %v, took %d from working stripes", i, counts, l.Count(i), ready[i], taken[i])
				}
			}
		}
	})
}

func TestConsecutiveSubscriptionsSpread(t *testing.T) {
	var subs [Buckets]int
	for sub := range uint32(10 * Buckets) {
		subs[Bucket(sub)]++
	}
	for bucket, n := range subs {
		if n < 8 || n > 12 {
			t.Errorf("bucket %d has %d subscriptions, want about 10", bucket, n)
		}
	}
}
