// Package bwe is the send-side bandwidth estimator (BWE) of one downlink. Its input is the receiver's transport-wide
// congestion control (TWCC) feedback (draft-holmer-rmcat-transport-wide-cc-extensions-01 3.1).
//
// # Congestion signals
//
// There is no estimate, and so no limit, until the downlink shows congestion. There are two signals:
//
//	delay  The queuing delay, which is the transit time above the minimum of the last seconds, exceeds 35 ms and is
//	       rising, or exceeds 75 ms. Only the minimum of a few packets is used, because radio links delay single
//	       packets at random. If the bitrate falls and the delay does not, the route has become longer and there is
//	       no queue.
//	loss   25 % of the packets are lost, or 5 % once there is an estimate. Random loss, which a bad radio link has at
//	       any bitrate, is no signal: the loss that remains after two back-offs is taken to be random, and only loss
//	       above it is congestion.
//
// # Back-off
//
// On congestion the estimate becomes 85 % of the received bitrate of the last 0.3 s. When a queue builds up the window
// is 0.15 s, because the capacity may have just dropped; the bitrate received while packets were queued is used if it
// is higher. Stalls, which radio links have now and then, are excluded, and so are outages, in which every packet is
// lost for half a second. There is at most one back-off in the time that a back-off needs to take effect.
//
// # Increase
//
// While there is no congestion the estimate grows by 8 % per second. It also rises to the bitrate that was received
// during a probe ([Estimator.ProbeBitrate]). If a probe saturates the downlink, 85 % of the bitrate received then is
// known to fit, and so is nearly all of the previous estimate. An estimate far above the demand expires.
//
// # Random loss and REMB
//
// [Estimator.Loss] reports the random loss, for the code that repairs it. It excludes packets that are lost while there
// is a queue.
//
// For a receiver that sends no TWCC feedback its own estimate is used, starting with the first REMB that decreases
// ([Estimator.OnREMB]).
//
// An Estimator is an engine: it has no clocks and no locks, and does not allocate after the first packet.
package bwe
