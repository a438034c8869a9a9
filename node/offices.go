package node

import (
	"log/slog"
	"net/netip"
	"time"

	"golang.org/x/time/rate"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
	"github.com/atoll-mesh/atoll/node/config"
)

// newOffices returns an empty list that logs one refusal a minute.
func newOffices(log *slog.Logger) *ratelimit.Offices {
	offices := new(ratelimit.Offices)
	warning := rate.Sometimes{Interval: time.Minute}
	offices.OnRefusal = func(limit string, client netip.Addr) {
		warning.Do(func() {
			log := log.With("limit", limit, "network", ratelimit.Network(client, 24, 48).String())
			if offices.Has(client) {
				log.Warn("an address of --offices has reached its higher limit")
			} else {
				log.Warn("an address has reached a limit; if many people share it, add it to --offices")
			}
		})
	}
	return offices
}

func (n *Node) applyOffices(next *config.Config) error {
	n.offices.Set(next.Offices)
	return nil
}
