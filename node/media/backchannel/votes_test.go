package backchannel

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/module/polls"
)

func counted(choices, at int) string {
	return fmt.Sprintf(`{"at":%d,"choices":%d,"poll":"p","type":"voted"}`, at, choices)
}

// receive delivers the ballots of a range of viewers at another node.
func (r *rig) receive(first, last uint64, choices uint32) {
	var f wire.ViewerInput
	for viewer := first; viewer <= last; viewer++ {
		f.Ballots = append(f.Ballots, wire.ViewerBallot{Poll: pollKey, Viewer: viewer, Choices: choices})
	}
	r.HandleInput(time.Now(), nodeC, f)
}

func (r *rig) receiveSum(sum uint64) { r.HandleInput(time.Now(), nodeB, wire.ViewerInput{Sum: sum}) }

func (r *rig) wantTally(after time.Duration, ballots, yes, no int) {
	r.t.Helper()
	r.advance(after)
	got := polls.ForViewers(r.Replica.Values())[0].Viewers
	r.equal("ballots, yes and no", []int{got.Ballots, got.Counts[0], got.Counts[1]}, []int{ballots, yes, no})
}

func TestLatestValidBallotCounts(t *testing.T) {
	run(t, self, func(r *rig) {
		v := r.join("", 1)
		v.vote(1, 1)
		r.openPoll(`,"single":true`)
		r.advance(0)
		v.want("refused", refused("closed", "p", ""))
		v.vote(3, 1)
		v.vote(4, 1)
		v.want("", refused("invalid", "p", ""), refused("invalid", "p", ""))
		v.vote(1, 5)
		r.advance(400 * ms)
		for _, b := range [][2]int{{2, 4}, {2, 5}, {1, 5}, {1, 6}, {2, 1}} {
			v.vote(b[0], b[1])
		}
		v.want("", counted(1, 5), counted(1, 5), counted(2, 5), counted(2, 5), counted(1, 6), counted(1, 6))
		r.advance(100 * ms)
		r.wantSent("b: 1 ballots, 0 questions", "c: 1 ballots, 0 questions")
		r.equal("ballots", r.last.Ballots, []wire.ViewerBallot{{Poll: pollKey, Viewer: v.id, Choices: 1, At: 6}})
		r.wantTally(499*ms, 0, 0, 0)
		r.wantTally(ms, 1, 1, 0)
		r.join("", 1).want("voted", counted(1, 6))
		r.join("", 2).want("voted")
	})
}

func TestHiddenCountsAppearWhenThePollCloses(t *testing.T) {
	const poll = `{"answers":["a","b"],"closed":%t,"hidden":%t,"id":"p","participants":%s,"question":"Tea?","single":false,"type":"poll","viewers":%s}`
	run(t, self, func(r *rig) {
		r.openPoll(`,"private":{"answers":["a","b"],"hidden":true}`)
		r.receive(1, 1, 3)
		r.advance(time.Second)
		v := r.join("", 1)
		v.want("poll", fmt.Sprintf(poll, false, true, `{"voters":0}`, `{"voters":1}`))
		r.join("", 1).want("index", `{"asking":true,"polls":["p"],"questions":[],"type":"index"}`)
		r.set(flag("poll-closed/"+pollKey, true))
		r.advance(0)
		v.want("", fmt.Sprintf(poll, true, false, `{"counts":[0,0],"voters":0}`, `{"counts":[1,1],"voters":1}`))
	})
}

func TestSequencerWithoutViewersCountsBallots(t *testing.T) {
	run(t, self, func(r *rig) {
		r.SetStage(time.Now(), false, Stage{})
		r.advance(0)
		r.receive(9, 9, 1)
		r.openPoll("")
		r.receive(1, 2, 1)
		r.receive(3, 3, 4)
		r.wantTally(time.Second, 2, 2, 0)
		r.receive(0, 1, 1)
		r.wantTally(400*ms, 2, 2, 0)
		r.receive(1, 1, 2)
		r.wantTally(100*ms, 3, 2, 1)
		r.receive(2, 2, 2)
		r.wantTally(500*ms, 3, 1, 2)
		r.set(polls.SetViewerTally(pollKey, polls.Tally{}), flag("poll-closed/"+pollKey, true))
		r.wantTally(time.Second, 3, 1, 2)
	})
}

func TestClosedPollTakesOnlyOtherNodesBallotsForThreeSeconds(t *testing.T) {
	run(t, nodeB, func(r *rig) {
		r.openPoll("")
		r.receive(1, 2, 1)
		r.wantTally(time.Second, 0, 0, 0)
		v := r.join("", 1)
		v.take("")
		for _, closed := range []bool{true, false, true} {
			r.set(flag("poll-closed/"+pollKey, closed))
			r.advance(500 * ms)
			v.vote(1, 1)
			r.advance(500 * ms)
		}
		v.want("refused", refused("closed", "p", ""), refused("closed", "p", ""))
		r.wantSent("b: 2 ballots, 0 questions", "b: 1 ballots, 0 questions", "c: 1 ballots, 0 questions", "b: 3 ballots, 0 questions")
		r.advance(1999 * ms)
		r.receive(3, 3, 1)
		r.equal("ballots", len(r.hub.ledger.export(true)), 4)
		r.advance(ms)
		r.equal("boxes", len(r.hub.ledger), 0)
		r.StateChanged(time.Now(), nil)
		r.advance(time.Second)
		r.receiveSum(2)
		r.join("", 1).want("voted")
		r.equal("wake-up", r.Next(time.Now()), time.Time{})
	})
}

func TestBallotsAreLimited(t *testing.T) {
	run(t, nodeB, func(r *rig) {
		r.openPoll("")
		r.receive(1, 49_999, 1)
		last, late := r.join("", 1), r.join("", 2)
		last.vote(1, 1)
		late.vote(1, 1)
		last.vote(2, 2)
		last.want("voted", counted(1, 1), counted(2, 2))
		late.want("refused", refused("full", "p", ""))
		r.receive(50_000, 100_001, 1)
		r.advance(3 * time.Second)
		r.sent = nil
		r.receiveSum(2)
		const full = "b: 8192 ballots, 0 questions"
		r.wantSent(append(slices.Repeat([]string{full}, 12), "b: 1696 ballots, 0 questions")...)
	})
}

func TestSequencerWaitsForMissingBallots(t *testing.T) {
	run(t, self, func(r *rig) {
		r.openPoll("")
		r.set(polls.SetViewerTally(pollKey, polls.Tally{Ballots: 9}))
		r.wantTally(29500*ms, 9, 0, 0)
		r.receive(1, 1, 1)
		r.wantTally(20499*ms, 9, 0, 0)
		r.wantTally(ms, 1, 1, 0)

		r.set(polls.SetViewerTally(pollKey, polls.Tally{Ballots: 9}))
		r.wantTally(24*time.Second, 9, 0, 0)
		r.set(flag("poll-closed/"+pollKey, true))
		r.wantTally(2900*ms, 9, 0, 0)
		r.receive(2, 2, 1)
		r.wantTally(time.Minute, 9, 0, 0)
	})
}

func TestChecksumDependsOnlyOnTheLatestBallots(t *testing.T) {
	sum := func(key string, ballots ...[3]uint64) uint64 {
		l := ledger{}
		l.follow(time.Time{}, []polls.ViewerPoll{{Key: key}, {Key: "other"}})
		for _, b := range ballots {
			l[key].put(b[0], ballot{uint32(b[1]), b[2]})
		}
		return l.sum()
	}
	a, b, replaced := [3]uint64{1, 1, 8}, [3]uint64{2, 1, 8}, [3]uint64{1, 1, 4}
	if got, want := sum("p", replaced, b, a), sum("p", a, b); got != want {
		t.Errorf("in another order: got %x, want %x", got, want)
	}
	for i, other := range []uint64{0, sum("p"), sum("q", a), sum("p", b), sum("p", replaced), sum("p", [3]uint64{1, 2, 8})} {
		if other == sum("p", a) {
			t.Errorf("ledger %d: got %x, want another checksum", i, other)
		}
	}
}

func TestNodeWithAnotherChecksumGetsAllBallots(t *testing.T) {
	run(t, nodeB, func(r *rig) {
		r.openPoll("")
		r.receive(1, 2, 1)
		r.advance(1999 * ms)
		r.receiveSum(2)
		r.wantSent()
		r.receive(1, 2, 1)
		r.StateChanged(time.Now(), nil)
		r.advance(ms)
		r.receiveSum(r.sums[0])
		r.wantSent()
		r.receiveSum(2)
		r.wantSent("b: 2 ballots, 0 questions")
		r.advance(2999 * ms)
		r.equal("checksums", len(r.sums), 2)
		r.advance(ms)
		r.equal("checksums", len(r.sums), 4)
		r.join("", 1).vote(1, 1)
		r.receiveSum(2)
		r.wantSent()
		r.Peers.Holders = nil
		r.advance(5 * time.Second)
		r.equal("nodes remembered after leaving", len(r.repair.differing), 0)
	})
}

func TestVotingDelaysARepairByFifteenSeconds(t *testing.T) {
	run(t, nodeB, func(r *rig) {
		r.openPoll("")
		r.receive(0, 0, 1)
		r.receiveSum(2)
		r.advance(time.Second)
		r.receiveSum(r.sums[0])
		for i, wait := range []time.Duration{0, 14999 * ms, ms, ms} {
			r.advance(wait)
			r.receive(0, uint64(i), 1)
			r.receiveSum(2)
		}
		r.wantSent("b: 3 ballots, 0 questions")
	})
}

func TestMostNodesRepeatOnlyTheirOwnBallots(t *testing.T) {
	run(t, nodeB, func(r *rig) {
		r.Peers.Holders = append(r.Peers.Holders, "dddddddddd", "eeeeeeeeee")
		r.openPoll("")
		r.receive(1, 100, 1)
		r.join("", 1).vote(1, 1)
		r.advance(3 * time.Second)
		r.sent = nil
		r.receiveSum(2)
		r.wantSent("b: 1 ballots, 0 questions")
		r.set(flag("poll-closed/"+pollKey, true))
		r.advance(time.Second)
		r.wantSent("b: 1 ballots, 0 questions")
	})
}
