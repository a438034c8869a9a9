package sfu

import "github.com/atoll-mesh/atoll/node/prefetch"

// Prefetcher is an [Egress] that can tell which memory SendRTP visits: for all packets, and for those of one SSRC.
type Prefetcher interface {
	SendHints(ssrc uint32) (transport [4]prefetch.Hint, stream prefetch.Hint)
}

// downlinkHints and targetHints list the memory that forwarding a packet visits.
type (
	downlinkHints [8]prefetch.Shared
	targetHints   [2]prefetch.Shared
)

// lookahead holds the next two targets of a fan-out while their memory is loaded: first their hints, then what those list.
type lookahead [2]*target

// push adds a target, or nil at the end, and returns the one that was added two calls ago.
func (l *lookahead) push(t *target) (loaded *target) {
	loaded, l[0], l[1] = l[0], l[1], t
	if t != nil {
		prefetch.Load(prefetch.Of(&t.down.hints), prefetch.Of(t.slot))
	}
	if t := l[0]; t != nil {
		prefetch.LoadShared(t.hints[:])
		prefetch.LoadShared(t.down.hints[:])
	}
	return loaded
}

// updateHints follows a frame. Only the first hint moves with the packets; the others are renewed with every 256th frame.
func (t *target) updateHints() {
	d := t.down
	prefetch.Set(d.hints[:], d.estimator.NextPacketHint())
	t.hintAge++
	if t.hintAge != 1 {
		return
	}
	var transport [4]prefetch.Hint
	var stream prefetch.Hint
	if out, ok := d.p.out.(Prefetcher); ok {
		transport, stream = out.SendHints(t.slot.ssrc)
	}
	prefetch.Set(t.hints[:], t.slot.stream.Hint(), stream)
	prefetch.Set(d.hints[1:], prefetch.Between(&d.p, &d.pacer), d.estimator.SendHint(), prefetch.Between(&d.p.out, &d.p.settings))
	prefetch.Set(d.hints[4:], transport[:]...)
}

// ReceiveHints describes the memory that Tick and RTCP visit.
func (p *Participant) ReceiveHints() (tick prefetch.Hint, rtcp [3]prefetch.Hint) {
	p.down.mu.Lock()
	defer p.down.mu.Unlock()
	return prefetch.Between(&p.uplinkIdle, &p.settings),
		[3]prefetch.Hint{prefetch.Between(&p.uplinkIdle, &p.settings), prefetch.Of(&p.down), p.down.estimator.FeedbackHint()}
}
