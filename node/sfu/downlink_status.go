package sfu

import (
	"slices"
	"time"
)

const (
	statusInterval              = 10 * time.Second
	unconstrainedStatusInterval = 30 * time.Second // while nothing is reduced or suspended; clients keep the last status
	statusCheckInterval         = time.Second      // while the downlink is constrained
)

// statusState tracks the [DownlinkStatus] that a receiver was last sent.
type statusState struct {
	lastSent  *DownlinkStatus // nil while the downlink is unconstrained
	sentAt    instant         // 0 if none was sent yet
	nextCheck instant
}

// sendDownlinkStatuses emits a receiver's status periodically, and whenever the set of reduced or suspended sources
// changes.
func (r *Room) sendDownlinkStatuses(fx []Effect, now time.Time) []Effect {
	for _, p := range r.list {
		state := &p.status
		if p.isRemote() || instantOf(now) < state.nextCheck {
			continue
		}
		state.nextCheck = instantOf(now.Add(statusCheckInterval))
		if !p.down.canSend() {
			continue
		}
		status := p.downlinkStatus()
		interval := statusInterval
		if status.unconstrained() {
			interval = unconstrainedStatusInterval
		}
		if !status.sameSources(state.lastSent) || state.sentAt == 0 || state.sentAt.age(now) >= interval {
			state.lastSent, state.sentAt = nil, instantOf(now)
			if !status.unconstrained() {
				state.lastSent = &status
			}
			fx = append(fx, status)
		}
		if status.unconstrained() {
			state.nextCheck = instantOf(state.sentAt.time().Add(interval))
		}
	}
	return fx
}

// unconstrained reports whether the receiver gets all the video that it wants.
func (c *DownlinkStatus) unconstrained() bool { return len(c.Reduced)+len(c.Suspended) == 0 }

// sameSources reports whether the same sources are reduced and suspended as in last. A nil last has none.
func (c *DownlinkStatus) sameSources(last *DownlinkStatus) bool {
	if last == nil {
		return c.unconstrained()
	}
	return c.Overloaded == last.Overloaded && slices.Equal(c.Reduced, last.Reduced) && slices.Equal(c.Suspended, last.Suspended)
}

func (p *Participant) downlinkStatus() DownlinkStatus {
	c := DownlinkStatus{To: p.id, Overloaded: p.isShed}
	withLock(&p.down.mu, func() { c.Estimate = p.down.estimator.Estimate() })
	for _, w := range p.wanted {
		s := p.slot(w.source.name)
		switch {
		case w.isPaused():
			c.Suspended = append(c.Suspended, w.source.name)
		case !w.forward || s == nil || s.source != w.source:
		case s.suspended():
			c.Suspended = append(c.Suspended, w.source.name)
		case s.reduced() || w.isLowered():
			c.Reduced = append(c.Reduced, w.source.name)
		}
	}
	slices.Sort(c.Reduced)
	slices.Sort(c.Suspended)
	return c
}

// suspended reports whether the downlink, or an upstream link, has no bandwidth for any layer of the slot's source.
func (s *slot) suspended() bool {
	return s.maxLayer.Load() == none && s.lowestLayer() != none || s.source.layerSet.Load().shed.has(0)
}

// reduced reports whether the downlink, or an upstream link, has no bandwidth for the wanted layer.
func (s *slot) reduced() bool {
	l := s.source.layerSet.Load()
	return s.targetLayer() < s.layerUnderCap(maxEncodings) || l.shed.has(l.maxLayerFor(int(s.height.Load())))
}

// updateForwarded emits [Forwarded] when the set of video sources that p receives has changed.
func (r *Room) updateForwarded(fx []Effect, p *Participant) []Effect {
	names := r.names[:0]
	for _, w := range p.wanted {
		if s := p.slot(w.source.name); w.forward && (s == nil || s.source != w.source || !s.suspended()) {
			names = append(names, w.source.name)
		}
	}
	slices.Sort(names)
	r.names = names
	if !slices.Equal(names, p.forwarded) {
		p.forwarded = slices.Clone(names) // the effect shares it, so it is never modified
		fx = append(fx, Forwarded{p.id, p.forwarded})
	}
	return fx
}
