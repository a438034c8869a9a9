package route

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Route is a route for the sources of an origin. The zero value is the direct link.
type Route struct {
	Via  identity.Name // the node between the origin and the subscriber
	Role wire.Role     // of Via
}

// routeRank orders routes. A node serves a route only from routes of a lower rank, so subscriptions cannot form a loop.
type routeRank int

const (
	rankDirect routeRank = iota
	rankDetour
	rankLeaf
)

// FromSubscribe returns the route that a Subscribe asks for.
func FromSubscribe(f wire.Subscribe) Route {
	if len(f.Path) != 3 {
		return Route{}
	}
	return Route{f.Path[1], f.Role}
}

// Transit returns the node that only forwards the route's datagrams, if it has one.
func (r Route) Transit() identity.Name {
	if r.Role == wire.RoleTransit {
		return r.Via
	}
	return ""
}

func (r Route) rank() routeRank {
	switch {
	case r.Via == "":
		return rankDirect
	case r.Role == wire.RoleIngress:
		return rankLeaf
	}
	return rankDetour
}

// relayed reports whether Via serves the subscription, not the origin.
func (r Route) relayed() bool { return r.Via != "" && r.Role != wire.RoleTransit }

func (r Route) upstream(origin identity.Name) identity.Name {
	if r.relayed() {
		return r.Via
	}
	return origin
}

func (r Route) path(origin, subscriber identity.Name) []identity.Name {
	if r.Via == "" {
		return []identity.Name{origin, subscriber}
	}
	return []identity.Name{origin, r.Via, subscriber}
}
