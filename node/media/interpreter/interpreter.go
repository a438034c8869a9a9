// Package interpreter is the part of a conference that sets the microphones of interpreters aside in the SFU. That keeps
// them from every receiver that does not ask for them by name, so recordings, broadcasts and gateways need not know of
// them. It is an engine.
package interpreter

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module/interpretation"
)

type interpreters struct {
	*part.Room
	part.Base

	seen  inputs
	aside []room.EndpointID
}

type inputs struct {
	assigned  string
	occupants part.OccupantsVersion
}

// Parts is a [part.Factory].
func Parts(r *part.Room) []part.Part { return []part.Part{&interpreters{Room: r}} }

func (is *interpreters) Phase() part.Phase { return part.Routing }

// StateChanged does not wait for the tick, because the interpreter is being told and may start to speak.
func (is *interpreters) StateChanged(now time.Time, _ []string) { is.Tick(now) }

// Tick also follows the occupants, because an interpreter who reloads the page gets another endpoint.
func (is *interpreters) Tick(now time.Time) {
	current := inputs{interpretation.Field.Get(is.Replica), is.OccupantsVersion()}
	if current == is.seen || current.assigned == "" && is.seen.assigned == "" {
		return
	}
	is.seen = current
	assigned := interpretation.Current(is.Replica)
	var aside []room.EndpointID
	for _, o := range is.MUC.Occupants() {
		if assigned.IsInterpreting(o.ID) {
			aside = append(aside, room.EndpointID(o.Nick))
		}
	}
	if !slices.Equal(aside, is.aside) {
		is.aside = aside
		is.Effects.ApplySFU(now, is.SFU.SetAside(now, aside))
	}
}
