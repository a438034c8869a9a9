package ice

import (
	"encoding/binary"
	"time"
)

// run expires pairs and consent, nominates, and sends the checks that are due.
func (a *Agent) run(now time.Time) {
	if a.expired {
		return
	}
	for i := len(a.pairs) - 1; i >= 0; i-- {
		if p := a.pairs[i]; p != a.selected && p != a.nominating && now.Sub(p.lastReceived) > ConsentTimeout {
			a.removePair(i)
		}
	}
	if !a.mode.Check || a.consentSince.IsZero() {
		return
	}
	if now.Sub(a.consentSince) >= ConsentTimeout {
		a.expired = true
		a.emit(ConsentExpired, CandidatePair{})
		return
	}
	a.reconsiderNomination(now)
	for _, p := range a.pairs {
		if !p.nextCheck.IsZero() && !now.Before(p.nextCheck) {
			a.sendCheck(now, p)
		}
	}
}

// reconsiderNomination nominates another pair if the current one is missing, dead or of lower priority.
func (a *Agent) reconsiderNomination(now time.Time) {
	if !a.suspectSince.IsZero() && now.Sub(a.suspectSince) >= suspectTimeout {
		if a.selected != nil && a.selected.lastResponse.Before(a.suspectSince) {
			a.selected.unresponsive = true
		}
		a.suspectSince = time.Time{}
	}
	if !a.mode.Nominate || a.controlled {
		return
	}
	best := a.bestPair(now)
	if best == nil {
		return
	}
	current := a.nominating
	if current == nil {
		current = a.selected
	}
	if current == nil || best != current && (best.priority > current.priority || !current.alive(now)) {
		a.nominate(now, best)
	}
}

func (a *Agent) nominate(now time.Time, p *pair) {
	a.nominating = p
	p.attempts, p.nextCheck = 0, now
}

// suspectSelected checks the selected pair at once, because it may have stopped working.
func (a *Agent) suspectSelected(now time.Time) {
	if !a.suspectSince.IsZero() || a.selected.unresponsive {
		return
	}
	a.suspectSince = now
	a.selected.nextCheck = now
}

// sendCheck sends one connectivity check and schedules the next.
func (a *Agent) sendCheck(now time.Time, p *pair) {
	if p.attempts >= maxChecks && !p.valid {
		p.nextCheck = time.Time{}
		return
	}
	if a.mode.Nominate && !a.controlled && a.selected == nil && a.nominating == nil {
		a.nominating = p
	}
	t := &p.transactions[p.head]
	p.head = (p.head + 1) % maxTransactions
	binary.BigEndian.PutUint64(t.id[:], a.random())
	binary.BigEndian.PutUint32(t.id[8:], uint32(a.random()))
	t.nominates = p == a.nominating
	t.controlling = !a.controlled
	a.sendRequest(p, t)
	p.attempts++
	p.lastCheck = now
	p.nextCheck = now.Add(p.retryDelay(t.nominates))
}

// retryDelay returns how long to wait for a response before the next check.
func (p *pair) retryDelay(nominating bool) time.Duration {
	switch {
	case nominating && p.attempts <= fastChecks:
		return fastInterval
	case p.valid:
		return retryInterval
	case p.attempts < fastChecks:
		return fastInterval
	case p.attempts < slowChecks:
		return slowInterval
	}
	return slowestInterval
}

// scheduleConsentCheck schedules the check that follows a response: 0.8, 1 or 1.2 intervals later (RFC 7675 5.1),
// aligned with the checks of other agents. They leave together, so their responses wake the node only once.
func (a *Agent) scheduleConsentCheck(now time.Time, p *pair) {
	const step = consentInterval / 5
	p.attempts = 0
	steps := time.Duration(4 + a.random()%3)
	p.slow = a.mode.Slow
	if p.slow {
		steps *= slowFactor
	}
	p.nextCheck = now.Add(step*steps - time.Duration(now.UnixNano())%step)
}

// Next returns the latest time at which Tick must be called, or the zero time if nothing is due until more input
// arrives.
func (a *Agent) Next() time.Time {
	var next time.Time
	sooner := func(t time.Time) {
		if !t.IsZero() && (next.IsZero() || t.Before(next)) {
			next = t
		}
	}
	if a.expired {
		return next
	}
	checking := a.mode.Check && !a.consentSince.IsZero()
	for _, p := range a.pairs {
		if checking {
			sooner(p.nextCheck)
		}
		if p != a.selected && p != a.nominating {
			sooner(p.lastReceived.Add(ConsentTimeout + 1))
		}
	}
	if checking {
		sooner(a.consentSince.Add(ConsentTimeout))
		if !a.suspectSince.IsZero() {
			sooner(a.suspectSince.Add(suspectTimeout))
		}
		if a.selected != nil && len(a.pairs) > 1 && a.selected.valid && !a.selected.unresponsive {
			sooner(a.selected.lastResponse.Add(aliveTimeout + 1))
		}
	}
	return next
}
