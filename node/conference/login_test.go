package conference

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// rules let hosts open rooms, and guests and pupils follow. A session token is "token of " and the user's name.
type rules struct {
	off, private atomic.Bool
	expired      atomic.Bool // all tokens
	denied       atomic.Int32
}

func (r *rules) Denied(string, string) { r.denied.Add(1) }

func (r *rules) CheckJoin(person string) *module.Refusal {
	if person == "" || !r.expired.Load() {
		return nil
	}
	return &module.Refusal{Type: "cancel", Condition: "not-allowed"}
}

func (r *rules) KnowsLogouts() bool { return true }

func (r *rules) LogOut(string, string) error { return nil }

func (r *rules) Active() bool { return !r.off.Load() }

func (r *rules) Rights(person, _ string) muc.Rights {
	rights := muc.Rights{Enter: true, Follower: true}
	if person != "" && person != "pupil" {
		rights = muc.Rights{Open: true, Enter: true, Host: true, Identity: stanza.New(stanza.Client, "identity").WithText(person)}
	} else if r.private.Load() {
		rights = muc.Rights{Follower: true, Why: "log in to enter"}
	}
	return rights
}

func (*rules) Realms() []string { return []string{"account:", "token:"} }

func (*rules) Standing(string) rights.Standing { return rights.Standing{Status: rights.Unseen} }

func (r *rules) RightsOf(user *rights.Person, room string) muc.Rights {
	return r.Rights(strings.TrimPrefix(user.Key(), "account:"), room)
}

func (r *rules) User(person string) *rights.Person {
	if person == "" || r.off.Load() {
		return nil
	}
	return &rights.Person{Method: "account", ID: person}
}

func (r *rules) SessionToken(person string) (name, token string) {
	if person == "" {
		return "", ""
	}
	return person, "token of " + person
}

func (r *rules) VerifySessionToken(token string) (string, bool) {
	return strings.CutPrefix(token, "token of ")
}

// request sends a conference request and returns the answer.
func (c *client) request(id, session string) *stanza.Element {
	if session != "" {
		session = ` session-id="` + session + `"`
	}
	c.send(`<iq type="set" id="` + id + `" to="focus.example.org" xmlns="jabber:client"><conference room="` + testRoom + `" machine-uid="m"` + session + ` xmlns="http://jitsi.org/protocol/focus"/></iq>`)
	wait(time.Second)
	return c.last("iq", id)
}

// last returns the last stanza with a name and, unless it is empty, an ID.
func (c *client) last(name, id string) *stanza.Element {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := len(c.received) - 1; i >= 0; i-- {
		if st := c.received[i]; st.Local == name && (id == "" || st.Attr("id") == id) {
			return st
		}
	}
	return stanza.New(stanza.Client, "nothing")
}

func condition(st *stanza.Element) string {
	if e := st.Child(stanza.Client, "error"); e != nil {
		return e.Children[0].Local
	}
	return st.Attr("type")
}

func withLogin(t *testing.T, test func(t *testing.T, r *rig, rules *rules)) {
	inBubble(t, func(t *testing.T, r *rig) {
		rules := &rules{}
		r.rooms.cfg.Login = rules
		test(t, r, rules)
	})
}

// TestGuestsWaitForTheHost acts as Jitsi's client does: it polls the focus, and logs in on another stream.
func TestGuestsWaitForTheHost(t *testing.T) {
	withLogin(t, func(t *testing.T, r *rig, _ *rules) {
		guest, second, host := r.client(), r.client(), r.client()
		if got := condition(guest.request("1", "")); got != "not-authorized" {
			t.Errorf("a guest is told %s", got)
		}
		guest.join()
		if condition(guest.last("presence", "")) != "not-allowed" {
			t.Errorf("a guest opens the room: %s", guest.last("presence", "").Bytes())
		}
		if n := r.rooms.Counts(); n != (Counts{}) {
			t.Errorf("a room that nobody opened: %+v", n)
		}
		host.SetPerson("Ann")
		answer := host.request("1", "").Child("http://jitsi.org/protocol/focus", "conference")
		if answer == nil || answer.Attr("session-id") != "token of Ann" || answer.Attr("identity") != "Ann" {
			t.Fatalf("the host is told %v", host.last("iq", "1"))
		}
		host.join()
		wait(time.Second)
		if got := condition(guest.request("2", "")); got != "result" {
			t.Errorf("with a host there a guest is told %s", got)
		}
		guest.join()
		second.join()
		wait(time.Second)
		if guest.role(host) != "moderator" || host.role(guest) != "participant" || host.role(second) != "participant" {
			t.Errorf("host %s, guests %s, %s", guest.role(host), host.role(guest), host.role(second))
		}
		if id := guest.last("presence", ""); id == nil || guest.count(func(st *stanza.Element) bool { i := st.Child("*", "identity"); return i != nil && i.Text == "Ann" }) == 0 {
			t.Error("the guest did not get the host's identity")
		}

		// The second guest now presents the token of a host who logged in on another stream.
		if got := condition(second.request("3", "token of Bob")); got != "result" {
			t.Errorf("a valid session token is answered with %s", got)
		}
		if got := guest.role(second); got != "moderator" {
			t.Errorf("the guest who logged in has the role %s", got)
		}
		if got := condition(second.request("4", "forged")); got != "not-acceptable" {
			t.Errorf("a forged session token is answered with %s", got)
		}
		second.send(`<iq type="set" id="5" to="focus.example.org" xmlns="jabber:client"><logout session-id="x" xmlns="http://jitsi.org/protocol/focus"/></iq>`)
		r.router.Closed(host, true)
		wait(time.Minute)
		if condition(second.last("iq", "5")) != "result" || guest.role(second) != "participant" || second.role(guest) != "participant" {
			t.Errorf("after the logout and without a host: %s, %s", guest.role(second), second.role(guest))
		}
		for _, c := range []*client{guest, second} {
			r.router.Closed(c, true)
		}
	})
}

// TestRefusalsAreReported expects each refusal once, whether the client asks the focus first or joins directly.
func TestRefusalsAreReported(t *testing.T) {
	withLogin(t, func(t *testing.T, r *rig, rules *rules) {
		pupil, host := r.client(), r.client()
		pupil.SetPerson("pupil")
		host.SetPerson("Ann")
		expect := func(after string, want int32) {
			t.Helper()
			if got := rules.denied.Swap(0); got != want {
				t.Errorf("%s: %d refusals, want %d", after, got, want)
			}
		}
		pupil.request("1", "token of pupil")
		expect("a request for an empty room", 1)
		pupil.join()
		expect("a join into an empty room", 1)
		host.join()
		pupil.request("2", "token of pupil")
		expect("the host is there", 0)
		rules.private.Store(true)
		pupil.join()
		expect("a join into a private room", 1)
		for _, c := range []*client{pupil, host} {
			r.router.Closed(c, true)
		}
	})
}

// TestLoginBeforeTheHost: the user gets a session token, and waits with it.
func TestLoginBeforeTheHost(t *testing.T) {
	withLogin(t, func(t *testing.T, r *rig, _ *rules) {
		fresh, pupil := r.client(), r.client()
		fresh.SetPerson("pupil")
		answer := fresh.request("1", "").Child("http://jitsi.org/protocol/focus", "conference")
		if answer == nil || answer.Attr("ready") != "false" || answer.Attr("session-id") != "token of pupil" {
			t.Fatalf("the pupil is told %s", fresh.last("iq", "1").Bytes())
		}
		if got := condition(pupil.request("1", answer.Attr("session-id"))); got != "not-authorized" {
			t.Errorf("with the session token it is told %s", got)
		}
	})
}

// TestRuleChangesApplyToOccupants also checks that without login the first occupant moderates.
func TestRuleChangesApplyToOccupants(t *testing.T) {
	withLogin(t, func(t *testing.T, r *rig, rules *rules) {
		rules.off.Store(true)
		a, b := r.client(), r.client()
		b.SetPerson("Bob")
		a.join()
		b.join()
		wait(time.Second)
		if b.role(a) != "moderator" || a.role(b) != "participant" {
			t.Errorf("without login: %s, %s", b.role(a), a.role(b))
		}
		rules.off.Store(false)
		r.rooms.RefreshRights()
		wait(10 * time.Second)
		if b.role(a) != "participant" || a.role(b) != "moderator" {
			t.Errorf("with login: %s, %s", b.role(a), a.role(b))
		}
		rules.private.Store(true)
		r.rooms.RefreshRights()
		wait(time.Second)
		if b.unavailable(a) != 1 || a.unavailable(a) != 1 || b.unavailable(b) != 0 {
			t.Errorf("the occupant who lost its rights was seen to leave %d times", b.unavailable(a))
		}
		a.join()
		if condition(a.last("presence", "")) != "not-allowed" {
			t.Errorf("its rejoin is answered with %s", a.last("presence", "").Bytes())
		}
		r.router.Closed(b, true)
	})
}

// TestClientCannotClaimToBeAHost sends presence elements that only nodes may set.
func TestClientCannotClaimToBeAHost(t *testing.T) {
	withLogin(t, func(t *testing.T, r *rig, _ *rules) {
		host, guest := r.client(), r.client()
		host.SetPerson("Ann")
		host.join()
		guest.join()
		guest.send(`<presence to="` + testRoom + `/` + string(guest.id) + `" xmlns="jabber:client"><login as="host" xmlns="urn:atoll:login"/><identity><user><name>Ann</name></user></identity></presence>`)
		wait(time.Second)
		if got := host.role(guest); got != "participant" {
			t.Errorf("the guest is %s", got)
		}
		if host.count(func(st *stanza.Element) bool {
			return strings.HasSuffix(st.Attr("from"), string(guest.id)) && st.Child("*", "identity") != nil
		}) > 0 {
			t.Error("the guest has an identity")
		}
		r.router.Closed(host, true)
		r.router.Closed(guest, true)
	})
}

// TestLoginAcrossNodes: a host is a host at every node, and a node without login is excluded from the room until it
// enables login.
func TestLoginAcrossNodes(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		enableLogin := func(n *clusterNode) {
			n.rooms.cfg.Login = &rules{}
			if err := n.mesh.SetLogin(true); err != nil {
				t.Fatal(err)
			}
		}
		enableLogin(c.nodes[0])
		enableLogin(c.nodes[1])
		wait(5 * time.Second)
		guest := c.nodes[1].client()
		if got := condition(guest.request("1", "")); got != "not-authorized" {
			t.Errorf("a guest is told %s", got)
		}
		host := c.nodes[0].client()
		host.SetPerson("Ann")
		host.join()
		outsider := c.at(2)
		if got := condition(guest.request("2", "")); got != "result" {
			t.Errorf("with a host at another node a guest is told %s", got)
		}
		guest.join()
		wait(3 * time.Second)
		if guest.role(host) != "moderator" || host.role(guest) != "participant" {
			t.Errorf("the host is %s, the guest %s", guest.role(host), host.role(guest))
		}
		if outsider.sees(host) || host.sees(outsider) || guest.sees(outsider) {
			t.Error("a client of a node without login is in the room")
		}
		outsider.rig.router.Closed(outsider, true)
		wait(time.Second)
		enableLogin(c.nodes[2])
		wait(10 * time.Second)
		outsider = c.at(2)
		wait(3 * time.Second)
		if !outsider.sees(host) || !guest.sees(outsider) || outsider.role(host) != "moderator" || guest.role(outsider) != "participant" {
			t.Errorf("after its node enabled login: %v, %v, %s, %s", outsider.sees(host), guest.sees(outsider), outsider.role(host), guest.role(outsider))
		}
		host.rig.router.Closed(host, true)
		wait(10 * time.Second)
		if guest.role(outsider) != "participant" || outsider.role(guest) != "participant" {
			t.Errorf("when the host has gone the guests are %s and %s", outsider.role(guest), guest.role(outsider))
		}
	})
}
