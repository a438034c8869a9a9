package focus

import "github.com/atoll-mesh/atoll/cascade/room"

// Effect is an action that the caller applies in list order: one of [Send], [Features], [Accepted], [SourcesAdded],
// [SourcesRemoved], [Terminated], [ICEFailed], [ICERestart], [ICERestarted], [BridgeMessage], [MuteRequest],
// [Rejected], [Timeout].
type Effect interface{ effect() }

// Send carries a complete stanza for the participant. The caller owns the bytes.
type Send struct{ Stanza []byte }

// Features reports the client's features: once, and again whenever they change.
type Features struct {
	// Names are the disco features, sorted.
	Names []string
	// Rewriting means that the client learns sources from the bridge channel's source maps, and not from Signal.
	Rewriting bool
}

// Accepted reports a session-accept.
type Accepted struct {
	SID         string
	Ufrag, Pwd  string
	Fingerprint string // of the client's DTLS certificate: "sha-256 AB:CD:…"
	Sources     []room.Source
	LastN       int // initial last-n until the client sends one on the bridge channel; -1 is unlimited
	// SCTPDeclined means that the answer lacks the offered data content, so the session has no bridge channel.
	SCTPDeclined bool
}

// SourcesAdded reports a source-add. All is the resulting set.
type SourcesAdded struct{ Sources, All []room.Source }

// SourcesRemoved reports a source-remove. Sources hold the removed encodings, and All is the remaining set.
type SourcesRemoved struct{ Sources, All []room.Source }

// Terminated reports that the client ended the session or that its answer was rejected. All its sources are removed.
// Restart requests an Invite with a new transport.
type Terminated struct {
	SID     string
	Restart bool
	Reason  string
}

// ICEFailed reports that ICE failed at the client.
type ICEFailed struct{}

// BridgeMessage is a message that the client has sent in a session-info, because its bridge channel is not open yet.
type BridgeMessage struct{ JSON string }

// ICERestart reports that the client requests RestartICE.
type ICERestart struct{}

// ICERestarted is the client's answer to RestartICE.
type ICERestarted struct {
	Ufrag, Pwd string
	Generation uint32
}

// MuteRequest requests Mute of another participant. The sender's permission has been checked.
type MuteRequest struct {
	Kind    room.Kind
	Desktop bool   // the video is a screen share
	Target  string // nick
	Actor   string // occupant JID of the requester
}

// Rejected reports an error response from the client. A rejected session-initiate leaves no session.
type Rejected struct{ Request, Condition string }

// Timeout reports an unanswered request or, with Request "session-accept", an offer that was not accepted within a
// minute. The session is unchanged, and a late session-accept is still valid.
type Timeout struct{ Request string }

func (Send) effect()           {}
func (Features) effect()       {}
func (Accepted) effect()       {}
func (SourcesAdded) effect()   {}
func (SourcesRemoved) effect() {}
func (Terminated) effect()     {}
func (ICEFailed) effect()      {}
func (ICERestart) effect()     {}
func (ICERestarted) effect()   {}
func (BridgeMessage) effect()  {}
func (MuteRequest) effect()    {}
func (Rejected) effect()       {}
func (Timeout) effect()        {}
