// Package wire defines the protocol between nodes: the frames, their encoding and their transport. It is an engine
// package: it contains values and their encoding, and has no sockets and no clocks.
//
// # Links and lanes
//
// Any two members have a link, which is QUIC with mutual TLS (cascade/link). Its control
// connection has [Lanes] streams in each direction, called lanes. A lane carries length-prefixed frames:
//
//	length   4 bytes, big-endian: 1 to MaxFrame
//	frame    that many bytes
//
// [AppendFramed] writes this framing and [Split] parses it. A length that is out of range closes the link. Frames are
// ordered within a lane, but not across lanes. [Lane] returns the lane of a frame:
//
//	lane 0       LinkState and LinkChanges (Hello has its own stream, which precedes all lanes)
//	lane 1 to 6  all frames about a room, by the FNV-1a hash of its name. The frames of one room thus stay in order,
//	             and its large snapshots do not delay most other rooms. Frames about a session or a bridge channel
//	             use the room name ""
//	lane 7       Relayed, from the relay to the target. The origin sends it on the lane of the inner frame
//
// A frame that cannot be sent in time is never dropped from the middle of a lane. The link is closed instead, and all
// state (digests, leases, subscriptions, link states) can be sent again from the start once it is back up.
//
// # Frames
//
//	frame = type (varint) body
//	body  = fields, in the order of the struct in this package unless stated otherwise
//
//	number    unsigned varint (encoding/binary) in its shortest form
//	bool      a number, 0 or 1
//	bytes     a number, then that many bytes
//	string    bytes that are valid UTF-8. Node names, endpoint IDs and source names must be well-formed, or empty where
//	          the field allows it
//	duration  a number: microseconds in a LinkRow, milliseconds elsewhere
//	fixed     bytes without a length: Relayed.Key (32), Relayed.Signature (64)
//	list      a number, then that many items. Struct items are records; names are plain strings
//	record    a number, then that many bytes of fields
//	map       a number, then that many key-value pairs, not wrapped in records, in strictly ascending key order
//
// The frame types and their numbers are listed in types.go. A feature of a room needs no type of its own: it sends
// [Feature].
//
// These encodings differ from the plain order of their struct:
//
//   - A Hello has Build last.
//   - A LinkRow has Up before Loss.
//   - A Subscribe has Heights after Standby.
//   - A Lease has State only when HasState is true.
//   - A Replica has a type number before the fields of its message: 1 Digest, 2 Ops, 3 Snapshot, 4 Commit, 5 State, 6
//     End.
//   - An operation in Ops is a record of a type number (1 Put, 2 Remove, 3 Say) and the fields of the variant that is
//     set.
//
// A Term is encoded as its time and its node, a Dot as its term and its sequence number, and a ShardVersion as its
// incarnation and its sequence number. None of the three is a record.
//
// A Digest ends with its Sum, Holders with Stored, and a RecordReply with Stream, unless that is 0. A SessionQuery ends with
// Locate, Checkpoints with Repeat, and a Prepared with SCTP, unless that is false.
//
// The addresses in a Prepared are strings in the format of net/netip.
//
// A value has exactly one encoding in each version, so it can be compared and signed as bytes.
//
// # Versions
//
// Each build supports the versions [OldestVersion] to [Version]. Both nodes of a link announce their range in Hello,
// and use the newest common version ([Negotiate]). OldestVersion is the Version of the last release, so consecutive
// releases always interoperate. Without a common version there is no link.
//
// A reader skips unknown data where that is safe:
//
//   - A frame of an unknown type yields [ErrUnknown]. It is skipped and counted, but not treated as the sender's fault.
//   - Bytes after the last known field of a frame or record are skipped.
//
// A newer node may therefore add frame types, and append fields to frames and records, without a new version. A new
// version is needed for anything that must not be misread: such a field is written, and required, from the version that
// introduced it. Values that only newer versions know, such as a removal cause or a message type, are not sent to older
// nodes. A feature that all nodes must know raises Version, and waits for the cluster version (node/mesh).
//
// Three encodings outlive their version, and tests pin them: the room state in tickets, [BindingsSum] in gossip, and
// Checkpoints in the data folder.
//
// Hello is sent before a version is negotiated. It is written in the sender's newest version and parsed according to
// its length: missing trailing fields are empty. Its layout never changes in any other way.
//
// The copies of room state that directory servers store pass through nodes of any version. [AppendRoomState] writes the
// writer's version, followed by a list of records that each hold one room.State. [ParseRoomState] reads the fields that it
// knows from the copies of newer writers.
//
// # Limits
//
// A Relayed has at most [MaxFrame] bytes, and any other frame at most [MaxInner], so that every frame fits into a
// Relayed. Each field has its own size limit (limits.go), and each number a range. A frame that violates a limit is
// rejected as a whole: [Parse] returns an error, and the reader counts it against the sending peer. Memory is allocated
// only for bytes that are actually present, never on the basis of a count. The same limits apply to writers: [Append]
// omits a frame that [Valid] rejects, so a client's stanza cannot make its node appear to misbehave.
//
// Parsing shows that a frame is well-formed, not that it is authorised. The receiver knows the sender from the link,
// and checks that a lease, shard or endpoint belongs to the sender, that a time is within room.Drift, and that a path
// includes the sender.
//
// # Requests and responses
//
// Hello is the first frame in each direction and is sent once. LinkState is sent on a new link, and
// LinkChanges from then on (see cascade/route). Only these frames have a response:
//
//	Claim                                     one ClaimAnswer with the same ID
//	Command                                   Deliver, or one CommandDone or CommandRefused with the same ID
//	Subscribe                                 one Subscribed with the same Sub
//	SessionQuery, SessionProbe                the parts of one SessionReply with the same ID
//	ChannelOpen                               one ChannelOpened with the same ID
//	StandbyDelta, last part of StandbyRecord  one StandbyAck with the same token
//	ReplayRequest                             one ReplayReply for each message to deliver
//	HistoryRequest                            one HistoryReply and one Attendance
//	RecordRequest                             one RecordReply with the same ID
//	Prepare, Transfer                         Prepared, TransferReply (see Hand-over)
//
// The requester chooses its own timeout, and may always repeat a request.
//
// Bindings is sent when a link comes up and when the sender's rules change. A frame about a room that is
// bound to regions is dropped unless both its sender and its receiver may carry the room (node/policy/binding).
//
// Census goes to the nodes of the sender's region, and is never relayed.
//
// # Relayed frames
//
// A node without a link to another node sends frames about a room through one third node, wrapped in a Relayed. The
// third node checks that it received the frame from Origin itself, so a frame is never relayed twice. It forwards the
// frame if it has a link to Target, and drops it otherwise.
//
// Target checks that the key matches the name Origin, that the signature over [Relayed.Signed] is valid, that Started
// is not earlier than the latest that it has seen from Origin, and that Counter is higher than the last one for that
// start, which prevents replays. It then handles the inner frame as if it had come directly from Origin. Frame is
// encoded in Relayed.Version, which Origin chooses from the versions in Target's gossip metadata. Hello, LinkState,
// LinkChanges, Transfer and Relayed are rejected as inner frames. node/mesh also rejects the other hand-over frames and
// the session frames (types 50 to 59) when they arrive relayed.
//
// # Hand-over
//
// Only the node that serves a participant can move it, and only to a node that it has a link with; no node can request
// a participant. The frames of a move belong to the participant's room, so they are ordered with all other frames of
// that room:
//
//	sender (serves the participant)              receiver
//	Prepare    create an ICE path          ──▶
//	                                       ◀──   Prepared   its ICE credentials and candidates
//	ClientCredentials                      ──▶
//	                                       ◀──   PathState  checked, valid
//	Transfer   the participant             ──▶
//	                                       ◀──   TransferReply
//	CancelMove                             ◀─▶   at any time: ends the move
//
// The receiver accepts a Transfer only from the node that requested the path, for the endpoint that the path was requested
// for, and with the epoch that follows the known one. A Transfer without a Prepare is accepted only for a session that a
// client is resuming at the receiver.
//
// Before and after Transfer, the client's encrypted packets are tunnelled in both directions as datagrams on the media
// connections ([Tunnel]). The tunnel is a flow whose Sub is 2^31 plus the number of the move. Its encoding is 0 toward
// the client and 1 from the client. Its feedback bit is 1 if the receiver of the datagram assigned the number. That
// receiver decrypts the packet or sends it to the client; no node in between could do so.
//
// # Media
//
// Media travels in QUIC datagrams (RTP over QUIC) on separate connections, one dialled by each sending node:
//
//	datagram = flow id (RFC 9000, section 16), one RTP or RTCP packet
//	flow id  = (Sub * 8 + encoding) * 2 + feedback
//
// Sub is the ID that the receiver of the media chose in Subscribe, and encoding is the index of the source's encoding,
// starting at 0. With feedback 0, a flow carries RTP packets and sender reports on the media sender's connection. With
// feedback 1, it carries the receiver's RTCP feedback on the receiver's connection. [AppendFlow] writes the flow id and
// [ParseFlow] reads it. RTCP is terminated at each hop.
//
// A datagram that is too large for the path is sent in two fragments. No flow id begins with their
// prefixes:
//
//	fragment = 0xfe (first) or 0xff (second), a 2-byte ID shared by both, bytes of the datagram
//
// A datagram that begins with 0xfd is padding, which nodes discard.
//
// A datagram may pass through one third node ([Transit]; cascade/route decides when):
//
//	to the third node    0xe0 + class, the receiver's name (10 bytes), the datagram
//	from the third node  0xe8 + class, the sender's name, the datagram
//
// The third node has no subscription state, and never forwards a datagram that was already forwarded. The receiver
// accepts the datagram only from the node that the subscription names in its path or as its Backup. Class 7
// ([ClassPrime]) and class 6 ([ClassBitrate]) are not forwarded. Class 6 names the receiver in both directions, and
// carries flow 0 and a 32-bit bitrate in bits per second. The sender reports its demand every 100 ms. While the link to
// the receiver is limited, the third node replies with the sender's share, which is valid for 1 s.
//
// The origin of a source is the node that its participant sends to. It adds the relay header extension (RFC 8285,
// one-byte form, id 14, 6 bytes) to the source's RTP packets, so that no downstream node has to parse payloads:
//
//	byte 0 to 2  the upper 24 bits of the 40-bit extended sequence number; the lower 16 are in the RTP header
//	byte 3       bit 7: start of a keyframe; bit 6: discardable; bits 5 to 3: spatial id; bits 2 to 0: temporal id
//	byte 4       bit 7: audio level present; bits 6 to 0: the level in -dBov
//	byte 5       index of the encoding
//
// A node may omit audio packets, and bit 7 of byte 3 marks the first one after them. Bits 5 to 0
// then number that packet and the next 62 from 1, in case it is lost; they are 0 otherwise.
// A Height of 2 in a subscription to audio asks for the source even if others are louder. In addition, the
// flow of encoding 0 of a video source carries shed notices. These are RTCP APP packets named "SHED" that contain the
// sender's clock in milliseconds (4 bytes), one bit for each shed layer (1 byte), and 3 zero bytes.
//
// The extended sequence number is assigned once and never rewritten between nodes, so it identifies duplicates that
// arrive over two paths.
package wire
