package main

import "testing"

const mb = 1 << 20

func TestScavengerDecisions(t *testing.T) {
	for _, c := range []struct {
		heapStats
		want scavengeAction
	}{
		{heapStats{live: 8 * mb, used: 8 * mb}, skip},
		{heapStats{live: 8 * mb, used: 7 * mb}, skip}, // live objects have died
		{heapStats{live: 8 * mb, used: 9 * mb, free: mb}, skip},
		{heapStats{live: 8 * mb, used: 9*mb + 1}, release},
		{heapStats{live: 8 * mb, used: 8 * mb, free: 2 * mb}, release}, // a burst is over
		{heapStats{live: 2 * mb, used: 3 * mb}, skip},                  // more than an eighth, but too few bytes
		{heapStats{live: 800 * mb, used: 890 * mb, free: 90 * mb}, skip},
		{heapStats{live: 800 * mb, used: 910 * mb}, collect},
		{heapStats{live: 800 * mb, used: 810 * mb, free: 60 * mb}, skip},
		{heapStats{live: 800 * mb, used: 750 * mb, free: 101 * mb}, release},
		{heapStats{live: 800 * mb, used: 810 * mb, free: 101 * mb}, skip}, // the runtime returns it gradually
	} {
		if got := (&scavenger{burst: true}).decide(c.heapStats); got != c.want {
			t.Errorf("%+v: %v, want %v", c.heapStats, got, c.want)
		}
	}
}

// A collection during a burst finds objects alive that die soon after, and there may not be another for hours.
func TestScavengeAfterBurst(t *testing.T) {
	baseline := heapStats{live: 6 * mb, used: 6 * mb, allocated: 100 * mb, cycles: 3}
	d := scavenger{baseline: baseline, last: baseline}
	burst := heapStats{live: 14 * mb, used: 13 * mb, allocated: 300 * mb, cycles: 14}
	if got := d.decide(burst); got != skip {
		t.Errorf("while the runtime collects by itself: %v", got)
	}
	over := burst
	over.used += mb / 2
	over.allocated += mb / 2
	if got := d.decide(over); got != release {
		t.Errorf("after the burst: %v", got)
	}
	d.baseline, d.last = over, over
	for range 3 {
		over.allocated += mb / 2
		if got := d.decide(over); got != skip {
			t.Errorf("hardly anything happened since: %v", got)
		}
	}
	over.allocated += mb / 2
	if got := d.decide(over); got != release {
		t.Errorf("little after little: %v", got)
	}
}

// Collecting a large, quiet heap for a little garbage would be most of the cost of idle rooms.
func TestLargeQuietHeapIsNotScavenged(t *testing.T) {
	now := heapStats{live: 270 * mb, used: 270 * mb, allocated: 9000 * mb, cycles: 30}
	d := scavenger{baseline: now, last: now}
	for range 9 {
		now.used += 10 * mb
		now.allocated += 10 * mb
		if got := d.decide(now); got != skip {
			t.Fatalf("with %d MB of garbage: %v", (now.used-now.live)/mb, got)
		}
	}
	now.used += 80 * mb
	now.allocated += 80 * mb
	if got := d.decide(now); got != collect {
		t.Errorf("after a burst: %v", got)
	}
}

func TestSteadyGarbageIsLeftToTheRuntime(t *testing.T) {
	now := heapStats{live: 40 * mb, used: 52 * mb}
	d := scavenger{baseline: now, last: now, rate: 11 * mb}
	now.allocated += 12 * mb
	during := d.decide(now)
	now.allocated += mb
	after := d.decide(now)
	if during != skip || after != release {
		t.Errorf("%v while it lasts, and %v afterwards", during, after)
	}
}
