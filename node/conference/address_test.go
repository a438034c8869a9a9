package conference

import (
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// TestRoomAddressAliases: clients that use different addresses of a room meet, and each gets stanzas from the address
// that it used. A tenant's room is a separate one.
func TestRoomAddressAliases(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		long := strings.Repeat("%d0%b6", 170)
		join := func(address string) *client {
			c := r.client()
			c.send(`<presence to="` + address + "/" + string(c.id) + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"/></presence>`)
			wait(time.Second)
			return c
		}
		for _, room := range []struct{ addresses []string }{
			{[]string{long + "@conference.example.org", long + "@muc.example.org"}},
			{[]string{long[:600] + "@conference.team.example.org", long[:600] + "@muc.team.example.org", "[team]" + long[:600] + "@conference.example.org"}},
			{[]string{long[:600] + "@conference.other.example.org"}},
			{[]string{long[:600] + "@muc.example.org"}},
		} {
			var all []*client
			for _, address := range room.addresses {
				all = append(all, join(address))
			}
			for i, c := range all {
				c.send(`<message type="groupchat" to="` + room.addresses[i] + `" xmlns="jabber:client"><body>hello</body></message>`)
				wait(time.Second)
			}
			for i, c := range all {
				own, other := 0, 0
				c.count(func(st *stanza.Element) bool {
					if from := st.Attr("from"); strings.HasPrefix(from, room.addresses[i]) {
						own++
					} else {
						other++
					}
					return false
				})
				heard := c.count(func(st *stanza.Element) bool { return st.Local == "message" && st.Child("*", "body") != nil })
				if other > 0 || own == 0 || heard != len(all) {
					t.Errorf("%.60s: %d stanzas from its address, %d from others; %d messages received, want %d", room.addresses[i], own, other, heard, len(all))
				}
			}
		}
		if n := r.rooms.Counts().Rooms; n != 4 {
			t.Errorf("%d rooms, want 4", n)
		}
	})
}

// TestErrorComesFromTheRequestedAddress: clients wait for a reply from that address.
func TestErrorComesFromTheRequestedAddress(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a := r.client()
		for _, to := range []string{"room@muc.example.org/focus", "room@conference.team.example.org/focus"} {
			a.send(`<presence to="` + to + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"/></presence>`)
			wait(time.Second)
			if n := a.count(func(st *stanza.Element) bool { return st.Attr("type") == "error" && st.Attr("from") == to }); n != 1 {
				t.Errorf("%d refusals from %s", n, to)
			}
		}
		for _, to := range []string{"muc.example.org", "conference.team.example.org"} {
			a.send(`<iq type="get" id="q" to="` + to + `" xmlns="jabber:client"><ping xmlns="urn:xmpp:ping"/></iq>`)
			wait(time.Second)
			if n := a.count(func(st *stanza.Element) bool { return st.Attr("id") == "q" && st.Attr("from") == to }); n != 1 {
				t.Errorf("%d answers from %s", n, to)
			}
		}
	})
}
