package sfu

import "github.com/atoll-mesh/atoll/cascade/room"

// Effect is something that a participant must be told: one of the types below.
type Effect interface{ effect() }

// Mapping says which source stands behind an SSRC. RTX is 0 for audio.
type Mapping struct {
	Source    room.SourceName
	Owner     room.EndpointID
	SSRC, RTX uint32
	VideoType room.VideoType
}

// VideoMap is the whole list of video slots that hold a source, for a receiver in rewriting mode.
type VideoMap struct {
	To     room.EndpointID
	Mapped []Mapping
}

// AudioMap is the same for audio.
type AudioMap struct {
	To     room.EndpointID
	Mapped []Mapping
}

// Forwarded is the list of video sources that are forwarded to a receiver, in order of names.
type Forwarded struct {
	To      room.EndpointID
	Sources []room.SourceName
}

// DownlinkStatus tells a receiver how its line does, in order of names: which pictures it gets smaller than it wants for the sake of its downlink or of a link, and
// which not at all.
type DownlinkStatus struct {
	To                 room.EndpointID
	Estimate           int // bits a second, 0 when the line has shown no limit
	Reduced, Suspended []room.SourceName
}

// SenderConstraints tells the owner of a source, who is served here, the greatest height that anybody wants of it; 0: nobody wants it.
type SenderConstraints struct {
	Source    room.SourceName
	MaxHeight int
}

// UpstreamSubscription says how high a source of a Remote is wanted here, or by a node that pulls it from here: all heights, the greatest first, none
// when nobody wants it. Audio has one.
type UpstreamSubscription struct {
	Source  room.SourceName
	Heights []int
}

// DetectedSpeaker says who is the dominant speaker by what this node hears.
type DetectedSpeaker struct{ Endpoint room.EndpointID }

// Speaking names local microphones that are active. Other nodes may not be subscribed to them: see [Room.SetSpeaking].
type Speaking struct{ Sources []room.SourceName }

// Dominant says who is the dominant speaker now, and who was before, latest first.
type Dominant struct {
	Endpoint room.EndpointID
	Previous []room.EndpointID
}

// Announce tells a receiver in plain mode the SSRCs of a source.
type Announce struct {
	To        room.EndpointID
	Source    room.Source // as its sender announced it, without encodings
	SSRC, RTX uint32
}

// Withdraw takes an Announce back.
type Withdraw struct {
	To        room.EndpointID
	Source    room.Source
	SSRC, RTX uint32
}

// Reorder lists the encodings of a local source smallest first, which its sender did not. The caller sets the source anew with them, at
// every node.
type Reorder struct {
	Source    room.SourceName
	Encodings []room.Encoding
}

func (Reorder) effect()              {}
func (VideoMap) effect()             {}
func (AudioMap) effect()             {}
func (Forwarded) effect()            {}
func (DownlinkStatus) effect()       {}
func (SenderConstraints) effect()    {}
func (UpstreamSubscription) effect() {}
func (Speaking) effect()             {}
func (DetectedSpeaker) effect()      {}
func (Dominant) effect()             {}
func (Announce) effect()             {}
func (Withdraw) effect()             {}
