package wire

import "github.com/atoll-mesh/atoll/cascade/room"

// Drawing carries strokes and gestures: new ones, or the strokes that a DrawingSums has shown to differ.
type Drawing struct {
	Room     string
	Strokes  []room.Stroke
	Gestures []room.Gesture
}

// DrawingSums holds the checksums of the sender's strokes, by bucket. It also asks for new strokes for some seconds.
type DrawingSums struct {
	Room string
	Sums []uint32
}

func (f Drawing) room() string     { return f.Room }
func (f DrawingSums) room() string { return f.Room }

func (f *Drawing) fields(c *coder) {
	c.room(&f.Room)
	list(c, &f.Strokes, maxOps, func(c *coder, s *room.Stroke) {
		text(c, &s.Surface, maxLabel)
		endpoint(c, &s.Author)
		text(c, &s.ID, maxLabel)
		number(c, &s.At, 0, maxUint64)
		text(c, &s.Data, maxText)
	})
	list(c, &f.Gestures, maxOps, func(c *coder, g *room.Gesture) {
		text(c, &g.Surface, maxLabel)
		endpoint(c, &g.From)
		text(c, &g.Data, maxText)
	})
}

func (f *DrawingSums) fields(c *coder) {
	c.room(&f.Room)
	array(c, &f.Sums, maxOps, func(c *coder, sum *uint32) { number(c, sum, 0, 1<<32-1) })
}
