package wire

import "github.com/atoll-mesh/atoll/cascade/room"

// HistoryRequest asks for the chat history of a room that the receiver holds, and that the sender has just opened or follows.
type HistoryRequest struct {
	Room string
	Have []uint64 // checksums of the entries that the sender has
}

// HistoryReply is the reply to HistoryRequest, oldest message first.
type HistoryReply struct {
	Room string
	Past []room.Past // without those that the requester has
	Sums []uint64    // checksums of all entries, if the requester has any
}

func (f HistoryRequest) room() string { return f.Room }
func (f HistoryReply) room() string   { return f.Room }

func (f *HistoryRequest) fields(c *coder) {
	c.room(&f.Room)
	historySums(c, &f.Have)
}

func (f *HistoryReply) fields(c *coder) {
	c.room(&f.Room)
	list(c, &f.Past, maxHistory, func(c *coder, p *room.Past) {
		number(c, &p.At, 0, maxUint64)
		utterance(c, &p.Say)
	})
	historySums(c, &f.Sums)
}

func historySums(c *coder, v *[]uint64) {
	array(c, v, maxHistory, func(c *coder, sum *uint64) { number(c, sum, 0, maxUint64) })
}
