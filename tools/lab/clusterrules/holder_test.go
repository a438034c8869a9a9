//go:build lab && long && linux

package clusterrules_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/roomtest"
	"github.com/atoll-mesh/atoll/tools/testtoken"
)

// sue has an account, and is a co-host of every holder's room.
const sue = "sue"

const apiKey = "the-key-of-the-operator-0123456789"

// The rights of a [holder].
const (
	oldSession    = "session"
	newLogin      = "new login"
	connection    = "open connection"
	ownership     = "ownership"
	hostLink      = "host link"
	streamKey     = "stream key"
	viewersLink   = "viewers' link"
	recordingLink = "recording link"
	laterLink     = "later recording link"
)

func (n *node) public() roomtest.Node   { return roomtest.Node{T: n.t, Address: n.http} }
func (n *node) operator() roomtest.Node { return roomtest.Node{T: n.t, Address: n.admin} }

// newLocalNodes returns machines for the domain localhost.
func newLocalNodes(t *testing.T, regions ...string) []*node {
	nodes := newNodes(t, regions...)
	for _, n := range nodes {
		n.dns = "off"
	}
	return nodes
}

// configureHolders turns on recordings, accounts and the issuers app and other. More keys of login may follow.
func (n *node) configureHolders(login string) {
	n.addAccount(sue, "staff")
	n.write("atoll.yaml", fmt.Sprintf(`
domain: localhost
recordings: %s
api-keys-file: %s
login:
  accounts: %s
  tokens: {issuer: [app, other], secret-file: %s}
`, n.path("recordings"), n.write("api-keys", apiKey), n.path("accounts"), n.write("token-key", tokenKey))+login)
}

func (n *node) addAccount(name, group string) {
	n.atoll("user", "add", name, "--groups", group, "--file", n.path("accounts"))
}

// login returns a new token, or "".
type login func(*node) string

func byPassword(name, password string) login {
	return func(n *node) string { return n.public().LogIn(name, password) }
}

// byToken names the user by one claim of context.user.
func byToken(issuer, claim, value string) login {
	return func(n *node) string {
		return testtoken.Sign(n.t, testtoken.HS256(tokenKey), map[string]any{
			"iss": issuer, "room": "*", "groups": "staff", "iat": time.Now().Unix(),
			"context": map[string]any{"user": map[string]string{claim: value}},
		})
	}
}

// holder is a user with a stored room and a shared recording of it.
type holder struct {
	logIn                             login
	token, recording, link, laterLink string
	room                              roomtest.Room
	seats                             map[*node]*roomtest.Connection
}

func (n *node) newHolder(room string, logIn login) *holder {
	h := &holder{logIn: logIn, token: logIn(n), seats: map[*node]*roomtest.Connection{}}
	h.room = n.public().Store(h.token, room, sue)
	h.recording = n.record(h.token, room)
	h.link = n.public().Share(h.token, h.recording)
	h.laterLink = h.link
	return h
}

func (n *node) record(token, room string) (id string) {
	c := n.public().Connect(token).Join(room, "")
	defer c.EndMeeting()
	return c.Record()
}

// meet has Sue broadcast a meeting, in which keys can be tried.
func (h *holder) meet(at *node) *roomtest.Connection {
	c := at.public().Connect(at.public().LogIn(sue, password)).Join(h.room.Name, "")
	c.Broadcast()
	return c
}

// has reports whether a right works at a node. Its uses may differ for a moment; then the result is ifMixed.
func (h *holder) has(right string, n *node, ifMixed bool) bool {
	at := n.public()
	reaches := func(bearer string) bool {
		room, recording := at.Show(bearer, h.room).Role != "", at.Recording(bearer, h.recording).Role != ""
		if room != recording {
			return ifMixed
		}
		return room
	}
	switch right {
	case oldSession:
		return at.Accepts(h.token)
	case newLogin:
		return at.Accepts(h.logIn(n))
	case connection:
		return h.seats[n].Moderates()
	case ownership:
		return reaches(h.logIn(n))
	case hostLink:
		return reaches(h.room.Keys.Host)
	case streamKey:
		return at.Streams(h.room)
	case viewersLink:
		return at.Watches(byToken("app", "id", "viewer")(n), h.room)
	case laterLink:
		return at.Plays(h.laterLink)
	}
	return at.Plays(h.link)
}

// check returns an error unless a right works, or does not, at all nodes.
func (h *holder) check(right string, works bool, nodes []*node) error {
	for _, n := range nodes {
		if h.has(right, n, !works) != works {
			return fmt.Errorf("%s at %s (%s): %s = %t", h.room.Name, n.region, n.program, right, !works)
		}
	}
	return nil
}

func (h *holder) await(right string, works bool, nodes []*node) {
	nodes[0].t.Helper()
	eventually(nodes[0].t, func() error { return h.check(right, works, nodes) })
}
