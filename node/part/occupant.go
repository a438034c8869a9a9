package part

import (
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// OccupantConfig describes an [Occupant]. Each callback may be nil.
type OccupantConfig struct {
	Kind     string // in call summaries
	Endpoint room.EndpointID
	JID      string // a [muc.ServiceJID], unless the MUC has rules of its own for the kind
	// Network counts as its address for limits. It may be invalid.
	Network netip.Prefix

	OnConnected func()          // its transport has connected
	OnMute      func(room.Kind) // a moderator has muted it
	OnLeft      func(muc.Cause) // it is out of the room
	// OnClose says that the node cannot serve it any more, as after a panic. It must call none of the engines.
	OnClose func()
}

// Occupant is an occupant that the server speaks for. It has no XMPP stream, Jingle session or standby, and cannot be
// handed over. The conference declines the IQs that others send it. A presence is given by its children.
//
// Its part must remove it when the meeting has no participant, or it keeps the room open. Only Post may be used outside the loop.
type Occupant interface {
	// Join enters the room by its rules, and leaves the lobby. After a refusal it returns the <error> element, if there is one.
	Join(now time.Time, presence ...*stanza.Element) (refusal *stanza.Element, ok bool)
	// Preflight calls check with the stanza that Join would send. Meanwhile the MUC can ask for the occupant's rights.
	Preflight(check func(join *stanza.Element), presence ...*stanza.Element)
	// Knock enters the lobby.
	Knock(now time.Time, presence ...*stanza.Element)
	// Leave takes the occupant out of the room or its lobby, if it is there.
	Leave(now time.Time, cause muc.Cause)
	IsJoined() bool
	IsWaiting() bool

	// SetPresence publishes a presence that differs from the last one.
	SetPresence(now time.Time, presence ...*stanza.Element)
	// SetSources publishes what an attached occupant sends. The SFU forwards what moderation allows.
	SetSources(now time.Time, sources []room.Source)
	Sources() []room.Source

	// AttachSender gives a joined occupant the media of a client that receives nothing. The transport is closed when the
	// occupant is out of the room.
	AttachSender(now time.Time, t SenderTransport) Input
	// AttachLocal gives a joined occupant media within the process. hear takes the RTP packets of the other microphones.
	// It is called from several goroutines, and must neither block nor keep a packet.
	AttachLocal(now time.Time, hear func(packet []byte)) Input

	// Post runs a function on the loop, unless the occupant is neither in the room nor on its way in.
	Post(func(now time.Time))
}

// SenderTransport is the connection of a client that only sends media.
type SenderTransport interface {
	SendRTCP(compound []byte) error
	Connected() bool
	LastReceived() time.Time
	Close()
}

// Input takes the packets of an [Occupant] outside the loop, with the payload types and header extensions of [sfu.Config].
type Input interface {
	// Connected says that the [SenderTransport] has connected.
	Connected()
	// RTP reports whether a packet waits for Flush.
	RTP(packet []byte, arrived time.Time) (more bool)
	Flush()
	RTCP(compound []byte, arrived time.Time)
	// Tick runs the timers of the media.
	Tick(now time.Time)
	// Panicked takes what the caller has recovered from one of the other methods, and ends the meeting at this node.
	Panicked(value any)
}

// Nick returns the element of a presence that has the display name (XEP-0172).
func Nick(name string) *stanza.Element {
	return stanza.New("http://jabber.org/protocol/nick", "nick").WithText(name)
}
