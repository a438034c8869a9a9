// Package session defines the hand-over state of a participant and its versioned encoding. The state is everything,
// media and XMPP, that another node needs to continue serving the participant.
//
// It is an engine package that contains only values and their encoding ([Encode], [Decode]). The package that owns each
// part of the state exports and restores it: node/edge the [Media], node/sfu the [Forwarding], signaling/stream the
// [Stream], signaling/muc the [Occupancy] and signaling/focus the [Jingle]. node/conference assembles the parts.
//
// The state contains keys. It is pushed to one chosen node over mutual TLS, is never written to disk, and is wiped with
// [Participant.Wipe] when it is no longer needed.
//
// # Encoding
//
// The encoding is one version byte (1, or 2 in a breakout room) followed by fields. A field is a tag, a length and that many bytes; tag and
// length are unsigned varints (encoding/binary). A nested structure is a field whose bytes are themselves fields, and a
// list is a field repeated in order. Numbers are unsigned varints. A time is a big-endian 64-bit count of nanoseconds
// since 1970 UTC, and a packet window is a sequence of big-endian words. A field with the zero value is omitted. The
// tags are defined in layout.go and are never reused. The five parts of a participant may each be split over several
// fields, which a reader merges; [EncodeOthers] relies on that.
//
// A reader skips unknown tags, so a node can read what a newer node wrote. The version byte changes only when that is
// not sufficient, and a reader rejects unknown versions. An encoded value has at most [MaxSize] bytes, and every list
// in it is bounded.
package session

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// Participant is the complete state of one participant.
type Participant struct {
	Room     string // bare JID of the room
	Endpoint room.EndpointID
	Epoch    room.Epoch
	// Contested is set while a third node may serve a copy, and the client has not yet shown which one it uses.
	Contested bool
	// Revived is set in a contested copy that stems from a record, as when a standby has taken the media over.
	Revived bool

	Stream     Stream
	Occupancy  Occupancy
	Jingle     Jingle
	Media      Media
	Forwarding Forwarding

	// Meter is what has been measured of the session (node/calls/summary), and may be empty.
	Meter []byte

	// Main is nil unless Room is a breakout room.
	Main *Membership
}

// Membership is the place that a participant of a breakout room keeps in the main room.
type Membership struct {
	Epoch     room.Epoch // in which the exporting node served the session
	Occupancy Occupancy
}

// Stream is the XMPP session of a client: its address and its stream management state (XEP-0198).
type Stream struct {
	JID         string // full JID
	ResumeToken string
	// Received counts the stanzas received from the client (the server's h), and Acked those that the client has acknowledged.
	Received, Acked uint32
	// Unacked are the stanzas sent after Acked, oldest first, each complete XML.
	Unacked [][]byte
	// Rooms are the client's addresses for its rooms, where those differ from the addresses that nodes use.
	Rooms []string
	// Person is the client's login identity, empty for a guest.
	Person string
	// Revived marks a session that was restored from a standby record and that its client has not resumed yet. The client may then have
	// received more than the first Recorded stanzas of Unacked, but none of the others.
	Revived  bool
	Recorded uint32
	// BOSH is nil unless the client uses BOSH. ResumeToken is then its session id, and Unacked begins with what the kept responses carry.
	BOSH *BOSH
}

// BOSH is the state of a client's requests (XEP-0124), which are numbered by their rid.
type BOSH struct {
	Wait     uint32   // seconds for which a request may be held
	Received uint64   // all requests up to this one have been read
	Partial  uint32   // elements of the next one that have been read
	Answered uint64   // all requests up to this one have a response
	Kept     []uint32 // how many stanzas the last responses carry, oldest first
}

// Occupancy is the participant's state in the room.
type Occupancy struct {
	Nick              string
	Role, Affiliation string
	Presence          []byte // children of the last presence, sanitised, as they are sent to others
	Joined            time.Time
	JoinedCounter     uint16          // the logical part of the room.Time of joining
	Moderator         room.EndpointID // the room's first connected owner or its stand-in, "" when it has none
	Meeting           string          // the id of the meeting, "" if unknown
	Passed            []room.Dot      // the writes of restrictions that the participant has passed, or was present for
	Node              string          // the node that exported the state
	// Others are the occupants that the client has seen, possibly including itself. Seen are the shard versions that the client was last
	// updated to. The next node sends it the changes since then.
	Others []room.EndpointID
	Seen   []Part
	// ModeratorSum is a checksum of the occupants that the client has seen as moderators, 0 if unknown.
	ModeratorSum uint32
	// RemoteOthers is the number of leading entries of Others that were not at Node.
	RemoteOthers uint32
	// Absent are those of Others whose node had failed and who had not resumed yet.
	Absent []Absentee
	// Lobby holds a moderator's nick in the room's lobby, followed by the nicks of the guests that it was shown.
	Lobby []room.EndpointID
	// HostKey is the key by which the client hosts a stored room.
	HostKey string
}

// Absentee is an occupant who may resume its session until a deadline.
type Absentee struct {
	Endpoint room.EndpointID
	Deadline time.Time
}

// Part is the version of one node's shard of the room (cascade/room).
type Part struct {
	Node    string
	Version room.ShardVersion
}

// Jingle is the media session as it was signalled.
type Jingle struct {
	SID           string
	Active        bool // session-accept was seen
	ICEGeneration uint32
	Features      []string // disco features of the client
	Sources       []room.Source
	BridgePwd     string
	SCTP          bool // the latest offer had the bridge channel on SCTP; also set without a session
}

// Media is the transport state of a leg: credentials, keys and every counter that must never repeat or go back.
type Media struct {
	Profile    uint16 // SRTP protection profile (IANA DTLS-SRTP number)
	LocalKey   []byte // for sending; keys and salts as exported by RFC 5764 4.2
	LocalSalt  []byte
	RemoteKey  []byte
	RemoteSalt []byte
	DTLS       []byte // state of the DTLS association, opaque

	LocalUfrag, LocalPwd   string
	RemoteUfrag, RemotePwd string
	RemoteFingerprint      string // "sha-256 AB:CD:..."
	// Nomination is the highest number that an ICE nomination has carried, and 0 while no two nodes have contested the client.
	Nomination uint32

	Sent         []SentRTP
	Received     []ReceivedRTP
	SentRTCP     []SentRTCP
	ReceivedRTCP []ReceivedRTCP
}

// SentRTP is the highest packet index sent for an SSRC (RFC 3711 3.3.1), 65536*ROC + sequence number, and what was sent
// below it: bit i%64 of Window[i/64] is the packet Index-i. An empty window means that everything below was sent.
type SentRTP struct {
	SSRC   uint32
	Index  uint64
	Window [8]uint64
}

// ReceivedRTP is the highest packet index received for an SSRC and the replay window below it: bit i%64 of Window[i/64]
// is the packet Index-i.
type ReceivedRTP struct {
	SSRC   uint32
	Index  uint64
	Window [8]uint64
}

// SentRTCP is the next SRTCP index to use for a sender SSRC.
type SentRTCP struct {
	SSRC uint32
	Next uint32
}

// ReceivedRTCP is the highest SRTCP index received for a sender SSRC and the replay window below it.
type ReceivedRTCP struct {
	SSRC   uint32
	Index  uint32
	Window uint64
}

// Forwarding is the SFU's state for the participant: the streams that it receives and their rewriting.
type Forwarding struct {
	// Constraints is the client's last ReceiverVideoConstraints message, verbatim; empty if there was none.
	Constraints []byte
	// AudioSubscription is its last ReceiverAudioSubscription message; empty if there was none.
	AudioSubscription []byte
	Slots             []Slot
	// NextTransportSeq is the transport-wide sequence number at which feedback to the client continues.
	NextTransportSeq uint16
	FeedbackCount    uint8
	// FeedbackMoves counts the moves so far. Each advances the feedback's reference time by 10 s, because a smaller step would look like
	// queuing delay.
	FeedbackMoves uint16
	// SentTransportSeq is the transport-wide sequence number of the next packet to the client. After a step back a browser would report all
	// numbers up to the highest that it saw as lost, in every feedback.
	SentTransportSeq uint16
	// Layers are the positions of the encodings that the participant sends.
	Layers []Layer
	// BandwidthEstimate is the estimated capacity of the downlink, or 0 if there is no estimate.
	BandwidthEstimate Bitrate
}

// Bitrate is a rate in bits per second. [Decode] reduces a higher one to [MaxBitrate].
type Bitrate uint64

// MaxBitrate is more than any participant receives, and fits an int on every platform.
const MaxBitrate Bitrate = 1_000_000_000

// Layer is the position of one encoding that the participant sends, as its node forwards it to other nodes.
type Layer struct {
	SSRC     uint32
	Extended uint64 // highest received 40-bit sequence number (cascade/wire)
	Height   uint16 // of the last keyframe; 0 if unknown
	Current  bool   // the layer is being forwarded; false for a silent microphone
}

// Slot is one outgoing SSRC of the receiving leg and the rewriting state behind it (node/sfu/rewrite).
type Slot struct {
	Kind    room.Kind
	SSRC    uint32
	RTX     uint32
	RTXSeq  uint16
	Source  room.SourceName // empty: not in use
	Rewrite Rewrite
}

// Rewrite is the state of one outgoing stream. Offsets are added to incoming values, modulo their width.
type Rewrite struct {
	Started       bool
	InSSRC        uint32
	SeqOffset     uint16
	TSOffset      uint32
	PictureOffset uint16
	TL0Offset     uint8
	LastSeq       uint16
	LastTS        uint32
	LastPicture   uint16
	LastTL0       uint8
	LastSent      time.Time
	Packets       uint32
	Octets        uint32
	FrameOffset   uint16
	LastFrame     uint16
	Layer         uint8 // forwarded spatial layer of a scalable stream, from 1; 0 if unknown
}
