// Package reception tracks one incoming RTP stream: the statistics for receiver reports, duplicates, and the missing
// packets to NACK.
//
// [Stream] holds the statistics of RFC 3550: extended sequence numbers with the validation of appendix A.1 (a jump of
// more than 3000 is accepted only when a second packet confirms it), loss as in A.3, jitter as in A.8, and the times of
// the last sender report. It also remembers which of the last 1024 packets arrived, so that each packet is accepted
// once, whether as the original or as a retransmission.
//
// Between nodes packets carry their extended sequence numbers, which [Stream.ReceiveExtended] uses.
//
// [NACKTracker] decides which packets to request from the sender: each gap at once, then again about once per round
// trip, at most ten times and for at most one second. After that it gives up, and video needs a keyframe. It tracks at
// most 256 packets.
//
// Long repair is for a sender whose next keyframe may be far off. Both then cover 2048 packets. The tracker requests
// them for three seconds, oldest first, 64 at a time and at growing intervals.
//
// Both are engines: they have no clocks and no locks.
package reception
