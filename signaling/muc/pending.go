package muc

import (
	"container/list"
	"time"
)

// requestKey identifies a relayed IQ request.
type requestKey struct{ requester, responder, id string }

// pendingRequests tracks the relayed IQ requests that have no response yet, oldest first.
type pendingRequests struct {
	limits       Limits
	order        *list.List // of pendingRequest
	byKey        map[requestKey]*list.Element
	perRequester map[string]int
}

type pendingRequest struct {
	requestKey
	expires time.Time
}

func newPendingRequests(l Limits) pendingRequests {
	return pendingRequests{limits: l, order: list.New(), byKey: make(map[requestKey]*list.Element), perRequester: make(map[string]int)}
}

// add records a request. It returns false when there are too many.
func (p *pendingRequests) add(now time.Time, r requestKey) bool {
	p.expire(now)
	if e := p.byKey[r]; e != nil {
		p.drop(e)
	}
	if p.order.Len() >= p.limits.Pending || p.perRequester[r.requester] >= p.limits.PendingEach {
		return false
	}
	p.byKey[r] = p.order.PushBack(pendingRequest{r, now.Add(p.limits.PendingTimeout)})
	p.perRequester[r.requester]++
	return true
}

// take removes a request and reports whether it was pending.
func (p *pendingRequests) take(now time.Time, r requestKey) bool {
	p.expire(now)
	e := p.byKey[r]
	if e == nil {
		return false
	}
	p.drop(e)
	return true
}

// removeOccupant drops the requests from and to an occupant, and returns those to it, oldest first.
func (p *pendingRequests) removeOccupant(now time.Time, nick string) []requestKey {
	p.expire(now)
	var lost []requestKey
	for e := p.order.Front(); e != nil; {
		w, next := e.Value.(pendingRequest), e.Next()
		if w.requester == nick || w.responder == nick {
			p.drop(e)
			if w.responder == nick {
				lost = append(lost, w.requestKey)
			}
		}
		e = next
	}
	return lost
}

func (p *pendingRequests) expire(now time.Time) {
	for e := p.order.Front(); e != nil && !e.Value.(pendingRequest).expires.After(now); e = p.order.Front() {
		p.drop(e)
	}
}

func (p *pendingRequests) drop(e *list.Element) {
	w := p.order.Remove(e).(pendingRequest)
	delete(p.byKey, w.requestKey)
	p.perRequester[w.requester]--
	if p.perRequester[w.requester] == 0 {
		delete(p.perRequester, w.requester)
	}
}
