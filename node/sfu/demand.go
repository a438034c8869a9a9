package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/internal/shed"
)

// maxEarlySilent is how many silent microphones rank above the cameras of those who do not speak.
const maxEarlySilent = 8

// The order of a room's steps, the most important first.
const (
	tierSpeech = iota
	tierPrimaryBase
	tierEarlySilent
	tierBase
	tierSilent
	tierScreenHigh
	tierHigh // two for each layer: the speaker's, then the others'
	tiers    = tierHigh + 2*mostEncodings
)

type demand [tiers][]shed.Step

// Demand returns what the room would send to a node if nothing were shed, the most important first.
func (r *Room) Demand(now time.Time, y *Relay) []shed.Step {
	var d demand
	var microphones []*source
	for _, s := range r.talkers {
		if y.sending(s) != nil && s.rates[0].Load() > 0 {
			microphones = append(microphones, s)
		}
	}
	slices.SortStableFunc(microphones, func(a, b *source) int { return b.owner.dominated.Compare(a.owner.dominated) })
	for _, s := range microphones {
		d.addAudio(s, y.sending(s).speaks(now))
	}
	speaker := true // the camera of the latest dominant speaker among those on this link
	for _, s := range r.order {
		p := y.sending(s)
		if p == nil {
			continue
		}
		l := s.available()
		primary := l.desktop || speaker
		p.primary.Store(primary)
		d.addVideo(p, &l, primary)
		speaker = speaker && (l.desktop || s.muted || l.rung(1) == none)
	}
	for tier := tierBase; tier < tiers; tier++ { // among equals, what is sent keeps its place
		slices.SortStableFunc(d[tier], func(a, b shed.Step) int { return y.shedBit(a) - y.shedBit(b) })
	}
	return slices.Concat(d[:]...)
}

// shedBit returns 1 for a layer that is shed now, else 0.
func (y *Relay) shedBit(step shed.Step) int { return int(y.pulls[step.Source].shed >> step.Layer & 1) }

// sending returns the node's subscription to s, if it has one that can be shed.
func (y *Relay) sending(s *source) *pull {
	if p := y.pulls[s.name]; p != nil && p.source == s && p.follows == nil {
		return p
	}
	return nil
}

func (d *demand) addAudio(s *source, speaks bool) {
	tier, priority := tierSilent, shed.Optional
	switch {
	case speaks || s.owner.dominant.Load():
		tier, priority = tierSpeech, shed.Speech
	case len(d[tierEarlySilent]) < maxEarlySilent:
		tier, priority = tierEarlySilent, shed.Silence
	}
	d[tier] = append(d[tier], shed.Step{Source: s.name, Bitrate: int(s.rates[0].Load()), Priority: priority})
}

func (d *demand) addVideo(p *pull, l *ladder, primary bool) {
	steps, below := 0, 0
	for layer := range l.rung(slices.Max(p.heights)) + 1 {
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
		total := max(p.bitrate(l, layer), below)
		d[tier] = append(d[tier], shed.Step{Source: p.name, Layer: layer, Bitrate: total - below, Priority: priority})
		steps, below = steps+1, total
	}
}

// bitrate returns what the subscription takes when no layer above maxLayer is sent.
func (p *pull) bitrate(l *ladder, maxLayer int) (bits int) {
	if l.scalable && p.source.layers[0].structure.Load() == nil { // a layer of VP9 includes those below
		return p.source.bitrate(maxLayer)
	}
	var counted encodingSet
	for _, h := range p.heights {
		if layer := min(l.rung(h), maxLayer); !counted.has(layer) {
			counted = counted.with(layer)
			bits += p.source.bitrate(layer)
		}
	}
	return bits
}
