package wire

import "github.com/atoll-mesh/atoll/cascade/room"

// ConnectionLost names the participants of the sender from whom nothing comes any more. Each one takes the place of the one before.
type ConnectionLost struct {
	Room      string
	Endpoints []room.EndpointID
}

func (ConnectionLost) frame() uint64 { return typeConnectionLost }

func (f *ConnectionLost) fields(c *coder) {
	c.room(&f.Room)
	array(c, &f.Endpoints, maxOps, endpoint)
}
