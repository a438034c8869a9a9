package lobby

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/signaling/stanza/stanzatest"
)

const (
	lobbyJID = "[team]demo@lobby.meet.test"
	roomJID  = "[team]demo@conference.meet.test"
	venue    = "demo@conference.team.meet.test"

	alice = "aaaaaaaa@meet.test/1" // the moderator
	bob   = "bbbbbbbb@meet.test/2"
	carol = "cccccccc@meet.test/3"
)

// fixture is one lobby on two nodes, and the meeting that both see.
type fixture struct {
	*testing.T
	now       time.Time
	nodes     [2]*Lobby
	status    Status
	standings map[string]Standing
	cut       bool                // the lists of the nodes are lost
	inbox     map[string][]string // summaries of the stanzas since the last check, by JID
	waiting   map[string]bool     // by the effects Knocked and Left
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{
		T: t, now: time.Unix(1_800_000_000, 0), status: Status{On: true, Occupied: true},
		standings: map[string]Standing{alice: {Occupant: true, Moderator: true}}, inbox: map[string][]string{}, waiting: map[string]bool{},
	}
	for i := range f.nodes {
		f.nodes[i] = New(Config{JID: lobbyJID, Room: roomJID, Venue: venue, Meeting: f, Stamp: room.At})
	}
	return f
}

func (f *fixture) Status() Status               { return f.status }
func (f *fixture) Standing(jid string) Standing { return f.standings[jid] }

func (f *fixture) apply(node int, effects []Effect) {
	f.Helper()
	for _, e := range effects {
		switch e := e.(type) {
		case Deliver:
			st := f.parse(string(e.Stanza))
			if err := stanzatest.CheckNamespaces(e.Stanza); err != nil || st.Attr("to") != e.To {
				f.Fatalf("%s gets %s: %v", e.To, e.Stanza, err)
			}
			f.inbox[e.To] = append(f.inbox[e.To], summarize(st))
		case Knocked:
			f.waiting[e.JID] = true
		case Left:
			delete(f.waiting, e.JID)
		case Publish:
			if !f.cut {
				f.apply(1-node, f.nodes[1-node].Receive(f.now, identity.Name(fmt.Sprint(node)), e))
			}
		}
	}
}

func (f *fixture) parse(text string) *stanza.Element {
	f.Helper()
	st, err := stanza.Parse([]byte(text), stanza.Limits{})
	if err != nil {
		f.Fatalf("%s: %v", text, err)
	}
	return st
}

// summarize describes a stanza by its sender, its type and what its descendants say.
func summarize(st *stanza.Element) string {
	words := []string{st.Local, strings.TrimPrefix(strings.TrimPrefix(st.Attr("from"), lobbyJID), "/"), st.Attr("type")}
	var walk func(*stanza.Element)
	walk = func(parent *stanza.Element) {
		for _, e := range parent.Children {
			switch e.Local {
			case "x", "error", "text", "reason":
			case "item":
				words = append(words, e.Attr("role"), e.Attr("jid"))
			case "status":
				words = append(words, e.Attr("code"))
			default:
				words = append(words, e.Local, e.Attr("jid"), e.Attr("from"), e.Text)
			}
			walk(e)
		}
	}
	walk(st)
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

// advance lets time pass, and runs the timers that the lobbies ask for.
func (f *fixture) advance(d time.Duration) {
	f.Helper()
	f.tick()
	for end := f.now.Add(d); f.now.Before(end); {
		next := end
		for _, l := range f.nodes {
			if due := l.Next(); !due.IsZero() && due.Before(next) {
				next = due
			}
		}
		if !next.After(f.now) {
			f.Fatalf("a timer stays due at %v", next)
		}
		if f.now = next; f.isDue() {
			f.tick()
		}
	}
}

func (f *fixture) isDue() bool {
	return f.nodes[0].Next().Equal(f.now) || f.nodes[1].Next().Equal(f.now)
}

func (f *fixture) tick() {
	f.Helper()
	for _, node := range []int{0, 1, 0} { // node 0 again, for what node 1 has published
		f.apply(node, f.nodes[node].Tick(f.now))
	}
}

func (f *fixture) settle() { f.advance(minPublishInterval) }

func (f *fixture) send(node int, from, format string, args ...any) {
	f.Helper()
	st := f.parse(fmt.Sprintf(format, args...))
	st.Set("from", from)
	f.apply(node, f.nodes[node].Handle(f.now, from, st))
	f.settle()
}

func joinAs(nick, children string) string {
	return fmt.Sprintf(`<presence to="%s/%s"><x xmlns="%s"/>%s</presence>`, lobbyJID, nick, nsMUC, children)
}

func denial(nick string) string {
	return fmt.Sprintf(`<iq to="%s" type="set" id="1"><query xmlns="%s"><item nick="%s" role="none"/></query></iq>`, lobbyJID, nsAdmin, nick)
}

// join joins clients at a node. It expects each to get its own presence first, and drops that.
func (f *fixture) join(node int, jids ...string) {
	f.Helper()
	for _, jid := range jids {
		f.send(node, jid, "%s", joinAs(jid[:8], ""))
		role := "participant"
		if f.standings[jid].Moderator {
			role = "moderator"
		}
		if got := f.inbox[jid]; len(got) == 0 || got[0] != fmt.Sprintf("presence %.8s %s %s 110", jid, role, jid) {
			f.Fatalf("%s joins and gets %q", jid, got)
		}
		f.inbox[jid] = append([]string(nil), f.inbox[jid][1:]...)
	}
}

// want checks what a client has received since the last check.
func (f *fixture) want(jid string, want ...string) {
	f.Helper()
	if diff := cmp.Diff(want, f.inbox[jid]); diff != "" {
		f.Errorf("%s received (-want +got):\n%s", jid, diff)
	}
	delete(f.inbox, jid)
}

func (f *fixture) wantWaiting(want int) {
	f.Helper()
	if got := f.nodes[0].Waiting() + f.nodes[1].Waiting(); got != want || len(f.waiting) != want {
		f.Errorf("%d guests wait, and by the effects %v; want %d", got, f.waiting, want)
	}
}

func shown(jid string) string { return fmt.Sprintf("presence %.8s participant %s nick", jid, jid) }
func gone(jid string) string  { return fmt.Sprintf("presence %.8s unavailable none", jid) }

func dismissed(jid, why string) string {
	return strings.Join(strings.Fields(gone(jid)+" "+jid+" "+why+" 110"), " ")
}

// onEitherNode runs a test with alice as the host at node 0, and bob waiting at the same node or at the other.
func onEitherNode(t *testing.T, name string, test func(f *fixture, node int)) {
	for node, where := range []string{"same node", "other node"} {
		t.Run(strings.TrimSpace(name+" "+where), func(t *testing.T) {
			f := newFixture(t)
			f.join(0, alice)
			f.join(node, bob)
			f.want(alice, shown(bob))
			test(f, node)
		})
	}
}
