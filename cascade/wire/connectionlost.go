package wire

import "github.com/atoll-mesh/atoll/cascade/room"

// ConnectionLost lists the sender's participants from which no packets arrive any more. It replaces the previous list.
type ConnectionLost struct {
	Room      string
	Endpoints []room.EndpointID
}

func (f ConnectionLost) room() string { return f.Room }

func (f *ConnectionLost) fields(c *coder) {
	c.room(&f.Room)
	array(c, &f.Endpoints, maxOps, endpoint)
}
