package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/bwe"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
)

// Tiers order a room's steps, the most important first.
const (
	tierSpeech = iota
	tierPrimaryBase
	tierBase
	tierScreenHigh
	tierHigh // two per layer: the speaker's, then everyone else's
	tiers    = tierHigh + 2*maxEncodings
)

type demand [tiers][]shed.Step

// Demand returns what the room would send to a node if nothing were shed, the most important step first.
func (r *Room) Demand(now time.Time, rl *Relay) []shed.Step {
	var d demand
	for _, s := range r.audioSources {
		if bitrate := s.measuredBitrate(0); bitrate > 0 && rl.sheddableSubscription(s) != nil {
			d[tierSpeech] = append(d[tierSpeech], shed.Step{Source: s.name, Bitrate: int(bitrate), Priority: shed.Speech})
		}
	}
	speaker := true // true until the camera of the latest dominant speaker on this link is found
	for _, s := range r.videoSources {
		sub := rl.sheddableSubscription(s)
		if sub == nil {
			continue
		}
		l := sub.visibleLayers(s.availableLayers())
		primary := l.desktop || speaker
		sub.primary.Store(primary)
		d.addVideo(sub, &l, primary)
		speaker = speaker && (l.desktop || s.muted || l.selectLayer(1) == none)
	}
	for tier := tierBase; tier < tiers; tier++ { // within a tier, layers that are being sent go first
		slices.SortStableFunc(d[tier], func(a, b shed.Step) int { return rl.shedBit(a) - rl.shedBit(b) })
	}
	return slices.Concat(d[:]...)
}

// shedBit returns 1 if the layer is currently shed, otherwise 0.
func (rl *Relay) shedBit(step shed.Step) int {
	return int(rl.subscriptions[step.Source].shed >> step.Layer & 1)
}

// sheddableSubscription returns the node's subscription to s, or nil if it has none that can be shed.
func (rl *Relay) sheddableSubscription(s *source) *subscription {
	if sub := rl.subscriptions[s.name]; sub != nil && sub.source == s {
		return sub
	}
	return nil
}

func (d *demand) addVideo(sub *subscription, l *layerSet, primary bool) {
	steps, below := 0, bwe.Bitrate(0)
	for layer := range l.selectLayer(slices.Max(sub.heights)) + 1 {
		if !l.encodings[layer].Active {
			continue
		}
		tier, priority := tierHigh+2*steps-1, shed.Optional
		switch {
		case primary && steps == 0:
			tier, priority = tierPrimaryBase, shed.Primary
		case l.desktop:
			tier = tierScreenHigh
		case primary:
			tier--
		case steps == 0:
			tier = tierBase
		}
		total := max(sub.bitrate(l, layer), below)
		d[tier] = append(d[tier], shed.Step{Source: sub.name, Layer: layer, Bitrate: int(total - below), Priority: priority})
		steps, below = steps+1, total
	}
}

// bitrate returns the subscription's bitrate when no layer above maxLayer is sent.
func (sub *subscription) bitrate(l *layerSet, maxLayer int) (total bwe.Bitrate) {
	if l.scalable && sub.source.encodings[0].structure.Load() == nil { // a VP9 layer includes the layers below it
		return sub.source.bitrate(maxLayer)
	}
	var counted layerMask
	for _, h := range sub.heights {
		if layer := min(l.selectLayer(h), maxLayer); !counted.has(layer) {
			counted = counted.with(layer)
			total += sub.source.bitrate(layer)
		}
	}
	return total
}
