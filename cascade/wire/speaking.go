package wire

import "github.com/atoll-mesh/atoll/cascade/room"

// Speaking names active microphones of the sender's participants. In a large room the receiver is not subscribed to all of them.
type Speaking struct {
	Room    string
	Sources []room.SourceName
}

func (f Speaking) room() string { return f.Room }

func (f *Speaking) fields(c *coder) {
	c.room(&f.Room)
	array(c, &f.Sources, maxOps, source)
}
