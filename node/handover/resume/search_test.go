package resume

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// A session follows its client from node to node and back, whichever node is asked.
func TestSessionFollowsItsClient(t *testing.T) {
	for _, in := range []string{"room@conference.localhost", ""} {
		inCluster(t, 4, func(t *testing.T, c *cluster) {
			jid, token := c.nodes[0].session(1, in)
			for _, at := range []int{1, 2, 3, 2, 0, 1} {
				if err := c.nodes[at].fetch(token); err != nil {
					t.Fatalf("to node %d: %v", at, err)
				}
				if got := c.has(jid); len(got) != 1 || got[0] != c.nodes[at].name {
					t.Fatalf("the session is at %v, want node %d", got, at)
				}
				wait(time.Second)
			}
		})
	}
}

// The standby's record is restored wherever the client reconnects, with a new epoch, and only once.
func TestDeadHolder(t *testing.T) {
	for at := range 4 {
		inCluster(t, 5, func(t *testing.T, c *cluster) {
			holder := c.nodes[4]
			jid, token := holder.session(1, "room@conference.localhost")
			wait(2500 * time.Millisecond)
			holder.streams.Session(jid).Send([]byte(`<message xmlns="jabber:client"/>`))
			wait(1500 * time.Millisecond)
			if c.sent["StandbyRecord"] != 1 || c.sent["StandbyDelta"] != 1 {
				t.Errorf("%d records pushed and %d changes, want one and one", c.sent["StandbyRecord"], c.sent["StandbyDelta"])
			}
			holder.kill()
			if err := c.nodes[at].fetch(token); err != nil {
				t.Fatal(err)
			}
			n := c.nodes[at]
			if len(n.restored) != 1 || n.restored[0].Epoch != 1+session.JumpEpoch || len(n.restored[0].Stream.Unacked) != 1 {
				t.Errorf("restored %+v", n.restored)
			}
			// The record is pushed to a new standby, and other nodes can find the session again.
			wait(2 * time.Second)
			records := 0
			for _, one := range c.nodes[:4] {
				records += one.service.Stats().Records
			}
			if records != 1 {
				t.Errorf("%d records", records)
			}
			next := c.nodes[(at+1)%4]
			if err := next.fetch(token); err != nil {
				t.Fatal(err)
			}
			if got := c.has(jid); len(got) != 1 || got[0] != next.name {
				t.Errorf("the session is at %v", got)
			}
		})
	}
}

// Two of three nodes die and restart in turn. The third, which has handed out a session's record before, names the
// latest holder or returns that holder's record.
func TestDeadHoldersInTurn(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		var tokens []string
		for i := range 8 {
			_, token := c.nodes[0].session(i+1, "room@conference.localhost")
			tokens = append(tokens, token)
		}
		holder, other := c.nodes[0], c.nodes[1]
		for round := range 6 {
			wait(3 * time.Second)
			holder.kill()
			for i, token := range tokens {
				began := time.Now()
				if err := other.fetch(token); err != nil || time.Since(began) > time.Second {
					t.Errorf("round %d, session %d: %v after %v", round+1, i+1, err, time.Since(began))
				}
			}
			holder, other = other, c.restart(holder)
		}
	})
}

// A vanished holder is awaited only until it is known to be dead.
func TestHolderVanishes(t *testing.T) {
	inCluster(t, 4, func(t *testing.T, c *cluster) {
		_, token := c.nodes[0].session(1, "room@conference.localhost")
		wait(2 * time.Second)
		c.mu.Lock()
		c.nodes[0].vanished = true
		c.mu.Unlock()
		began := time.Now()
		if err := c.nodes[1].fetch(token); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took > detectionDelay+retryInterval+4*delay {
			t.Errorf("found after %v, %v after it is known that the holder is dead", took, took-detectionDelay)
		}
	})
}

// The node that created the session is alive and points to the dead holder, whose standby is then found.
func TestHolderDiesAfterMove(t *testing.T) {
	inCluster(t, 4, func(t *testing.T, c *cluster) {
		jid, token := c.nodes[0].session(1, "room@conference.localhost")
		if err := c.nodes[1].fetch(token); err != nil {
			t.Fatal(err)
		}
		wait(2 * time.Second)
		c.nodes[1].kill()
		began := time.Now()
		if err := c.nodes[2].fetch(token); err != nil {
			t.Fatal(err)
		}
		if got := c.has(jid); len(got) != 1 || got[0] != c.nodes[2].name {
			t.Errorf("the session is at %v", got)
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("found after %v", took)
		}
	})
}

// The session arrives even though the answer is lost.
func TestAnswerIsLost(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		_, token := c.nodes[0].session(1, "room@conference.localhost")
		wait(2 * time.Second)
		c.lose = func(f wire.Frame) bool {
			s, ok := f.(wire.SessionReply)
			return ok && s.Code == wire.SessionSent
		}
		if err := c.nodes[1].fetch(token); err != nil {
			t.Fatal(err)
		}
	})
}

// A node that pins its sessions refuses at once, whoever asks, and the session stays.
func TestPinnedSessionIsNotTransferred(t *testing.T) {
	for _, in := range []string{"room@conference.localhost", ""} {
		inCluster(t, 3, func(t *testing.T, c *cluster) {
			holder := c.nodes[0]
			holder.service.cfg.PinSessions = true
			jid, token := holder.session(1, in)
			for _, n := range c.nodes[1:] {
				began := time.Now()
				if n.fetch(token) == nil {
					t.Error("a pinned session was transferred")
				}
				if took := time.Since(began); took > time.Second {
					t.Errorf("refused after %v", took)
				}
			}
			if got := c.has(jid); len(got) != 1 || got[0] != holder.name || holder.transfers != 0 {
				t.Errorf("the session is at %v, transferred %d times", got, holder.transfers)
			}
		})
	}
}

// Forged tokens are refused at once at every node and counted, and the real session stays where it is.
func TestForgedTokens(t *testing.T) {
	inCluster(t, 4, func(t *testing.T, c *cluster) {
		jid, token := c.nodes[0].session(1, "room@conference.localhost")
		_, others := c.nodes[0].session(2, "room@conference.localhost")
		wait(2 * time.Second)
		tt, _ := session.ParseToken(token)
		ot, _ := session.ParseToken(others)
		forged := map[string]string{
			"a made-up secret":      tt.Address + strings.Repeat("x", session.SecretLength),
			"the secret of another": tt.Address + ot.Secret,
			"a made-up session":     string(c.nodes[0].name) + "-" + strings.Repeat("y", session.AddressLength) + tt.Secret,
			"a made-up node":        "zzzzzzzzzz-" + strings.Repeat("y", session.AddressLength) + tt.Secret,
			"no token":              "none",
			"one extra character":   token + "0",
		}
		for name, f := range forged {
			for _, n := range c.nodes[1:] {
				began := time.Now()
				if n.fetch(f) == nil {
					t.Errorf("%s: found", name)
				}
				if took := time.Since(began); took > time.Second {
					t.Errorf("%s: refused after %v", name, took)
				}
			}
		}
		if got := c.has(jid); len(got) != 1 || got[0] != c.nodes[0].name || c.nodes[0].transfers != 0 {
			t.Errorf("the session is at %v, transferred %d times", got, c.nodes[0].transfers)
		}
		refused := uint64(0)
		for _, n := range c.nodes {
			refused += n.service.Stats().Refused
		}
		if refused < 6 {
			t.Errorf("%d counted", refused)
		}
		// The standby of a dead node refuses them too.
		c.nodes[0].kill()
		for _, n := range c.nodes[1:] {
			if n.fetch(forged["the secret of another"]) == nil {
				t.Error("a forged token fetched a record")
			}
		}
		if err := c.nodes[1].fetch(token); err != nil {
			t.Errorf("the real token: %v", err)
		}
	})
}

// After concurrent fetches the session is at exactly one node.
func TestTwoNodesAtOnce(t *testing.T) {
	for _, dead := range []bool{false, true} {
		inCluster(t, 5, func(t *testing.T, c *cluster) {
			jid, token := c.nodes[0].session(1, "room@conference.localhost")
			wait(2 * time.Second)
			if dead {
				c.nodes[0].kill()
			}
			errs := make([]error, 3)
			var both sync.WaitGroup
			for i := range errs {
				both.Go(func() { errs[i] = c.nodes[1+i].fetch(token) })
			}
			both.Wait()
			wait(4 * time.Second)
			if got := c.has(jid); len(got) != 1 {
				t.Errorf("dead %v: the session is at %v; %v", dead, got, errs)
			}
		})
	}
}

// A node that asks for a session in mid-transfer is told where it went, and no node restores a record.
func TestFetchDuringTransfer(t *testing.T) {
	inCluster(t, 4, func(t *testing.T, c *cluster) {
		jid, token := c.nodes[0].session(1, "room@conference.localhost")
		wait(2500 * time.Millisecond)
		var first sync.WaitGroup
		first.Go(func() {
			if err := c.nodes[1].fetch(token); err != nil {
				t.Error(err)
			}
		})
		wait(delay)
		if err := c.nodes[2].fetch(token); err != nil {
			t.Error(err)
		}
		first.Wait()
		wait(time.Second)
		if got := c.has(jid); len(got) != 1 || got[0] != c.nodes[2].name {
			t.Errorf("the session is at %v", got)
		}
	})
}

// A slow node makes a client give an attempt up. Its session arrives before the next attempt, and is sent back. That attempt joins the
// same search, and must not be told that the session is gone.
func TestSessionArrivesBetweenTwoAttempts(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		jid, token := c.nodes[0].session(1, "room@conference.localhost")
		wait(2500 * time.Millisecond)
		ctx, cancel := context.WithTimeout(t.Context(), delay)
		defer cancel()
		if err := c.nodes[1].service.Fetch(ctx, token); err == nil {
			t.Fatal("the first attempt was in time")
		}
		wait(2 * delay)
		if err := c.nodes[1].fetch(token); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the second attempt ends with %v, want an inconclusive search", err)
		}
		if err := c.nodes[1].fetch(token); err != nil {
			t.Error(err)
		}
		if got := c.has(jid); len(got) != 1 || got[0] != c.nodes[1].name {
			t.Errorf("the session is at %v", got)
		}
	})
}

// WebSockets that present the same token at once share a search.
func TestManySocketsOneSearch(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		_, token := c.nodes[0].session(1, "room@conference.localhost")
		var all sync.WaitGroup
		for range 20 {
			all.Go(func() {
				if err := c.nodes[1].fetch(token); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		if got := c.nodes[1].service.Stats(); got.Searches != 1 || got.Found != 1 || c.nodes[0].transfers != 1 {
			t.Errorf("%+v, transferred %d times", got, c.nodes[0].transfers)
		}
	})
}

// A record ends with its session and leaves a draining standby. With standby off there are no records.
func TestRecordsEndWithTheirSession(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		jid, _ := c.nodes[0].session(1, "room@conference.localhost")
		wait(1500 * time.Millisecond)
		at := c.node(directory.Rank("room", names(c)[1:])[0])
		if at.service.Stats().Records != 1 {
			t.Fatal("no record at the standby")
		}
		c.mu.Lock()
		at.drains = true
		c.mu.Unlock()
		wait(1500 * time.Millisecond)
		if n := at.service.Stats().Records; n != 0 {
			t.Errorf("%d records at a standby that drains", n)
		}
		c.mu.Lock()
		delete(c.nodes[0].rooms, jid)
		c.mu.Unlock()
		c.nodes[0].service.SessionEnded(jid)
		wait(time.Second)
		for _, n := range c.nodes {
			if s := n.service.Stats(); s.Records != 0 || s.RecordBytes != 0 {
				t.Errorf("%s: %+v", n.name, s)
			}
		}
	})
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		c.nodes[0].service.cfg.Standby = false
		c.nodes[0].session(1, "room@conference.localhost")
		wait(5 * time.Second)
		if c.sent["StandbyRecord"] != 0 {
			t.Errorf("%d records pushed", c.sent["StandbyRecord"])
		}
	})
}

// Without a confirmation the full record is resent; once it is confirmed, only changes are sent.
func TestRecordIsResentUntilConfirmed(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		jid, _ := c.nodes[0].session(1, "room@conference.localhost")
		silent := true
		c.mu.Lock()
		c.lose = func(f wire.Frame) bool {
			_, kept := f.(wire.StandbyAck)
			return silent && kept
		}
		c.mu.Unlock()
		wait(8500 * time.Millisecond)
		if c.sent["StandbyRecord"] != 3 || c.sent["StandbyDelta"] != 0 {
			t.Errorf("%d records and %d changes in 8 s without an answer, want one every 3 s", c.sent["StandbyRecord"], c.sent["StandbyDelta"])
		}
		c.mu.Lock()
		silent = false
		c.mu.Unlock()
		wait(3 * time.Second)
		c.nodes[0].streams.Session(jid).Send([]byte(`<message xmlns="jabber:client"/>`))
		wait(time.Second)
		if c.sent["StandbyRecord"] != 4 || c.sent["StandbyDelta"] != 1 {
			t.Errorf("%d records and %d changes, want one more and one", c.sent["StandbyRecord"], c.sent["StandbyDelta"])
		}
	})
}

func names(c *cluster) []identity.Name {
	var all []identity.Name
	for _, n := range c.nodes {
		all = append(all, n.name)
	}
	return all
}

// A late answer to the node's previous process would end a search with the wrong result.
func TestRestartedNodeUsesNewRequestIDs(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		var mu sync.Mutex
		asked := map[uint64]int{}
		c.mu.Lock()
		c.lose = func(f wire.Frame) bool {
			if seek, ok := f.(wire.SessionQuery); ok {
				mu.Lock()
				defer mu.Unlock()
				asked[seek.ID]++
			}
			return false
		}
		c.mu.Unlock()
		asker := c.nodes[1]
		for i := range 2 {
			_, token := c.nodes[0].session(i+1, "")
			if err := asker.fetch(token); err != nil {
				t.Fatal(err)
			}
			asker.kill()
			wait(time.Second)
			asker = c.restart(asker)
			wait(time.Second)
		}
		mu.Lock()
		defer mu.Unlock()
		if len(asked) != 2 {
			t.Errorf("requests by ID: %v", asked)
		}
	})
}

// The export of a drained session cuts its WebSocket, so the client may ask for it before it has arrived anywhere. The
// search waits for the session and leaves the standby record alone.
func TestSeekOvertakesADrainedSession(t *testing.T) {
	for at := 1; at <= 2; at++ {
		inCluster(t, 3, func(t *testing.T, c *cluster) {
			const in = "room@conference.localhost"
			from, to := c.nodes[0], c.nodes[at]
			jid, token := from.session(1, in)
			wait(2 * time.Second)
			from.service.NoteDeparture(jid, to.name)
			value := from.streams.Session(jid).Export()
			found := make(chan error)
			go func() { found <- to.fetch(token) }()
			wait(500 * time.Millisecond)
			if err := to.Restore(t.Context(), &session.Participant{Room: in, Stream: value}, false); err != nil {
				t.Errorf("the session cannot arrive: %v", err)
			}
			if err := <-found; err != nil || to.service.Stats().Revived != 0 {
				t.Errorf("the search ends with %v after %d revivals", err, to.service.Stats().Revived)
			}
		})
	}
}

// A drain sends a session to one node while DNS leads its client to another, which asks for it before its room has
// adopted it. The stream must not travel on without its place in the room.
func TestSeekMeetsAnArrivingSession(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *cluster) {
		const in = "room@conference.localhost"
		from, target, asking := c.nodes[0], c.nodes[1], c.nodes[2]
		jid, token := from.session(1, in)
		wait(2 * time.Second)
		from.service.NoteDeparture(jid, target.name)
		arriving, err := target.streams.Arrive(from.streams.Session(jid).Export(), false)
		if err != nil {
			t.Fatal(err)
		}
		found := make(chan error)
		go func() { found <- asking.fetch(token) }()
		wait(500 * time.Millisecond)
		c.mu.Lock()
		target.rooms[jid] = in
		c.mu.Unlock()
		arriving.Settle()
		if err := <-found; err != nil || len(asking.RoomsOf(jid)) != 1 || len(target.RoomsOf(jid)) != 0 {
			t.Errorf("the client's node has it in %v and the drain's target in %v: %v", asking.RoomsOf(jid), target.RoomsOf(jid), err)
		}
	})
}

// The new holder's first record can arrive before its confirmation of the transfer has been handled.
func TestFormerHolderIsAStandbyLikeAnyOther(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		from, to := c.nodes[0], c.nodes[1]
		jid, token := from.session(1, "room@conference.localhost")
		former := from.streams.Session(jid)
		wait(2 * time.Second)
		if err := to.fetch(token); err != nil {
			t.Fatal(err)
		}
		wait(2 * time.Second)
		parsed, _ := session.ParseToken(token)
		from.service.noteTransfer(parsed, former, to.name)
		if !from.service.HasRecord(token, to.name) {
			t.Error("the former holder takes its record for lent, and would refuse a warm path")
		}
	})
}
