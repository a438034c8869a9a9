// Package bwe is the send-side bandwidth estimator (BWE) of one downlink. Its input is the receiver's transport-wide
// congestion control (TWCC) feedback (draft-holmer-rmcat-transport-wide-cc-extensions-01 3.1).
//
// The design is Google Congestion Control (GCC, draft-ietf-rmcat-gcc-02) in the form that libwebrtc gives it: a trendline
// of the one-way delay against an adaptive threshold, a loss-based estimate with inherent loss, probes, and a congestion
// window. The handling of competing flows follows the idea of SCReAM (RFC 8298 4.1.2.3). The constants are this
// package's own, and the scenario table of package sfu checks them.
//
// GCC steers an encoder, whereas an SFU can only choose among layers, and every change costs a keyframe. Two differences
// follow. There is no estimate, and so no limit, until the downlink shows one. And the estimate grows mainly by probes,
// because the bitrate does not follow it in small steps.
//
// # Start
//
// A downlink without an estimate is in slow start. It is paced at 2.5 times the highest throughput that it has shown,
// and at first at 1.25 Mbit/s. A receiver that has sent no feedback after a second is not paced. An estimate that has
// covered the demand for 30 s is lifted, and [Estimator.Resume] takes one over from another node.
//
// # Delay-based control
//
// Arrivals are divided into groups of at least 40 ms and 3 packets, and the least delay of a group stands for it. The
// trend is the growth of that delay across 20 groups, by linear regression. The path is overused if the delay keeps
// rising and the trend exceeds the threshold, or the delay has risen by 100 ms in all. A single step is a stall or a new
// route. The threshold follows the magnitude of the trend, up within a second and down within ten, to at most 100 ms. It
// is at least 30 ms plus 1.5 times the jitter.
//
// Overuse lowers the estimate to 90 % of the throughput while the queue grew. If the sender was application-limited and
// nearly everything arrived, the estimate is at most halved. Without a queue it grows by 15 % per second, up to 1.25
// times the throughput and 94 % of the capacity that was last measured.
//
// # Queues and competing flows
//
// The queuing delay is the delay above the minimum of the last 30 to 60 s. While it exceeds 60 ms, the target bitrate
// lies below the throughput so that the queue drains, and the bytes in flight are limited to what fills the path and
// 120 ms of queue ([Estimator.State]). If the delay then stays level for 400 to 650 ms, another flow is keeping the queue
// filled, and sending less would only give way to it. That part of the delay is ignored until the queue has emptied,
// sending less does drain it, or sending more gains no share of it.
//
// If overuse shows a throughput below a quarter of what was sent, the capacity has collapsed. While packets from before
// are still in flight and the queue exceeds 200 ms, no video is sent ([Flooded]).
//
// # Loss-based control
//
// A packet is lost once one that was sent 60 ms later has arrived, so reordering is no loss. Neither is an outage, in
// which every packet is lost for half a second, nor the start of a stream up to its first received packet: Firefox
// reports a new video as lost until it has a decoder. A path has an inherent loss, which does not depend on the bitrate.
// Loss beyond 2 % plus 1.3 times the inherent loss lowers the estimate to 90 % of the throughput, as a test. If the loss
// stays, it is inherent, up to 40 %, and the previous estimate returns. If it falls, a policer or a shallow queue caused
// it, and the estimate is held for 2 s, or up to 32 s if that happens again. While there is a queue, the test starts at
// 10 % in place of 2 %, and in between only probes raise the estimate. [Estimator.Loss] reports loss for the code that
// repairs it.
//
// A dropout loses every packet for 50 ms or more, among them three of audio, while there is no long queue. A bottleneck
// would have let such small packets pass, so this is no loss either. [Estimator.DropsOut] reports it until no audio has
// been lost for a minute.
//
// # Probes
//
// While the estimate is below 1.3 times the demand, a probe has 1.5 times the estimate sent for 130 ms, and the estimate
// rises to what arrived. A probe that gets through is followed at once by one at twice the estimate. Otherwise the next
// one follows after 0.6 to 4 s. The steps are smaller behind a policer and in a shared queue.
//
// # Receivers without TWCC feedback, and circuit breakers
//
// For a receiver that sends no TWCC feedback its own estimate is used, starting with the first REMB that decreases
// ([Estimator.OnREMB]). Its receiver reports feed the congestion circuit breaker of RFC 8083 4.3. If they show more than
// 50 % loss, or a loss at which TCP would send less than a tenth as much, the estimate falls to a tenth of the bitrate,
// and then doubles every 4 s. With TWCC feedback this breaker is off, because it would trip on inherent loss. The RTCP
// timeout (4.1) applies to every receiver that has ever reported, and overdue TWCC feedback takes the place of the media
// timeout (4.2). A receiver that reports only video is recognized, and its audio is then not numbered.
//
// An Estimator is an engine: it has no clocks and no locks. After the first feedback it allocates only when more packets
// are in flight than ever before, up to 16,384.
package bwe
