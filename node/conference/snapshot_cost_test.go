package conference

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
)

// snapshotRound returns the records of the next periodic round.
func (r *rig) snapshotRound(also ...string) (records []*session.Participant) {
	wait(time.Second)
	taken := make(chan *session.Participant, 100)
	r.rooms.Snapshot(false, also, func(p *session.Participant, _ session.Protector) { taken <- p })
	synctest.Wait()
	for len(taken) > 0 {
		records = append(records, <-taken)
	}
	return records
}

func TestListEntriesPerRecordDoNotGrowWithTheRoom(t *testing.T) {
	entriesPerRecord := func(people int) (ratio float64) {
		inBubble(t, func(t *testing.T, r *rig) {
			for range people {
				r.client().join()
			}
			records := r.snapshotRound()
			lists, entries := make(map[*room.EndpointID]bool), 0
			for _, p := range records {
				others := p.Occupancy.Others
				if len(others) < people-1 {
					t.Fatalf("a record lists %d of %d occupants", len(others), people)
				}
				if !lists[&others[0]] {
					lists[&others[0]] = true
					entries += len(others)
				}
			}
			if len(records) != people {
				t.Fatalf("%d records of %d people", len(records), people)
			}
			ratio = float64(entries) / float64(people)
		})
		return ratio
	}
	if small, large := entriesPerRecord(4), entriesPerRecord(24); large > small {
		t.Errorf("%.1f list entries are made per record among 24 people, %.1f among 4", large, small)
	}
}

func TestRecordIsRenewedOnlyWhenOutdated(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		a, _, far := c.at(0), c.at(0), c.at(1)
		wait(3 * time.Second)
		r := c.nodes[0].rig
		expect := func(what string, want int, also ...string) []*session.Participant {
			t.Helper()
			records := r.snapshotRound(also...)
			if len(records) != want {
				t.Fatalf("%s: %d records, want %d", what, len(records), want)
			}
			return records
		}
		expect("at first", 2)
		for range maxRecordAge/time.Second - 1 {
			expect("without a change", 0)
		}
		expect("when the records are old", 2)
		expect("on request", 1, a.jid)
		far.chat("hello")
		expect("after a message", 2)
		joiner := c.at(1)
		if !slices.Contains(expect("after a join", 2)[0].Occupancy.Others, joiner.id) {
			t.Error("the joiner is not listed")
		}
		joiner.leave()
		if slices.Contains(expect("after a departure", 2)[0].Occupancy.Others, joiner.id) {
			t.Error("the occupant who left is listed")
		}
		c.kill(c.nodes[1])
		wait(10 * time.Second)
		for range 2 {
			if absent := expect("while a node is dead", 2)[0].Occupancy.Absent; len(absent) != 1 {
				t.Errorf("absent are %v, want one", absent)
			}
		}
	})
}

func TestRecordIsRenewedBeforeItsCountersOutrunAJump(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		cameras, viewer := c.browsers(testRoom, 1)
		stream(time.Second, cameras, viewer)
		viewer.rig.snapshotRound(viewer.jid)
		stream(100*time.Millisecond, cameras, viewer)
		if n := len(viewer.rig.snapshotRound()); n != 0 {
			t.Errorf("%d records after a few packets", n)
		}
		for range session.JumpRTP / 8 {
			cameras[0].sendAudio()
			wait(500 * time.Microsecond)
		}
		if n := len(viewer.rig.snapshotRound()); n != 1 {
			t.Errorf("%d records after an eighth of a jump", n)
		}
	})
}
