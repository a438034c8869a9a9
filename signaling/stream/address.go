package stream

import (
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
)

// maxAddresses bounds the addresses that have a connect rate of their own. Further ones share one.
const maxAddresses = 1 << 16

// mayConnect counts a connection against the connect rate of its address.
func (s *Server) mayConnect(from netip.Addr) bool {
	network := networkOf(from)
	return !network.IsValid() || s.connects.Allow(time.Now(), network)
}

// networkOf returns what counts as one address; of loopback, where a proxy may hide everybody, none.
func networkOf(from netip.Addr) netip.Prefix {
	if from.IsLoopback() {
		return netip.Prefix{}
	}
	return ratelimit.Subscriber(from)
}
