package route

import (
	"testing"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

// A Subscribe is stuck on a failed link while its successor and its Unsubscribe arrive through a relay.
func TestOvertakenSubscribe(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(*Serving)
		want      uint32
	}{
		"the link heals":    {func(s *Serving) { s.Expire(start) }, 2},
		"the peer restarts": {func(s *Serving) { s.PeerGone(node(1)) }, 1},
		"much later":        {func(s *Serving) { s.Expire(start); s.Expire(start.Add(transitLease)) }, 1},
	} {
		s := NewServing(node(0), "r")
		transit := singleRequest(2, 0, 180, 0, 2, 1)
		transit.Role = wire.RoleTransit
		s.Subscribe(start, node(1), transit, origins, direct)
		s.Unsubscribe(node(1), wire.Unsubscribe{Room: "r", Sub: 1})
		c.meanwhile(s)
		_, _, err := s.Subscribe(start, node(1), singleRequest(1, 0, 180, 0, 1), origins, direct)
		if got, _ := s.Sub(node(1), source(0)); got != c.want || err != nil {
			t.Errorf("%s: subscription %d is served, want %d; error %v", name, got, c.want, err)
		}
	}
}

func TestUnknownSubscriptionIsEnded(t *testing.T) {
	a := newSubscriberRig(t)
	a.check(a.answer(1, 7, wire.CodeOK), Send{node(1), wire.Unsubscribe{Room: "r", Sub: 7}})
	a.check(a.answer(1, 7, wire.CodeBusy))
}
