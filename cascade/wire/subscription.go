package wire

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
)

// Subscribe asks the receiver to send a source. The reply is Subscribed.
type Subscribe struct {
	Room   string
	Sub    uint32 // chosen by the sender, unique among its subscriptions at the receiver
	Source room.SourceName
	Height int // video: selects the highest encoding that does not exceed it
	// Heights lists all wanted video heights in descending order, starting with Height. Every encoding that one of them needs is sent. If it
	// is empty, one encoding is sent at a time.
	Heights []int
	// Path is the source's route: the origin, at most one intermediate node, and the subscriber.
	Path    []identity.Name
	Standby bool // nothing is sent until an Update
	Role    Role // of the middle node
}

// Update changes the heights of a subscription, and activates one that is on standby.
type Update struct {
	Room    string
	Sub     uint32
	Height  int
	Heights []int // as in Subscribe
}

// Unsubscribe ends a subscription.
type Unsubscribe struct {
	Room string
	Sub  uint32
}

// Subscribed is the reply to Subscribe.
type Subscribed struct {
	Room string
	Sub  uint32
	Code Code
}

// Code is the result of a request. An unknown code is a refusal.
type Code = uint8

// The results of a Subscribe.
const (
	CodeOK            Code = iota
	CodeUnknownSource      // the receiver does not have the source
	CodeBusy               // the receiver has reached a limit
	CodeNoRoute            // the receiver is not on the path, or has no route that fits its role
)

func (f Subscribe) room() string   { return f.Room }
func (f Update) room() string      { return f.Room }
func (f Unsubscribe) room() string { return f.Room }
func (f Subscribed) room() string  { return f.Room }

func (f *Subscribe) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.Sub, 0, 1<<32-1)
	source(c, &f.Source)
	c.height(&f.Height)
	c.path(&f.Path, 3)
	c.flag(&f.Standby)
	c.heights(f.Height, &f.Heights)
	number(c, &f.Role, 0, uint64(RoleTransit))
}

func (f *Update) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.Sub, 0, 1<<32-1)
	c.height(&f.Height)
	c.heights(f.Height, &f.Heights)
}

func (f *Unsubscribe) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.Sub, 0, 1<<32-1)
}

func (f *Subscribed) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.Sub, 0, 1<<32-1)
	number(c, &f.Code, 0, 1<<8-1)
}
