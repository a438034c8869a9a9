// Package repair recovers the QUIC packets that are lost between two nodes, before QUIC's congestion control reacts to
// the loss. It is an engine package: it has no sockets and no clocks, and is not safe for concurrent use. Each
// direction of a link has a [Sender] and a [WindowOpener] at one node, and a [Receiver] and an [AckQueue] at the other.
// Each stripe of a link has its own.
//
// # Packet format
//
// Numbers are big-endian. The first byte is below 0x40, so the packets can share a port with QUIC and heartbeats.
//
//	0        kind
//	1..4     link ID
//	5..8     sequence number
//	9..12    timestamp, in microseconds of the sender's clock
//	..       body
//	last 10  tag of all preceding bytes, truncated
//
//	kind                 sequence number              body
//	0x20 data            counts data packets          one QUIC packet
//	0x21 retransmission  that of the original         the same QUIC packet
//	0x22 parity          first of the block           XOR of the block's QUIC packets. The timestamp field holds their
//	                                                  count and the XOR of their lengths, 2 bytes each
//	0x23 feedback        counts feedback packets      five numbers of 4 bytes, then up to 128 ranges of missing packets
//	0x24 acks            0                            QUIC packets of the receiving end, each prefixed with a 2-byte length
//	0x25 skip            oldest packet still stored   none; sent in reply to feedback that requests older packets
//	0x31 to 0x3f         as for data                  one QUIC packet and 1 to 15 bytes of padding
//
// The tag is the GMAC under the first half of the key and a nonce of zeros, encrypted with AES-128 under the second
// half. The GMAC itself is never sent, so the nonce may repeat.
//
// The five numbers of a feedback packet are the next expected sequence number; the totals of data packets that arrived
// without repair, of packets that were never recovered, and of bytes received; and the minimum difference between
// arrival time and timestamp since the previous feedback. Its timestamp is the arrival time of the last packet. A range
// is a sequence number and a 2-byte count.
//
// The link ID and the key differ for each link, stripe and direction. A feedback packet is accepted only if it is newer
// than all before it.
//
// # Batches
//
// Segmentation offload needs packets of one size, except that the last may be shorter. A [Batch] holds up to 32 data
// packets. It keeps their order, and pads each run whose sizes differ by at most 15 bytes to its longest. The kind of a
// padded packet is 0x30 plus the length of the padding. The tag covers the padding; parity and byte counts do not.
//
// # Retransmission
//
// The receiver delivers each packet once, immediately and without reordering it. It sends feedback within 25 ms of a
// packet, and sooner if it is ticked and has sent none for 18 ms. It also does so 2 ms after a new gap, and every 10 ms
// while a gap is open. Each feedback packet lists all gaps, so losing one costs 10 ms.
//
// The sender retransmits a missing packet once per round trip. While the link has spare capacity it sends two copies,
// in reply to two consecutive feedback packets. It also retransmits its newest packet when no feedback has covered it
// in time, which reveals tail loss. The receiver abandons a packet after three round trips plus 200 ms. Regardless of
// what feedback requests, a packet is retransmitted at most 6 times, and only as far as the [Limiter] allows.
//
// The receiver cannot distinguish loss from reordering by more than 2 ms, so a path with such reordering causes
// spurious retransmissions.
//
// # Forward error correction
//
// A retransmission takes a round trip, which is too late for an audio jitter buffer. While more than 0.3 % of the
// packets are lost and the link has spare capacity, one parity packet follows each block of 10 packets or 15 ms. It
// recovers one lost packet per block.
package repair
