package sfu

import (
	"slices"
	"time"
)

const (
	conditionEvery = 10 * time.Second
	easyEvery      = 30 * time.Second // the same, while a line has room for all that is wanted: clients keep what they were told
	conditionCheck = time.Second      // while a line has no room for all that is wanted
)

// outlook is what a receiver was told of its line.
type outlook struct {
	told *DownlinkStatus // nil while the line has room for all that is wanted
	at   stamp           // when it was told last, 0 never
	due  stamp           // when to look again
}

// conditions tells receivers how their lines do: when other pictures suffer from it than before, and every now and then.
func (r *Room) conditions(fx []Effect, now time.Time) []Effect {
	for _, p := range r.list {
		o := &p.outlook
		if p.away() || stampOf(now) < o.due {
			continue
		}
		o.due = stampOf(now.Add(conditionCheck))
		if !p.down.up() {
			continue
		}
		c := p.condition()
		every := conditionEvery
		if c.easy() {
			every = easyEvery
		}
		if !c.same(o.told) || o.at == 0 || o.at.age(now) >= every {
			o.told, o.at = nil, stampOf(now)
			if !c.easy() {
				o.told = &c
			}
			fx = append(fx, c)
		}
		if c.easy() {
			o.due = stampOf(o.at.time().Add(every))
		}
	}
	return fx
}

// easy reports whether the line has room for all that is wanted.
func (c *DownlinkStatus) easy() bool { return len(c.Reduced)+len(c.Suspended) == 0 }

// same reports whether the same pictures suffer as in told, none when that is nil.
func (c *DownlinkStatus) same(told *DownlinkStatus) bool {
	if told == nil {
		return c.easy()
	}
	return slices.Equal(c.Reduced, told.Reduced) && slices.Equal(c.Suspended, told.Suspended)
}

// condition returns how the line to p does.
func (p *Participant) condition() DownlinkStatus {
	c := DownlinkStatus{To: p.id}
	withLock(&p.down.mu, func() { c.Estimate = int(p.down.line.Estimate()) })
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
	return s.cap.Load() == none && s.lowest() != none || s.source.ladder.Load().shed.has(0)
}

// reduced reports whether one of them has no room for the layer that is wanted.
func (s *slot) reduced() bool {
	l := s.source.ladder.Load()
	return s.aim() < s.goalOf(mostEncodings) || l.shed.has(l.ceiling(int(s.height.Load())))
}

// tellForwarded tells p the video sources that it gets, when they are others than before.
func (r *Room) tellForwarded(fx []Effect, p *Participant) []Effect {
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
