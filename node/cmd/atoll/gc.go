package main

import (
	"context"
	"os"
	"runtime/debug"
	"sync/atomic"
	"time"
)

const (
	// gcPercent is the default GOGC. Packets allocate nothing, so the garbage from a join is not reused. At 100 or more
	// the survivors are scattered over so many pages that a participant permanently takes 50 % more memory. GOGC
	// overrides it.
	gcPercent = 40
	// joinBurstGCPercent applies while many participants join at once. The heap is small and joins leave much garbage:
	// there would be twenty collections a second, which take a third of the node's time and take CPUs away from media.
	joinBurstGCPercent = 400
	// maxGarbageBytes caps that garbage, because five times a large heap would not fit into the machine's memory.
	maxGarbageBytes = 200 << 20
	gcTuneInterval  = 50 * time.Millisecond

	relaySampleInterval = 2 * time.Second
	relayReserveSamples = 30 // the reserve holds the media of so many intervals
	maxRelayReserve     = 64 << 20
)

// relayReserve is room in the heap for the garbage of quic-go, which copies every datagram to new memory.
type relayReserve struct {
	relayed func() uint64 // bytes; falls when a member leaves
	last    uint64
	bytes   atomic.Uint64
}

// sample follows a rise of the traffic at once, and a fall within a minute or two.
func (r *relayReserve) sample() {
	total := r.relayed()
	wanted := min((total-min(r.last, total))*relayReserveSamples, maxRelayReserve)
	r.last = total
	r.bytes.Store(max(wanted, r.bytes.Load()*7/8))
}

// tunesGC reports whether the operator has left GOGC to the program.
func tunesGC() bool { return os.Getenv("GOGC") == "" }

// tuneGC lowers the GC frequency during each burst of joins and while links carry media, until ctx ends.
func tuneGC(ctx context.Context, bursts <-chan struct{}, inBurst func() bool, reserve *relayReserve) {
	if !tunesGC() {
		return
	}
	ticker := time.NewTicker(relaySampleInterval)
	defer ticker.Stop()
	var recheck <-chan time.Time
	set := gcPercent
	for {
		select {
		case <-bursts:
		case <-recheck:
		case <-ticker.C:
			reserve.sample()
		case <-ctx.Done():
			return
		}
		garbage := reserve.bytes.Load()
		recheck = nil
		if inBurst() {
			garbage, recheck = maxGarbageBytes, time.After(gcTuneInterval)
		}
		want := percentFor(garbage, readHeapStats().live)
		if want != set {
			set = want
			debug.SetGCPercent(set)
		}
	}
}

// percentFor returns the GC percentage that leaves room for some garbage beside a live heap. It has coarse steps,
// because each change stops the world.
func percentFor(garbage, live uint64) int {
	percent := min(max(100*garbage/max(live, 1), gcPercent), joinBurstGCPercent)
	return int(percent - percent%gcPercent)
}
