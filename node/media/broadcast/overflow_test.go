package broadcast

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/muc"
)

func TestArrivalsKeepAFullRoomOpen(t *testing.T) {
	registrations, now := 0, time.Unix(1, 0)
	o := &overflow{register: func() { registrations++ }}
	for range 10 {
		o.HandleEffect(muc.Overflowed{At: now})
		now = now.Add(6 * time.Second)
		o.Tick(now)
	}
	if !o.IsHolding() || registrations != 1 {
		t.Errorf("holding: %t, after %d registrations", o.IsHolding(), registrations)
	}
	o.Tick(o.Next(now))
	o.HandleEffect(muc.Empty{})
	if o.IsHolding() {
		t.Error("the room stays open without arrivals")
	}
	o.HandleEffect(muc.Overflowed{At: now})
	o.Stop(now)
	o.HandleEffect(muc.Overflowed{At: now})
	if o.IsHolding() {
		t.Error("arrivals delay the node's stop")
	}
}
