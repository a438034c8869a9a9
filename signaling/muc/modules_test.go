package muc

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/builtin"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

var (
	fieldQuiet = room.Field[bool]{Key: "quiet", Codec: room.Bool, Restricts: true}
	fieldUntil = room.Field[int]{Key: "quietuntil", Codec: room.Count}
)

// quiet lets a moderator forbid everybody else's audio for a minute.
var quiet = module.Module{
	Address: "quiet",
	Fields:  []room.Rule{fieldQuiet.Rule(), fieldUntil.Rule()},
	Handle: func(_ module.Room, req *module.Request) ([]room.Write, *module.Refusal) {
		if !req.From.Moderator {
			return nil, &module.Refusal{Type: "auth", Condition: "forbidden"}
		}
		return []room.Write{fieldQuiet.Set(true), fieldUntil.Set(int(req.Now.Unix()) + 60)}, nil
	},
	Changed: func(r module.Room, _ room.Values, _ []string) []module.Notice {
		return []module.Notice{{Children: []*stanza.Element{stanza.New("urn:test", "quiet", "on", r.State[fieldQuiet.Key])}}}
	},
	MaySend: func(r module.Room, o module.Occupant, s room.Source) bool {
		return !fieldQuiet.Get(r.State) || o.Moderator || s.Name.Kind() != room.Audio
	},
	Next: func(r module.Room) time.Time {
		if until := fieldUntil.Get(r.State); until > 0 {
			return time.Unix(int64(until), 0)
		}
		return time.Time{}
	},
	Tick: func(time.Time, module.Room) ([]room.Write, []module.Expulsion) {
		return []room.Write{fieldQuiet.Set(false), fieldUntil.Set(0)}, nil
	},
}

const askForQuiet = `<iq to="quiet.meet.test" type="set" id="q"><quiet xmlns="urn:test"/></iq>`

func withQuiet(c *Config) { c.Domain, c.Modules = "meet.test", module.NewList(quiet) }

func sourcesOf(jid string) []room.Source {
	return []room.Source{{Name: room.SourceName(nickOf(jid) + "-a0")}, {Name: room.SourceName(nickOf(jid) + "-v0")}}
}

func TestModuleHandlesRequestsAndTimers(t *testing.T) {
	f := newFixture(t, withQuiet)
	f.join(alice, bob)
	allowed := func(jid string) int { return len(f.room.AllowedSources(nickOf(jid), sourcesOf(jid))) }
	for jid, condition := range map[string]string{bob: "forbidden", carol: "not-acceptable"} {
		f.send(jid, askForQuiet)
		if f.last[jid].Child(nsClient, "error").Child("*", condition) == nil || len(f.other) > 0 {
			t.Errorf("%s got %s, effects %v", nickOf(jid), f.last[jid].Bytes(), f.other)
		}
	}

	f.send(alice, askForQuiet)
	if got := f.last[bob]; got.Attr("from") != "quiet.meet.test" || got.Child("urn:test", "quiet").Attr("on") != "1" || len(f.inbox[bob]) != 1 {
		t.Errorf("bob got %v, last %s", f.inbox[bob], got.Bytes())
	}
	if len(f.inbox[alice]) != 2 || len(first[Write](f.other).Fields) != 2 || count[SendersChanged](f.other) != 1 {
		t.Errorf("alice got %v, effects %v", f.inbox[alice], f.other)
	}
	if allowed(alice) != 2 || allowed(bob) != 1 {
		t.Errorf("alice may send %d sources, bob %d", allowed(alice), allowed(bob))
	}

	if want := f.now.Add(time.Minute); !f.room.Next().Equal(want) {
		t.Fatalf("the timer is due at %v, want %v", f.room.Next(), want)
	}
	f.clear()
	f.take(f.room.Tick(f.room.Next()))
	if allowed(bob) != 2 || count[SendersChanged](f.other) != 1 || len(f.inbox[bob]) != 1 || !f.room.Next().IsZero() {
		t.Errorf("after the timer bob may send %d sources and got %v, effects %v", allowed(bob), f.inbox[bob], f.other)
	}
}

func TestModuleWritesOnlyAtTheSequencer(t *testing.T) {
	f := newFixture(t, withQuiet)
	f.join(alice, bob)
	f.room.SetSequencer(false)
	f.send(alice, askForQuiet)
	if len(f.inbox) > 0 || len(f.other) != 1 || count[Command](f.other) != 1 {
		t.Errorf("delivered %v, effects %v", f.inbox, f.other)
	}
	f.setState(fieldQuiet.Key, "1", fieldUntil.Key, "1")
	if len(f.inbox[bob]) != 1 || count[SendersChanged](f.other) != 1 || !f.room.Next().IsZero() {
		t.Errorf("bob got %v, effects %v, timer at %v", f.inbox[bob], f.other, f.room.Next())
	}
}

// The caller puts the old state back when the replica refuses a write. The timer must not spin then.
func TestModuleTimerPausesAfterARefusedWrite(t *testing.T) {
	f := newFixture(t, withQuiet)
	f.join(alice)
	f.setState(fieldUntil.Key, "1")
	f.take(f.room.Tick(f.now))
	f.setState(fieldUntil.Key, "1")
	if want := f.now.Add(moduleRetryInterval); !f.room.Next().Equal(want) {
		t.Errorf("the timer is due at %v, want %v", f.room.Next(), want)
	}
}

// An occupant who missed one restriction may have been in the room before another.
func TestReadmitChecksOneField(t *testing.T) {
	f := newRoomWith(t, alice, bob)
	f.setState(module.FieldPassword.Key, "secret", module.FieldMembersOnly.Key, "1", room.FieldAffiliation.Key+bareJID(bob), affMember)
	f.take(f.room.Readmit(f.now, nickOf(bob), module.FieldMembersOnly.Key))
	f.wantPresent("aaaaaaaa owner/moderator, bbbbbbbb member/participant")
}

func TestRoleChangeReviewsSenders(t *testing.T) {
	f := newFixture(t, withQuiet)
	f.join(alice, bob)
	f.send(alice, askForQuiet)
	f.admin(alice, `<item nick="%s" role="moderator"/>`, nickOf(bob))
	if allowed := f.room.AllowedSources(nickOf(bob), sourcesOf(bob)); len(allowed) != 2 || count[SendersChanged](f.other) == 0 {
		t.Errorf("the new moderator may send %v, effects %v", allowed, f.other)
	}
}

func TestMetadataPrecedesTheOwnPresence(t *testing.T) {
	f := newFixture(t, withDomain)
	f.join(alice)
	f.setState("meta/startMuted", `{"audio":true}`)
	f.enter(bob, nickOf(bob), "", "")
	f.want(bob, "presence focus owner/moderator", "presence aaaaaaaa owner/moderator", "message  json-message",
		"presence bbbbbbbb none/participant 100 110", "message room groupchat subject")
}

func TestPollIsAnsweredAndAnnouncedOnlyAfterConfirmation(t *testing.T) {
	f := newHostedFixture(t)
	f.send(bob, `<iq to="polls.meet.test" type="set" id="p"><json-message xmlns="%s">`+
		`{"command":"new-poll","pollId":"p","question":"?","answers":[{"name":"x"},{"name":"y"}]}</json-message></iq>`, nsJitmeet)
	if len(f.inbox) > 0 || count[Write](f.other) != 1 {
		t.Errorf("delivered %v, effects %v", f.inbox, f.other)
	}
	for _, e := range f.other {
		if held, ok := e.(AfterConfirmation); ok {
			f.take(held.Effects)
		}
	}
	f.want(bob, "iq  result #p", "message  json-message")
	f.want(carol, "message  json-message")
}

func TestAddedModuleRunsBesideTheBuiltinOnes(t *testing.T) {
	list := builtin.Modules.With(quiet)
	if list.Schema.Rule(fieldQuiet.Key).Key == "" || list.Breakout.Owner(fieldQuiet.Key) == nil {
		t.Error("the schema or the breakout rooms lack the module")
	}
	if builtin.Modules.Owner(fieldQuiet.Key) != nil || list.Owner(module.FieldPassword.Key) == nil {
		t.Error("the built-in modules are changed or lost")
	}
	f := newFixture(t, withQuiet, func(c *Config) { c.Modules = list })
	f.join(alice, bob)
	f.send(alice, askForQuiet)
	if got := f.room.AllowedSources(nickOf(bob), sourcesOf(bob)[:1]); len(got) > 0 {
		t.Errorf("the module lets %v through", got)
	}
}
