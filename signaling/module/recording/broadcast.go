package recording

import (
	"strconv"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

// BroadcastStream gives a broadcast the rights and the looks of a live stream.
var BroadcastStream = webcast.LiveStream{
	MayStart:  func(r module.Room, o module.Occupant) bool { return MayStart(r, o, Stream) },
	Presences: broadcastPresences,
}

// broadcastPresences shows a broadcast to Jitsi's clients as a live stream, which also makes them send VP8.
func broadcastPresences(r module.Room, b webcast.Broadcast) []module.Presence {
	stream := Session{ID: "broadcast-" + strconv.FormatInt(b.Since, 10), Status: Off, By: b.By, Began: true}
	if b.On {
		stream.Status = On
	}
	presences := jibriPresences(r, "recorder-broadcast", Stream, stream)
	presences[len(presences)-1].Children[0].Set("broadcast", "true")
	return presences
}
