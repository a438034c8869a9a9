package wire

import "github.com/atoll-mesh/atoll/cascade/room"

// HistoryRequest asks for the recent chat messages of a room that the receiver holds and the sender has just opened.
type HistoryRequest struct{ Room string }

// HistoryReply is the reply to HistoryRequest, oldest message first.
type HistoryReply struct {
	Room string
	Past []room.Past
}

func (HistoryRequest) frame() uint64 { return typeHistoryRequest }
func (HistoryReply) frame() uint64   { return typeHistoryReply }

func (f *HistoryRequest) fields(c *coder) { c.room(&f.Room) }

func (f *HistoryReply) fields(c *coder) {
	c.room(&f.Room)
	list(c, &f.Past, maxHistory, func(c *coder, p *room.Past) {
		number(c, &p.At, 0, maxUint64)
		utterance(c, &p.Say)
	})
}
