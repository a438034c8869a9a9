package conference

import (
	"net/netip"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/login/throttle"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// guesses throttles wrong room passwords at all entrances of a node, with the limits of logins. The part of the account
// is played by a room as seen from one address: with a limit for the whole room, a stranger could lock its guests out.
type guesses struct {
	mu       sync.Mutex
	throttle throttle.Throttle
}

func (g *guesses) at(now time.Time, room string, from netip.Prefix) muc.Throttle {
	return func(right bool) time.Duration {
		g.mu.Lock()
		defer g.mu.Unlock()
		account := room + " " + from.String()
		wait := g.throttle.Wait(now, account, from)
		if wait == 0 && !right {
			g.throttle.Charge(now, account, from)
		}
		return wait
	}
}
