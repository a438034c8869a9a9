package conference

import (
	"log/slog"
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/geo/ratelimit"
	"github.com/atoll-mesh/atoll/node/mesh/checkpoint"
	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/builtin"
)

// Session is a client's XMPP stream as a conference uses it.
type Session interface {
	// JID returns the full JID of the client.
	JID() string
	Endpoint() room.EndpointID
	// SocketURL returns the scheme, host and path of the site that the client connected to: "wss://host[:port][/path]".
	SocketURL() string
	// Network returns the prefix that counts as the client's address for limits. It is invalid if the address is
	// unknown.
	Network() netip.Prefix
	// Send queues a complete stanza and never blocks.
	Send(stanza []byte)
	// AfterAck calls f once the client has acknowledged the stanzas that match, if any is outstanding. f must not block.
	AfterAck(matches func(stanza []byte) bool, f func())
	// Call records the address by which the client knows a room. Stanzas from that room are sent with that address.
	Call(room mapper.Room)
	// Person returns the logged-in user, or "" for a guest. SetPerson changes it.
	Person() string
	SetPerson(person string)
	// Close ends the stream with a stream error condition.
	Close(condition string)
	// Suspend drops the socket as a network failure would. Export ends the session here and returns what another node
	// needs to continue it.
	Suspend()
	Export() session.Stream
	// Snapshot is like Export, but the stream keeps running. It returns false if the client could not resume it.
	Snapshot() (session.Stream, bool)
}

// Media opens transports at this node's edge.
type Media interface {
	// Open returns a new transport that delivers to r, and its Jingle description without the bridge channel's URL.
	Open(r TransportReceiver) (Transport, focus.Transport, error)
}

// Config is shared by all conferences of a node.
type Config struct {
	Domain    string
	Node      string // name of the node, part of bridge channel URLs
	Region    string
	Codecs    []focus.Codec // offered, best first
	NoDTX     func() bool   // for those who join now; nil means no
	Media     Media
	Mesh      Mesh               // nil for a standalone node
	Datagrams exchange.Datagrams // of Mesh
	Log       *slog.Logger
	MaxRooms  int // default 10,000
	// DataChannels is nil if bridge channels use only WebSockets. PreferSCTP offers SCTP to every client that supports
	// it, without trying the WebSocket first; nil means no.
	DataChannels DataChannels
	PreferSCTP   func() bool
	// RoundTrips takes the clients' round-trip times every two seconds, ConnectTimes the time from an offer to
	// connected media. Either may be nil.
	RoundTrips, ConnectTimes Histogram
	// Renew restarts ICE for a participant that requests it. If it is nil, the client is told to start a new session
	// instead.
	Renew func(jid string, endpoint room.EndpointID)
	// OnHandOver is called with a client's full JID just before its stream is exported for another node. The export cuts
	// the client's WebSocket, and the client may ask for its session before [Rooms.HandOver] returns. It may be nil.
	OnHandOver func(jid string, to identity.Name)
	// Busy reports that so much output is queued for clients that joins of large rooms should wait. Nil means never.
	Busy func() bool
	// Governor limits video while the node is overloaded. It may be nil.
	Governor sfu.Governor
	// Standby returns a function that sends a participant's record to its standby, as for [Rooms.Snapshot]. If either
	// is nil, no node keeps records.
	Standby func() (push session.RecordFunc)
	// Login decides what users may do. Nil disables login.
	Login Login
	// StoredRoom returns the part that applies stored rooms. Nil means that there are none; otherwise Login must be set.
	StoredRoom func(*part.Room) part.StoredRoom
	// IsRetired reports whether the local part of a JID opens no meeting any more. It may be nil, and needs Login.
	IsRetired func(now time.Time, name string) bool
	// Policy returns the current bindings of rooms to regions. Nil means that there are none.
	Policy func() *binding.Policy
	// Modules are the features of every room, and Settings what the operator set for them. Nil: [builtin.Modules].
	Modules  *module.List
	Settings module.Settings
	// IDKeys derive a conference's ID from its room name. It may be nil.
	IDKeys identity.Keys
	// TicketKeys encrypt room tickets and are the same at every node. Nil disables tickets.
	TicketKeys identity.Keys
	// Checkpoints says how recent meetings stand, and is shared with the mesh. It may be nil.
	Checkpoints *checkpoint.Store
	// Serving reports whether another node serves clients and has not restarted since a time on its own clock. Nil
	// means that none does.
	Serving func(node identity.Name, since time.Time) bool
	// DirectSocket returns the scheme and host of this node's WebSockets if another node forwards a client's stream,
	// and otherwise "". It may be nil.
	DirectSocket func(jid string) string
	// Rand is the source of SSRCs and initial sequence numbers. Nil means crypto/rand.
	Rand func() uint32

	Offices *ratelimit.Offices // may be nil
}

func (cfg Config) withDefaults() Config {
	if cfg.IDKeys == nil {
		cfg.IDKeys = identity.FixedKeys(nil)
	}
	if cfg.MaxRooms == 0 {
		cfg.MaxRooms = 10_000
	}
	if cfg.Modules == nil {
		cfg.Modules = builtin.Modules
	}
	if cfg.Mesh == nil {
		cfg.Mesh = &noMesh{}
		cfg.Datagrams = &noMesh{}
	}
	if cfg.Checkpoints == nil {
		cfg.Checkpoints = new(checkpoint.Store)
	}
	if cfg.Policy == nil {
		cfg.Policy = func() *binding.Policy { return nil }
	}
	return cfg
}
