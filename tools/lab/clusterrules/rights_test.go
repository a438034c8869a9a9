//go:build lab && linux

package clusterrules_test

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/atoll-mesh/atoll/tools/load/participant"
)

const (
	password = "correct horse"
	tokenKey = "0123456789abcdef0123456789abcdef"
)

// The people. Ann is in the groups staff and board, Bob in none, and Tom has a token.
const (
	ann   = "ann"
	bob   = "bob"
	tom   = "tom"
	guest = "guest"
)

// outcome is how a join ends.
type outcome string

const (
	unknown   outcome = "unknown user"
	elsewhere outcome = "sent to another region"
	refused   outcome = "refused"
	waits     outcome = "sent to the lobby"
	putOut    outcome = "put out" // by a rule that changed during the join
	enters    outcome = "participant"
	moderates outcome = "moderator"
)

func sign(key, text string) []byte {
	mac := hmac.New(sha256.New, []byte(key))
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

func token() string {
	encode := base64.RawURLEncoding.EncodeToString
	body := encode([]byte(`{"alg":"HS256"}`)) + "." + encode([]byte(`{"iss":"app","room":"*","context":{"user":{"id":"tom"}}}`))
	return body + "." + encode(sign(tokenKey, body))
}

func newRoom(prefix string) string { return prefix + "-" + strings.ToLower(rand.Text()[:8]) }

// join returns a participant only if it is in the room. Anything but an admission or a deliberate refusal ends the test.
func (n *node) join(person, room string) (*participant.Participant, outcome) {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(n.t.Context(), timeout)
	defer cancel()
	cfg := participant.Config{URL: "ws://" + n.http + "/xmpp-websocket", Domain: domain, Room: room, Name: person, SignallingOnly: true}
	switch person {
	case guest:
	case tom:
		cfg.URL += "?token=" + token()
	default:
		cfg.User, cfg.UserPassword = person, password
	}
	p, err := participant.Join(ctx, cfg)
	if err != nil {
		for _, c := range [][2]outcome{
			{"authenticate: got", unknown},
			{"reservation-error", elsewhere},
			{"registration-required", waits},
			{`ready="false"`, refused},
			{"not-authorized", refused},
			{"forbidden", refused},
			{"not-allowed", refused},
		} {
			if strings.Contains(err.Error(), string(c[0])) {
				return nil, c[1]
			}
		}
		n.t.Fatalf("%s joins %s at %s: %v", person, room, n.region, err)
	}
	answer, err := p.Stream().Request(ctx, p.RoomJID(), "get", `<query xmlns="http://jabber.org/protocol/muc#owner"/>`)
	if err != nil && strings.Contains(err.Error(), "the stream ended") {
		p.Abort()
		return nil, putOut
	}
	must(n.t, err)
	if answer.Attr("type") == "result" {
		return p, moderates
	}
	return p, enters
}

// open has Ann open a room and stay in it.
func (n *node) open(room string) *participant.Participant {
	n.t.Helper()
	p, got := n.join(ann, room)
	if got != moderates {
		n.t.Fatalf("ann opens %s at %s: %s", room, n.region, got)
	}
	return p
}

func (n *node) try(person, room string) outcome {
	n.t.Helper()
	p, got := n.join(person, room)
	if p != nil {
		p.Leave()
	}
	return got
}

// checkOpening has a person join an empty room.
func (n *node) checkOpening(person, prefix string, want outcome) error {
	n.t.Helper()
	if got := n.try(person, newRoom(prefix)); got != want {
		return fmt.Errorf("%s opens %s at %s: %s, want %s", person, prefix, n.region, got, want)
	}
	return nil
}

// rights are outcomes by "person opens room" and "person joins room".
type rights map[string]outcome

// rights has everybody open each kind of room at n, and join one that Ann has opened at host.
func (n *node) rights(host *node, prefixes ...string) rights {
	n.t.Helper()
	all := rights{}
	for _, prefix := range prefixes {
		room := newRoom(prefix)
		opener := host.open(room)
		for _, person := range []string{guest, bob, tom, ann} {
			all[person+" opens "+prefix] = n.try(person, newRoom(prefix))
			all[person+" joins "+prefix] = n.try(person, room)
		}
		opener.Leave()
	}
	return all
}
