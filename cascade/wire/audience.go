package wire

// MaxViewers is the most viewers that one node reports for a room.
const MaxViewers = 1 << 20

// Audience says how many viewers watch a room's broadcast at the sender. It is repeated while the broadcast is on.
type Audience struct {
	Room    string
	Viewers uint32
}

func (Audience) frame() uint64 { return typeAudience }

func (f *Audience) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.Viewers, 0, MaxViewers)
}
