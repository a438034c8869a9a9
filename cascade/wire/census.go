package wire

import "math"

// MaxCensusRooms is the number of rooms that a node reports at most.
const MaxCensusRooms = 16384

// Census tells a node of the same region which rooms the sender holds or expects (node/homing/census). The first one on
// a link has all rooms, and later ones those that have changed. It exists from version 19.
type Census struct {
	Capacity Capacity
	Rooms    []RoomCount
}

// Capacity says how many more clients a node can take.
type Capacity struct {
	Cores     uint16 // 0 if rooms are not to be gathered at the node
	Forecast  uint16 // the load that its clients will add to the gossiped one
	NoViewers bool   // it has reached its limit of viewers
}

// RoomCount is the weight of a room's clients at a node. The weight 0 withdraws the room.
type RoomCount struct {
	Key    uint64 // a keyed hash of the name
	Weight uint16
}

func (Census) room() string { return "" }

func (f *Census) fields(c *coder) {
	number(c, &f.Capacity.Cores, 0, math.MaxUint16)
	number(c, &f.Capacity.Forecast, 0, math.MaxUint16)
	c.flag(&f.Capacity.NoViewers)
	list(c, &f.Rooms, 2*MaxCensusRooms, func(c *coder, r *RoomCount) { // all may be replaced at once
		c.uvarint(&r.Key)
		number(c, &r.Weight, 0, math.MaxUint16)
	})
}
