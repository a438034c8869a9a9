//go:build long

package link

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/link/internal/stripe"
)

func TestGigabit(t *testing.T) {
	meet(t, lossyPath, func(t *testing.T, m *meeting) {
		k := newTrunk(m)
		if k.carry(t, 10*time.Second, 4*time.Second, 1e9); k.stripes() != stripe.Max {
			t.Errorf("%d stripes", k.stripes())
		}
	})
}
