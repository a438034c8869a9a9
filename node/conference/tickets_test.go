package conference

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/conference/ticket"
)

// joinWithTicket joins with the last ticket that another client received. With nil it asks for a first ticket.
func (c *client) joinWithTicket(before *client) *client {
	text := ""
	if before != nil {
		before.mu.Lock()
		for _, st := range slices.Backward(before.received) {
			if e := st.Child(ticket.Namespace, "ticket"); e != nil && text == "" {
				text = e.Text
			}
		}
		before.mu.Unlock()
	}
	c.send(`<presence to="` + testRoom + `/` + string(c.id) + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc">` +
		`<ticket xmlns="` + ticket.Namespace + `">` + text + `</ticket></x></presence>`)
	wait(100 * time.Millisecond)
	return c
}

func TestTicketsRestoreARoomAfterAPanic(t *testing.T) {
	for name, test := range map[string]struct {
		between  func(r *rig, host *client)
		restored bool
	}{
		"at once":               {func(*rig, *client) {}, true},
		"too late":              {func(*rig, *client) { wait(room.RestoreWindow) }, false},
		"the meeting has ended": {func(r *rig, host *client) { r.router.Closed(r.client().joinWithTicket(host), true) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, r *rig) {
				r.rooms.tickets = newTicketAuthority(Config{Node: "abcdefghij", TicketKeys: identity.FixedKeys(make([]byte, 32))})
				r.rooms.cfg.Node = "abcdefghij"
				wait(room.RestoreWindow)
				host := r.client().joinWithTicket(nil)
				host.lock("secret")
				wait(time.Second)
				_ = r.rooms.post(testRoom, false, func(*Conference, time.Time) { inject() })
				wait(time.Second)
				r.expectPanics(1)
				test.between(r, host)
				wait(time.Second)

				first := r.client().joinWithTicket(nil)
				back := r.client().joinWithTicket(host)
				outsider := r.client().joinWithTicket(nil)
				if removed, locked := first.unavailable(first) == 1, !outsider.sees(outsider); !back.sees(back) || removed != test.restored || locked != test.restored {
					t.Errorf("the host is back: %t, the first was removed: %t, the room is locked: %t", back.sees(back), removed, locked)
				}
			})
		})
	}
}
