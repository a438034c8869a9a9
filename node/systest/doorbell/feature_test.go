// Package doorbell is a sample feature on all three seams, and its test. The contributing page explains it.
//
// A moderator switches a room's bell on or off. While it is on, an occupant "Doorbell" shows that, and each join rings it at
// every node of the room.
package doorbell

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/meter"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

const namespace = "urn:atoll:doorbell"

// fieldOn is replicated with the room state, so it survives any node.
var fieldOn = room.Field[bool]{Key: "doorbell", Codec: room.Bool}

// bellModule takes <doorbell on="true|false"/> at the room's focus. The sequencer runs it.
var bellModule = module.Module{
	Fields:       []room.Rule{fieldOn.Rule()},
	FocusRequest: namespace,
	Handle: func(_ module.Room, req *module.Request) ([]room.Write, *module.Refusal) {
		if !req.From.Moderator {
			return nil, module.ModeratorsOnly()
		}
		return []room.Write{fieldOn.Set(req.Stanza.Child(namespace, "*").Attr("on") == "true")}, nil
	},
}

// ring is the frame that tells the other nodes of a join.
type ring struct {
	Nick string `json:"nick"`
}

const ringTopic part.Topic[ring] = "doorbell/ring"

// Open is what node/features.go would list.
func Open(*feature.Env) (feature.Feature, error) {
	var rings atomic.Uint64
	metrics := meter.NewGroup("Doorbell", "")
	metrics.Counter("atoll_doorbell_rings_total", "Joins that rang a bell in a room of this node.", rings.Load)
	newParts := func(r *part.Room) []part.Part { return []part.Part{&bell{Room: r, rings: &rings}} }
	return feature.Feature{
		Name:    "doorbell",
		Version: 18, // the wire version of the first release that has it
		Modules: []module.Module{bellModule},
		Parts:   []part.Factory{newParts},
		Metrics: metrics,
		Checks: func(context.Context) []doctor.Check {
			return []doctor.Check{{Status: doctor.OK, Text: fmt.Sprintf("the bell has rung %d times", rings.Load())}}
		},
	}, nil
}

// bell is the feature's part of one room.
type bell struct {
	*part.Room
	part.Base
	rings    *atomic.Uint64
	occupant part.Occupant // nil unless this node speaks for the bell
}

var _ interface {
	part.FrameReceiver
	part.OccupantObserver
} = (*bell)(nil)

func (b *bell) Phase() part.Phase { return part.Joining }

// Tick keeps the bell's occupant at the sequencer's node, while the meeting has a participant.
func (b *bell) Tick(now time.Time) {
	isWanted := fieldOn.Get(b.Replica) && b.Replica.Sequencer() == b.Self && !b.MUC.IsVacant()
	switch {
	case isWanted && b.occupant == nil:
		nick := fmt.Sprintf("%08x", rand.Uint32())
		b.occupant = b.NewOccupant(part.OccupantConfig{
			Kind: "doorbell", Endpoint: room.EndpointID(nick), JID: muc.ServiceJID(b.Domain, nick),
		})
		if _, ok := b.occupant.Join(now, part.Nick("Doorbell")); !ok {
			b.Log.Info("the room has refused its doorbell")
		}
	case !isWanted && b.occupant != nil:
		b.occupant.Leave(now, muc.ByItself)
		b.occupant = nil
	}
}

func (b *bell) Joined(now time.Time, o muc.Occupant) {
	if !fieldOn.Get(b.Replica) || muc.IsCompanion(b.Domain, o.JID) {
		return
	}
	b.handleRing(now, b.Self, ring{Nick: o.Nick})
	if err := ringTopic.Broadcast(b.Room, ring{Nick: o.Nick}); err != nil {
		b.Log.Warn("cannot ring at other nodes", "error", err)
	}
}

func (b *bell) Left(time.Time, muc.Left) {}

func (b *bell) Frames() []part.FrameHandler {
	return []part.FrameHandler{ringTopic.OnFrame(b.handleRing)}
}

func (b *bell) handleRing(_ time.Time, from identity.Name, r ring) {
	b.Log.Debug("the doorbell rings", "participant", r.Nick, "peer", from)
	b.rings.Add(1)
}
