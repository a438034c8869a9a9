// Package congestion is the rate controller for one direction of a link between nodes. Loss repair hides loss from QUIC's own congestion
// control, so this controller keeps a link from overloading its path. It is an engine: no sockets, no clocks, one goroutine at a time.
//
// # Estimate
//
// The estimator is delay-based, with a loss-based mode for sharing a queue with TCP. It judges intervals of 100 ms. The queuing delay of an
// interval is its least one-way delay above the least of the last 30 s.
//
// A link has no limit until it shows congestion, and again when it has carried its whole demand without a back-off for 10 s, and
// has found no competing flow for 70 s.
//
//   - Queuing delay above 35 ms, or more on a path with jitter, that is not draining: the estimate backs off by 15 %, once per round trip and
//     interval. While the queue grows or overflows, it backs off from the bitrate that arrived. A link without a limit needs two such intervals
//     in a row, and a delay that rises further or heavy loss: a mere step is a route change. Below 150 kbit/s it gets no limit for delay.
//   - Heavy loss, as behind a policer or a shallow queue: the same. Loss is heavy above 12 % in six samples of 80 packets in a row, or in three
//     that average 18 %. Just above the bitrate of the last congestion, 300 ms with 3 % plus twice the usual loss are enough. Less loss without
//     queuing delay is taken to be random.
//   - Otherwise an estimate that is in use grows by 8 % a second, and by 60 % once it is well above the bitrate of the last congestion.
//
// When three back-offs in a row bring no relief, this link is not the cause, and the estimate returns to where the first one left it. Loss at
// that level is tolerated from then on, until it falls. Delay belongs to a competing flow or a longer route: the estimate then grows by one
// packet per round trip, as TCP Reno does, and backs off only for loss. Short of heavy loss it keeps 60 % of what the link carried alone, because
// BBR does not yield to loss. Back-offs test again whose queue it is after a minute; after 20 s when the link has most of the path again, and
// after 3 s when the queue is above 250 ms.
//
// # Pacing and probing
//
// A limited link is paced at its estimate, repair and headers included. Audio may borrow 100 ms. While the demand is above the budget, padding
// fills the estimate, so that it grows only as far as the path carries it. Retransmissions take at most a third of the estimate. On a link
// without a limit they take at most 1200 bytes for each new packet, or 1 Mbit/s.
package congestion
