package part

import (
	"net/netip"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// Participant is an occupant that this node serves. Values are comparable, and each stay at this node is another one.
type Participant interface {
	Endpoint() room.EndpointID
	JID() string
	// Person returns the logged-in user, or "".
	Person() string
	// Kind returns "chat" for a client without media, the kind of an [Occupant], and otherwise "".
	Kind() string
	// SuspendedAt returns since when its XMPP connection has been down, or the zero time.
	SuspendedAt() time.Time
	// Send queues a stanza.
	Send(stanza []byte)
	// Media returns its media session, if that has ever connected.
	Media() (Media, bool)
	// RemoteAddr returns where its media comes from. It is invalid if that is unknown.
	RemoteAddr() netip.AddrPort
}

// Media is a participant's media session at this node. It does not change, and is comparable.
type Media struct {
	SFU         *sfu.Participant
	ConnectedAt time.Time
	// Baseline is what the counters held at a hand-over: packets that another node has relayed, or an earlier stay.
	Baseline sfu.Counters
	// Continued says that it had connected at another node.
	Continued bool
}

// SessionID identifies an occupancy in events, summaries and the audit trail. It survives hand-overs.
func (r *Room) SessionID(jid string, joined room.Time) string {
	return room.DeriveID(r.JID, jid, strconv.FormatUint(uint64(joined), 10))
}

// LeaveReason names the cause of a departure in events and summaries.
func LeaveReason(cause muc.Cause) string {
	switch cause {
	case muc.ByItself:
		return "left"
	case muc.Kicked, muc.Banned:
		return "removed"
	case muc.Destroyed:
		return "ended"
	case muc.Gone, muc.Failed:
		return "lost"
	}
	return ""
}
