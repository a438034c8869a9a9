package wire

// MaxViewers is the highest viewer count that one node reports for a room.
const MaxViewers = 1 << 20

// Audience reports the number of a broadcast's viewers at the sender. It is repeated while the broadcast runs.
type Audience struct {
	Room    string
	Viewers uint32
}

func (f Audience) room() string { return f.Room }

func (f *Audience) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.Viewers, 0, MaxViewers)
}
