// Package congestion is the rate controller for one direction of a link between nodes. Loss repair hides loss from
// QUIC's own congestion control, so this controller keeps a link from overloading its path. It is an engine package: it
// has no sockets and no clocks, and is not safe for concurrent use.
//
// # Bandwidth estimation
//
// The estimator is delay-based, with a loss-based mode for sharing a queue with TCP. It evaluates intervals of 100 ms.
// The queuing delay of an interval is its minimum one-way delay minus the minimum of the last 30 s.
//
// A link is unlimited until it shows congestion. The limit is lifted when the link has carried its whole demand without
// a back-off for 10 s, and has detected no competing flow for 70 s.
//
//   - When the queuing delay exceeds 35 ms (more on a path with jitter) and the queue is not draining, the estimate
//     backs off by 15 %, at most once per RTT plus one interval. While the queue grows or overflows, the back-off
//     starts from the delivered bitrate. An unlimited link backs off only after two such intervals in a row, and only
//     if the delay keeps rising or loss is heavy, because a single step in delay indicates a route change. Below
//     150 kbit/s, delay does not cause it to be limited.
//   - Heavy loss, as behind a policer or a shallow queue, causes the same back-off. It starts from the highest
//     bitrate of an interval, because the sender may have paused in others. Loss is heavy when it exceeds 12 % in six
//     consecutive samples of 80 packets, or in three that average 18 %. Just above the bitrate of the last congestion,
//     300 ms with more than 3 % plus twice the usual loss are enough. Lower loss without queuing delay is treated as
//     random.
//   - Otherwise an estimate that is in use grows by 8 % per second, or by 60 % once it is well above the bitrate of the
//     last congestion.
//
// When three consecutive back-offs bring no relief, this link is not the cause, and the estimate returns to its value
// after the first of them. If the signal was loss, that loss rate is tolerated until it falls. If it was delay, it is
// attributed to a competing flow or a longer route. The estimate then grows by one packet per round trip, as in TCP
// Reno, and backs off only on loss. Unless loss is heavy, the link keeps 60 % of the bitrate that it carried alone,
// because BBR does not yield to loss. Delay-based back-offs resume after a minute, to test again which flow causes the
// queue. They resume after 20 s if the link has regained most of the path, and after 3 s if the queuing delay exceeds
// 250 ms.
//
// # Pacing and probing
//
// A limited link is paced at its estimate, including repair packets and headers. Audio may run 100 ms ahead of the
// pacer. While the demand exceeds the budget, padding fills the estimate, so that the estimate grows only as far as the
// path can carry it. Retransmissions use at most a third of the estimate. On an unlimited link they use at most 1200
// bytes for each new packet, or 1 Mbit/s if that is more.
package congestion
