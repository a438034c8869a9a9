// Package reconcile decides how the copies of one recording become a single stored file, or as few as lose nothing. It is an engine.
//
// There is no lock and no leader. A node that has a copy asks the others for theirs, and calls [Plan]. It takes its own steps, wakes the nodes that
// have the other steps, and asks again. Nodes that see the same copies make the same plan:
//
//  1. A copy is dropped if a stored copy replaces it.
//  2. While a part is being written or finished, everything else waits.
//  3. If a spooled copy covers all others, its node stores it.
//  4. If no join would improve a copy, that is the main one. Its node stores it, and then the others are stored beside it.
//  5. Otherwise one node joins all copies into a new spooled one.
//
// A copy covers another if it spans its time and has heard all that the other has (package coverage). So two copies stay if people spoke on both
// sides of a partition, or if it is unknown what one of them has heard.
//
// Of several nodes that could store or join, the one that has failed least often does. The count rises only after an attempt, so two nodes take
// turns and do not try at once.
//
// # Safety
//
// Nodes that see different copies, as in a partition, may store one each. They cannot lose any: a stored copy is dropped only for a stored copy
// that covers it and that is later in a fixed order (generation, duration, tag), so two copies never replace each other.
//
// Coverage compares the wall clocks of different nodes. Where they differ by more than [Tolerance], two whole parts are joined, and the result
// repeats as much as the clocks differ.
package reconcile

import (
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/coverage"
)

// Tolerance is how much earlier a copy may begin, or later end, than one that covers it. Two nodes never start or stop at the same instant.
const Tolerance = 3 * time.Second

// State is how far a copy has come.
type State string

// The states of a copy, in order.
const (
	Writing   State = "writing"
	Finishing State = "finishing"
	Spooled   State = "spooled"
	Stored    State = "stored"
)

// Copy is a copy at one node. A copy in a shared store appears once for every node that uses the store.
type Copy struct {
	catalog.Record
	Holder   string `json:"holder"`
	State    State  `json:"state"`
	Ended    bool   `json:"ended,omitempty"`    // the recording was over when this part was closed
	Failures int    `json:"failures,omitempty"` // of the holder, with this recording
}

func (c Copy) finished() bool { return c.State == Spooled || c.State == Stored }

// final reports whether the copy was stored as the whole recording.
func (c Copy) final() bool { return c.State == Stored && c.Generation > 0 }

// Action is what a node does.
type Action uint8

// The actions.
const (
	Drop  Action = iota + 1 // delete Copy
	Store                   // move Copy from the spool to the store, as Generation
	Join                    // make a spooled copy of Inputs
)

// Step is an action of the node that holds Copy.
type Step struct {
	Action     Action
	Copy       Copy
	Generation int
	Shield     bool // store it as [catalog.Shielded]
	Inputs     []Copy
}

// Plan returns the steps that can be taken now. If there are none, the recording is settled or still goes on.
func Plan(copies []Copy) []Step {
	var (
		steps []Step
		all   []Copy
	)
	for _, c := range finished(copies) {
		if !slices.ContainsFunc(copies, func(other Copy) bool { return replaces(other, c, copies) }) {
			all = append(all, c)
		} else {
			steps = append(steps, Step{Action: Drop, Copy: c})
		}
	}
	if len(steps) > 0 || Busy(copies) {
		return steps
	}
	slices.SortFunc(all, func(a, b Copy) int {
		return cmp.Or(first(a.State == Spooled, b.State == Spooled), cmp.Compare(a.Failures, b.Failures),
			order(b, a), cmp.Compare(a.Holder, b.Holder))
	})
	inputs := distinct(all)
	if len(inputs) == 0 || len(inputs) == 1 && inputs[0].final() {
		return nil
	}
	generation := slices.MaxFunc(all, order).Generation + 1
	spooled := slices.DeleteFunc(slices.Clone(all), func(c Copy) bool { return c.State != Spooled })
	if i := slices.IndexFunc(spooled, func(c Copy) bool { return coversAll(c, all) }); i >= 0 {
		return []Step{store(spooled[i], generation, copies)}
	}
	if !slices.ContainsFunc(all, func(c Copy) bool { return isSettled(c, all) }) {
		if i := slices.IndexFunc(spooled, func(c Copy) bool { return isMain(c, all) }); i >= 0 {
			return []Step{store(spooled[i], generation, copies)}
		}
		return []Step{{Action: Join, Copy: all[0], Inputs: inputs}}
	}
	if len(spooled) == 0 {
		return nil
	}
	next := spooled[0] // one at a time, because it may replace others
	for _, c := range spooled {
		if covers(c.Record, next.Record) && !covers(next.Record, c.Record) {
			next = c
		}
	}
	return []Step{store(next, 0, copies)}
}

func store(c Copy, generation int, copies []Copy) Step {
	addsToAnother := slices.ContainsFunc(finished(copies), func(other Copy) bool {
		return spans(other.Record, c.Record) && !covers(other.Record, c.Record)
	})
	return Step{Action: Store, Copy: c, Generation: generation, Shield: generation == 0 && addsToAnother}
}

// isMain reports whether no join of the finished copies would be better than c.
func isMain(c Copy, all []Copy) bool {
	if slices.ContainsFunc(all, func(other Copy) bool { return !spans(c.Record, other.Record) }) {
		return false
	}
	contents, isTheirJoin := []coverage.Copy{c.Contents()}, c.Heard != nil
	for _, other := range distinct(all) {
		if other.Tag != c.Tag {
			contents, isTheirJoin = append(contents, other.Contents()), isTheirJoin && includes(c.Record, other.Record)
		}
	}
	return isTheirJoin || len(coverage.Inferior(contents, 0)) == 0
}

// isSettled reports whether c is the main copy, and is stored in a generation that replaces all stored copies that it covers.
func isSettled(c Copy, all []Copy) bool {
	return c.final() && isMain(c, all) && !slices.ContainsFunc(all, func(other Copy) bool {
		return other.State == Stored && order(other, c) > 0 && covers(c.Record, other.Record)
	})
}

// Secure returns the steps of a node that cannot wait for others, because it stops or cannot join. It stores for safe keeping whatever [Plan] would
// leave in its spool.
func Secure(self string, copies []Copy) []Step {
	steps := slices.DeleteFunc(Plan(copies), func(s Step) bool { return s.Copy.Holder != self || s.Action == Join })
	if len(steps) > 0 {
		return steps
	}
	for _, c := range copies {
		if c.Holder == self && c.State == Spooled {
			steps = append(steps, store(c, 0, copies))
		}
	}
	return steps
}

// Busy reports whether more of the recording is to come. A part that its node fails to finish holds nobody up.
func Busy(copies []Copy) bool {
	return slices.ContainsFunc(copies, func(c Copy) bool { return c.State == Writing || c.State == Finishing && c.Failures == 0 })
}

// Best returns the finished copy to play, and whether it is the main one, which spans all other finished ones. ok is false if there is none.
func Best(copies []Copy) (best Copy, whole, ok bool) {
	all := finished(copies)
	if len(all) == 0 {
		return Copy{}, false, false
	}
	slices.SortStableFunc(all, func(a, b Copy) int { return cmp.Or(order(b, a), first(a.State == Stored, b.State == Stored)) })
	// A listing has no notes of stored copies, so only their order can tell.
	mayAddSomething := func(c Copy) bool { return !spans(all[0].Record, c.Record) || c.Heard != nil }
	if all[0].final() && all[0].Heard == nil && !slices.ContainsFunc(all, mayAddSomething) {
		return all[0], true, true
	}
	for _, fits := range []func(Copy, []Copy) bool{coversAll, isMain} {
		if i := slices.IndexFunc(all, func(c Copy) bool { return fits(c, all) }); i >= 0 {
			return all[i], true, true
		}
	}
	return slices.MaxFunc(all, func(a, b Copy) int { return cmp.Compare(a.Milliseconds, b.Milliseconds) }), false, true
}

// Beside returns the finished copies that have something which the main one lacks, the longest first.
func Beside(main Copy, copies []Copy) []Copy {
	others := slices.DeleteFunc(distinct(finished(copies)), func(c Copy) bool { return c.Tag == main.Tag || covers(main.Record, c.Record) })
	slices.SortFunc(others, func(a, b Copy) int {
		return cmp.Or(cmp.Compare(b.Milliseconds, a.Milliseconds), cmp.Compare(a.Tag, b.Tag))
	})
	return others
}

func finished(copies []Copy) []Copy {
	return slices.DeleteFunc(slices.Clone(copies), func(c Copy) bool { return !c.finished() })
}

func distinct(copies []Copy) (kept []Copy) {
	for _, c := range copies {
		if !slices.ContainsFunc(kept, func(k Copy) bool { return k.Tag == c.Tag }) {
			kept = append(kept, c)
		}
	}
	return kept
}

// replaces reports whether c is no longer needed because of other.
func replaces(other, c Copy, copies []Copy) bool {
	switch {
	case other.State != Stored || !c.finished():
		return false
	case other.Tag == c.Tag:
		return c.State == Spooled
	case !other.final() && (other.Version != catalog.Shielded || !c.IsPart()), !covers(other.Record, c.Record):
		return false
	case c.State == Stored:
		return order(other, c) > 0
	case !c.IsPart(): // or it would be made again
		return isSettled(other, slices.DeleteFunc(finished(copies), func(k Copy) bool { return k.Tag == c.Tag }))
	}
	// If other cannot replace all stored copies, c may be the one that will.
	return !slices.ContainsFunc(copies, func(rival Copy) bool {
		return rival.State == Stored && order(rival, other) > 0 && covers(c.Record, rival.Record)
	})
}

func order(a, b Copy) int {
	return cmp.Or(cmp.Compare(a.Generation, b.Generation), cmp.Compare(a.Milliseconds, b.Milliseconds), cmp.Compare(a.Tag, b.Tag))
}

// first sorts true before false.
func first(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

func coversAll(c Copy, all []Copy) bool {
	return !slices.ContainsFunc(all, func(other Copy) bool { return !covers(c.Record, other.Record) })
}

// covers reports whether b would add nothing to a.
func covers(a, b catalog.Record) bool {
	if a.Tag == b.Tag {
		return true
	}
	lacksEncoderVideo := b.Tracks.Foreign() && !a.Tracks.Foreign()
	return spans(a, b) && !lacksEncoderVideo && !a.Contents().Lacks(b.Contents())
}

// includes reports whether a was made of all parts of b.
func includes(a, b catalog.Record) bool {
	return !slices.ContainsFunc(b.Parts, func(tag string) bool { return !slices.Contains(a.Parts, tag) })
}

// spans reports whether a was recorded whenever b was. A join spans its inputs even where it had to cut them at a keyframe, or joining would never end.
func spans(a, b catalog.Record) bool {
	if includes(a, b) {
		return true
	}
	for _, want := range b.Coverage {
		reached, touched := want.From, false
		for _, have := range a.Coverage {
			if have.From.Sub(reached) <= Tolerance && have.To.After(reached) {
				reached, touched = have.To, touched || have.From.Before(want.To)
			}
		}
		if !touched || want.To.Sub(reached) > Tolerance {
			return false
		}
	}
	return len(b.Coverage) > 0
}
