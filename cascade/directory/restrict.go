package directory

import "github.com/atoll-mesh/atoll/cascade/identity"

// Filter returns those of the nodes that may carry a room. It must not change its argument.
type Filter func(room string, nodes []identity.Name) []identity.Name

// Restrict limits the servers and the holders of every room to the nodes that the filter keeps.
func (c *Client) Restrict(filter Filter) []Effect {
	c.filter = filter
	return c.reassign(func(*registration) bool { return true })
}

func (c *Client) allowed(room string, nodes []identity.Name) []identity.Name {
	if c.filter == nil || len(nodes) == 0 {
		return nodes
	}
	return c.filter(room, nodes)
}

// Forget drops the leases and the state of the rooms that match, without notifying their holders.
func (s *Service) Forget(match func(room string) bool) {
	for name, e := range s.rooms {
		if !match(name) {
			continue
		}
		s.timers.remove(&e.retained)
		s.forgetIfUnused(e)
		for holder := range e.leases {
			s.removeLease(e, holder)
		}
	}
}
