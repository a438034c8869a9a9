package ice

import (
	"slices"
	"time"

	"github.com/pion/stun/v4"
)

// maxTransactions is how many checks of a pair can await a response.
const remembered = 16

type transaction struct {
	id        [stun.TransactionIDSize]byte
	nominates bool
	controls  bool // the role that the request claimed
}

type pair struct {
	CandidatePair
	priority uint32 // from the peer's PRIORITY attribute
	ufrag    string // the remote ufrag of the check that created the pair

	valid    bool
	chosen   bool      // the peer set USE-CANDIDATE (only when it is controlling)
	doubtful bool      // did not respond while it was suspected
	opened   time.Time // first check from the peer
	heard    time.Time // last authenticated packet
	answered time.Time // last response to one of our checks

	next     time.Time // zero if none is scheduled
	last     time.Time
	attempts int // checks since the last response
	sent     [remembered]transaction
	head     int
}

// reset invalidates the pair, so that it must be checked again.
func (q *pair) renew(now time.Time) {
	q.valid, q.chosen, q.doubtful, q.attempts, q.next = false, false, false, 0, now
	q.answered = time.Time{}
	q.sent = [remembered]transaction{}
}

// alive reports whether the pair has responded recently.
func (q *pair) alive(now time.Time) bool {
	return q.valid && !q.doubtful && now.Sub(q.answered) <= aliveTime
}

func (p *Agent) find(at CandidatePair) *pair {
	for _, q := range p.pairs {
		if q.CandidatePair == at {
			return q
		}
	}
	return nil
}

// addPair adds a pair, evicting another if the checklist is full.
func (p *Agent) open(now time.Time, at CandidatePair, ufrag string) *pair {
	if len(p.pairs) >= MaxPairs {
		victim := -1
		for i, q := range p.pairs {
			if q == p.selected || q == p.nominating {
				continue
			}
			if victim < 0 || older(q, p.pairs[victim]) {
				victim = i
			}
		}
		p.drop(victim)
	}
	q := &pair{CandidatePair: at, ufrag: ufrag, opened: now, heard: now, next: now}
	p.pairs = append(p.pairs, q)
	p.event(PairAdded, at)
	if p.selected != nil {
		p.doubt(now)
	}
	return q
}

// evictBefore reports whether a is evicted before b. Pairs that never responded go first.
func older(a, b *pair) bool {
	if a.valid != b.valid {
		return b.valid
	}
	return a.heard.Before(b.heard)
}

func (p *Agent) drop(i int) {
	q := p.pairs[i]
	p.pairs = slices.Delete(p.pairs, i, i+1)
	if q == p.selected {
		p.selected = nil
	}
	if q == p.nominating {
		p.nominating = nil
	}
	p.event(PairRemoved, q.CandidatePair)
}

// bestPair returns the live pair with the highest priority, and the oldest among equals.
func (p *Agent) best(now time.Time) *pair {
	var best *pair
	for _, q := range p.pairs {
		if q.alive(now) && (best == nil || q.priority > best.priority) {
			best = q
		}
	}
	return best
}
