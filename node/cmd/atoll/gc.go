package main

import (
	"context"
	"os"
	"runtime/debug"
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
)

// tunesGC reports whether the operator has left GOGC to the program.
func tunesGC() bool { return os.Getenv("GOGC") == "" }

// tuneGC lowers the GC frequency during each burst of joins, until ctx ends.
func tuneGC(ctx context.Context, bursts <-chan struct{}, inBurst func() bool) {
	if !tunesGC() {
		return
	}
	var recheck <-chan time.Time
	set := gcPercent
	for {
		select {
		case <-bursts:
		case <-recheck:
		case <-ctx.Done():
			return
		}
		want := gcPercent
		recheck = nil
		if inBurst() {
			want, recheck = joinBurstPercent(readHeapStats().live), time.After(gcTuneInterval)
		}
		if want != set {
			set = want
			debug.SetGCPercent(set)
		}
	}
}

// joinBurstPercent returns the GC percentage for a live heap size during a burst of joins.
func joinBurstPercent(live uint64) int {
	return int(min(max(100*maxGarbageBytes/max(live, 1), gcPercent), joinBurstGCPercent))
}
