package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
)

const (
	allLayers layerMask = 1<<maxEncodings - 1

	// While a link sheds, a room's retransmissions are limited to its grant divided by retransmitDivisor.
	retransmitDivisor = 4
)

func layersAbove(layer int) layerMask { return allLayers &^ (1<<(layer+1) - 1) }

// Grant applies the link allocator's decision on [Room.Demand]. Without steps, nothing is shed. The caller calls it
// every 100 ms.
func (r *Room) Grant(now time.Time, rl *Relay, steps []shed.Step) []Effect {
	grants, bitrate, congested := summarize(steps)
	withLock(&rl.mu, func() { rl.congested, rl.granted = congested, bitrate })
	changed := false
	for _, s := range r.videoSources {
		sub := rl.sheddableSubscription(s)
		if sub == nil {
			continue
		}
		var blocked, denied layerMask
		switch g, active := grants[s.name]; {
		case g.denied:
			blocked, denied = layersAbove(g.maxLayer), layersAbove(g.maxLayer)
		case congested && active:
			blocked = layersAbove(g.maxLayer)
		case congested: // an idle source keeps its previous state
			blocked, denied = sub.shed, sub.shed
		}
		if blocked != sub.blocked || denied != sub.shed {
			withLock(&sub.mu, func() { sub.blocked, sub.shed, sub.switchStart = blocked, denied, time.Time{} })
			s.steady, changed = false, true
		}
		if len(steps) == 0 {
			sub.primary.Store(false)
		}
		sub.sendShedNotice(now)
	}
	if !changed {
		return r.flushEffects(now, nil)
	}
	return r.flushEffects(now, r.updateWantedHeights(nil, now))
}

// grant is the outcome for one source.
type grant struct {
	maxLayer int
	denied   bool
}

func summarize(steps []shed.Step) (grants map[room.SourceName]grant, bitrate bwe.Bitrate, congested bool) {
	if len(steps) == 0 {
		return nil, 0, false
	}
	grants = make(map[room.SourceName]grant)
	for _, step := range steps {
		g, seen := grants[step.Source]
		if !seen {
			g.maxLayer = none
		}
		if step.Granted {
			g.maxLayer = step.Layer
			bitrate += bwe.Bitrate(step.Bitrate)
		} else {
			g.denied, congested = true, true
		}
		grants[step.Source] = g
	}
	return grants, bitrate, congested
}

// without returns a copy of the layer set in which the given layers are inactive.
func (l *layerSet) without(layers layerMask) layerSet {
	rest := *l
	for i := range rest.count {
		rest.encodings[i].Active = rest.encodings[i].Active && !layers.has(i)
	}
	return rest
}

// retransmitLimit returns the relay's retransmission budget in bytes per second and its burst size in bytes. The caller
// holds rl.mu.
func (rl *Relay) retransmitLimit() (rate, burst int) {
	if !rl.congested {
		return relayRTXRate, relayRTXBurst
	}
	rate = min(int(rl.granted)/8/retransmitDivisor, relayRTXRate)
	return rate, rate
}
