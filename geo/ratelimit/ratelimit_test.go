package ratelimit

import (
	"net/netip"
	"testing"
	"time"

	"golang.org/x/time/rate"
	"pgregory.net/rapid"
)

var noon = time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)

func nth(i int) netip.Prefix {
	return Subscriber(netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)}))
}

func TestAgreesWithATokenBucket(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		// Eighths of a second are exact in the model's floating point.
		perSecond, burst := 1<<rapid.IntRange(0, 3).Draw(t, "log rate"), rapid.IntRange(1, 5).Draw(t, "burst")
		l, model, now := New(perSecond, burst, 1), rate.NewLimiter(rate.Limit(perSecond), burst), noon
		for i, eighths := range rapid.SliceOf(rapid.SampledFrom([]time.Duration{0, 0, 0, 1, 3, 8, 500})).Draw(t, "pauses") {
			now = now.Add(eighths * time.Second / 8)
			if got, want := l.Allow(now, nth(0)), model.AllowN(now, 1); got != want {
				t.Fatalf("request %d: got %v, want %v", i, got, want)
			}
		}
	})
}

func TestFullTable(t *testing.T) {
	const burst, maxNetworks = 3, 100
	l, passed := New(1, burst, maxNetworks), 0
	for i := range 4 * maxNetworks {
		if l.Allow(noon, nth(i)) {
			passed++
		}
	}
	if len(l.fullAt) > maxNetworks+1 || passed != maxNetworks+burst {
		t.Errorf("%d buckets, %d requests passed", len(l.fullAt), passed)
	}
	if !l.Allow(noon, nth(0)) {
		t.Error("the flood took the tokens of a network in the table")
	}
	if allocs := testing.AllocsPerRun(10, func() { l.Allow(noon, nth(1)); l.Allow(noon, nth(999)) }); allocs != 0 {
		t.Errorf("%v allocations", allocs)
	}
	if !l.Allow(noon.Add(3*time.Second), nth(1000)) || len(l.fullAt) != 1 {
		t.Errorf("%d buckets after the flood, want 1", len(l.fullAt))
	}
	if l.Allow(noon.Add(2*time.Minute), nth(1001)); len(l.fullAt) != 1 {
		t.Errorf("%d buckets after two idle minutes, want 1", len(l.fullAt))
	}
}
