package wire

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
)

// Subscribe asks the receiver to send a source. It is answered with Subscribed.
type Subscribe struct {
	Room   string
	Sub    uint32 // numbered by the sender, for all its subscriptions at the receiver
	Source room.SourceName
	Height int // of video: the highest encoding that is not above it
	// Heights are all that are wanted of video, the greatest, Height, first: every encoding that one of them needs is sent. Without them
	// one encoding is sent at a time.
	Heights []int
	// Path is the way that the source takes: its origin first, the subscriber last, one node between them at most.
	Path    []identity.Name
	Standby bool // nothing is sent until an Update
	Role    Role // version 5: of the middle node
}

// Update changes what is sent for a subscription, and begins sending for one on standby.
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

// Subscribed answers a Subscribe.
type Subscribed struct {
	Room string
	Sub  uint32
	Code Code
}

// Code says whether a source will be sent. A code that is not known is a no.
type Code = uint8

// The answers to a Subscribe.
const (
	CodeOK            Code = iota
	CodeUnknownSource      // the receiver does not have it
	CodeBusy               // the receiver has no room for more
	CodeNoRoute            // the receiver is no part of the path, or has no route that fits its role
)

func (Subscribe) frame() uint64   { return typeSubscribe }
func (Update) frame() uint64      { return typeUpdate }
func (Unsubscribe) frame() uint64 { return typeUnsubscribe }
func (Subscribed) frame() uint64  { return typeSubscribed }

func (f *Subscribe) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.Sub, 0, 1<<32-1)
	source(c, &f.Source)
	c.height(&f.Height)
	c.path(&f.Path, 3)
	c.flag(&f.Standby)
	c.heights(f.Height, &f.Heights)
	if c.version >= RolesVersion {
		number(c, &f.Role, 0, uint64(RoleTransit))
	}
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
