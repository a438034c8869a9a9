package wire

// RecordRequest asks a node whether it can record a room, or still does. The node joins the room if it can.
type RecordRequest struct {
	Room   string
	ID     string // of the recording
	Stream bool   // a live stream instead of a file
}

func (RecordRequest) frame() uint64 { return typeRecordRequest }

func (f *RecordRequest) fields(c *coder) {
	c.room(&f.Room)
	text(c, &f.ID, maxLabel)
	c.flag(&f.Stream)
}

// RecordReply answers a [Record]. It is also sent unasked when a recorder fails.
type RecordReply struct {
	Room   string
	ID     string
	Status RecorderStatus
}

func (RecordReply) frame() uint64 { return typeRecordReply }

func (f *RecordReply) fields(c *coder) {
	c.room(&f.Room)
	text(c, &f.ID, maxLabel)
	number(c, &f.Status, uint64(RecorderReady), uint64(RecorderFailed))
}

// RecorderStatus says whether a node records.
type RecorderStatus uint8

// The statuses of a recorder. Those from RecorderOff on are refusals, the most informative one last.
const (
	RecorderReady   RecorderStatus = iota + 1
	RecorderLeaving                // it is being drained, and records only until it is replaced
	RecorderOff                    // its operator has not set it up
	RecorderBusy
	RecorderFailed
)
