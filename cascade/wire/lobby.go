package wire

import "github.com/atoll-mesh/atoll/cascade/room"

// Lobby is the sender's part of a room's lobby. Each one replaces the one before.
type Lobby struct {
	Room   string
	Guests []room.Guest // who wait at the sender
	Denied []room.Guest // whom moderators at the sender have turned away
}

func (Lobby) frame() uint64 { return typeLobby }

func (f *Lobby) fields(c *coder) {
	c.room(&f.Room)
	list(c, &f.Guests, maxGuests, guest)
	list(c, &f.Denied, maxGuests, guest)
}

func guest(c *coder, g *room.Guest) {
	endpoint(c, &g.Nick)
	text(c, &g.JID, maxJID)
	text(c, &g.Name, maxID)
	text(c, &g.Email, maxID)
	number(c, &g.Since, 0, maxUint64)
}
