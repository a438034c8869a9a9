package conference

import (
	"errors"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/conference/ticket"
)

// maxSpentSeats bounds the seats that a node remembers.
const maxSpentSeats = 1 << 16

// ticketAuthority is the ticket state that all rooms of a node share.
type ticketAuthority struct {
	keys    identity.Keys
	self    identity.Name
	started time.Time
	serving func(identity.Name, time.Time) bool

	mu sync.Mutex
	// spent holds when the holders of seats left: their earlier tickets must not restore a meeting that has ended.
	// Seats are random, and are forgotten after [room.RestoreWindow].
	spent map[string]time.Time
}

func newTicketAuthority(cfg Config) *ticketAuthority {
	if cfg.TicketKeys == nil {
		return nil
	}
	return &ticketAuthority{
		keys: cfg.TicketKeys, self: identity.Name(cfg.Node), started: time.Now(), serving: cfg.Serving,
		spent: make(map[string]time.Time),
	}
}

func (a *ticketAuthority) primary() [32]byte { return [32]byte(a.keys()[0]) }

// open reads a ticket that any of the keys has sealed.
func (a *ticketAuthority) open(now time.Time, roomJID, text string) (ticket.Ticket, error) {
	for _, key := range a.keys() {
		if t, err := ticket.NewKey([32]byte(key)).Open(now, roomJID, text); !errors.Is(err, ticket.ErrInvalid) {
			return t, err
		}
	}
	return ticket.Ticket{}, ticket.ErrInvalid
}

func (a *ticketAuthority) openSeat(roomJID, meeting, token string) (ticket.Seat, bool) {
	for _, key := range a.keys() {
		if seat, ok := ticket.NewKey([32]byte(key)).OpenSeat(roomJID, meeting, token); ok {
			return seat, true
		}
	}
	return ticket.Seat{}, false
}

// recentlyStarted reports whether clients from before the node's start may still be reconnecting.
func (a *ticketAuthority) recentlyStarted(now time.Time) bool {
	return now.Sub(a.started) < room.RestoreWindow
}

// interrupted reports whether a restart or a panic may have removed the holder of t from its meeting.
func (a *ticketAuthority) interrupted(now time.Time, t ticket.Ticket) bool {
	switch {
	case t.Final && now.Sub(t.Issued) < room.RestoreWindow:
	case !a.recentlyStarted(now), t.Issuer == a.self && !t.Issued.Before(a.started.Truncate(time.Millisecond)):
		return false
	case t.Issuer != a.self && a.serving != nil && a.serving(t.Issuer, t.Issued):
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return t.Issued.After(a.spent[t.Seat])
}

func (a *ticketAuthority) spend(now time.Time, seat string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, known := a.spent[seat]; !known {
		if len(a.spent) >= maxSpentSeats {
			return
		}
		time.AfterFunc(room.RestoreWindow, func() {
			a.mu.Lock()
			defer a.mu.Unlock()
			delete(a.spent, seat)
		})
	}
	a.spent[seat] = now
}
