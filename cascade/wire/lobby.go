package wire

import "github.com/atoll-mesh/atoll/cascade/room"

// Lobby is the sender's part of a room's lobby. It replaces the previous one.
type Lobby struct {
	Room   string
	Guests []room.Guest // waiting at the sender
	Denied []room.Guest // rejected by moderators at the sender
}

func (f Lobby) room() string { return f.Room }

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
	c.flag(&g.LoggedIn)
}
