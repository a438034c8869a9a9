package questions

import (
	"maps"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

var questionTime = time.UnixMilli(1_800_000_000_000)

func askAs(state room.Values, viewer uint64, ref, text string) Refusal {
	writes, refusals := Add(questionTime, state, []Question{{Viewer: viewer, Ref: ref, Text: text}})
	state.With(writes...)
	return refusals[0]
}

func TestQuestionsKeepToTheirShare(t *testing.T) {
	state, longest := room.Values{}, strings.Repeat("😀", MaxLength)
	viewer := uint64(0)
	for ; askAs(state, viewer, "a", longest) == ""; viewer++ {
	}
	size := 0
	for key, value := range state {
		size += len(key) + len(value)
	}
	if size > maxQuestionsBytes || viewer < 25 || askAs(state, viewer, "a", longest) != Full {
		t.Errorf("%d questions take %d bytes", viewer, size)
	}
	state.With(dismissPending(questionTime, state)...)
	if got := askAs(state, viewer, "a", longest); got != "" || len(All(state)) > int(viewer) {
		t.Errorf("after all were dismissed: %q, and %d are kept", got, len(All(state)))
	}
	if got := askAs(room.Values{"other": strings.Repeat("x", maxStateForViewers)}, 1, "a", "Why?"); got != Full {
		t.Errorf("in a room that is nearly full: %q", got)
	}
}

func TestOneViewersQuestions(t *testing.T) {
	state := room.Values{}
	for i := range MaxPendingEach {
		askAs(state, 1, strconv.Itoa(i), " Why\n\u202enot\x00? ")
	}
	for ref, want := range map[string]Refusal{"0": "", "next": TooMany, "": Invalid} {
		if got := askAs(state, 1, ref, "Other"); got != want {
			t.Errorf("question %q: %q, want %q", ref, got, want)
		}
	}
	if all := All(state); len(all) != MaxPendingEach || all[0].Text != "Why not ?" {
		t.Errorf("stored: %+v", all)
	}
}

func TestGrantIsForOneUserAndAWhile(t *testing.T) {
	r := module.Room{State: room.Values{}.With(webcast.Field.Set(webcast.Broadcast{On: true, Since: 1})), NewSecret: func() string { return "grant" }}
	writes, _ := inviteAsker(questionTime, r, Question{Viewer: 1, Ref: "a", User: "vera"})
	r.State.With(writes...)
	for _, c := range []struct {
		after       time.Duration
		grant, user string
		want        bool
	}{
		{time.Minute, "grant", "vera", true},
		{time.Minute, "grant", "", false},
		{time.Minute, "grant", "mallory", false},
		{time.Minute, "", "vera", false},
		{InvitationLifetime, "grant", "vera", false},
	} {
		if got := IsGranted(questionTime.Add(c.after), r.State, c.grant, c.user); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
	if got := Module.Next(r); !got.Equal(questionTime.Add(InvitationLifetime)) {
		t.Errorf("the invitation is removed at %v", got)
	}
	for _, b := range []webcast.Broadcast{{Since: 1}, {On: true, Since: 2}} {
		if IsGranted(questionTime, maps.Clone(r.State).With(webcast.Field.Set(b)), "grant", "vera") {
			t.Errorf("the grant outlasts its broadcast: %+v", b)
		}
	}
	r.State.With(module.FieldRemoval.Of("vera").Set(module.Removal{At: questionTime.UnixMilli() + 1}))
	if IsGranted(questionTime.Add(time.Minute), r.State, "grant", "vera") {
		t.Error("a user who was removed since can use the grant")
	}
}
