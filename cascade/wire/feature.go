package wire

// MaxPayload is the maximum size of the payload of a Feature.
const MaxPayload = 256 << 10

// Feature carries a message that a feature of a room encodes itself. A node without that feature ignores it.
type Feature struct {
	Room    string
	Name    string // of the feature: 1 to 64 bytes
	Payload []byte
}

func (f Feature) room() string { return f.Room }

func (f *Feature) fields(c *coder) {
	c.room(&f.Room)
	text(c, &f.Name, maxLabel)
	if f.Name == "" {
		c.fail("empty feature name")
	}
	c.bytes(&f.Payload, MaxPayload)
}
