package census

import (
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/geo/place"
)

// report is the rooms of one node. The zero value is that of a node that has reported nothing.
type report struct {
	wire.Capacity
	rooms  map[uint64]uint16
	weight int // see [place.Host]
}

func (r *report) apply(f wire.Census) {
	r.Capacity = f.Capacity
	for _, room := range f.Rooms {
		r.set(room.Key, room.Weight)
	}
}

// set ignores a room beyond the limit.
func (r *report) set(key uint64, weight uint16) {
	r.weight -= place.RoomWeight(int(r.rooms[key]))
	delete(r.rooms, key)
	if weight == 0 || len(r.rooms) >= wire.MaxCensusRooms {
		return
	}
	if r.rooms == nil {
		r.rooms = make(map[uint64]uint16)
	}
	r.rooms[key] = weight
	r.weight += place.RoomWeight(int(weight))
}

// since returns the frame that turns an earlier report into this one. Withdrawals come first, to make room. A whole
// frame also has the unchanged rooms. It needs the withdrawals too: the frame before it may have taken the new link.
func (r *report) since(earlier report, whole bool) wire.Census {
	f := wire.Census{Capacity: r.Capacity}
	for key := range earlier.rooms {
		if r.rooms[key] == 0 {
			f.Rooms = append(f.Rooms, wire.RoomCount{Key: key})
		}
	}
	for key, weight := range r.rooms {
		if whole || earlier.rooms[key] != weight {
			f.Rooms = append(f.Rooms, wire.RoomCount{Key: key, Weight: weight})
		}
	}
	return f
}
