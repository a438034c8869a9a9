package polls

import (
	"maps"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/room"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
)

func mergeBallots(ballots ...string) string {
	var writes []room.Write
	for _, b := range ballots {
		if b != "" { // a removal leaves no register
			writes = append(writes, fieldBallot.Of("c").Set(b))
		}
	}
	return fieldBallot.Of("c").Get(Merge(writes...))
}

func TestConcurrentBallotsKeepTheLaterVoteOfEachPoll(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		name := rapid.StringOf(rapid.RuneFrom([]rune("aж ,:1"))).Draw(t, "name")
		sides := []ballot{{name, map[string]vote{}}, {name, map[string]vote{}}, {name, map[string]vote{}}}
		latest, at := map[string]vote{}, uint64(0)
		for range rapid.IntRange(1, 12).Draw(t, "votes") {
			at += rapid.Uint64Range(1, 1<<40).Draw(t, "pause")
			key := pollKey(rapid.SampledFrom([]string{"p", "q", "r"}).Draw(t, "poll"))
			latest[key] = vote{rapid.Uint64Range(0, 1<<maxAnswers-1).Draw(t, "choices"), at}
			sides[rapid.IntRange(0, 2).Draw(t, "side")].votes[key] = latest[key]
		}
		a, b, c := sides[0].encode(), sides[1].encode(), sides[2].encode()
		all := mergeBallots(a, b, c)
		if got := decodeBallot(all); !maps.Equal(got.votes, latest) || got.name != name {
			t.Errorf("%q, %q and %q merge to %v, want %v", a, b, c, got, latest)
		}
		for law, pair := range map[string][2]string{
			"commutative": {mergeBallots(a, b), mergeBallots(b, a)},
			"associative": {mergeBallots(a, mergeBallots(b, c)), all},
			"idempotent":  {mergeBallots(all, all, a), all},
		} {
			if pair[0] != pair[1] {
				t.Errorf("not %s: %q", law, pair)
			}
		}
	})
}

func TestBallotOfTheLaterSequencerBreaksTies(t *testing.T) {
	if got := mergeBallots("p:1:5 Carol", "p:2:5 Caroline"); got != "p:2:5 Caroline" {
		t.Errorf("merged to %q", got)
	}
}

func TestChangedVoteWinsAMergeAlthoughTheClockIsBehind(t *testing.T) {
	f, field := newPollFixture(t), fieldBallot.Of(Carol.ID)
	f.Request(Carol, answerPoll(0, true, false), Accepted)
	first := field.Get(f.Room.State)
	f.Now = f.Now.Add(-time.Second)
	f.Request(Carol, answerPoll(0, false, true), Accepted)
	f.Commit(field.Set(mergeBallots(field.Get(f.Room.State), first)))
	wantVoters(f, "", "c")
}

func TestMalformedVotesAreSkipped(t *testing.T) {
	if got := decodeBallot("p:1,q:-1:5,r:z:10,,s:1:? Carol C").encode(); got != "r:z:10 Carol C" {
		t.Errorf("read as %q", got)
	}
}
