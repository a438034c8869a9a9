package sfu

import (
	"runtime"
	"slices"
	"sync"
	"testing"
	"weak"

	"pgregory.net/rapid"
)

// A reader sees a table as it was published, whatever happens to the receivers, and the latest table lists the current
// receivers.
func TestPublishedTableIsImmutable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := new(source)
		s.table.Store(&forwardingTable{})
		type seen struct {
			table *forwardingTable
			then  []target
		}
		var all []seen
		t.Repeat(map[string]func(*rapid.T){
			"add": func(t *rapid.T) {
				s.addTarget(&slot{down: &downlink{p: new(Participant)}})
			},
			"remove": func(t *rapid.T) {
				if len(s.targets) == 0 {
					t.Skip("no targets")
				}
				s.removeTarget(s.targets[rapid.IntRange(0, len(s.targets)-1).Draw(t, "which")])
			},
			"publish": func(t *rapid.T) {
				s.publish()
				now := s.table.Load()
				all = append(all, seen{now, slices.Clone(now.targets)})
				if len(now.targets) != len(s.targets) {
					t.Fatalf("%d are published, %d are receivers", len(now.targets), len(s.targets))
				}
				for i, to := range now.targets {
					if to.slot != s.targets[i] || to.down != s.targets[i].down {
						t.Fatalf("wrong target published at index %d", i)
					}
				}
			},
			"": func(t *rapid.T) {
				for _, a := range all {
					if !slices.Equal(a.table.targets, a.then) {
						t.Fatal("a table has changed")
					}
				}
			},
		})
	})
}

// During a wave of joins, every source gains one receiver per join.
func TestAddingTargetsReusesTableMemory(t *testing.T) {
	s := new(source)
	s.table.Store(&forwardingTable{})
	reallocated := func() bool {
		before := s.table.Load().targets
		s.publish()
		now := s.table.Load().targets
		return len(before) == 0 || &before[0] != &now[0]
	}
	times := 0
	for range 200 {
		s.addTarget(&slot{down: &downlink{p: new(Participant)}})
		if reallocated() {
			times++
		}
	}
	if times > 50 {
		t.Errorf("a table of 200 was reallocated %d times", times)
	}
	s.subscriptions, s.published = append(s.subscriptions, new(subscription)), false
	if reallocated() || len(s.table.Load().subscriptions) != 1 {
		t.Errorf("the targets were reallocated for one of %d subscriptions", len(s.table.Load().subscriptions))
	}
}

// Memory shared between tables must not keep removed receivers alive.
func TestTableReleasesRemovedTargets(t *testing.T) {
	s := new(source)
	s.table.Store(&forwardingTable{})
	var gone []weak.Pointer[slot]
	for range 10 {
		s.addTarget(&slot{down: &downlink{p: new(Participant)}})
		gone = append(gone, weak.Make(s.targets[len(s.targets)-1]))
		s.publish()
	}
	for len(s.targets) > 5 {
		s.removeTarget(s.targets[len(s.targets)-1])
		s.publish()
	}
	runtime.GC()
	for i, p := range gone {
		if kept := p.Value() != nil; kept != (i < 5) {
			t.Errorf("receiver %d is kept: %v", i, kept)
		}
	}
	runtime.KeepAlive(s)
}

// This test is for the race detector: packets are routed by a table while receivers are appended to the same memory.
func TestTablesAreReadWhileTheyGrow(t *testing.T) {
	s := new(source)
	s.table.Store(&forwardingTable{})
	var readers sync.WaitGroup
	stop := make(chan struct{})
	for range 2 {
		readers.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				for i, to := range s.table.Load().targets {
					if to.slot == nil || to.down != to.slot.down {
						t.Errorf("target %d is empty", i)
						return
					}
				}
			}
		})
	}
	for round := range 200 {
		for range 20 {
			s.addTarget(&slot{down: &downlink{p: new(Participant)}})
			s.publish()
		}
		for range 20 {
			s.removeTarget(s.targets[round%len(s.targets)])
		}
		s.publish()
	}
	close(stop)
	readers.Wait()
}
