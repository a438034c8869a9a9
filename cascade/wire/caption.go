package wire

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// Limits of a [Caption].
const (
	MaxCaptionText  = 4096 // bytes
	MaxCaptionLabel = 512  // bytes of the ID, the name and the language
	MaxCaptionAge   = time.Hour
)

// Caption is a piece of text that the sender has recognised or been given.
type Caption struct {
	Room string
	ID   string
	// Speaker is empty for a captioner's software. The sender need not serve it any more.
	Speaker              room.EndpointID
	Name, Language, Text string
	// StartAge and EndAge say how long ago it was spoken, so that the nodes' clocks need not agree.
	StartAge, EndAge            time.Duration
	Interim, Typed, Gap, Sealed bool
	// Receipt identifies the post of a captioner's software, so that any node knows a retry.
	Receipt string
}

func (f Caption) room() string { return f.Room }

func (f *Caption) fields(c *coder) {
	c.room(&f.Room)
	text(c, &f.ID, MaxCaptionLabel)
	optional(c, &f.Speaker, endpoint)
	text(c, &f.Name, MaxCaptionLabel)
	text(c, &f.Language, MaxCaptionLabel)
	text(c, &f.Text, MaxCaptionText)
	duration(c, &f.StartAge, time.Millisecond, 0, MaxCaptionAge)
	duration(c, &f.EndAge, time.Millisecond, 0, MaxCaptionAge)
	c.flag(&f.Interim)
	c.flag(&f.Typed)
	c.flag(&f.Gap)
	c.flag(&f.Sealed)
	text(c, &f.Receipt, MaxCaptionLabel)
}

// SpeechServer says whether the sender can caption its speakers in a room. It is repeated.
type SpeechServer struct {
	Room           string
	Named, Failing bool
}

func (f SpeechServer) room() string { return f.Room }

func (f *SpeechServer) fields(c *coder) {
	c.room(&f.Room)
	c.flag(&f.Named)
	c.flag(&f.Failing)
}
