package main

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// currentGCPercent returns the runtime's GOGC value.
func currentGCPercent() int {
	s := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(s)
	return int(s[0].Value.Uint64())
}

func TestJoinBurstRaisesGCPercent(t *testing.T) {
	t.Setenv("GOGC", "")
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		var crowded atomic.Bool
		bursts := make(chan struct{})
		go tuneGC(ctx, bursts, crowded.Load, new(relayReserve))
		for _, s := range []struct {
			crowded bool
			want    int
		}{{false, gcPercent}, {true, joinBurstGCPercent}, {true, joinBurstGCPercent}, {false, gcPercent}, {true, joinBurstGCPercent}} {
			if was := crowded.Swap(s.crowded); s.crowded && !was {
				bursts <- struct{}{}
			}
			time.Sleep(gcTuneInterval)
			synctest.Wait()
			if got := currentGCPercent(); got != s.want {
				t.Errorf("join burst %v: %d %%, want %d", s.crowded, got, s.want)
			}
		}
		cancel()
	})
}

func TestJoinBurstGarbageIsBounded(t *testing.T) {
	for live, want := range map[uint64]int{0: 400, 50 << 20: 400, 100 << 20: 200, 500 << 20: 40, 1 << 40: 40} {
		if got := percentFor(maxGarbageBytes, live); got != want {
			t.Errorf("%d %% of %d MB, want %d", got, live>>20, want)
		}
	}
}

func TestGOGCIsNotOverridden(t *testing.T) {
	t.Setenv("GOGC", "70")
	defer debug.SetGCPercent(debug.SetGCPercent(70))
	tuneGC(t.Context(), nil, func() bool { return true }, nil) // returns at once
	if got := currentGCPercent(); got != 70 {
		t.Errorf("%d %%", got)
	}
}

func TestRelayedMediaRaisesGCPercentWhileItLasts(t *testing.T) {
	t.Setenv("GOGC", "")
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	runtime.GC()
	synctest.Test(t, func(t *testing.T) {
		var relayed atomic.Uint64
		reserve := &relayReserve{relayed: relayed.Load}
		go tuneGC(t.Context(), nil, func() bool { return false }, reserve)
		relayed.Store(1 << 30)
		time.Sleep(3 * time.Second)
		if got := reserve.bytes.Load(); got != 64<<20 || currentGCPercent() == gcPercent {
			t.Errorf("a busy link: %d MB, %d %%", got>>20, currentGCPercent())
		}
		relayed.Store(0) // the peer has left
		time.Sleep(2 * time.Minute)
		if got := currentGCPercent(); got != gcPercent {
			t.Errorf("afterwards: %d %%", got)
		}
	})
}

func TestScavengerLeavesTheRelayReserve(t *testing.T) {
	heap := heapStats{live: 20 << 20, used: 50 << 20, free: 10 << 20}
	for reserve, want := range map[uint64]scavengeAction{0: release, 10 << 20: release, 40 << 20: skip} {
		s := scavenger{reserve: reserve}
		if got := s.decide(heap); got != want {
			t.Errorf("with %d MB: action %d, want %d", reserve>>20, got, want)
		}
	}
}
