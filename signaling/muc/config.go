package muc

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// Config says which room it is and what bounds it has.
type Config struct {
	// JID is the bare JID of the room, as others write it (canonical, lower case).
	JID string
	// Domain is the XMPP domain, below which modules have their addresses.
	Domain string
	// Modules are the features of the room. Nil: [module.All].
	Modules *module.List
	// Settings are what the operator set for the modules.
	Settings module.Settings
	// Focus is the real full JID that the focus occupant shows. Empty: the room has no focus.
	Focus string
	// MeetingID is told in the room's disco form until the header names the meeting.
	MeetingID string
	// Created is told in the room's disco form; zero: the time of the first join.
	Created time.Time
	// QuietCreation leaves status 201 out, so that stock clients do not configure the room that they created.
	QuietCreation bool
	// Stamp says when something happens, so that it is after all that was seen of other nodes. Nil: the clock.
	Stamp func(now time.Time) room.Time
	// StanzaID makes the id of a groupchat message (XEP-0359). Nil: messages carry none.
	StanzaID func() string
	// Lost says that the connection of an occupant is lost, which makes it no automatic owner. Nil: nobody's is. See [Room.Elect].
	Lost func(nick string) bool
	// Rights returns what a client of this node may do, by its full JID, and whether people log in at all. Nil: they do not.
	Rights func(jid string) (rights Rights, login bool)
	// Restarted says that the node has just started, so that a room that is founded with a password is locked with it. Nil: never.
	Restarted func(now time.Time) bool
	Limits    Limits
}

// Limits bounds what clients can make a room hold. A zero field means its default.
type Limits struct {
	Occupants      int           // 500 in the whole room may join here; four times as many may be at other nodes
	Payload        int           // bytes inside one message or IQ: 64 KiB
	Presence       int           // bytes inside one presence, kept per occupant; what is larger loses its largest elements: 16 KiB
	Subject        int           // bytes: 2048
	Reason         int           // of a kick, a ban, the end of the room, or for leaving, bytes: 1024
	ID             int           // bytes of a stanza id or a language: 256
	Affiliations   int           // explicit affiliations, bans among them: 2000
	State          int           // bytes of all fields of the header: 384 KiB
	Items          int           // items in one muc#admin request: 32
	Pending        int           // IQs waiting for an answer, whole room: 4096
	PendingEach    int           // of one requester: 64
	PendingTimeout time.Duration // 30 s
}

func (l Limits) withDefaults() Limits {
	for _, f := range []struct {
		value    *int
		fallback int
	}{
		{&l.Occupants, 500},
		{&l.Payload, 64 << 10},
		{&l.Presence, 16 << 10},
		{&l.Subject, 2048},
		{&l.Reason, 1024},
		{&l.ID, 256},
		{&l.Affiliations, 2000},
		{&l.State, 384 << 10},
		{&l.Items, 32},
		{&l.Pending, 4096},
		{&l.PendingEach, 64},
	} {
		if *f.value == 0 {
			*f.value = f.fallback
		}
	}
	if l.PendingTimeout == 0 {
		l.PendingTimeout = 30 * time.Second
	}
	return l
}
