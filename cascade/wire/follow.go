package wire

import "github.com/atoll-mesh/atoll/cascade/room"

// Follow asks a holder of a room to keep the sender's read-only copy up to date.
type Follow struct {
	Room   string
	Follow room.Follow
}

// Summary answers Follow, after the Replica frames that the follower lacked, and is repeated when it has changed.
type Summary struct {
	Room    string
	Summary room.Summary
}

// AsksHolder reports whether the sender of a frame takes the receiver for a holder of the room, and must be told if it is none.
func AsksHolder(f Frame) bool {
	switch f := f.(type) {
	case Replica:
		_, isDigest := f.Message.(room.Digest)
		return isDigest
	case Follow:
		return !f.Follow.Stop
	}
	return false
}

func (f Follow) room() string  { return f.Room }
func (f Summary) room() string { return f.Room }

func (f *Follow) fields(c *coder) {
	c.room(&f.Room)
	c.shardVersion(&f.Follow.Have)
	c.context(&f.Follow.Context)
	c.flag(&f.Follow.Stop)
}

func (f *Summary) fields(c *coder) {
	c.room(&f.Room)
	c.shardVersion(&f.Summary.Version)
	c.context(&f.Summary.Context)
	nodes(c, &f.Summary.Holders)
	nodes(c, &f.Summary.Followers)
}
