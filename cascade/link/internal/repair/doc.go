// Package repair recovers the QUIC packets that a path between two nodes loses, before QUIC's congestion control reacts to them. It is an
// engine: no sockets, no clocks, one goroutine at a time. Each direction of a link has a [Sender] at one node and a [Receiver] and an
// [AckQueue] at the other.
//
// # Packets
//
// Numbers are big-endian. The first byte is below 0x40, so the packets share a port with QUIC and heartbeats.
//
//	0        kind
//	1..4     link id
//	5..8     sequence number
//	9..12    timestamp, in microseconds of the sender's own clock
//	..       body
//	last 10  HMAC-SHA-256 of all before it, truncated
//
//	kind                 sequence number           body
//	0x20 data            counts data packets       one QUIC packet
//	0x21 retransmission  of the original           the same QUIC packet
//	0x22 parity          of the block's first      XOR of the block's QUIC packets. In place of the timestamp: their count and
//	                                               the XOR of their lengths, two bytes each
//	0x23 feedback        counts feedback packets   five numbers of 4 bytes, then up to 128 ranges of missing packets
//	0x24 acks            0                         QUIC packets of the receiving end, each behind its length of 2 bytes
//	0x25 skip            the oldest still at hand  none: the answer to feedback that asks for older packets
//
// The numbers of a feedback are the next sequence number expected; the totals of data packets that arrived without repair, of packets that
// never arrived, and of bytes that arrived; and the least difference between arrival time and timestamp since the previous feedback. Its
// timestamp is when the last packet arrived. A range is a sequence number and a count of 2 bytes.
//
// Link id and key differ for each link and direction ([NewCodec]). A feedback counts only when it is newer than all before it.
//
// # Retransmission
//
// The receiver delivers each packet once and at once, in any order. It sends feedback every 25 ms while packets arrive, 2 ms after a new gap,
// and every 10 ms while a gap is open. Each feedback lists all gaps, so a lost feedback costs 10 ms.
//
// The sender retransmits a missing packet once per round trip, and twice, for two feedbacks in a row, while the link has capacity to spare. It
// also retransmits its newest packet when no feedback has covered it in time, which reveals loss at the tail. The receiver gives a packet up after
// three round trips and 200 ms. Whatever feedback asks for, a packet is retransmitted at most 6 times, and only as far as the [Limiter] allows.
//
// The receiver cannot tell reordering by more than 2 ms from loss, so such a path gets retransmissions that it does not need.
//
// # Parity
//
// A retransmission takes a round trip, which is too late for an audio jitter buffer. While more than 0.3 % of the packets are lost and the
// link has capacity to spare, one parity packet follows each block of 10 packets or 15 ms. It recovers one loss per block.
package repair
