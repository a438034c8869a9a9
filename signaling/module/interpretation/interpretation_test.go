package interpretation_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/interpretation"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/module/outputs"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func assignRequest(id, language string) *stanza.Element {
	return stanza.New(interpretation.Namespace, "assign", "id", id, "language", language)
}

func floorRequest(on string) *stanza.Element {
	return stanza.New(interpretation.Namespace, "floor", "on", on)
}

func TestInterpreters(t *testing.T) {
	f := NewFixture(t, interpretation.Module)
	f.WantGreeting(Bob, module.Entered)
	f.Request(Bob, assignRequest("b", "es"), Forbidden)
	f.Request(Alice, assignRequest("b", "es"), Accepted)
	f.Request(Alice, assignRequest("c", "es"), Accepted)
	f.Request(Alice, assignRequest("b", "pt-BR"), Accepted)
	both := `{"interpreters":[{"id":"b","language":"pt-BR"},{"id":"c","language":"es"}]}`
	f.WantNotices(Carol, both)
	f.WantGreeting(Bob, module.Entered, both)

	f.Request(Alice, floorRequest("true"), "not-allowed: you are not an interpreter")
	f.Request(Carol, floorRequest("true"), Accepted)
	f.WantNotices(Alice, strings.Replace(both, `"id":"c"`, `"floor":true,"id":"c"`, 1))
	if all := interpretation.Current(f.Room.State); !all.IsInterpreting("b") || all.IsInterpreting("c") || all.IsInterpreting("a") {
		t.Errorf("of %v, only b should be interpreting", all)
	}
	f.Request(Carol, floorRequest("false"), Accepted)
	f.WantNotices(Alice, both)

	f.Occupants = f.Occupants[:1]
	unassign := stanza.New(interpretation.Namespace, "unassign", "id", "b")
	f.Request(Bob, unassign, Forbidden)
	f.Request(Alice, unassign, Accepted)
	f.Request(Alice, unassign, Accepted)
	f.Commit(outputs.Withdraw(f.Now, f.Room, Carol, "")...)
	f.WantNotices(Alice, `{"interpreters":[]}`)
	f.WantGreeting(Alice, module.Resumed, `{"interpreters":[]}`)
}

func TestRefusedAssignments(t *testing.T) {
	f := NewFixture(t, interpretation.Module)
	for _, language := range []string{"", "Spanish", "es c:fr", "es:floor", "es\n", "<b>", "es" + strings.Repeat("-abcdefgh", 4)} {
		f.Request(Alice, assignRequest("b", language), "not-acceptable: want a language tag, such as es or pt-BR")
	}
	f.Occupants = append(f.Occupants, module.Occupant{ID: "bot", ChatOnly: true})
	for _, id := range []string{"", "nobody", "bot"} {
		f.Request(Alice, assignRequest(id, "es"), "item-not-found: no such participant")
	}
	f.Request(Alice, stanza.New(interpretation.Namespace, "other"), "bad-request: want assign, unassign or floor")
	for i := range interpretation.MaxInterpreters {
		id := strconv.Itoa(10_000_000 + i)
		f.Occupants = append(f.Occupants, module.Occupant{ID: id})
		f.Request(Alice, assignRequest(id, "yue"+strings.Repeat("-abcdefgh", 3)), Accepted)
	}
	f.Request(Alice, assignRequest("b", "es"), "resource-constraint: a meeting has at most 32 interpreters")
}

func TestAudioModerationSparesAChannel(t *testing.T) {
	f := NewFixture(t, interpretation.Module)
	f.Commit(module.AudioModeration.Field.Set(true), module.VideoModeration.Field.Set(true))
	maySend := func(name room.SourceName) bool {
		return Component("avmoderation").MaySend(f.Room, Bob, room.Source{Name: name})
	}
	f.Request(Alice, assignRequest("b", "es"), Accepted)
	if !maySend("bbbbbbbb-a0") || maySend("bbbbbbbb-v0") {
		t.Error("an interpreter should send audio, and no video")
	}
	f.Request(Bob, floorRequest("true"), Accepted)
	if maySend("bbbbbbbb-a0") {
		t.Error("an interpreter speaks on a moderated floor")
	}
}
