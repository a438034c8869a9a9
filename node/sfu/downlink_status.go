package sfu

import (
	"slices"
	"time"
)

const (
	statusInterval              = 10 * time.Second
	unconstrainedStatusInterval = 30 * time.Second // the same, while a line has room for all that is wanted: clients keep what they were told
	statusCheckInterval         = time.Second      // while a line has no room for all that is wanted
)

// statusState is what a receiver was told of its line.
type statusState struct {
	lastSent  *DownlinkStatus // nil while the line has room for all that is wanted
	sentAt    instant         // when it was told last, 0 never
	nextCheck instant         // when to look again
}

// sendDownlinkStatuses tells receivers how their lines do: when other pictures suffer from it than before, and every now and then.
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

// unconstrained reports whether the line has room for all that is wanted.
func (c *DownlinkStatus) unconstrained() bool { return len(c.Reduced)+len(c.Suspended) == 0 }

// sameSources reports whether the same pictures suffer as in told, none when that is nil.
func (c *DownlinkStatus) sameSources(last *DownlinkStatus) bool {
	if last == nil {
		return c.unconstrained()
	}
	return slices.Equal(c.Reduced, last.Reduced) && slices.Equal(c.Suspended, last.Suspended)
}

// downlinkStatus returns how the line to p does.
func (p *Participant) downlinkStatus() DownlinkStatus {
	c := DownlinkStatus{To: p.id}
	withLock(&p.down.mu, func() { c.Estimate = int(p.down.estimator.Estimate()) })
	for _, w := range p.wanted {
		s := p.slot(w.source.name)
		switch {
		case !w.forward || s == nil || s.source != w.source:
		case s.suspended():
			c.Suspended = append(c.Suspended, w.source.name)
		case s.reduced():
			c.Reduced = append(c.Reduced, w.source.name)
		}
	}
	slices.Sort(c.Reduced)
	slices.Sort(c.Suspended)
	return c
}

// suspended reports whether the downlink, or a link on the way, has no room for any layer of what s holds.
func (s *slot) suspended() bool {
	return s.maxLayer.Load() == none && s.lowestLayer() != none || s.source.layerSet.Load().shed.has(0)
}

// reduced reports whether one of them has no room for the layer that is wanted.
func (s *slot) reduced() bool {
	l := s.source.layerSet.Load()
	return s.targetLayer() < s.layerUnderCap(maxEncodings) || l.shed.has(l.ceiling(int(s.height.Load())))
}

// updateForwarded tells p the video sources that it gets, when they are others than before.
func (r *Room) updateForwarded(fx []Effect, p *Participant) []Effect {
	names := r.names[:0]
	for _, w := range p.wanted {
		if s := p.slot(w.source.name); w.forward && (s == nil || s.source != w.source || !s.suspended()) {
			names = append(names, w.source.name)
		}
	}
	slices.Sort(names)
	if r.names = names; !slices.Equal(names, p.forwarded) {
		p.forwarded = slices.Clone(names) // never written to again
		fx = append(fx, Forwarded{p.id, p.forwarded})
	}
	return fx
}
