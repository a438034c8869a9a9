package sfu

import (
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/internal/shed"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	allLayers layerMask = 1<<maxEncodings - 1

	speechLevel    = 77 // -50 dBov
	speechHangover = 2 * time.Second

	// While a link sheds, a room's retransmissions are limited to its grant divided by retransmitDivisor.
	retransmitDivisor = 4
)

func layersAbove(layer int) layerMask { return allLayers &^ (1<<(layer+1) - 1) }

// Grant applies the link allocator's decision on [Room.Demand]. Without steps, nothing is shed. The caller calls it
// every 100 ms.
func (r *Room) Grant(now time.Time, rl *Relay, steps []shed.Step) []Effect {
	grants, bitrate, congested := summarize(steps)
	withLock(&rl.mu, func() { rl.congested, rl.granted = congested, bitrate })
	for _, s := range r.audioSources {
		if sub := rl.sheddableSubscription(s); sub != nil {
			sub.gate.enabled.Store(grants[s.name].denied)
		}
	}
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

// speaking reports whether the microphone carried speech recently.
func (sub *subscription) speaking(now time.Time) bool {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	return now.Sub(sub.gate.lastSpeech) < speechHangover
}

// silenceGate drops the silence of a shed microphone. The first packet of speech passes.
type silenceGate struct {
	enabled    atomic.Bool
	dropped    bool // the subscription's lock guards this and lastSpeech
	lastSpeech time.Time
}

// filter reports whether an audio packet is forwarded, and returns its relay header extension.
func (g *silenceGate) filter(m packet.RelayExtension, now time.Time) (packet.RelayExtension, bool) {
	if level, known := m.Level(); !known || level >= speechLevel {
		g.lastSpeech = now
	}
	if g.enabled.Load() && now.Sub(g.lastSpeech) >= speechHangover {
		g.dropped = true
		return m, false
	}
	if g.dropped {
		g.dropped, m = false, m.WithResume()
	}
	return m, true
}
