// Package link is the driver for the links between nodes. It runs QUIC (quic-go) and heartbeats on one UDP port. The
// protocol is specified in cascade/wire, heartbeats and failure detection in cascade/link/liveness, and certificates in
// cascade/identity.
//
// # The port
//
// Datagrams are demultiplexed by their first byte: below 0x20 is a heartbeat, below 0x40 a loss repair packet, and
// anything else is QUIC. This happens beneath quic-go, so heartbeats bypass its queue for non-QUIC packets. That queue
// (ReadNonQUICPacket) holds 32 packets and drops the rest, too few when the fast heartbeats of 40 peers arrive in one
// read batch. On a [net.UDPConn], quic-go retains batched reads and, for connections without loss repair, also
// segmentation offload and ECN.
//
// On Linux, the socket reads coalesced datagrams (UDP GRO) and splits them before it demultiplexes. Stripes send the
// packets that quic-go has ready in batches, with one system call for each run of similar size (UDP GSO). Where the
// kernel lacks GSO or refuses a batch, the same datagrams are sent one by one. A peer cannot tell the difference.
//
// Every new QUIC connection is answered with a stateless Retry, so only clients with a validated address reach the TLS
// handshake. (Connections with loss repair need no Retry, because their packets are already authenticated.) At most 256
// handshakes run at a time, 64 per address. A client without a certificate from the cluster's CA fails the handshake.
// 0-RTT, session resumption and version negotiation are disabled.
//
// # Links
//
// Any two members have a link. It consists of
//
//   - one control connection, ALPN "atoll-control-1", dialled by the node with the lower name;
//   - one media connection in each direction, or up to eight (see Stripes), ALPN "atoll-media-1", each dialled by the
//     node that sends on it. Media has separate connections so that it cannot delay control frames: quic-go sends
//     datagrams before stream data.
//
// On the control connection, the dialler opens a bidirectional stream and sends its Hello, framed as specified in
// cascade/wire. The peer replies with its own. Either side closes the connection if the name in the Hello does not
// match the certificate, if there is no common version, or if the clocks differ by more than a minute. After the
// Hellos, this stream carries only zero bytes. A node sends one when a dead link comes alive again, so that QUIC
// resumes without waiting for its backed-off timers. Each side opens its lanes on first use. A lane is a unidirectional
// stream that carries one byte, the lane number, followed by length-prefixed frames.
//
// Each lane has its own writer and reader, so a full lane does not block the others. The send queues of a link hold at
// most 8 MiB over all lanes. Exceeding that closes the link, and the next link starts from the current state instead of
// the lost backlog. A frame that cannot be parsed is skipped and counted ([Endpoint.Misbehaved]). A framing error
// closes the link.
//
// When the dialler's address changes, QUIC migrates the connection. When the address of the dialled node changes, the
// dialler reconnects. It does so once the peer no longer advertises the dialled address and its heartbeats come from a
// different one.
//
// A restarted node is treated as a new peer: the old link ends when the heartbeats or the Hello show a new start time.
// A new control connection replaces an existing one of the same peer if that one has ended, or if the new Hello is more
// recent (by start time, then by clock). Otherwise the new connection is refused. Up to 32 media connections may be
// open, and one more replaces the oldest.
// A node that is not yet a known member may connect. Up to 64 such connections wait for 10 s for their node to become a
// member.
//
// A node that is too old ([Endpoint.SetRefused]) gets no heartbeats. If it has the lower name, its connections are
// closed with the reason. Otherwise it is sent a Hello once a minute, which it rejects. Either way it logs why.
//
// Dialling starts immediately and is retried with exponential back-off and jitter, doubling from 100 ms to 2 s, or to
// 30 s while no heartbeats arrive. The dialler first tries the source address of the peer's heartbeats, then its other
// addresses in turn. The back-off is reset when the peer comes alive. At most 32 peers whose heartbeats arrive are
// dialled at a time, plus 32 whose heartbeats do not, plus 32 media connections.
//
// Connections have an idle timeout of 15 s, and the dialler of each sends a keep-alive every 5 s. A node that closes a
// connection sends a reason for the log and one of these application error codes:
//
//	0 the node is shutting down        4 name, version or clock mismatch
//	1 reserved                         5 framing error
//	2 replaced by another connection   6 send queue overflow
//	3 not a member                     7 too many rejected frames
//
// # Media
//
// Each QUIC datagram carries one packet (see cascade/wire). The QUIC packet size is fixed, because quic-go never lowers
// it after raising it. The UDP payload is 1200 bytes for control, the minimum that QUIC requires of a path, and 1232
// bytes for media, which fits every IPv6 path. A datagram that does not fit is sent in two fragments. If a path drops
// packets of 1232 bytes, the next media connection uses 1200.
//
// Datagrams wait in a send queue, the outbox. Audio is sent first, and everything else in order of arrival. When the
// outbox exceeds its limits, it drops all datagrams of the lowest-priority class that is queued, and refuses that class
// for 200 ms. It repeats this as needed, up to and including [Speaker]. Of [Audio], it drops only the oldest datagrams.
// Only about 10 KB are handed to quic-go in advance, since they can no longer be dropped there; that backlog is
// measured from quic-go's qlog events.
//
//	carrier   used for                           max size   max video delay   max audio delay
//	repaired  most paths                         4 MiB      400 ms            500 ms
//	plain     paths below 1232 bytes of payload  256 KiB    40 ms             150 ms
//
// When a link comes alive after it was dead for at least a second, a new media connection takes over, because the old
// one's congestion window would take long to grow again.
//
// # The repaired carrier
//
// quic-go's congestion control is Reno and cannot be configured. With 0.1 % random loss and an RTT of 100 ms, it limits
// a connection to a few Mbit/s. The repaired carrier leaves quic-go unmodified and hides loss from it:
//
//	outbox ──▶ pacer ──▶ quic-go ──▶ shim ──UDP──▶ shim ──▶ quic-go ──▶ Handler
//	             ▲                    │ ▲           │
//	             └── rate controller ─┘ └─feedback──┘
//
// The shim (internal/repair) retransmits lost QUIC packets and delays the acknowledgements that would reveal the loss.
// Its keys are exported from the TLS session of the control connection, and it sends only to the source address of the
// peer's heartbeats or control connection. The rate controller (internal/congestion) replaces Reno, and reports the
// available bitrate to senders ([Endpoint.Budget]).
//
// The shim's data and feedback packets replace fast heartbeats (see cascade/link/liveness). The sender counts those of
// up to 1200 bytes as it writes them to the socket, and the receiver counts each new one as it reads it.
//
// The carrier keeps its connection in slow start, where the congestion window is twice the bytes in flight:
//
//   - It trains a new connection, in about eight round trips, to wait two round trips before it declares a packet lost.
//   - On a link that is to carry media, it then sends padding to open the window for 10 Mbit/s. This happens once and
//     costs about 250 KB per 100 ms of RTT.
//   - A link that sends at its limit has no room for padding. It withholds acknowledgements from quic-go instead, until
//     the window is large enough to keep sending while the shim repairs a packet.
//   - When quic-go backs off permanently, as it does after unrecovered loss, the carrier trains a new connection and
//     moves the media to it.
//
// All four depend on internal behaviour of quic-go v0.65.0. TestRandomLoss, TestLossTable and TestWindowOfALimitedLink
// show whether another version preserves it. quic-go's maximum window of 10,000 packets limits one connection to
// about 300 Mbit/s on a lossy path with an RTT of 100 ms.
//
// # Stripes
//
// Each direction of a link has one to eight repaired carriers, its stripes. Each has its own outbox,
// connection, shim, keys and rate controller; all share the port. The sender alone decides how many it uses: one more
// for every 100 Mbit/s (internal/stripe). Only the first falls back to the plain carrier.
//
// A subscription is on one stripe at a time. When it moves, its packets may overtake those that the previous stripe
// still holds. Priorities and the limits of the outbox apply within a stripe. A stripe that carries 20 Mbit/s or more
// waits for 2 ms whenever its outbox runs empty, so that datagrams, audio included, gather into batches.
//
// The link's budget is the lowest bitrate at which a stripe, with its share of the subscriptions, reaches its own
// budget. Only stripes within 10 % of that probe for more, because the others would take the path from them.
//
// # Wake-ups and allocations
//
// On a link that is not busy, a wake-up costs more than the packet that causes it. Heartbeats therefore leave with
// media, and feedback at the end of a delivery, if that is about their time. What is left runs on one goroutine for all
// links, which on Linux waits for a timerfd.
//
// This package allocates nothing per packet. quic-go copies a datagram to new memory once when it sends it and twice
// when it receives it, and allocates its frames and qlog events. A datagram passes through four of its goroutines.
//
// # Concurrency
//
// The link's goroutines call the [Handler]. Calls are serialised within each lane, within media, and within liveness.
// None comes from the goroutines of the socket and the timers, so a slow handler cannot cause an outage.
// For each peer, LinkUp comes first and LinkDown last, and frames and datagrams are delivered only between the two. A
// handler may call any method of the [Endpoint] except Close.
//
// # Secrets
//
// A link outlives the secret of its handshake. Whenever its keyring changes, and on a new link if it has ever held
// several secrets, a node sends wire.Proofs: for each secret, an HMAC of keying material that is exported from the
// control connection for the sender's name. A link ends as soon as the keyring holds neither the secret of the peer's
// certificate nor one that the peer has proved.
package link
