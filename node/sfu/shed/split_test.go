package shed

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

func TestSplit(t *testing.T) {
	var s Split
	now := time.Unix(1, 0)
	s.Update(now, "small", 100)
	s.Update(now, "large", 2000)
	s.Update(now, "huge", 9000)
	for node, want := range map[identity.Name]int{"small": 300, "large": 400, "huge": 400, "new": 267} {
		if got := s.Share(node, 900); got != want {
			t.Errorf("%s gets %d, want %d", node, got, want)
		}
	}
	s.Update(now.Add(2*time.Second), "large", 2000)
	if got := s.Share("large", 900); got != 900 || s.Demand() != 2000 {
		t.Errorf("alone: share %d, demand %d", got, s.Demand())
	}
}
