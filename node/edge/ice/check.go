package ice

import (
	"encoding/binary"
	"time"
)

// run expires pairs and consent, nominates, and sends the checks that are due.
func (p *Agent) run(now time.Time) {
	if p.lost {
		return
	}
	for i := len(p.pairs) - 1; i >= 0; i-- {
		if q := p.pairs[i]; q != p.selected && q != p.nominating && now.Sub(q.heard) > ConsentTimeout {
			p.drop(i)
		}
	}
	if !p.switches.Check || p.base.IsZero() {
		return
	}
	if now.Sub(p.base) >= ConsentTimeout {
		p.lost = true
		p.event(ConsentExpired, CandidatePair{})
		return
	}
	p.choose(now)
	for _, q := range p.pairs {
		if !q.next.IsZero() && !now.Before(q.next) {
			p.check(now, q)
		}
	}
}

// reconsiderNomination nominates another pair if the current one is missing, dead or of lower priority.
func (p *Agent) choose(now time.Time) {
	if !p.doubted.IsZero() && now.Sub(p.doubted) >= doubtTime {
		if p.selected != nil && p.selected.answered.Before(p.doubted) {
			p.selected.doubtful = true
		}
		p.doubted = time.Time{}
	}
	if !p.switches.Nominate || p.controlled {
		return
	}
	best := p.best(now)
	if best == nil {
		return
	}
	current := p.nominating
	if current == nil {
		current = p.selected
	}
	if current == nil || best != current && (best.priority > current.priority || !current.alive(now)) {
		p.nominate(now, best)
	}
}

func (p *Agent) nominate(now time.Time, q *pair) {
	p.nominating = q
	q.attempts, q.next = 0, now
}

// suspectSelected checks the selected pair at once, because it may have stopped working.
func (p *Agent) doubt(now time.Time) {
	if !p.doubted.IsZero() || p.selected.doubtful {
		return
	}
	p.doubted = now
	p.selected.next = now
}

// sendCheck sends one connectivity check and schedules the next.
func (p *Agent) check(now time.Time, q *pair) {
	if q.attempts >= maxChecks && !q.valid {
		q.next = time.Time{}
		return
	}
	if p.switches.Nominate && !p.controlled && p.selected == nil && p.nominating == nil {
		p.nominating = q
	}
	t := &q.sent[q.head]
	q.head = (q.head + 1) % remembered
	binary.BigEndian.PutUint64(t.id[:], p.random())
	binary.BigEndian.PutUint32(t.id[8:], uint32(p.random()))
	t.nominates = q == p.nominating
	t.controls = !p.controlled
	p.sendRequest(q, t)
	q.attempts++
	q.last = now
	q.next = now.Add(q.pause(t.nominates))
}

// retryDelay returns how long to wait for a response before the next check.
func (q *pair) pause(nominating bool) time.Duration {
	switch {
	case nominating && q.attempts <= fastChecks:
		return fastInterval
	case q.valid:
		return retryInterval
	case q.attempts < fastChecks:
		return fastInterval
	case q.attempts < slowChecks:
		return slowInterval
	}
	return slowestInterval
}

// scheduleConsentCheck schedules the check that follows a response: 0.8, 1 or 1.2 intervals later (RFC 7675 5.1),
// aligned with the checks of other agents. They leave together, so their responses wake the node only once.
func (p *Agent) settle(now time.Time, q *pair) {
	const step = steadyInterval / 5
	q.attempts = 0
	q.next = now.Add(step*time.Duration(4+p.random()%3) - time.Duration(now.UnixNano())%step)
}

// Next returns the latest time at which Tick must be called, or the zero time if nothing is due until more input
// arrives.
func (p *Agent) Next() time.Time {
	var next time.Time
	sooner := func(t time.Time) {
		if !t.IsZero() && (next.IsZero() || t.Before(next)) {
			next = t
		}
	}
	if p.lost {
		return next
	}
	checking := p.switches.Check && !p.base.IsZero()
	for _, q := range p.pairs {
		if checking {
			sooner(q.next)
		}
		if q != p.selected && q != p.nominating {
			sooner(q.heard.Add(ConsentTimeout + 1))
		}
	}
	if checking {
		sooner(p.base.Add(ConsentTimeout))
		if !p.doubted.IsZero() {
			sooner(p.doubted.Add(doubtTime))
		}
		if p.selected != nil && len(p.pairs) > 1 && p.selected.valid && !p.selected.doubtful {
			sooner(p.selected.answered.Add(aliveTime + 1))
		}
	}
	return next
}
