package compose

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/record/timeline"
)

const (
	// captionSlack is how far a caption may reach beyond the file. The speaker's node and the recorder do not learn of a pause at the same instant.
	captionSlack = 300 * time.Millisecond
	// maxInterim captions wait for their final text. The oldest is then written as it is.
	maxInterim = 64
	// maxCaptionBytes leaves room for the other events in what the archive reads of a timeline. A day of speech has a quarter of it.
	maxCaptionBytes = 16 << 20
)

// captions is the caption state of one file.
type captions struct {
	interim []timeline.Event
	bytes   int
}

// Say adds a caption to the timeline at the time of its speech, also after [Composer.End]. One that reaches beyond the file is left out.
// An interim result is written only if no final one replaces it.
func (c *Composer) Say(e timeline.Event, isFinal bool) {
	s := &e.Speech
	from := s.Start.Sub(c.start)
	if from < -captionSlack || c.ended && from+s.Length > c.position+captionSlack {
		return
	}
	e.Kind = timeline.Said
	e.At = max(from, 0)
	s.Start = c.start.Add(e.At)
	s.Length = max(from+s.Length-e.At, 0)
	waiting := slices.DeleteFunc(c.captions.interim, func(old timeline.Event) bool { return old.Speech.ID == s.ID })
	if isFinal {
		c.writeCaption(e)
	} else {
		waiting = append(waiting, e)
	}
	if len(waiting) > maxInterim {
		c.writeCaption(waiting[0])
		waiting = slices.Delete(waiting, 0, 1)
	}
	c.captions.interim = waiting
}

func (c *Composer) writeCaption(e timeline.Event) {
	if before := len(c.timeline); e.Speech.Text != "" && c.captions.bytes < maxCaptionBytes {
		c.timeline = timeline.Append(c.timeline, e)
		c.captions.bytes += len(c.timeline) - before
	}
}
