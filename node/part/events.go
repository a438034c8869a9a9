package part

import (
	"encoding/json"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/signaling/lobby"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// PeerObserver is a part that follows the other nodes of its room.
type PeerObserver interface {
	// HoldersChanged follows a change of [Peers].Holders.
	HoldersChanged(now time.Time)
	// PeerOpened says that a node lacks this node's state, because one of the two has just opened the room.
	PeerOpened(now time.Time, node identity.Name)
}

// StanzaHandler is a part that sees the stanzas of local participants before the MUC. It reports whether it has consumed one.
type StanzaHandler interface {
	HandleStanza(now time.Time, from Participant, st *stanza.Element) bool
}

// Message is an endpoint message of the bridge channel. An empty To means everybody.
type Message struct {
	From, To string
	Payload  json.RawMessage
}

// MessageHandler is a part that sees the messages of local and remote participants before their recipients. It reports
// whether it has consumed one.
type MessageHandler interface {
	HandleMessage(now time.Time, m Message) bool
}

// OccupantObserver is a part that follows the joins and departures of local occupants. The roster has an occupant
// during Left, but not yet during Joined. A hand-over is no join.
type OccupantObserver interface {
	Joined(now time.Time, o muc.Occupant)
	Left(now time.Time, e muc.Left)
}

// RemoteObserver is a part that follows the departures of other nodes' occupants, while the roster still has them.
type RemoteObserver interface{ Vanished(room.Removal) }

// LobbyObserver is a part that is told when a moderator turns a guest away.
type LobbyObserver interface{ Denied(lobby.Denied) }

// MediaObserver is a part that follows the media sessions of local participants.
type MediaObserver interface {
	// MediaEnding is called, possibly more than once, before a media session ends or moves.
	MediaEnding(now time.Time, p Participant)
	MediaFailed(p Participant)
}

// SessionCarrier is a part whose state of a participant travels in the session value.
type SessionCarrier interface {
	// Export adds to the value of a hand-over, and Snapshot to a standby record.
	Export(p Participant, value *session.Participant)
	Snapshot(now time.Time, p Participant, value *session.Participant)
	Import(now time.Time, a Arrival)
}

// Arrival is a participant that comes from another node.
type Arrival struct {
	Occupant muc.Occupant
	// Value is nil in the main room for the visitor of a breakout room, which has just imported it.
	Value *session.Participant
	// AfterCrash says that its node is taken for dead, and Planned that its node has sent it here.
	AfterCrash, Planned bool
}

// RightsObserver is a part that has admitted somebody by [Meeting].Rights, and checks again when the rules change.
type RightsObserver interface{ RefreshRights() }

// Audience is a part that counts as company while HasAudience is true, so that a lone participant sends media. The
// result must depend on the room state alone.
type Audience interface{ HasAudience() bool }

// MUCExtension is a part that serves its feature's room module.
type MUCExtension interface {
	// ConfigureMUC is called before the MUC is made, and when the settings change.
	ConfigureMUC(*muc.Config)
	// HandleEffect takes the effects that the conference does not know.
	HandleEffect(muc.Effect)
}

// Capturer is a part that writes the room's media out. A drain waits a little for that to move to another node.
type Capturer interface{ IsCapturing() bool }
