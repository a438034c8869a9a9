// Package moduletest runs the hooks of a room module in tests, without a room.
package moduletest

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	RoomJID = "demo@conference.meet.test"

	Accepted  = ""
	Forbidden = "forbidden: only moderators may do that"
)

var (
	Alice = module.Occupant{
		Nick: "alice", ID: "a", Name: "Alice", Person: "a@meet.test", JID: "a@meet.test/1",
		Affiliation: "owner", Moderator: true,
	}
	Bob = module.Occupant{
		Nick: "bob", ID: "b", Name: "Bob", Person: "b@meet.test", JID: "b@meet.test/2",
		Affiliation: "none",
	}
	Carol = module.Occupant{
		Nick: "carol", ID: "c", Name: "Carol", Person: "c@meet.test", JID: "c@meet.test/3",
		Affiliation: "none",
	}
)

// Builtin are the modules of every room. [Main] sets it, because a module's own tests cannot import a list that has it.
var Builtin *module.List

// Main runs the tests of a package that uses fixtures.
func Main(m *testing.M, builtin *module.List) {
	Builtin = builtin
	m.Run()
}

// Fixture runs the hooks of one module as a room does. Messages are recorded as their JSON without the member "type".
type Fixture struct {
	*testing.T
	Module    module.Module
	Room      module.Room
	Now       time.Time
	Occupants []module.Occupant
	Inbox     map[string][]string // the notices of the last change, by nick
}

// NewFixture returns a room with Alice, who moderates, Bob and Carol.
func NewFixture(t *testing.T, m module.Module) *Fixture {
	f := &Fixture{T: t, Module: m, Now: time.Unix(1_800_000_000, 0), Occupants: []module.Occupant{Alice, Bob, Carol}}
	f.Room = module.Room{
		JID: RoomJID, Names: mapper.Mapper{Domain: "meet.test"}, State: room.Values{},
		Occupants: func() []module.Occupant { return f.Occupants },
	}
	f.Room.Inputs = module.Inputs{}
	f.Room.KeyHolders = func(func(module.KeyHolder) bool) {}
	f.Room.Roles = func(yield func(module.Role) bool) {
		for _, o := range f.Occupants {
			role := module.Role{
				Nick: o.Nick, ID: o.ID, Person: o.Person, Moderator: o.Moderator, StandIn: o.StandIn, Place: o.Place,
			}
			if !yield(role) {
				return
			}
		}
	}
	secrets := 0
	f.Room.NewSecret = func() string {
		secrets++
		return "secret" + strconv.Itoa(secrets)
	}
	return f
}

// Request sends an element to the module and checks the refusal, as "condition: text".
func (f *Fixture) Request(from module.Occupant, child *stanza.Element, want string) {
	f.Helper()
	writes, refusal := f.Module.Handle(f.Room, f.IQ(from, "set", child))
	if got := Describe(refusal); got != want {
		f.Fatalf("%.200s is answered with %q, want %q", child.Bytes(), got, want)
	}
	if refusal != nil {
		writes = nil
	}
	f.Commit(writes...)
}

// IQ returns a request of an occupant.
func (f *Fixture) IQ(from module.Occupant, kind string, child *stanza.Element) *module.Request {
	return &module.Request{Now: f.Now, From: from, Stanza: stanza.New(stanza.Client, "iq", "type", kind).With(child)}
}

// Describe returns a refusal as "condition: text", or [Accepted].
func Describe(r *module.Refusal) string {
	if r == nil {
		return Accepted
	}
	return strings.TrimSuffix(r.Condition+": "+r.Text, ": ")
}

// Commit applies writes, and puts the module's notices into Inbox.
func (f *Fixture) Commit(writes ...room.Write) {
	f.Helper()
	before := maps.Clone(f.Room.State)
	var keys []string
	for _, w := range writes {
		if len(w.Value) > room.MaxFieldValue || Builtin.Schema.Rule(w.Key).Key == "" {
			f.Fatalf("%s is undeclared, or too long with %d bytes", w.Key, len(w.Value))
		}
		if w.Value != before[w.Key] {
			keys = append(keys, w.Key)
		}
		f.Room.State[w.Key] = w.Value
		if w.Value == "" {
			delete(f.Room.State, w.Key)
		}
	}
	f.Inbox = map[string][]string{}
	if f.Module.Changed == nil || !slices.ContainsFunc(keys, f.Module.Watches) {
		return
	}
	slices.Sort(keys)
	for _, n := range f.Module.Changed(f.Room, before, keys) {
		if n.Presence != nil {
			continue
		}
		for _, o := range f.Occupants {
			if n.To == nil || n.To(o) {
				f.Inbox[o.Nick] = append(f.Inbox[o.Nick], f.text(n, o))
			}
		}
	}
}

func (f *Fixture) text(n module.Notice, to module.Occupant) string {
	switch {
	case n.Personal != nil:
		return f.Content(n.Personal(to))
	case n.As != "":
		return "chat of " + n.As + ": " + n.Children[0].Text
	}
	return f.Content(n.Children[0])
}

// Content returns the JSON of a message of the module.
func (f *Fixture) Content(message *stanza.Element) string {
	f.Helper()
	parsed, err := stanza.Parse(message.Bytes(), stanza.Limits{Bytes: 1 << 20})
	if err != nil {
		f.Fatalf("%s: %v", message.Bytes(), err)
	}
	var content module.Object
	err = json.Unmarshal([]byte(parsed.Text), &content)
	if err != nil || !parsed.Is(module.NSJitmeet, "json-message") || content["type"] != f.Module.Identity {
		f.Fatalf("%s is no message of %s: %v", message.Bytes(), f.Module.Identity, err)
	}
	delete(content, "type")
	return module.EncodeJSON(content)
}

// Tick advances the time to the module's timer and runs it.
func (f *Fixture) Tick() {
	f.Helper()
	due := f.Module.Next(f.Room)
	if due.IsZero() {
		f.Fatal("no timer is running")
	}
	if due.After(f.Now) {
		f.Now = due
	}
	writes, _ := f.Module.Tick(f.Now, f.Room)
	f.Commit(writes...)
}

// WantNotices checks what an occupant was told of the last change.
func (f *Fixture) WantNotices(to module.Occupant, want ...string) {
	f.Helper()
	if got := f.Inbox[to.Nick]; !slices.Equal(got, want) {
		f.Errorf("notices to %s:\n got %#q\nwant %#q", to.Nick, got, want)
	}
}

// WantGreeting greets an occupant who may have missed the last ten seconds.
func (f *Fixture) WantGreeting(to module.Occupant, occasion module.Occasion, want ...string) {
	f.Helper()
	var got []string
	greeting := module.Greeting{Occasion: occasion, Now: f.Now, Since: f.Now.Add(-10 * time.Second)}
	for _, message := range f.Module.Greet(f.Room, to, greeting) {
		got = append(got, f.Content(message))
	}
	if !slices.Equal(got, want) {
		f.Errorf("greeting of %s on occasion %d:\n got %#q\nwant %#q", to.Nick, occasion, got, want)
	}
}

// Merge returns the state after each write was made by another sequencer, concurrently.
func Merge(writes ...room.Write) room.Values {
	state := room.State{Context: room.Context{}, Parts: 1}
	for i, w := range writes {
		term := room.Term{Since: room.Time(i + 1), Node: "n"}
		state.Context[term] = 1
		state.Registers = append(state.Registers, room.Register{Key: w.Key, Value: w.Value, Dot: room.Dot{Term: term, Seq: 1}})
	}
	return state.Read(Builtin.Schema)
}

// Component returns the module with an address.
func Component(address string) module.Module { return *Builtin.At(address+".meet.test", "meet.test") }

// StandingIn returns the occupant as a stand-in.
func StandingIn(o module.Occupant) module.Occupant {
	o.Moderator = true
	o.StandIn = true
	return o
}
