package wire

import "github.com/atoll-mesh/atoll/cascade/room"

// ConnectionLost lists the sender's participants from which no packets arrive any more. It replaces the previous list.
type ConnectionLost struct {
	Room      string
	Endpoints []room.EndpointID
}

func (ConnectionLost) frame() uint64 { return typeConnectionLost }

func (f *ConnectionLost) fields(c *coder) {
	c.room(&f.Room)
	array(c, &f.Endpoints, maxOps, endpoint)
}
