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
// tags are defined in encode.go and are never reused. The five parts of a participant may each be split over several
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

// Participant is one participant, whole.
type Participant struct {
	Room     string // bare JID of the room
	Endpoint room.EndpointID
	Epoch    room.Epoch
	// Contested says that a third node may serve a copy, and the client has not shown yet which one it uses.
	Contested bool

	Stream     Stream
	Occupancy  Occupancy
	Jingle     Jingle
	Media      Media
	Forwarding Forwarding

	// Main is nil unless Room is a breakout room.
	Main *Membership
}

// Membership is the place that a participant of a breakout room keeps in the main room.
type Membership struct {
	Epoch     room.Epoch
	Occupancy Occupancy
}

// Stream is the XMPP session of a client: its address and its stream management state (XEP-0198).
type Stream struct {
	JID         string // full JID
	ResumeToken string
	// Received counts the stanzas taken from the client (our h), Acked what the client acknowledged of ours.
	Received, Acked uint32
	// Unacked are the stanzas sent after Acked, oldest first, each complete XML.
	Unacked [][]byte
	// Rooms are the addresses by which the client knows its rooms, where nodes know them by others.
	Rooms []string
	// Person is who the client is, as its log-in had it; "" for a guest.
	Person string
	// Revived says that the session is from a record and its client has not resumed it since. The client may then have had more than the
	// first Recorded of Unacked, and none of the rest.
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

// Occupancy is what the room knows of the participant.
type Occupancy struct {
	Nick              string
	Role, Affiliation string
	Presence          []byte // children of the last presence, sanitised, as they are sent to others
	Joined            time.Time
	JoinedCounter     uint16          // the logical part of the room.Time of joining
	Moderator         room.EndpointID // the room's first connected owner or its stand-in, "" when it has none
	Meeting           string          // the id of the meeting, "" from an older release
	Passed            []room.Dot      // the writes of restrictions that it has passed, or was in at
	Node              string          // that made the value
	// Others are who the client has seen in the room, and Seen how far the parts of the room had come that it was told of: what
	// came after is made up for where it goes on. Others may include the participant itself.
	Others []room.EndpointID
	Seen   []Part
	// ModeratorSum is a checksum of those whom the client has seen as moderators, 0 from an older release.
	ModeratorSum uint32
	// RemoteOthers is how many of Others, the first ones, were not at Node.
	RemoteOthers uint32
	// Absent are those of Others whom no node served: theirs had failed, and they had not resumed yet.
	Absent []Absentee
	// Lobby holds a moderator's nick in the room's lobby, followed by the nicks of the guests that it was shown.
	Lobby []room.EndpointID
}

// Absentee is an occupant who may resume its session until a deadline.
type Absentee struct {
	Endpoint room.EndpointID
	Deadline time.Time
}

// Part is how far a node's part of the room has come (cascade/room).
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
	LocalKey   []byte // keys and salts as RFC 5764 4.2 exports them, for what we send
	LocalSalt  []byte
	RemoteKey  []byte
	RemoteSalt []byte
	DTLS       []byte // state of the DTLS association, opaque

	LocalUfrag, LocalPwd   string
	RemoteUfrag, RemotePwd string
	RemoteFingerprint      string // "sha-256 AB:CD:..."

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

// Forwarding is what the participant receives and how it is rewritten for it.
type Forwarding struct {
	// Constraints is the last ReceiverVideoConstraints of the client as it came, empty when none did.
	Constraints []byte
	// AudioSubscription is its last ReceiverAudioSubscription, empty when none came.
	AudioSubscription []byte
	Slots             []Slot
	// NextTransportSeq is the transport-wide sequence number that feedback to the client goes on with.
	NextTransportSeq uint16
	FeedbackCount    uint8
	// FeedbackMoves counts the moves so far: at each the reference time of the feedback jumps by 10 s, because a smaller
	// step would look like a queue.
	FeedbackMoves uint16
	// SentTransportSeq is the transport-wide sequence number of the next packet to the client. After a step back a browser would report all
	// numbers up to the highest that it saw as lost, in every feedback.
	SentTransportSeq uint16
	// Layers are where the encodings stand that the participant sends.
	Layers []Layer
	// BandwidthEstimate is the estimated capacity of the downlink, or 0 if there is no estimate.
	BandwidthEstimate Bitrate
}

// Bitrate is a rate in bits per second. [Decode] reduces a higher one to [MaxBitrate].
type Bitrate uint64

// MaxBitrate is more than any participant receives, and fits an int on every platform.
const MaxBitrate Bitrate = 1_000_000_000

// Layer is where one encoding stands that the participant sends, as its node tells the others.
type Layer struct {
	SSRC     uint32
	Extended uint64 // sequence number of 40 bits (cascade/wire), the highest received
	Height   uint16 // of its last key frame, 0: not known
	Current  bool   // it is the one that is forwarded; false for a silent microphone
}

// Slot is one outgoing SSRC of the receiving leg and the rewriting state behind it (node/sfu/rewrite).
type Slot struct {
	Kind   room.Kind
	SSRC   uint32
	RTX    uint32
	RTXSeq uint16
	Source room.SourceName // empty: not in use
	// Rewrite is where the outgoing stream stands.
	Rewrite Rewrite
}

// Rewrite is the state of one outgoing stream. Offsets are added to what comes in, modulo their width.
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
	Layer         uint8 // spatial layer that is forwarded of a scalable stream, from 1 on; 0: not known
}
