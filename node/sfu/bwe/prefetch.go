package bwe

import "github.com/atoll-mesh/atoll/node/prefetch"

// SendHint describes the state that OnPacketSent visits for every packet.
func (e *Estimator) SendHint() prefetch.Hint { return prefetch.Between(&e.epoch, &e.ignoresAudio) }

// NextPacketHint describes where it will record the next one.
func (e *Estimator) NextPacketHint() prefetch.Hint {
	if e.history.ring == nil {
		return 0
	}
	return prefetch.Of(e.history.at(e.history.next))
}

// FeedbackHint describes the state that OnFeedback visits beyond the estimator itself.
func (e *Estimator) FeedbackHint() prefetch.Hint { return prefetch.Of(e.twcc) }
