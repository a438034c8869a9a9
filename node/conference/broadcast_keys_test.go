package conference

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// broadcastView is what a client knows of the broadcast.
type broadcastView struct {
	On                   bool
	Viewers              int
	StreamKey, ViewerKey string
	messages             int
}

func (c *client) broadcastView() (v broadcastView) {
	v.messages = c.count(func(st *stanza.Element) bool {
		e := st.Child("*", "json-message")
		return e != nil && st.Attr("from") == "broadcast.example.org" && json.Unmarshal([]byte(e.Text), &v) == nil
	})
	return v
}

func (c *client) commandBroadcast(action string) {
	c.send(`<iq to="broadcast.example.org" type="set" id="` + action + `" xmlns="jabber:client"><broadcast xmlns="` + webcast.Namespace + `" action="` + action + `"/></iq>`)
	wait(2 * time.Second)
}

func TestKeysReachOnlyModeratorsAndOutliveTheirNode(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		host := c.at(1)
		heir, guest := c.at(2), c.at(2)
		guest.commandBroadcast("start")
		if host.broadcastView().On {
			t.Fatal("a guest has started a broadcast")
		}
		host.commandBroadcast("start")
		keys := host.broadcastView()
		if len(keys.StreamKey) < 26 || len(keys.ViewerKey) < 26 || keys.StreamKey == keys.ViewerKey || !guest.broadcastView().On {
			t.Fatalf("the host knows %+v and a guest %+v", keys, guest.broadcastView())
		}
		if heir.wasTold(keys.StreamKey) {
			t.Error("a guest was told the stream key")
		}
		host.send(`<iq to="` + testRoom + `" type="set" id="promote" xmlns="jabber:client"><query xmlns="http://jabber.org/protocol/muc#admin">` +
			`<item nick="` + string(heir.id) + `" role="moderator"/></query></iq>`)
		wait(time.Second)
		c.kill(c.nodes[1])
		wait(2 * time.Minute)
		heir.commandBroadcast("stop")
		if got := heir.broadcastView(); got.On || got.StreamKey != keys.StreamKey || got.ViewerKey != keys.ViewerKey {
			t.Errorf("the next moderator knows %+v, want %+v", got, keys)
		}
		c.nodes[2].router.Closed(heir, true)
		wait(time.Second) // the guest stands in
		if guest.wasTold(keys.StreamKey) || guest.wasTold(keys.ViewerKey) {
			t.Error("a guest was told a key")
		}
	})
}

// A ticket shows the room as it was when its holder lost the connection, and a key may have been replaced since.
func TestReopenedRoomIsBroadcastOnlyForItsHost(t *testing.T) {
	for _, hostReturns := range []bool{true, false} {
		inCluster(t, 1, 1, func(t *testing.T, c *cluster) {
			n := c.nodes[0]
			n.rooms.tickets = newTicketAuthority(Config{Node: n.rooms.cfg.Node, TicketKeys: identity.FixedKeys(make([]byte, 32))})
			wait(3 * time.Minute) // a node that has just started takes every ticket for an interrupted meeting's
			host := n.client().joinWithTicket(nil)
			wait(time.Second)
			guest := n.client().joinWithTicket(nil)
			host.commandBroadcast("start")
			before := host.broadcastView()
			n.router.Closed(guest, false)
			wait(5 * time.Second)
			n.router.Closed(host, false)
			wait(5 * time.Minute)

			back := n.client().joinWithTicket(map[bool]*client{true: host, false: guest}[hostReturns])
			wait(5 * time.Second)
			back.commandBroadcast("create-keys")
			got := back.broadcastView()
			if got.StreamKey == "" || got.On != hostReturns || back.wasTold(before.StreamKey) != hostReturns || back.wasTold(before.ViewerKey) != hostReturns {
				t.Errorf("the host returns: %t; got %+v after %+v", hostReturns, got, before)
			}
		})
	}
}
