package conference

import (
	"maps"
	"math"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

// defaultHeight is what a client that names no default gets of each source.
const defaultHeight = 180

// receiverPreferences is what a receiver has asked for so far: each message says only what changed.
type receiverPreferences struct {
	lastN          *int
	selected       []room.SourceName
	onStage        []room.SourceName
	defaults       *bridge.Constraint
	sources        map[room.SourceName]bridge.Constraint
	assumedBitrate *int64 // bits a second
	audio          *bridge.ReceiverAudioSubscription
}

// restore takes over what a participant asked for at another node.
func (w *receiverPreferences) restore(f *session.Forwarding) {
	for _, raw := range [][]byte{f.Constraints, f.AudioSubscription} {
		switch m, _ := bridge.Decode(raw); m := m.(type) { // empty when the client has said nothing
		case bridge.ReceiverVideoConstraints:
			w.merge(m)
		case bridge.ReceiverAudioSubscription:
			w.audio = &m
		}
	}
}

// audioSubscription returns the audio subscription as it travels with the participant.
func (w *receiverPreferences) audioSubscription() []byte {
	if w.audio == nil {
		return nil
	}
	return bridge.Encode(*w.audio)
}

// merge takes over what m sets.
func (w *receiverPreferences) merge(m bridge.ReceiverVideoConstraints) {
	if m.LastN != nil {
		w.lastN = m.LastN
	}
	if m.SelectedSources != nil {
		w.selected = m.SelectedSources
	}
	if m.OnStageSources != nil {
		w.onStage = m.OnStageSources
	}
	if m.DefaultConstraints != nil {
		w.defaults = m.DefaultConstraints
	}
	if m.Constraints != nil {
		w.sources = maps.Clone(m.Constraints)
	}
	if m.AssumedBandwidthBps != nil {
		w.assumedBitrate = m.AssumedBandwidthBps
	}
}

// constraints returns the whole state. Raw is the same as one message, so that it can travel with the participant.
func (w *receiverPreferences) constraints() sfu.Constraints {
	all := bridge.ReceiverVideoConstraints{
		LastN: w.lastN, SelectedSources: w.selected, OnStageSources: w.onStage, DefaultConstraints: w.defaults, Constraints: w.sources,
		AssumedBandwidthBps: w.assumedBitrate,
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
		LastN: *all.LastN, OnStage: w.onStage, Selected: w.selected, DefaultHeight: all.DefaultConstraints.MaxHeight, DefaultFrameRate: frameRate(*all.DefaultConstraints),
		Heights: make(map[room.SourceName]int, len(w.sources)), FrameRates: make(map[room.SourceName]int, len(w.sources)), Raw: bridge.Encode(all),
	}
	if w.assumedBitrate != nil && *w.assumedBitrate >= 0 {
		c.MaxBitrate = int(min(max(*w.assumedBitrate, 1), math.MaxInt32))
	}
	for name, one := range w.sources {
		c.Heights[name], c.FrameRates[name] = one.MaxHeight, frameRate(one)
	}
	return c
}

// frameRate returns the most frames a second of a constraint, 0 for no limit.
func frameRate(c bridge.Constraint) int {
	if c.MaxFrameRate < 0 {
		return 0
	}
	return max(1, int(c.MaxFrameRate))
}
