package wire

import (
	"hash/crc32"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Claim asks a directory server whether anybody holds the room. The server answers with a ClaimAnswer.
type Claim struct {
	Room string
	ID   uint64 // repeated in the answer
}

// ClaimAnswer says who holds the room. Known is false when the server knows of nobody; then the rest is empty.
type ClaimAnswer struct {
	Room    string
	ID      uint64
	Known   bool
	Holders []identity.Name
	State   []byte // the newest copy that the server has, as AppendRoomState writes it; may be missing
}

// Lease says that the sender holds the room, for so long. The server tells all holders of each other with Holders.
type Lease struct {
	Room        string
	Incarnation uint64 // of the sender's part of the room
	TTL         time.Duration
	HasState    bool   // false: the copy that the server has from the sender stays
	State       []byte // a copy of the room's header
}

// Release ends the sender's lease, unless that has a higher incarnation.
type Release struct {
	Room        string
	Incarnation uint64
}

// Holders are all who hold the room by the leases that the sender has. It replaces the one before.
type Holders struct {
	Room  string
	Nodes []identity.Name // in order
	// Stored is the [RoomStateSum] of the copy that the sender has, in the answer to a Lease that brought one. Otherwise it is 0.
	Stored uint32
}

// RoomStateSum identifies a copy of a room's state. It is never 0.
func RoomStateSum(state []byte) uint32 { return max(1, crc32.ChecksumIEEE(state)) }

func (Claim) frame() uint64       { return typeClaim }
func (ClaimAnswer) frame() uint64 { return typeClaimAnswer }
func (Lease) frame() uint64       { return typeLease }
func (Release) frame() uint64     { return typeRelease }
func (Holders) frame() uint64     { return typeHolders }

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
	if c.reading && len(c.buf) > 0 || !c.reading && f.Stored != 0 { // older nodes omit and skip it
		number(c, &f.Stored, 1, 1<<32-1)
	}
}

// nodes are names in ascending order, none twice.
func nodes(c *coder, v *[]identity.Name) {
	array(c, v, MaxHolders, name)
	for i := 1; i < len(*v); i++ {
		if (*v)[i-1] >= (*v)[i] {
			c.fail("nodes not in ascending order")
			return
		}
	}
}
