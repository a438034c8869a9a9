package wire

// RecordRequest asks a node whether it can record a room, or is still recording it. The node joins the room if it can.
type RecordRequest struct {
	Room   string
	ID     string // of the recording
	Stream bool   // a live stream instead of a file
}

func (f RecordRequest) room() string { return f.Room }

func (f *RecordRequest) fields(c *coder) {
	c.room(&f.Room)
	text(c, &f.ID, maxLabel)
	c.flag(&f.Stream)
}

// RecordReply is the reply to [RecordRequest]. It is also sent unsolicited when a recorder fails.
type RecordReply struct {
	Room   string
	ID     string
	Status RecorderStatus
	Stream StreamState // 0 for a file, and while the node does not know
}

func (f RecordReply) room() string { return f.Room }

func (f *RecordReply) fields(c *coder) {
	c.room(&f.Room)
	text(c, &f.ID, maxLabel)
	number(c, &f.Status, uint64(RecorderReady), uint64(RecorderFailed))
	if c.hasTrailing(f.Stream != 0) {
		number(c, &f.Stream, uint64(StreamLive), uint64(StreamUnreachable))
	}
}

// RecorderStatus reports whether a node is recording.
type RecorderStatus uint8

// The statuses of a recorder. Those from RecorderOff on are refusals, the most informative one last.
const (
	RecorderReady   RecorderStatus = iota + 1
	RecorderLeaving                // the node is draining or in trouble, and records only until it is replaced
	RecorderOff                    // recording is not configured on the node
	RecorderBusy
	RecorderFailed
)

// StreamState reports whether a live stream reaches its server.
type StreamState uint8

// The states of a live stream. With the last two, the node has given up.
const (
	StreamLive        StreamState = iota + 1
	StreamInterrupted             // the node tries again
	StreamRefused
	StreamUnreachable
)
