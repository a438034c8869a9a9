package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// answers returns how many results and errors with the ID were received.
func (c *client) answers(id string) int {
	return c.count(func(st *stanza.Element) bool {
		return st.Attr("id") == id && (st.Attr("type") == "result" || st.Attr("type") == "error")
	})
}

// publishOccupant makes a node replicate an occupant that has no client.
func (n *clusterNode) publishOccupant(id room.EndpointID, jid string) {
	n.onLoop(func(c *Conference) {
		now := time.Now()
		c.ApplyReplica(now, c.Replica.Put(now, room.Occupant{Endpoint: id, JID: jid}))
	})
}

// TestCommandCannotImpersonateALocalJID: a node cannot act for another node's client by giving its own occupant the
// same JID.
func TestCommandCannotImpersonateALocalJID(t *testing.T) {
	inCluster(t, 15, 2, func(t *testing.T, c *cluster) {
		a := c.nodes[0].client()
		a.jid = "alice@example.org/r"
		a.join()
		wait(time.Second)
		c.at(1)
		wait(3 * time.Second)
		c.nodes[1].publishOccupant("deadbeef", a.jid)
		wait(time.Second)
		c.nodes[1].mesh.Send(c.nodes[0].mesh.Name(), wire.Command{
			Room: testRoom, ID: 1, From: "deadbeef",
			Stanza: []byte(`<presence type="unavailable" to="` + testRoom + "/" + string(a.id) + `" xmlns="jabber:client"/>`),
		})
		wait(time.Second)
		if n := a.unavailable(a); n != 0 {
			t.Error("another node removed the client from the room")
		}
	})
}

// TestCommandCannotJoinAHiddenOccupant: an occupant that the MUC hides cannot join by its node's command.
func TestCommandCannotJoinAHiddenOccupant(t *testing.T) {
	inCluster(t, 16, 2, func(t *testing.T, c *cluster) {
		a := c.nodes[0].client()
		a.jid = "alice@example.org/r"
		a.join()
		wait(time.Second)
		c.at(1)
		wait(3 * time.Second)
		c.nodes[1].publishOccupant("deadbeef", "no resource@example.org") // never shown
		wait(time.Second)
		c.nodes[1].mesh.Send(c.nodes[0].mesh.Name(), wire.Command{
			Room: testRoom, ID: 1, From: "deadbeef",
			Stanza: []byte(`<presence to="` + testRoom + `/deadbeef" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"/></presence>`),
		})
		wait(time.Second)
		a.rig.router.Closed(a, true)
		wait(time.Second)
		if n := c.nodes[0].rooms.Counts(); n.Rooms != 0 {
			t.Errorf("the empty room is still open: %+v", n)
		}
	})
}

// TestUnrequestedCommandReplyIsIgnored: a node that was not sent a command can neither answer it nor cause a retry.
func TestUnrequestedCommandReplyIsIgnored(t *testing.T) {
	inCluster(t, 17, 3, func(t *testing.T, c *cluster) {
		c.at(0)
		b := c.nodes[1].client()
		b.join()
		c.at(2)
		wait(3 * time.Second)
		b.send(`<iq type="set" id="lock" to="` + testRoom + `" xmlns="jabber:client"><query xmlns="http://jabber.org/protocol/muc#owner"><x type="cancel" xmlns="jabber:x:data"/></query></iq>`)
		wait(time.Millisecond)
		var id uint64
		c.nodes[1].onLoop(func(c *Conference) { id = c.commands.lastID })
		// Node 2 is further from node 1 than node 0 is, but its frame is sent early enough to arrive before the real
		// reply.
		c.nodes[2].mesh.Send(c.nodes[1].mesh.Name(), wire.Deliver{
			Room: testRoom, To: b.id, Stanza: []byte(`<iq type="result" id="lock" from="` + testRoom + `" to="` + b.jid + `" xmlns="jabber:client"/>`),
		})
		wait(76 * time.Millisecond)
		c.nodes[1].onLoop(func(c *Conference) {
			if c.commands.pending[id] == nil {
				t.Error("the reply of a node that never got the command was accepted")
			}
		})
		wait(10 * time.Second)
		if n := b.answers("lock"); n != 1 {
			t.Errorf("%d answers", n)
		}
	})
}
