package module

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	roomJID = "demo@conference.meet.test"

	accepted  = ""
	forbidden = "forbidden: only moderators may do that"
)

var (
	alice = Occupant{Nick: "alice", ID: "a", Name: "Alice", Person: "a@meet.test", JID: "a@meet.test/1", Affiliation: "owner", Moderator: true}
	bob   = Occupant{Nick: "bob", ID: "b", Name: "Bob", Person: "b@meet.test", JID: "b@meet.test/2", Affiliation: "none"}
	carol = Occupant{Nick: "carol", ID: "c", Name: "Carol", Person: "c@meet.test", JID: "c@meet.test/3", Affiliation: "none"}
)

// fixture runs the hooks of one module as a room does. Messages are recorded as their JSON without the member "type".
type fixture struct {
	*testing.T
	module    Module
	room      Room
	now       time.Time
	occupants []Occupant
	inbox     map[string][]string // the notices of the last change, by nick
}

func newFixture(t *testing.T, m Module) *fixture {
	f := &fixture{T: t, module: m, now: time.Unix(1_800_000_000, 0), occupants: []Occupant{alice, bob, carol}}
	f.room = Room{JID: roomJID, Names: mapper.Mapper{Domain: "meet.test"}, State: room.Values{}, Occupants: func() []Occupant { return f.occupants }}
	f.room.Inputs = Inputs{}
	f.room.KeyHolders = func(func(KeyHolder) bool) {}
	f.room.Roles = func(yield func(Role) bool) {
		for _, o := range f.occupants {
			if !yield(Role{o.Nick, o.ID, o.Person, o.Moderator, o.StandIn, o.Place}) {
				return
			}
		}
	}
	secrets := 0
	f.room.NewSecret = func() string {
		secrets++
		return "secret" + strconv.Itoa(secrets)
	}
	return f
}

// request sends an element to the module and checks the refusal, as "condition: text".
func (f *fixture) request(from Occupant, child *stanza.Element, want string) {
	f.Helper()
	writes, refusal := f.module.Handle(f.room, f.iq(from, "set", child))
	if got := describe(refusal); got != want {
		f.Fatalf("%.200s is answered with %q, want %q", child.Bytes(), got, want)
	}
	if refusal != nil {
		writes = nil
	}
	f.commit(writes...)
}

func (f *fixture) iq(from Occupant, kind string, child *stanza.Element) *Request {
	return &Request{Now: f.now, From: from, Stanza: stanza.New(stanza.Client, "iq", "type", kind).With(child)}
}

func describe(r *Refusal) string {
	if r == nil {
		return accepted
	}
	return strings.TrimSuffix(r.Condition+": "+r.Text, ": ")
}

func (f *fixture) commit(writes ...room.Write) {
	f.Helper()
	before := maps.Clone(f.room.State)
	var keys []string
	for _, w := range writes {
		if len(w.Value) > room.MaxFieldValue || All.Schema.Rule(w.Key).Key == "" {
			f.Fatalf("%s is undeclared, or too long with %d bytes", w.Key, len(w.Value))
		}
		if w.Value != before[w.Key] {
			keys = append(keys, w.Key)
		}
		if f.room.State[w.Key] = w.Value; w.Value == "" {
			delete(f.room.State, w.Key)
		}
	}
	f.inbox = map[string][]string{}
	if f.module.Changed == nil || !slices.ContainsFunc(keys, f.module.Watches) {
		return
	}
	slices.Sort(keys)
	for _, n := range f.module.Changed(f.room, before, keys) {
		if n.Presence != nil {
			continue
		}
		for _, o := range f.occupants {
			if n.To == nil || n.To(o) {
				f.inbox[o.Nick] = append(f.inbox[o.Nick], f.text(n, o))
			}
		}
	}
}

func (f *fixture) text(n Notice, to Occupant) string {
	switch {
	case n.Personal != nil:
		return f.content(n.Personal(to))
	case n.As != "":
		return "chat of " + n.As + ": " + n.Children[0].Text
	}
	return f.content(n.Children[0])
}

func (f *fixture) content(message *stanza.Element) string {
	f.Helper()
	parsed, err := stanza.Parse(message.Bytes(), stanza.Limits{Bytes: 1 << 20})
	if err != nil {
		f.Fatalf("%s: %v", message.Bytes(), err)
	}
	var content object
	if err := json.Unmarshal([]byte(parsed.Text), &content); err != nil || !parsed.Is(nsJitmeet, "json-message") || content["type"] != f.module.Identity {
		f.Fatalf("%s is no message of %s: %v", message.Bytes(), f.module.Identity, err)
	}
	delete(content, "type")
	return encodeJSON(content)
}

// tick advances the time to the module's timer and runs it.
func (f *fixture) tick() {
	f.Helper()
	due := f.module.Next(f.room)
	if due.IsZero() {
		f.Fatal("no timer is running")
	}
	if due.After(f.now) {
		f.now = due
	}
	writes, _ := f.module.Tick(f.now, f.room)
	f.commit(writes...)
}

func (f *fixture) wantNotices(to Occupant, want ...string) {
	f.Helper()
	if diff := cmp.Diff(want, f.inbox[to.Nick]); diff != "" {
		f.Errorf("notices to %s (-want +got):\n%s", to.Nick, diff)
	}
}

// wantGreeting greets an occupant who may have missed the last ten seconds.
func (f *fixture) wantGreeting(to Occupant, occasion Occasion, want ...string) {
	f.Helper()
	var got []string
	for _, message := range f.module.Greet(f.room, to, Greeting{Occasion: occasion, Now: f.now, Since: f.now.Add(-10 * time.Second)}) {
		got = append(got, f.content(message))
	}
	if diff := cmp.Diff(want, got); diff != "" {
		f.Errorf("greeting of %s on occasion %d (-want +got):\n%s", to.Nick, occasion, diff)
	}
}

// merge returns the state after each write was made by another sequencer, concurrently.
func merge(writes ...room.Write) room.Values {
	state := room.State{Context: room.Context{}, Parts: 1}
	for i, w := range writes {
		term := room.Term{Since: room.Time(i + 1), Node: "n"}
		state.Context[term] = 1
		state.Registers = append(state.Registers, room.Register{Key: w.Key, Value: w.Value, Dot: room.Dot{Term: term, Seq: 1}})
	}
	return state.Read(All.Schema)
}

// component returns the module with an address.
func component(address string) Module { return *All.At(address+".meet.test", "meet.test") }
