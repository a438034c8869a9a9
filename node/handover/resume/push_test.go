package resume

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/handover/plan"
)

const meeting = "room@conference.localhost"

// A client's stanzas are acknowledged once the standby has a record that includes them. The client resends the others
// to the node that takes over.
func TestAcksFollowStandbyRecord(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder := c.nodes[0]
		client := holder.client()
		c.mu.Lock()
		holder.rooms[client.Session().JID] = meeting
		holder.idle = true // not every counted stanza changes the room
		c.mu.Unlock()
		wait(1500 * time.Millisecond)
		client.Send(`<message xmlns="jabber:client"/>`, `<r xmlns="urn:xmpp:sm:3"/>`)
		if got := client.Next(); got != `<a xmlns="urn:xmpp:sm:3" h="0"/>` {
			t.Errorf("answered with %s before the record has the stanza", got)
		}
		began := time.Now()
		if got := client.Next(); got != `<a xmlns="urn:xmpp:sm:3" h="1"/>` || time.Since(began) > pushInterval {
			t.Errorf("acknowledged %s after %v", got, time.Since(began))
		}
	})
}

// A confirmation from a node other than the standby, which could guess the checksum, is ignored.
func TestOnlyStandbyConfirmsRecord(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		holder := c.nodes[0]
		jid, _ := holder.session(1, meeting)
		answer := make(chan wire.StandbyAck, 10)
		c.mu.Lock()
		c.lose = func(f wire.Frame) bool {
			k, ok := f.(wire.StandbyAck)
			if ok {
				answer <- k
			}
			return ok
		}
		c.mu.Unlock()
		wait(1500 * time.Millisecond)
		standbys := directory.Rank(plan.Meeting(meeting), names(c)[1:])
		holder.service.Session(standbys[1], <-answer)
		wait(3 * time.Second) // an unconfirmed record is retransmitted
		if c.sent["StandbyRecord"] != 2 || c.sent["StandbyDelta"] != 0 {
			t.Errorf("%d records and %d changes, want the record twice", c.sent["StandbyRecord"], c.sent["StandbyDelta"])
		}
		holder.service.Session(standbys[0], <-answer)
		holder.streams.Session(jid).Send([]byte(`<message xmlns="jabber:client"/>`))
		wait(time.Second)
		if c.sent["StandbyRecord"] != 2 || c.sent["StandbyDelta"] != 1 {
			t.Errorf("%d records and %d changes after its answer, want one change", c.sent["StandbyRecord"], c.sent["StandbyDelta"])
		}
	})
}

// State that the restoring node would discard is not sent.
func TestRecordOmitsUnusedState(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		c.nodes[0].session(1, meeting)
		var kept *session.Participant
		c.mu.Lock()
		c.lose = func(f wire.Frame) bool {
			if k, ok := f.(wire.StandbyRecord); ok {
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

// The records of an idle room stay at their standby, and move to the next standby when that one dies.
func TestIdleRoomsAreNotSnapshotted(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		holder := c.nodes[0]
		c.mu.Lock()
		holder.idle = true
		c.mu.Unlock()
		jid, _ := holder.session(1, meeting)
		standbys := directory.Rank(plan.Meeting(meeting), names(c)[1:])
		wait(45 * time.Second) // its client has a minute to reconnect
		c.mu.Lock()
		snapshots, refreshes := holder.snapshots, c.sent["StandbyDelta"]
		c.mu.Unlock()
		if snapshots > 1 || refreshes != 4 {
			t.Errorf("%d snapshots and %d refreshes in 45 s, want one snapshot and a refresh every 10 s", snapshots, refreshes)
		}
		for i, backup := range standbys {
			if got := c.node(backup).service.Stats().Records; got != 1 {
				t.Errorf("standby %d has %d records", i+1, got)
			}
			c.node(backup).kill()
			wait(3 * time.Second)
		}
		c.mu.Lock()
		delete(holder.rooms, jid)
		c.mu.Unlock()
		c.start("dddddddddd")
		wait(3 * time.Second)
		if got := len(holder.service.records); got != 0 {
			t.Errorf("%d records of a client that is in no room", got)
		}
	})
}

// The records of a full node, sent at once, would overflow a link.
func TestFullRecordsArePaced(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder, backup := c.nodes[0], c.nodes[1]
		const sessions, size = 200, 40 << 10
		for i := range sessions {
			jid, _ := holder.session(i, meeting)
			holder.streams.Session(jid).Send(make([]byte, size))
		}
		c.mu.Lock()
		holder.idle = true
		c.mu.Unlock()
		wait(1500 * time.Millisecond)
		if got := backup.service.Stats().RecordBytes; got == 0 || got > maxBacklog+2*size {
			t.Errorf("%d bytes in the first second", got)
		}
		wait(sessions * size / maxBacklog * pushInterval)
		if got := backup.service.Stats().Records; got != sessions {
			t.Errorf("%d records of %d", got, sessions)
		}
	})
}

// Records that have a standby change faster than the link carries them. The standby catches up afterwards, although the room is idle by then.
func TestSlowLinkPostponesRecords(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder, backup := c.nodes[0], c.nodes[1]
		const sessions, size, changes = 50, 4 << 10, 10
		tokens := make(map[string]string)
		for i := range sessions {
			jid, token := holder.session(i, meeting)
			tokens[jid] = token
		}
		wait(1500 * time.Millisecond)
		c.mu.Lock()
		c.rate = 100 << 10
		c.mu.Unlock()
		for range changes {
			for jid := range tokens {
				holder.streams.Session(jid).Send(make([]byte, size))
			}
			wait(time.Second)
		}
		c.mu.Lock()
		holder.idle = true
		c.mu.Unlock()
		wait(5 * time.Second)
		c.mu.Lock()
		c.rate = 0
		c.mu.Unlock()
		wait(15 * time.Second)

		c.mu.Lock()
		if peak := holder.queue(backup.name).peak; peak < maxBacklog || peak > maxBacklog+2*changes*size {
			t.Errorf("%d bytes were queued for the link", peak)
		}
		c.mu.Unlock()
		backup.service.mu.Lock()
		defer backup.service.mu.Unlock()
		for jid, text := range tokens {
			token, _ := session.ParseToken(text)
			if kept, err := session.Decode(backup.service.store.Peek(token)); err != nil || len(kept.Stream.Unacked) != changes {
				t.Fatalf("the record of %s is not the current one: %v", jid, err)
			}
		}
	})
}

// While its record is postponed, a session keeps its standby: the client is told of no stanza that the record lacks, and the record ends with
// the session.
func TestPostponedRecordKeepsItsStandby(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder, backup := c.nodes[0], c.nodes[1]
		client := holder.client()
		c.mu.Lock()
		holder.rooms[client.Session().JID] = meeting
		c.mu.Unlock()
		wait(1500 * time.Millisecond)
		holder.addBacklog(backup, maxBacklog)
		client.Send(`<message xmlns="jabber:client"/>`)
		wait(2 * pushInterval)
		client.Send(`<r xmlns="urn:xmpp:sm:3"/>`)
		if got := client.Next(); got != `<a xmlns="urn:xmpp:sm:3" h="0"/>` {
			t.Errorf("answered with %s, which the record lacks", got)
		}
		holder.service.SessionEnded(client.Session().JID)
		wait(2 * delay)
		if got := backup.service.Stats().Records; got != 0 {
			t.Errorf("%d records", got)
		}
	})
}

// A client that leaves its room and stays connected has no record, and its stanzas are acknowledged.
func TestRecordEndsWithTheRoom(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder := c.nodes[0]
		client := holder.client()
		c.mu.Lock()
		holder.rooms[client.Session().JID] = meeting
		c.mu.Unlock()
		wait(1500 * time.Millisecond)
		c.mu.Lock()
		delete(holder.rooms, client.Session().JID)
		c.mu.Unlock()
		client.Send(`<message xmlns="jabber:client"/>`, `<r xmlns="urn:xmpp:sm:3"/>`)
		client.Next()
		if got := client.Next(); got != `<a xmlns="urn:xmpp:sm:3" h="1"/>` {
			t.Errorf("acknowledged %s", got)
		}
		wait(time.Second)
		if got := c.nodes[1].service.Stats().Records; got != 0 {
			t.Errorf("%d records", got)
		}
	})
}

// The holder wipes the copy that it computed changes from.
func TestEndedSessionIsWiped(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		holder := c.nodes[0]
		jid, _ := holder.session(1, meeting)
		c.mu.Lock()
		c.lose = func(f wire.Frame) bool { _, ok := f.(wire.StandbyAck); return ok }
		c.mu.Unlock()
		wait(1500 * time.Millisecond)
		holder.service.mu.Lock()
		p := holder.service.records[jid]
		holder.service.mu.Unlock()
		later := time.Now().Add(time.Minute)
		if p == nil || !p.replicator.Overdue(later) {
			t.Fatal("no copy is awaiting confirmation")
		}
		holder.service.SessionEnded(jid)
		if p.replicator.Overdue(later) {
			t.Error("the copy was not wiped")
		}
	})
}

// Without another node no session is snapshotted, a cost that thousands of idle rooms would otherwise pay.
func TestSingleNodeTakesNoSnapshots(t *testing.T) {
	for _, nodes := range []int{1, 2} {
		inCluster(t, nodes, func(t *testing.T, c *cluster) {
			first := c.nodes[0]
			client := first.client()
			c.mu.Lock()
			first.rooms[client.Session().JID] = meeting
			c.mu.Unlock()
			wait(5 * time.Second)
			first.service.mu.Lock()
			defer first.service.mu.Unlock()
			if got := len(first.service.records); got != nodes-1 {
				t.Errorf("%d sessions are copied by one of %d nodes, want %d", got, nodes, nodes-1)
			}
		})
	}
}

// The standby may hold a record whose confirmation is still in flight. Nothing beyond that record is acknowledged to
// the client.
func TestFirstRecordLimitsAcksAtOnce(t *testing.T) {
	for _, congestedFor := range []time.Duration{0, 2 * pushInterval} {
		inCluster(t, 2, func(t *testing.T, c *cluster) {
			holder, backup := c.nodes[0], c.nodes[1]
			client := holder.client()
			c.mu.Lock()
			holder.rooms[client.Session().JID] = meeting
			c.lose = func(f wire.Frame) bool { _, answer := f.(wire.StandbyAck); return answer }
			c.mu.Unlock()
			holder.addBacklog(backup, maxBacklog)
			wait(congestedFor)
			holder.addBacklog(backup, -maxBacklog)
			wait(1100 * time.Millisecond)
			client.Send(`<message xmlns="jabber:client"/>`, `<r xmlns="urn:xmpp:sm:3"/>`)
			if got := client.Next(); got != `<a xmlns="urn:xmpp:sm:3" h="0"/>` {
				t.Errorf("congested for %v: answered with %s, which the record lacks", congestedFor, got)
			}
		})
	}
}
