package main

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	scavengeInterval = 10 * time.Second
	// scavengeHeapDivisor sets the fraction of the live heap that must have been allocated since the last collection to
	// justify another.
	scavengeHeapDivisor = 8
	// minScavengeBytes is the lower bound of that amount.
	minScavengeBytes = 1 << 20
	// maxReleaseBytes is how much is returned to the OS at once, which takes about 10 ms during which nothing can stop
	// the world. The runtime returns larger amounts gradually.
	maxReleaseBytes = 64 << 20
	// largeHeapBytes is the live heap above which slowly accumulating garbage is left to the runtime, which collects
	// every two minutes. A collection costs time for every live object, and would be the main cost of thousands of idle
	// rooms.
	largeHeapBytes = 64 << 20
)

// scavenge returns memory to the OS until ctx ends. Packets allocate nothing, so after some joins the collector may not
// run for minutes, and their garbage, including grown stacks, stays resident. A collection at most every ten seconds,
// and only when there is garbage, costs less than 0.1 % of a CPU per ten megabytes.
func scavenge(ctx context.Context, reserve *relayReserve) {
	ticker := time.NewTicker(scavengeInterval)
	defer ticker.Stop()
	s := scavenger{baseline: readHeapStats()}
	s.last = s.baseline
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		s.reserve = reserve.bytes.Load()
		switch s.decide(readHeapStats()) {
		case collect:
			runtime.GC()
		case release:
			if s.burst {
				runtime.GC() // pools keep the packet buffers of a burst, such as slow start's queues, through one collection
			}
			debug.FreeOSMemory()
		case skip:
			continue
		}
		s = scavenger{baseline: readHeapStats(), rate: s.rate}
		s.last = s.baseline
	}
}

// heapStats are the runtime's heap metrics. All but cycles are in bytes.
type heapStats struct {
	live      uint64 // after the last collection
	used      uint64 // including garbage
	free      uint64 // could be returned to the OS
	allocated uint64 // since the start
	cycles    uint64 // collections since the start
}

func readHeapStats() heapStats {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
		{Name: "/gc/heap/allocs:bytes"},
		{Name: "/gc/cycles/total:gc-cycles"},
	}
	metrics.Read(samples)
	return heapStats{samples[0].Value.Uint64(), samples[1].Value.Uint64(), samples[2].Value.Uint64(), samples[3].Value.Uint64(), samples[4].Value.Uint64()}
}

// scavengeAction is the decision of a scavenger.
type scavengeAction int

const (
	skip    scavengeAction = iota
	collect                // the runtime then returns free memory gradually
	release                // collect, and return all free memory now
)

// scavenger decides when a collection is worth its cost.
type scavenger struct {
	baseline heapStats // right after the last scavenge
	last     heapStats // at the last sample
	reserve  uint64    // bytes that links are about to use again
	rate     uint64    // bytes allocated between the last two samples
	burst    bool      // a burst of allocations has occurred since the baseline
}

// decide returns the action for the current heap.
func (s *scavenger) decide(now heapStats) scavengeAction {
	threshold := max(now.live/scavengeHeapDivisor, minScavengeBytes)
	// A collection during a burst finds objects in flight alive. If the runtime does not collect again afterwards, we
	// do.
	quiet := now.cycles == s.last.cycles && now.allocated-s.baseline.allocated > threshold
	rate := now.allocated - s.last.allocated
	s.burst = s.burst || rate > 2*threshold
	// Steady garbage, such as that of standby records, would take the memory back at once.
	isSteady := rate > threshold && rate < 2*s.rate && s.rate < 2*rate &&
		now.live < s.baseline.live+threshold && s.baseline.live < now.live+threshold
	s.last = now
	s.rate = rate
	reserved := s.reserve > threshold && now.used+now.free <= now.live+2*s.reserve
	if isSteady || reserved || now.live > largeHeapBytes && !s.burst {
		return skip
	}
	garbage := now.used > now.live+threshold || quiet
	switch {
	case !garbage && now.free <= threshold:
		return skip
	case now.used+now.free <= now.live+maxReleaseBytes:
		return release
	case garbage:
		return collect
	}
	return skip
}
