package wire

import (
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// MaxPath is the length of the longest path: origin, relay, ingress, leaf.
const MaxPath = 4

// Role is the function of the middle node in a Subscribe's path.
type Role uint8

// The roles. A path of two nodes has the zero value.
const (
	RoleRelay   Role = iota // serves the source, which it gets directly from the origin
	RoleIngress             // serves the source, which it gets directly or through one more node
	RoleTransit             // only forwards datagrams: the Subscribe goes to the origin
)

// Backup names the node through which the receiver is to send a subscription while its link to the subscriber is down.
type Backup struct {
	Room string
	Sub  uint32
	Via  identity.Name // empty: no backup
}

// Routed tells a subscriber of an ingress the whole path of its subscription, whenever that changes.
type Routed struct {
	Room string
	Sub  uint32
	Path []identity.Name // the origin first, the subscriber last
}

func (f Backup) room() string { return f.Room }
func (f Routed) room() string { return f.Room }

func (f *Backup) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.Sub, 0, 1<<32-1)
	optional(c, &f.Via, name)
}

func (f *Routed) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.Sub, 0, 1<<32-1)
	c.path(&f.Path, MaxPath)
}

// path codes two or more distinct nodes.
func (c *coder) path(v *[]identity.Name, limit int) {
	array(c, v, limit, name)
	distinct := len(slices.Compact(slices.Sorted(slices.Values(*v))))
	if c.err == nil && (distinct < 2 || distinct != len(*v)) {
		c.fail("invalid path %q", *v)
	}
}
