package muc

import (
	"cmp"
	"crypto/rand"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/builtin"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Config identifies a room and sets its limits and callbacks.
type Config struct {
	// JID is the bare JID of the room, in canonical lower-case form.
	JID string
	// Domain is the XMPP domain, below which modules have their addresses.
	Domain string
	// Modules are the features of the room. Nil: [builtin.Modules].
	Modules *module.List
	// Settings are what the operator set for the modules.
	Settings module.Settings
	// Recorder is what this node offers for recordings.
	Recorder recording.Recorder
	// NewSecret makes the keys of a broadcast. Nil means crypto/rand.
	NewSecret func() string
	// Focus is the real full JID that the focus occupant shows. Empty: the room has no focus.
	Focus string
	// MeetingID appears in the room's disco form until the room state names the meeting.
	MeetingID string
	// Created appears in the room's disco form. Zero: the time of the first join.
	Created time.Time
	// QuietCreation omits status 201, so that Jitsi clients do not configure the room that they created.
	QuietCreation bool
	// Stamp returns the timestamp of an event, after every time seen from other nodes. Nil: the wall clock.
	Stamp func(now time.Time) room.Time
	// StanzaID generates the id of a groupchat message (XEP-0359). Nil: messages carry none.
	StanzaID func() string
	// Lost reports whether an occupant's connection is lost. Nil: no connection is.
	// See [Room.ConnectivityChanged].
	Lost func(nick string) bool
	// MayAssign reports whether the sequencer knows all occupants and can write their roles. Nil: always.
	MayAssign func() bool
	// Audited reports whether the room emits [Act]. Nil means no.
	Audited func() bool
	// Incomplete reports whether the room may have occupants whom this node has never seen. Nil: never.
	Incomplete func() bool
	// Rights returns what a local client may do, by its full JID, and whether login is enabled. Nil: login is disabled.
	Rights func(jid string) (rights Rights, login bool)
	// HasLogins reports whether people can log in, so that the others are guests. Nil: they cannot.
	HasLogins func() bool
	// Throttle returns the limit on a joining client's guesses of the password. Nil: there is none.
	Throttle func(now time.Time, jid string) Throttle
	// SocketURL returns the site by which a joining client came, as "wss://host[/path]". Nil: refusals have no links.
	SocketURL func(jid string) string
	// Restarted reports whether the node has just started. A room that is created with a password is then locked with
	// that password. Nil: never.
	Restarted func(now time.Time) bool
	Limits    Limits
}

// Limits bounds what clients can make a room hold. A zero field means its default.
type Limits struct {
	Occupants      int           // in the whole room, without the reserves: 500; four times as many at other nodes
	Payload        int           // bytes inside one message or IQ: 64 KiB
	Presence       int           // bytes inside one stored presence; a larger one loses its largest elements: 16 KiB
	Subject        int           // bytes: 2048
	Reason         int           // bytes of the reason for a kick, a ban, a destruction or leaving: 1024
	ID             int           // bytes of a stanza id or a language: 256
	Affiliations   int           // explicit affiliations, including bans: 2000
	State          int           // bytes of all fields of the room state: 384 KiB
	Items          int           // items in one muc#admin request: 512
	Pending        int           // IQs awaiting a response, in the whole room: 4096
	PendingEach    int           // the same per requester: 64
	PendingTimeout time.Duration // 30 s
}

func (c Config) withDefaults() Config {
	c.Limits = c.Limits.withDefaults()
	c.Modules = cmp.Or(c.Modules, builtin.Modules)
	if c.NewSecret == nil {
		c.NewSecret = rand.Text
	}
	if c.Stamp == nil {
		var last room.Time
		c.Stamp = func(now time.Time) room.Time {
			last = max(room.At(now), last+1)
			return last
		}
	}
	return c
}

// envelope returns the envelope of a stanza from an occupant, or from the room itself when nick is "".
func (c *Config) envelope(name, kind, nick string) stanza.Envelope {
	from := c.JID
	if nick != "" {
		from += "/" + nick
	}
	return stanza.Envelope{Name: name, Type: kind, From: from}
}

func (c *Config) isFocusNick(nick string) bool { return c.Focus != "" && nick == FocusNick }
func (c *Config) isFocusJID(jid string) bool {
	return c.Focus != "" && bareJID(jid) == bareJID(c.Focus)
}

func (l Limits) withDefaults() Limits {
	for limit, fallback := range map[*int]int{
		&l.Occupants: 500, &l.Payload: 64 << 10, &l.Presence: 16 << 10, &l.Subject: 2048, &l.Reason: 1024, &l.ID: 256,
		&l.Affiliations: 2000, &l.State: 384 << 10, &l.Items: 512, &l.Pending: 4096, &l.PendingEach: 64,
	} {
		*limit = cmp.Or(*limit, fallback)
	}
	if l.PendingTimeout == 0 {
		l.PendingTimeout = 30 * time.Second
	}
	return l
}
