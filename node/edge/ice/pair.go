package ice

import (
	"slices"
	"time"

	"github.com/pion/stun/v4"
)

// maxTransactions is how many checks of a pair can await a response.
const maxTransactions = 16

type transaction struct {
	id          [stun.TransactionIDSize]byte
	nominates   bool
	controlling bool // the role that the request claimed
}

type pair struct {
	CandidatePair
	priority uint32 // from the peer's PRIORITY attribute
	ufrag    string // the remote ufrag of the check that created the pair

	valid         bool
	peerNominated bool      // the peer set USE-CANDIDATE (only when it is controlling)
	unresponsive  bool      // did not respond while it was suspected
	slow          bool      // its consent checks are far apart
	lastReceived  time.Time // last authenticated packet
	lastResponse  time.Time // last response to one of our checks

	nextCheck    time.Time // zero if none is scheduled
	lastCheck    time.Time
	attempts     int // checks since the last response
	transactions [maxTransactions]transaction
	head         int
}

// reset invalidates the pair, so that it must be checked again.
func (p *pair) reset(now time.Time) {
	p.valid, p.peerNominated, p.unresponsive, p.attempts, p.nextCheck = false, false, false, 0, now
	p.lastResponse = time.Time{}
	p.transactions = [maxTransactions]transaction{}
}

// alive reports whether the pair has responded recently.
func (p *pair) alive(now time.Time) bool {
	timeout := aliveTimeout
	if p.slow {
		timeout += slowFactor * consentInterval
	}
	return p.valid && !p.unresponsive && now.Sub(p.lastResponse) <= timeout
}

func (a *Agent) findPair(at CandidatePair) *pair {
	for _, p := range a.pairs {
		if p.CandidatePair == at {
			return p
		}
	}
	return nil
}

// addPair adds a pair, evicting another if the checklist is full.
func (a *Agent) addPair(now time.Time, at CandidatePair, ufrag string) *pair {
	if len(a.pairs) >= MaxPairs {
		victim := -1
		for i, p := range a.pairs {
			if p == a.selected || p == a.nominating {
				continue
			}
			if victim < 0 || evictBefore(p, a.pairs[victim]) {
				victim = i
			}
		}
		a.removePair(victim)
	}
	p := &pair{CandidatePair: at, ufrag: ufrag, lastReceived: now, nextCheck: now}
	a.pairs = append(a.pairs, p)
	a.emit(PairAdded, at)
	if a.selected != nil {
		a.suspectSelected(now)
	}
	return p
}

// evictBefore reports whether a is evicted before b. Pairs that never responded go first.
func evictBefore(a, b *pair) bool {
	if a.valid != b.valid {
		return b.valid
	}
	return a.lastReceived.Before(b.lastReceived)
}

func (a *Agent) removePair(i int) {
	p := a.pairs[i]
	a.pairs = slices.Delete(a.pairs, i, i+1)
	if p == a.selected {
		a.selected = nil
	}
	if p == a.nominating {
		a.nominating = nil
	}
	a.emit(PairRemoved, p.CandidatePair)
}

// bestPair returns the live pair with the highest priority, and the oldest among equals.
func (a *Agent) bestPair(now time.Time) *pair {
	var best *pair
	for _, p := range a.pairs {
		if p.alive(now) && (best == nil || p.priority > best.priority) {
			best = p
		}
	}
	return best
}
