package resume

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/standby"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const meeting = "room@conference.meet.test"

// TestClientIsToldOfWhatIsKept: a client hears that its stanzas have come when the standby has a record with them, and sends the others
// again to the node that goes on.
func TestClientIsToldOfWhatIsKept(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder := c.nodes[0]
		client := holder.client()
		c.mu.Lock()
		holder.rooms[client.jid] = meeting
		holder.quiet = true // the room does not hear of all that counts
		c.mu.Unlock()
		wait(1500 * time.Millisecond)
		client.say(`<message xmlns="jabber:client"/>`, `<r xmlns="urn:xmpp:sm:3"/>`)
		if got := client.hear(); got != `<a xmlns="urn:xmpp:sm:3" h="0"/>` {
			t.Errorf("answered with %s before the record has the stanza", got)
		}
		began := time.Now()
		if got := client.hear(); got != `<a xmlns="urn:xmpp:sm:3" h="1"/>` || time.Since(began) > every {
			t.Errorf("told %s after %v", got, time.Since(began))
		}
	})
}

// TestOnlyTheStandbySaysWhatItKeeps: the answer of another node, who may guess what is kept, is none.
func TestOnlyTheStandbySaysWhatItKeeps(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		holder := c.nodes[0]
		jid, token := holder.session(1, meeting)
		answer := make(chan wire.Kept, 10)
		c.mu.Lock()
		c.lose = func(f wire.Frame) bool {
			k, ok := f.(wire.Kept)
			if ok {
				answer <- k
			}
			return ok
		}
		c.mu.Unlock()
		wait(1500 * time.Millisecond)
		tt, _ := session.ParseToken(token)
		keeps := standby.Choose(tt.Address, names(c), []identity.Name{holder.name})
		holder.service.Session(keeps[1], <-answer)
		holder.streams.Session(jid).Send([]byte(`<message xmlns="jabber:client"/>`))
		wait(time.Second)
		if c.sent["Keep"] != 2 || c.sent["Amend"] != 0 {
			t.Errorf("%d records and %d changes, want the record twice", c.sent["Keep"], c.sent["Amend"])
		}
		holder.service.Session(keeps[0], <-answer)
		holder.streams.Session(jid).Send([]byte(`<message xmlns="jabber:client"/>`))
		wait(time.Second)
		if c.sent["Keep"] != 2 || c.sent["Amend"] != 1 {
			t.Errorf("%d records and %d changes after its answer, want one change", c.sent["Keep"], c.sent["Amend"])
		}
	})
}

// TestRecordIsThin: what would be left out by who goes on with it is not sent.
func TestRecordIsThin(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		c.nodes[0].session(1, meeting)
		var kept *session.Participant
		c.mu.Lock()
		c.lose = func(f wire.Frame) bool {
			if k, ok := f.(wire.Keep); ok {
				var err error
				if kept, err = session.Decode(slices.Clone(k.Value)); err != nil {
					t.Error(err)
				}
			}
			return false
		}
		c.mu.Unlock()
		wait(1500 * time.Millisecond)
		if kept == nil || len(kept.Media.Sent) != 1 || kept.Media.Sent[0] != (session.SentRTP{SSRC: 1, Index: 2}) {
			t.Errorf("the standby was sent %+v", kept)
		}
	})
}

// TestQuietRoomsAreNotLookedAt: what is known of those in them stays with their standby, and goes to the next one when that is gone.
func TestQuietRoomsAreNotLookedAt(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		holder := c.nodes[0]
		c.mu.Lock()
		holder.quiet = true
		c.mu.Unlock()
		jid, token := holder.session(1, meeting)
		tt, _ := session.ParseToken(token)
		keeps := standby.Choose(tt.Address, names(c), []identity.Name{holder.name})
		wait(45 * time.Second) // its client has a minute to come
		c.mu.Lock()
		looks, repeats := holder.looks, c.sent["Amend"]
		c.mu.Unlock()
		if looks > 1 || repeats != 4 {
			t.Errorf("%d looks and %d repeats in 45 s, want one and one every 10 s", looks, repeats)
		}
		for i, keeper := range keeps {
			if got := c.node(keeper).service.Stats().Records; got != 1 {
				t.Errorf("standby %d has %d records", i+1, got)
			}
			c.node(keeper).kill()
			wait(3 * time.Second)
		}
		c.mu.Lock()
		delete(holder.rooms, jid)
		c.mu.Unlock()
		c.start("dddddddddd")
		wait(3 * time.Second)
		if got := len(holder.service.pushed); got != 0 {
			t.Errorf("%d records of a client that is in no room", got)
		}
	})
}

// TestRecordsComeOneAfterTheOther: those of a full node at once are more than a link takes.
func TestRecordsComeOneAfterTheOther(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder, keeper := c.nodes[0], c.nodes[1]
		const sessions, size = 200, 40 << 10
		for i := range sessions {
			jid, _ := holder.session(i, meeting)
			holder.streams.Session(jid).Send(make([]byte, size))
		}
		c.mu.Lock()
		holder.quiet = true
		c.mu.Unlock()
		wait(1500 * time.Millisecond)
		if got := keeper.service.Stats().RecordBytes; got == 0 || got > bytesAtOnce+2*size {
			t.Errorf("%d bytes in the first second", got)
		}
		wait(5 * time.Second)
		if got := keeper.service.Stats().Records; got != sessions {
			t.Errorf("%d records of %d", got, sessions)
		}
	})
}

// TestRecordEndsWithTheRoom: of a client that has left its room and stays connected nothing is kept, and it is told what has come.
func TestRecordEndsWithTheRoom(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder := c.nodes[0]
		client := holder.client()
		c.mu.Lock()
		holder.rooms[client.jid] = meeting
		c.mu.Unlock()
		wait(1500 * time.Millisecond)
		c.mu.Lock()
		delete(holder.rooms, client.jid)
		c.mu.Unlock()
		client.say(`<message xmlns="jabber:client"/>`, `<r xmlns="urn:xmpp:sm:3"/>`)
		client.hear()
		if got := client.hear(); got != `<a xmlns="urn:xmpp:sm:3" h="1"/>` {
			t.Errorf("told %s", got)
		}
		wait(time.Second)
		if got := c.nodes[1].service.Stats().Records; got != 0 {
			t.Errorf("%d records", got)
		}
	})
}

// TestNothingIsLeftOfASessionThatEnded: its holder overwrites what it kept to tell changes by.
func TestNothingIsLeftOfASessionThatEnded(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder := c.nodes[0]
		jid, _ := holder.session(1, meeting)
		c.mu.Lock()
		c.lose = func(f wire.Frame) bool { _, ok := f.(wire.Kept); return ok }
		c.mu.Unlock()
		wait(1500 * time.Millisecond)
		holder.service.mu.Lock()
		p := holder.service.pushed[jid]
		holder.service.mu.Unlock()
		later := time.Now().Add(time.Minute)
		if p == nil || !p.copy.Overdue(later) {
			t.Fatal("no copy that waits for an answer")
		}
		holder.service.SessionEnded(jid)
		if p.copy.Overdue(later) {
			t.Error("the copy is as it was")
		}
	})
}

// TestAloneNothingIsCopied: as long as there is no other node sessions are not looked at, which thousands of idle rooms would pay for.
func TestAloneNothingIsCopied(t *testing.T) {
	for _, nodes := range []int{1, 2} {
		inCluster(t, nodes, func(t *testing.T, c *cluster) {
			first := c.nodes[0]
			client := first.client()
			c.mu.Lock()
			first.rooms[client.jid] = meeting
			c.mu.Unlock()
			wait(5 * time.Second)
			first.service.mu.Lock()
			defer first.service.mu.Unlock()
			if got := len(first.service.pushed); got != nodes-1 {
				t.Errorf("%d sessions are copied by one of %d nodes, want %d", got, nodes, nodes-1)
			}
		})
	}
}

// TestFirstRecordGuardsAtOnce: the standby may have a record whose answer is still under way. The client hears of nothing beyond it.
func TestFirstRecordGuardsAtOnce(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder := c.nodes[0]
		client := holder.client()
		c.mu.Lock()
		holder.rooms[client.jid] = meeting
		c.lose = func(f wire.Frame) bool { _, answer := f.(wire.Kept); return answer }
		c.mu.Unlock()
		wait(1100 * time.Millisecond)
		client.say(`<message xmlns="jabber:client"/>`, `<r xmlns="urn:xmpp:sm:3"/>`)
		if got := client.hear(); got != `<a xmlns="urn:xmpp:sm:3" h="0"/>` {
			t.Errorf("answered with %s, which the record lacks", got)
		}
	})
}
