package module

import (
	"strconv"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func assignRequest(id, language string) *stanza.Element {
	return stanza.New(NSInterpretation, "assign", "id", id, "language", language)
}

func floorRequest(on string) *stanza.Element { return stanza.New(NSInterpretation, "floor", "on", on) }

func TestInterpreters(t *testing.T) {
	f := newFixture(t, interpretation)
	f.wantGreeting(bob, Entered)
	f.request(bob, assignRequest("b", "es"), forbidden)
	f.request(alice, assignRequest("b", "es"), accepted)
	f.request(alice, assignRequest("c", "es"), accepted)
	f.request(alice, assignRequest("b", "pt-BR"), accepted)
	both := `{"interpreters":[{"id":"b","language":"pt-BR"},{"id":"c","language":"es"}]}`
	f.wantNotices(carol, both)
	f.wantGreeting(bob, Entered, both)

	f.request(alice, floorRequest("true"), "not-allowed: you are not an interpreter")
	f.request(carol, floorRequest("true"), accepted)
	f.wantNotices(alice, strings.Replace(both, `"id":"c"`, `"floor":true,"id":"c"`, 1))
	if all := Interpreters(f.room.State); !all.IsInterpreting("b") || all.IsInterpreting("c") || all.IsInterpreting("a") {
		t.Errorf("of %v, only b should be interpreting", all)
	}
	f.request(carol, floorRequest("false"), accepted)
	f.wantNotices(alice, both)

	f.occupants = f.occupants[:1]
	unassign := stanza.New(NSInterpretation, "unassign", "id", "b")
	f.request(bob, unassign, forbidden)
	f.request(alice, unassign, accepted)
	f.request(alice, unassign, accepted)
	f.commit(Withdraw(f.now, f.room, carol, "")...)
	f.wantNotices(alice, `{"interpreters":[]}`)
	f.wantGreeting(alice, Resumed, `{"interpreters":[]}`)
}

func TestRefusedAssignments(t *testing.T) {
	f := newFixture(t, interpretation)
	for _, language := range []string{"", "Spanish", "es c:fr", "es:floor", "es\n", "<b>", "es" + strings.Repeat("-abcdefgh", 4)} {
		f.request(alice, assignRequest("b", language), "not-acceptable: want a language tag, such as es or pt-BR")
	}
	f.occupants = append(f.occupants, Occupant{ID: "bot", ChatOnly: true})
	for _, id := range []string{"", "nobody", "bot"} {
		f.request(alice, assignRequest(id, "es"), "item-not-found: no such participant")
	}
	f.request(alice, stanza.New(NSInterpretation, "other"), "bad-request: want assign, unassign or floor")
	for i := range maxInterpreters {
		id := strconv.Itoa(10_000_000 + i)
		f.occupants = append(f.occupants, Occupant{ID: id})
		f.request(alice, assignRequest(id, "yue"+strings.Repeat("-abcdefgh", 3)), accepted)
	}
	f.request(alice, assignRequest("b", "es"), "resource-constraint: a meeting has at most 32 interpreters")
}

func TestAudioModerationSparesAChannel(t *testing.T) {
	f := newFixture(t, interpretation)
	f.commit(audioModeration.Field.Set(true), videoModeration.Field.Set(true))
	maySend := func(name room.SourceName) bool {
		return component("avmoderation").MaySend(f.room, bob, room.Source{Name: name})
	}
	f.request(alice, assignRequest("b", "es"), accepted)
	if !maySend("bbbbbbbb-a0") || maySend("bbbbbbbb-v0") {
		t.Error("an interpreter should send audio, and no video")
	}
	f.request(bob, floorRequest("true"), accepted)
	if maySend("bbbbbbbb-a0") {
		t.Error("an interpreter speaks on a moderated floor")
	}
}
