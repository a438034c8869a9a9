package route

import (
	"maps"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

type peerSub struct {
	node identity.Name
	sub  uint32
}

// tombstones holds the subscriptions whose Unsubscribe may have overtaken their Subscribe, with their expiry times.
type tombstones map[peerSub]time.Time

func (t tombstones) add(node identity.Name, sub uint32) {
	if len(t) < maxSubs {
		t[peerSub{node, sub}] = time.Time{} // the next expire sets it
	}
}

func (t tombstones) has(node identity.Name, sub uint32) bool {
	_, ok := t[peerSub{node, sub}]
	return ok
}

func (t tombstones) forget(node identity.Name) {
	maps.DeleteFunc(t, func(k peerSub, _ time.Time) bool { return k.node == node })
}

func (t tombstones) expire(now time.Time) {
	for k, until := range t {
		if until.IsZero() {
			t[k] = now.Add(transitLease)
		} else if due(now, until) {
			delete(t, k)
		}
	}
}
