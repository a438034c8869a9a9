package wire

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Hello is the first frame in each direction of a link, and is sent once.
type Hello struct {
	Oldest, Newest uint16 // protocol versions that the sender supports
	Name           identity.Name
	Region         string
	Build          string
	Started        uint64 // Unix milliseconds; a restarted node counts as a new peer
	Clock          uint64 // send time, Unix milliseconds
}

func (Hello) room() string { return "" }

// fields has one layout in all versions, because Hello negotiates the version. Missing trailing fields are empty.
func (f *Hello) fields(c *coder) {
	number(c, &f.Oldest, 1, 1<<16-1)
	number(c, &f.Newest, uint64(max(f.Oldest, 1)), 1<<16-1)
	name(c, &f.Name)
	text(c, &f.Region, maxLabel)
	number(c, &f.Started, 0, 1<<48-1)
	number(c, &f.Clock, 0, 1<<48-1)
	if c.hasTrailing(true) {
		text(c, &f.Build, maxLabel)
	}
}
