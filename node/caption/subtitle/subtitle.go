// Package subtitle is the part of a conference that passes its captions on to the viewers of its broadcast. They get no
// encrypted captions, and are not told who types.
package subtitle

import (
	"time"

	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/media/backchannel"
	"github.com/atoll-mesh/atoll/node/part"
)

// relay is the part that sends text to the viewers of this node.
type relay interface {
	Say(time.Time, backchannel.Caption)
}

var _ relay = (*backchannel.Relay)(nil)

type subtitles struct {
	part.Base
	room *part.Room
}

// Parts is a [part.Factory].
func Parts(r *part.Room) []part.Part { return []part.Part{subtitles{room: r}} }

// Caption implements [caption.Subscriber].
func (s subtitles) Caption(now time.Time, c caption.Caption) {
	if c.Sealed {
		return
	}
	if c.Typed {
		c.Name = ""
	}
	for viewers := range part.All[relay](s.room) {
		viewers.Say(now, backchannel.Caption{
			ID: c.ID, Name: c.Name, Language: c.Language, Text: c.Text, Interim: c.Interim, Typed: c.Typed, Gap: c.Gap,
		})
	}
}
