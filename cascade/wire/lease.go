package wire

import (
	"hash/crc32"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Claim asks a directory server which nodes hold a room. The reply is ClaimAnswer.
type Claim struct {
	Room string
	ID   uint64 // echoed in the reply
}

// ClaimAnswer lists the holders of a room. If the server does not know the room, Known is false and the other fields are empty.
type ClaimAnswer struct {
	Room    string
	ID      uint64
	Known   bool
	Holders []identity.Name
	State   []byte // the server's newest copy, encoded by AppendRoomState; may be empty
}

// Lease registers the sender as a holder of the room for TTL. The server announces the holders to each other with Holders.
type Lease struct {
	Room        string
	Incarnation uint64 // of the sender's shard
	TTL         time.Duration
	HasState    bool   // false: the server keeps its copy
	State       []byte // encoded by AppendRoomState
}

// Release ends the sender's lease, unless the stored lease has a higher incarnation.
type Release struct {
	Room        string
	Incarnation uint64
}

// Holders lists the nodes that have a lease on the room at the sender. It replaces the previous list.
type Holders struct {
	Room  string
	Nodes []identity.Name // sorted
	// Stored is the [RoomStateSum] of the sender's copy in the reply to a Lease that carried one, and otherwise 0.
	Stored uint32
}

// RoomStateSum identifies a copy of a room's state. It is never 0.
func RoomStateSum(state []byte) uint32 { return max(1, crc32.ChecksumIEEE(state)) }

func (f Claim) room() string       { return f.Room }
func (f ClaimAnswer) room() string { return f.Room }
func (f Lease) room() string       { return f.Room }
func (f Release) room() string     { return f.Room }
func (f Holders) room() string     { return f.Room }

func (f *Claim) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.ID, 0, maxUint64)
}

func (f *ClaimAnswer) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.ID, 0, maxUint64)
	c.flag(&f.Known)
	nodes(c, &f.Holders)
	c.bytes(&f.State, MaxRoomState)
	if !f.Known && (len(f.Holders) > 0 || len(f.State) > 0) {
		c.fail("holders or state for an unknown room")
	}
}

func (f *Lease) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.Incarnation, 0, maxUint64)
	duration(c, &f.TTL, time.Millisecond, time.Millisecond, time.Hour)
	c.flag(&f.HasState)
	if f.HasState {
		c.bytes(&f.State, MaxRoomState)
	} else if len(f.State) > 0 {
		c.fail("room state is present but HasHeader is false")
	}
}

func (f *Release) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.Incarnation, 0, maxUint64)
}

func (f *Holders) fields(c *coder) {
	c.room(&f.Room)
	nodes(c, &f.Nodes)
	if c.hasTrailing(f.Stored != 0) {
		number(c, &f.Stored, 1, 1<<32-1)
	}
}

// nodes codes names in strictly ascending order.
func nodes(c *coder, v *[]identity.Name) {
	if !c.reading && c.version == 18 && len(*v) > maxHoldersOf18 {
		v = new((*v)[:maxHoldersOf18])
	}
	array(c, v, MaxHolders, name)
	for i := 1; i < len(*v); i++ {
		if (*v)[i-1] >= (*v)[i] {
			c.fail("nodes not in ascending order")
			return
		}
	}
}
