package module

import "strconv"

// BroadcastStream gives a broadcast the rights and the looks of a live stream.
var BroadcastStream = LiveStream{
	MayStart:  func(r Room, o Occupant) bool { return MayRecord(r, o, Stream) },
	Presences: broadcastPresences,
}

// broadcastPresences shows a broadcast to Jitsi's clients as a live stream, which also makes them send VP8.
func broadcastPresences(r Room, b Broadcast) []Presence {
	stream := Recording{ID: "broadcast-" + strconv.FormatInt(b.Since, 10), Status: RecordingOff, By: b.By, Began: true}
	if b.On {
		stream.Status = RecordingOn
	}
	presences := jibriPresences(r, "recorder-broadcast", Stream, stream)
	presences[len(presences)-1].Children[0].Set("broadcast", "true")
	return presences
}
