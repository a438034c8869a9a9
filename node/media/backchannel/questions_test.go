package backchannel

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/module/questions"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

func (v *viewer) storeQuestion(ref int, public bool) (id string) {
	id = questions.Question{Viewer: v.id, Ref: strconv.Itoa(ref)}.ID()
	v.set(room.Write{Key: "question/" + id, Value: fmt.Sprintf(`{"viewer":%d,"ref":"%d","at":%[2]d,"state":"answered","public":%t}`, v.id, ref, public)})
	return id
}

func TestSequencerStoresQuestions(t *testing.T) {
	run(t, self, func(r *rig) {
		v := r.join("ada", 1)
		v.ask(1)
		r.advance(time.Second)
		r.HandleInput(time.Now(), nodeB, wire.ViewerInput{Questions: []wire.ViewerQuestion{{Viewer: 7, Ref: "2", Text: "How?"}}})
		r.equal("questions", questions.All(r.Replica.Values()), []questions.Question{
			{Viewer: v.id, Ref: "1", User: "ada", Name: "Ada", Text: "Why?", At: time.Now().UnixMilli() - 500, State: questions.Pending},
			{Viewer: 7, Ref: "2", Text: "How?", At: time.Now().UnixMilli(), State: questions.Pending},
		})
		r.advance(0)
		r.equal("holding, wake-up and batches", []any{r.IsHolding(), r.Next(time.Now()), r.Batches()}, []any{false, time.Time{}, int64(2)})
		r.wantSent()
		v.want("refused")
	})
}

func TestQuestionIsRepeatedUntilItsTimeout(t *testing.T) {
	for age, want := range map[time.Duration][]string{14999 * ms: nil, 15 * time.Second: {refused("unavailable", "", "1")}} {
		run(t, nodeB, func(r *rig) {
			v := r.join("ada", 1)
			v.ask(1)
			v.ask(1)
			for _, wait := range []time.Duration{500 * ms, 2 * time.Second} {
				r.advance(wait - ms)
				r.StateChanged(time.Now(), nil)
				r.Tick(time.Now())
				r.wantSent()
				r.equal("holding", r.IsHolding(), true)
				r.advance(ms)
				r.wantSent("b: 0 ballots, 1 questions")
			}
			r.equal("questions", r.last.Questions, []wire.ViewerQuestion{{Viewer: v.id, Ref: "1", User: "ada", Name: "Ada", Text: "Why?"}})
			r.advance(age - 2500*ms)
			r.StateChanged(time.Now(), nil)
			r.advance(0)
			v.want("refused", want...)
			r.equal("holding", r.IsHolding(), want == nil)
		})
	}
}

func TestNodeRefusesQuestionsByItself(t *testing.T) {
	run(t, nodeB, func(r *rig) {
		v := r.join("", 0)
		v.say(`{"type":"ask","ref":"empty"}`)
		for _, ref := range []int{1, 2, 3, 3, 4} {
			v.ask(ref)
		}
		v.want("refused", refused("invalid", "", "empty"), refused("too-many", "", "4"))
		for n := range uint64(95) {
			r.hub.ask(question{Question: questions.Question{Viewer: n}, refuse: func(string) {}})
		}
		last := r.join("", 1)
		last.ask(100)
		last.ask(101)
		r.set(flag("questions-off", true))
		r.advance(500 * ms)
		last.want("refused", refused("full", "", "101"), refused("off", "", "100"))
		v.want("index", `{"asking":false,"polls":[],"questions":[],"type":"index"}`)
		r.wantSent()
	})
}

func TestOnlyItsAskerSeesAnUnpublishedQuestion(t *testing.T) {
	run(t, self, func(r *rig) {
		asker, other := r.join("", 1), r.join("", 2)
		other.take("")
		for n := 1; n <= 11; n++ {
			asker.take("")
			asker.storeQuestion(n, false)
			r.advance(time.Second)
			mine := strings.Join(asker.take("mine"), "")
			r.equal("own questions, and the first", []any{strings.Count(mine, `"ref"`), strings.Contains(mine, `"ref":"1"`)}, []any{min(n, 10), n <= 10})
		}
		id := asker.storeQuestion(1, true)
		r.advance(0)
		other.want("", `{"at":1,"id":"`+id+`","name":"","public":true,"state":"answered","text":"","type":"question"}`,
			`{"asking":true,"polls":[],"questions":["`+id+`"],"type":"index"}`)
		r.SetStage(time.Now(), true, Stage{HasVideo: true})
		r.advance(time.Second)
		r.equal("messages about a change of the stage alone", len(other.take("")), 1)
	})
}

func (v *viewer) invite() {
	const invitation = `[{"question":"q","viewer":%d,"state":"invited","grant":"secret","at":%d,"broadcast":%[2]d}]`
	v.take("")
	v.set(room.Write{Key: "stage-invitations", Value: fmt.Sprintf(invitation, v.id, webcast.Current(v.Replica).Since)})
	v.advance(0)
	v.want("", `{"grant":"secret","questions":[],"room":"r","type":"mine"}`)
}

func TestOnlyTheInvitedViewerGetsTheGrantAndMayDecline(t *testing.T) {
	run(t, self, func(r *rig) {
		v, other := r.join("", 1), r.join("", 2)
		v.invite()
		other.want("mine", `{"questions":[],"type":"mine"}`)
		other.say(`{"type":"decline"}`)
		r.equal("has input", r.IsHolding(), false)
		v.say(`{"type":"decline"}`)
		r.advance(500 * ms)
		v.want("", `{"questions":[],"type":"mine"}`)
	})
}

func TestStopPassesOnWhatWasGathered(t *testing.T) {
	run(t, nodeB, func(r *rig) {
		v := r.join("", 1)
		v.invite()
		r.openPoll("")
		r.advance(time.Second)
		v.vote(1, 1)
		r.join("", 2).vote(1, 1)
		v.say(`{"type":"decline"}`)
		v.say(`{"type":"decline"}`)
		r.Stop(time.Now())
		r.wantSent("b: 2 ballots, 0 questions", "c: 2 ballots, 0 questions")
		r.equal("declined", r.last.Declined, []string{"q"})
	})
}
