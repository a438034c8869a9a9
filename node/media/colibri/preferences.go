package colibri

import (
	"maps"
	"math"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// defaultHeight is the height of each source for a client that sets no default constraints.
const defaultHeight = 180

// Preferences accumulates what a receiver has requested: each message carries only what changed.
type Preferences struct {
	lastN          *int
	selected       []room.SourceName
	onStage        []room.SourceName
	defaults       *bridge.Constraint
	sources        map[room.SourceName]bridge.Constraint
	assumedBitrate *int64 // in bits per second
	audio          *bridge.ReceiverAudioSubscription
}

// Restore imports what a participant requested at another node.
func (p *Preferences) Restore(f *session.Forwarding) {
	for _, raw := range [][]byte{f.Constraints, f.AudioSubscription} {
		switch m, _ := bridge.Decode(raw); m := m.(type) { // empty when the client has sent none
		case bridge.ReceiverVideoConstraints:
			p.Merge(m)
		case bridge.ReceiverAudioSubscription:
			p.audio = &m
		}
	}
}

// SetAudio replaces the audio subscription.
func (p *Preferences) SetAudio(m bridge.ReceiverAudioSubscription) { p.audio = &m }

// Audio returns the audio subscription, and false if the receiver has sent none.
func (p *Preferences) Audio() (sfu.AudioSubscription, bool) {
	if p.audio == nil {
		return sfu.AudioSubscription{}, false
	}
	return sfu.AudioSubscription{IncludeOnly: !p.audio.All, Include: p.audio.Include, Exclude: p.audio.Exclude}, true
}

// EncodeAudio returns the audio subscription, encoded for a hand-over.
func (p *Preferences) EncodeAudio() []byte {
	if p.audio == nil {
		return nil
	}
	return bridge.Encode(*p.audio)
}

// Merge applies the fields that m sets.
func (p *Preferences) Merge(m bridge.ReceiverVideoConstraints) {
	if m.LastN != nil {
		p.lastN = m.LastN
	}
	if m.SelectedSources != nil {
		p.selected = m.SelectedSources
	}
	if m.OnStageSources != nil {
		p.onStage = m.OnStageSources
	}
	if m.DefaultConstraints != nil {
		p.defaults = m.DefaultConstraints
	}
	if m.Constraints != nil {
		p.sources = maps.Clone(m.Constraints)
	}
	if m.AssumedBandwidthBps != nil {
		p.assumedBitrate = m.AssumedBandwidthBps
	}
}

// Constraints returns the complete video constraints. Raw holds them as one message, for a hand-over.
func (p *Preferences) Constraints() sfu.Constraints {
	all := bridge.ReceiverVideoConstraints{
		LastN: p.lastN, SelectedSources: p.selected, OnStageSources: p.onStage, DefaultConstraints: p.defaults, Constraints: p.sources,
		AssumedBandwidthBps: p.assumedBitrate,
	}
	if all.LastN == nil {
		unlimited := bridge.Unlimited
		all.LastN = &unlimited
	}
	if all.DefaultConstraints == nil {
		all.DefaultConstraints = &bridge.Constraint{MaxHeight: defaultHeight, MaxFrameRate: bridge.Unlimited}
	}
	if all.Constraints == nil {
		all.Constraints = map[room.SourceName]bridge.Constraint{}
	}
	c := sfu.Constraints{
		LastN: *all.LastN, OnStage: p.onStage, Selected: p.selected, DefaultHeight: all.DefaultConstraints.MaxHeight, DefaultFrameRate: frameRate(*all.DefaultConstraints),
		Heights: make(map[room.SourceName]int, len(p.sources)), FrameRates: make(map[room.SourceName]int, len(p.sources)), Raw: bridge.Encode(all),
	}
	if p.assumedBitrate != nil && *p.assumedBitrate >= 0 {
		c.MaxBitrate = int(min(max(*p.assumedBitrate, 1), math.MaxInt32))
	}
	for name, one := range p.sources {
		c.Heights[name], c.FrameRates[name] = one.MaxHeight, frameRate(one)
	}
	return c
}

// frameRate returns the maximum frame rate of a constraint, or 0 for no limit.
func frameRate(c bridge.Constraint) int {
	if c.MaxFrameRate < 0 {
		return 0
	}
	return max(1, int(c.MaxFrameRate))
}
