// Package bwe estimates what the line to one receiver carries, from the transport-wide feedback that the receiver sends
// (draft-holmer-rmcat-transport-wide-cc-extensions-01 3.1).
//
// A line has no limit until it shows one. It does when packets queue up before it, or when much is lost that other lines do not lose:
//
//	delay   packets take 35 ms more than the quickest of the last seconds, and more and more, or 75 ms more. Of a few packets only the
//	        quickest counts: radio links delay single ones as they like. When less is sent and packets take as long as before, the way
//	        has got longer, and nothing waits
//	loss    a quarter of the packets is lost, or of a line that has shown a limit a twentieth. What is lost whatever the rate, on a bad
//	        radio link, is no sign: what is left of it after two cuts is taken for the line's own, and only more than that counts
//
// Then the limit is 85 % of what arrived in the last 0.3 s, or 0.15 s when packets queue up, since the line may have been a better one
// before; or of what arrived while packets stood before it, when that is more. Time in which the line stood still, as radio links do for a
// moment, does not count, nor does an outage, in which everything gets lost for half a second. That happens at most once in the time that a
// cut takes to show. It grows by 8 % a second while the line is at ease, and to what was seen to arrive when more is sent: a [Estimator.ProbeBitrate]
// is for that. When a probe fills the line, 85 % of what arrives then is known to fit, and nearly all that was the limit before. A limit
// far above what is sent is forgotten. [Estimator.Loss] tells what gets lost at any rate, for whoever repairs it: nothing that is lost while
// packets stand before the line.
//
// A receiver that sends no transport-wide feedback is taken at its word, from the first [Estimator.OnREMB] that falls.
//
// A Line is an engine: no clocks, no locks, and no allocation after the first packet.
package bwe
