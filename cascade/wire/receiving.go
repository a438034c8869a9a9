package wire

// ReceivingVersion is the first version that has [Receiving].
const ReceivingVersion = 19

// Receiving tells the holders in the sender's region whether it receives the room's media for anybody who is no
// occupant, and so can be their ingress. It is repeated while On.
type Receiving struct {
	Room string
	On   bool
}

func (f Receiving) room() string { return f.Room }

func (f *Receiving) fields(c *coder) {
	c.room(&f.Room)
	c.flag(&f.On)
}
