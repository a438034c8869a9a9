package part

import "iter"

// Factory builds a feature's parts of a new room. The room has no MUC yet.
type Factory func(*Room) []Part

// Phase says when in a round of the loop a feature's part runs. Clients see that order in the order of stanzas.
type Phase int

// The phases, in their order. Within one, parts run in the order of their factories.
const (
	Joining   Phase = iota // occupants and their sources change, before the replica sends
	Routing                // before any receiver chooses its sources
	Receiving              // before the SFU's tick; the default
	Reporting              // when the room has settled
)

// Phased is a part that runs in another phase than [Receiving].
type Phased interface{ Phase() Phase }

// PhaseOf returns the phase of a part.
func PhaseOf(p Part) Phase {
	if phased, ok := p.(Phased); ok {
		return phased.Phase()
	}
	return Receiving
}

// All yields the features' parts of a room that have a type, or implement an interface.
func All[T any](r *Room) iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, p := range r.Parts {
			if t, ok := p.(T); ok && !yield(t) {
				return
			}
		}
	}
}

// Find returns the first part of [All], or the zero value. A factory finds the parts of earlier factories.
func Find[T any](r *Room) (first T) {
	for t := range All[T](r) {
		return t
	}
	return first
}
