package wire

import "github.com/atoll-mesh/atoll/cascade/room"

// Departed reports that an occupant has left the room in an epoch. A stalled node may still claim it in a lower one.
type Departed struct {
	Room     string
	Endpoint room.EndpointID
	Epoch    room.Epoch
	Joined   room.Time
	Expires  room.Time // when the receiver may forget the departure
}

func (f Departed) room() string { return f.Room }

func (f *Departed) fields(c *coder) {
	c.room(&f.Room)
	endpoint(c, &f.Endpoint)
	number(c, &f.Epoch, 0, maxUint64)
	number(c, &f.Joined, 0, maxUint64)
	number(c, &f.Expires, 0, maxUint64)
}
