package bwe

import (
	"math"
	"time"
)

const (
	toleratedLoss  = 0.02 // on top of inherentMargin times the inherent loss
	inherentMargin = 1.3
	// queueLoss is tolerated in its place while there is a queue, which the delay-based controller looks after. A TCP
	// flow makes the queue overflow for about a round trip now and then.
	queueLoss        = 0.1
	queueObservation = 400 * time.Millisecond
	maxInherentLoss  = 0.4
	alarmPackets     = 6   // lost beyond what is tolerated
	alarmSlope       = 100 // times the inherent loss is added, because its count varies more
	alarmRuns        = 3
	minObservation   = 150 * time.Millisecond
	maxObservation   = 3 * time.Second
	minReduction     = 0.9 // of the bitrate, for a test to blame it
	minTestLosses    = 4
	testLosses       = 20 // that a test would see if the loss were inherent
)

// observation counts the packets that were sent in a period.
type observation struct {
	start, end  time.Duration // send times
	packets     int
	lost        int
	runs        int
	ackedBytes  int // including packets whose loss is hidden
	lostBalance float64
	queued      bool
}

func (o *observation) loss() float64           { return float64(o.lost) / float64(max(o.packets, 1)) }
func (o *observation) duration() time.Duration { return o.end - o.start }

func (o *observation) sent() Bitrate {
	return Rate(o.ackedBytes, o.duration()).Times(1 / (1 - o.loss()))
}

// clearlyBelow reports whether the loss is lower than that of other by two standard errors.
func (o *observation) clearlyBelow(other *observation) bool {
	pooled := float64(o.lost+other.lost) / float64(o.packets+other.packets)
	return other.loss()-o.loss() > 2*math.Sqrt(pooled*(1-pooled)*(1/float64(o.packets)+1/float64(other.packets)))
}

// lossVerdict is what a lossController has found out.
type lossVerdict int

const (
	noVerdict lossVerdict = iota
	// lossSuspected means that loss exceeds the inherent loss. The caller lowers the bitrate, which starts a test.
	lossSuspected
	// lossCongestive means that the lower bitrate ended the loss.
	lossCongestive
	// lossInherent means that the bitrate is not the cause.
	lossInherent
)

// lossController tells loss that the sender causes from inherent loss, which a path has at any bitrate.
type lossController struct {
	inherent float64
	current  observation
	suspect  observation   // the one that started the running test; empty if there is none
	since    time.Duration // packets sent before this time say nothing about the present bitrate
}

func (c *lossController) testing() bool { return c.suspect.packets > 0 }

func (c *lossController) cancelTest() { c.suspect = observation{} }

// restart ignores the packets that were sent before the given time.
func (c *lossController) restart(since time.Duration) { c.current, c.since = observation{}, since }

// add counts a received packet and the run of losses before it.
func (c *lossController) add(run lossRun, p *sentPacket, sentAt time.Duration, queued bool) {
	if sentAt < c.since || run.packets > 0 && run.first < c.since {
		return
	}
	o := &c.current
	if o.start == 0 {
		o.start = sentAt
	}
	o.end, o.ackedBytes = sentAt, o.ackedBytes+int(p.size)
	if p.is(duplicated) {
		return
	}
	o.packets, o.lost, o.runs = o.packets+run.packets+1, o.lost+run.packets, o.runs+min(run.packets, 1)
	if c.testing() {
		return
	}
	// This is a CUSUM test, so an observation begins where the loss does.
	tolerated := toleratedLoss
	if queued {
		tolerated, o.queued = queueLoss, true
	}
	o.lostBalance += float64(run.packets) - float64(run.packets+1)*(tolerated+inherentMargin*c.inherent)
	if o.lostBalance <= 0 {
		*o = observation{}
	}
}

// verdict evaluates the packets so far, and returns the observation that raised the suspicion.
func (c *lossController) verdict() (lossVerdict, observation) {
	o := c.current
	switch {
	case o.duration() < minObservation:
		return noVerdict, o
	case c.testing():
		suspect := c.suspect
		return c.testVerdict(), suspect
	case o.lostBalance < alarmPackets+alarmSlope*c.inherent || o.runs < alarmRuns:
		return noVerdict, o
	case o.queued && o.duration() < queueObservation:
		return noVerdict, o
	}
	c.suspect = o
	return lossSuspected, o
}

func (c *lossController) testVerdict() lossVerdict {
	o, before := c.current, c.suspect
	expected := float64(o.packets) * before.loss()
	if expected < testLosses && o.duration() < maxObservation || o.duration() < 2*minObservation {
		return noVerdict
	}
	c.suspect, c.current = observation{}, observation{}
	switch {
	case expected < minTestLosses: // so little is sent that it cannot be the cause
		c.inherent = min(before.loss(), maxInherentLoss)
	case o.loss() < min(before.loss()/2, c.inherent+(before.loss()-c.inherent)/3):
		if o.sent() < before.sent().Times(minReduction) { // otherwise the loss has ended by itself
			return lossCongestive
		}
	case o.loss() > maxInherentLoss:
		return lossCongestive
	case o.sent() < before.sent().Times(minReduction) && o.clearlyBelow(&before): // there is loss of both kinds
		c.inherent = o.loss()
		return lossCongestive
	default:
		// The first observation was selected for its high loss, so it may raise the second only a little.
		c.inherent = min(1.1*o.loss(), (o.loss()+before.loss())/2, maxInherentLoss)
	}
	return lossInherent
}

// follow lowers the inherent loss gradually while the measured ratio lies well below it.
func (c *lossController) follow(ratio float64) {
	if ratio < c.inherent/2 {
		c.inherent *= 0.97
	}
}
