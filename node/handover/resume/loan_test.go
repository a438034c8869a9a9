package resume

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// orphan kills the holder of a session, and returns the standby, the two other nodes and the token.
func orphan(t *testing.T, c *cluster) (standby *node, others []*node, token string) {
	t.Helper()
	_, token = c.nodes[0].session(1, "room@conference.localhost")
	wait(2 * time.Second)
	c.nodes[0].kill()
	i := slices.IndexFunc(c.nodes, func(n *node) bool { return n.service.Stats().Records > 0 })
	if i < 1 {
		t.Fatal("there is no standby")
	}
	return c.nodes[i], slices.Concat(c.nodes[1:i], c.nodes[i+1:]), token
}

func (c *cluster) loseFrames(lose func(wire.Frame) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lose = lose
}

func isRecord(f wire.Frame) bool {
	reply, ok := f.(wire.SessionReply)
	return ok && reply.Code == wire.SessionRecord
}

// fetchPatiently tries again as long as the search is inconclusive, as a client does.
func (n *node) fetchPatiently(token string) (err error) {
	for range 15 {
		if err = n.fetch(token); !errors.Is(err, context.DeadlineExceeded) {
			break
		}
	}
	return err
}

func TestAdoptionEndsTheLoan(t *testing.T) {
	inCluster(t, 4, func(t *testing.T, c *cluster) {
		standby, others, token := orphan(t, c)
		c.loseFrames(func(f wire.Frame) bool {
			_, isPush := f.(wire.StandbyRecord)
			return isPush
		})
		if err := others[0].fetch(token); err != nil {
			t.Fatal(err)
		}
		wait(time.Second)
		if n := standby.service.Stats().Records; n != 0 || len(others[0].restored[0].Media.Sent) == 0 {
			t.Errorf("the standby has %d records; restored %+v", n, others[0].restored[0].Media)
		}
	})
}

// Whatever keeps the first borrower from adopting, the session survives, and its keys are handed out only once.
func TestRecordOutlivesAFailedAdoption(t *testing.T) {
	for name, fail := range map[string]func(c *cluster, first, second *node, token string) (next *node){
		"the reply is lost": func(c *cluster, first, _ *node, token string) *node {
			c.loseFrames(isRecord)
			_ = first.fetch(token)
			c.loseFrames(nil)
			return first
		},
		"the room is too slow": func(_ *cluster, first, _ *node, token string) *node {
			first.restoreDelay = time.Hour
			_ = first.fetch(token)
			wait(restoreTimeout)
			first.restoreDelay = 0
			return first
		},
		"the borrower dies": func(_ *cluster, first, second *node, token string) *node {
			first.restoreDelay = time.Hour
			_ = first.fetch(token)
			first.kill()
			return second
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 4, func(t *testing.T, c *cluster) {
				_, others, token := orphan(t, c)
				next := fail(c, others[0], others[1], token)
				if err := next.fetchPatiently(token); err != nil {
					t.Fatal(err)
				}
				if p := next.restored[0]; len(next.restored) != 1 || len(p.Media.Sent)+len(p.Media.LocalKey) > 0 || p.Epoch <= 1+1<<8 {
					t.Errorf("restored %d times, at epoch %d with %+v", len(next.restored), p.Epoch, p.Media)
				}
			})
		})
	}
}

// A standby whose answer takes longer than the client waits costs neither the session nor its keys.
func TestLateRecordIsAdopted(t *testing.T) {
	inCluster(t, 4, func(t *testing.T, c *cluster) {
		standby, others, token := orphan(t, c)
		standby.inbox <- func() { time.Sleep(8 * time.Second) }
		if err := others[0].fetch(token); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the first attempt ends with %v", err)
		}
		if err := others[0].fetchPatiently(token); err != nil || len(others[0].restored[0].Media.Sent) == 0 {
			t.Errorf("a later attempt ends with %v", err)
		}
	})
}

// fakePaths are the warm paths of clients that have all chosen this node, or none of which has.
type fakePaths struct{ chosen atomic.Bool }

func (*fakePaths) Protect(string, string, room.EndpointID, identity.Name) {}
func (*fakePaths) Session(identity.Name, wire.Frame)                      {}
func (p *fakePaths) IsChosen(string) bool                                 { return p.chosen.Load() }

// The node that the standby does not hear may have continued from a newer record.
func TestStandbyThatMayBeCutOffLendsNoKeys(t *testing.T) {
	for _, chosen := range []bool{false, true} {
		inCluster(t, 3, func(t *testing.T, c *cluster) {
			standby, others, token := orphan(t, c)
			standby.paths.chosen.Store(chosen)
			others[0].kill()
			wait(time.Second)
			if err := standby.fetch(token); err != nil {
				t.Fatal(err)
			}
			if hasKeys := len(standby.restored[0].Media.LocalKey) > 0; hasKeys != chosen {
				t.Errorf("the client has chosen the standby: %t; the record has keys: %t", chosen, hasKeys)
			}
		})
	}
}

// A holder that is only cut off takes back the indices that the record's jump leads to.
func TestOldRecordIsLentWithoutKeys(t *testing.T) {
	for absence, wantKeys := range map[time.Duration]bool{15 * time.Second: true, 20 * time.Second: false} {
		inCluster(t, 4, func(t *testing.T, c *cluster) {
			_, others, token := orphan(t, c)
			wait(absence)
			if err := others[0].fetch(token); err != nil {
				t.Fatal(err)
			}
			if hasKeys := len(others[0].restored[0].Media.LocalKey) > 0; hasKeys != wantKeys {
				t.Errorf("after %v the record has keys: %t", absence, hasKeys)
			}
		})
	}
}

// The warm path has the standby adopt a session while its client resumes at another node.
func TestRecordIsNotLentWhileItsStandbyAdopts(t *testing.T) {
	inCluster(t, 4, func(t *testing.T, c *cluster) {
		standby, others, token := orphan(t, c)
		standby.restoreDelay = time.Second
		adopted := make(chan error)
		go func() { adopted <- standby.fetch(token) }()
		wait(delay)
		if err := others[0].fetch(token); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the other node's search ends with %v, want one that the client repeats", err)
		}
		if err := <-adopted; err != nil {
			t.Fatal(err)
		}
		if err := others[0].fetch(token); err != nil || others[0].service.Stats().Revived != 0 {
			t.Errorf("the second search ends with %v, or with a second revival", err)
		}
	})
}
