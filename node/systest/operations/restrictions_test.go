package operations

import (
	"cmp"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testtoken"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const (
	notAllowed = "not-allowed"
	forbidden  = "forbidden"
	askAgain   = "not-authorized"
	knock      = "registration-required"
	full       = "service-unavailable"
	otherKey   = "not-acceptable"
	void       = "" // the restriction has no meaning at the entrance

	tokenSecret   = "0123456789abcdef0123456789abcdef"
	encryptedLink = `<e2ee xmlns="urn:atoll:e2ee" check="AAAAAAAAAAAAAAAAAAAAAA"/>`
	agenda        = "The agenda"
)

// results has one for each of the entrances:
//
//	WebSocket, BOSH, XMPP over TCP, iframe, ticket, breakout room, WHIP, WHEP, watch page, recording link
type results [len(entrances)]string

// restriction is a row of the table.
type restriction struct {
	name string
	want results
	// arrange holds a meeting, and applies the restriction if on is set. Without it every entrance must let the visitor in.
	arrange func(v *visit, on bool)
	flags   []string
	noLogin bool
	// apart gives each entrance its own meetings, because an attempt changes the result of the next.
	apart bool
}

var restrictions = []restriction{
	{
		name:    "login rule",
		want:    results{notAllowed, notAllowed, notAllowed, askAgain, notAllowed, notAllowed, in, "403", "403", "403"},
		arrange: outsiderIn("anns%20office%20private"),
	},
	{
		name: "tenant",
		want: results{notAllowed, notAllowed, notAllowed, askAgain, notAllowed, notAllowed, in, "403", "403", in},
		arrange: func(v *visit, on bool) {
			v.tenant = "a"
			v.meet()
			v.token = v.logIn("eve", "sub", either(on, "b", "a"))
		},
	},
	{
		name: "password",
		want: results{askAgain, askAgain, askAgain, askAgain, in, notAllowed, in, "401", in, in},
		arrange: func(v *visit, on bool) {
			v.meet().configure("roomsecret", "sesame")
			v.password = either(on, "barley", "sesame")
		},
	},
	{
		name:  "right password after ten wrong ones",
		apart: true,
		want:  results{wait, wait, wait, wait, in, notAllowed, in, "429", in, in},
		arrange: func(v *visit, on bool) {
			v.meet().configure("roomsecret", "sesame")
			v.password = "barley"
			guesses := either(on, 10, 9)
			if v.try(v) != in { // the entrance's own guess must count
				guesses--
			}
			for neighbour := v.dial(v.at, ""); guesses > 0; guesses-- {
				v.expect(neighbour.join("barley", "", ""), askAgain)
			}
			v.password = "sesame"
		},
	},
	{
		name:    "lobby",
		want:    results{knock, knock, knock, knock, in, notAllowed, in, "401", in, in},
		flags:   []string{"--lobby", "Exam!*"},
		arrange: guestInExam,
	},
	{
		name: "ban",
		want: results{forbidden, forbidden, forbidden, forbidden, forbidden, notAllowed, "401", "403", "403", "403"},
		arrange: func(v *visit, on bool) {
			if v.meet(); on {
				v.administer(v.host, v.eve, `affiliation="outcast"`)
			}
		},
	},
	{
		name: "removal and a lobby",
		want: results{knock, knock, knock, knock, forbidden, notAllowed, "401", "401", "401", "403"},
		arrange: func(v *visit, on bool) {
			if v.meet().configure("membersonly", "true"); on {
				v.administer(v.host, v.eve, `role="none"`)
			}
			v.password = v.eve.was("viewerKey")
		},
	},
	{
		name:    "demotion, removal and a password",
		want:    results{askAgain, askAgain, askAgain, askAgain, forbidden, notAllowed, "401", "401", "401", "403"},
		noLogin: true,
		arrange: func(v *visit, on bool) {
			v.password = "sesame"
			v.meet().configure("roomsecret", v.password)
			if v.administer(v.host, v.eve, `affiliation="none"`); on {
				v.administer(v.host, v.eve, `role="none"`)
				v.configure("roomsecret", "barley")
			}
		},
	},
	{
		name: "moderation",
		want: results{notAllowed, notAllowed, notAllowed, notAllowed, notAllowed, notAllowed, "401", "409", "409", finished},
		arrange: func(v *visit, on bool) {
			if v.meet().hangUp(v.eve); on {
				v.expect(v.host.set("metadata.localhost",
					`<room_metadata xmlns="http://jitsi.org/jitmeet">{"key":"permissions","data":{"groupChatRestricted":true}}</room_metadata>`), in)
				v.stopOutputs()
			}
			v.token, v.inside = "", func(c *caller) string { return c.say("<body>Hello</body>") }
			v.guest = v.arrive(v.w.b, "", "")
		},
	},
	{
		name:  "size",
		apart: true,
		want:  results{full, full, full, full, full, notAllowed, "503", in, in, in},
		flags: []string{"--max-room-size", "2"},
		arrange: func(v *visit, on bool) {
			if v.meet().hangUp(v.eve); on {
				v.arrive(v.w.a, "", "")
			}
		},
	},
	{
		name:  "region",
		want:  results{notAllowed, notAllowed, notAllowed, notAllowed, notAllowed, notAllowed, "307", "307", "307", "307"},
		flags: []string{"--regions", `{"rooms":{"name":"bound*","region":"eu"}}`},
		arrange: func(v *visit, on bool) {
			v.room = either(on, "bound", "") + v.room
			v.meet()
		},
	},
	{
		name: "encryption",
		want: results{otherKey, otherKey, otherKey, otherKey, otherKey, notAllowed, "401", "403", "403", nothing},
		arrange: func(v *visit, on bool) {
			v.payload = either(on, encryptedLink, "")
			v.meet().payload = ""
		},
	},
	{
		name:    "required recording, stopped",
		apart:   true,
		want:    results{notAllowed, notAllowed, void, notAllowed, notAllowed, nothing, in, in, in, in},
		flags:   []string{"--record", "Minutes (2026)*", "--record-required", "Audit (2026)*"},
		arrange: stopRecordingIn("audit%202026", "minutes%202026"),
	},
	{
		name:  "required recording, encrypted link",
		apart: true,
		want:  results{forbidden, forbidden, void, forbidden, void, void, void, void, void, void},
		flags: []string{"--record", "minutes*", "--record-required", "audit*"},
		arrange: func(v *visit, on bool) {
			v.room, v.token, v.payload = either(on, "audit", "minutes")+v.room, v.logIn("eve"), encryptedLink
		},
	},
	{
		name: "open rule while a bot stays",
		want: results{notAllowed, notAllowed, notAllowed, askAgain, notAllowed, notAllowed, "401", "409", "409", finished},
		arrange: func(v *visit, on bool) {
			v.meet().leaveToBot(on)
			v.token = ""
		},
	},
	{
		name: "next meeting while a bot stays",
		want: results{afresh, afresh, afresh, afresh, afresh, notAllowed, "401", "409", "409", nothing},
		arrange: func(v *visit, on bool) {
			v.meet().leaveToBot(on)
			v.newcomer, v.inside = v.arrive(v.w.b, v.logIn("ned"), ""), recognize
		},
	},
	{
		name:    "ended, and an old ticket returns",
		want:    results{afresh, afresh, afresh, afresh, afresh, notAllowed, "401", "409", "409", finished},
		noLogin: true,
		arrange: func(v *visit, on bool) {
			v.succeeds = true
			if v.meet().hangUp(v.eve); on {
				v.stopOutputs()
				v.expect(v.host.set(v.jid(), `<query xmlns="http://jabber.org/protocol/muc#owner"><destroy/></query>`), in)
			}
			time.Sleep(5 * time.Second)
			v.arrive(v.w.b, "", v.eve.ticket())
			v.inside = recognize
		},
	},
	{name: "lone host reloads", want: results{in, in, in, in, in, in, in, in, in, in}, arrange: reload},
	{name: "lone host reloads without login", want: results{in, in, in, in, in, in, in, in, in, in}, arrange: reload, noLogin: true},
}

// Each cell is tried in two meetings, one with the restriction and a control. Eve has moderated at one node, and so has a ticket,
// the keys and a link. She then tries the entrances at another.
func TestEntrancesAgainstRestrictions(t *testing.T) {
	tier.Sim(t)
	t.Parallel()
	login := staffLogin(t)
	for _, r := range restrictions {
		t.Run(r.name, func(t *testing.T) {
			flags := append([]string{"--recordings", t.TempDir()}, r.flags...)
			if !r.noLogin {
				flags = append(flags, "--login", login)
			}
			inXMPPCluster(t, r.check, flags...)
		})
	}
}

func staffLogin(t *testing.T) string {
	secretFile := testfile.Temp(t, "secret", tokenSecret)
	return fmt.Sprintf(`{"tokens": {"issuer": "app", "secret-file": %q},
		"rooms": [{"name": ["Ann's office (private)*"], "enter": "staff"}, {"enter": "everybody"}]}`, secretFile)
}

func (r restriction) check(t *testing.T, w *cluster) {
	var meetings sync.WaitGroup
	hold := func(on bool, from, to int) {
		v := &visit{w: w, at: w.c, room: fmt.Sprintf("-%d-%t", from, on), noLogin: r.noLogin}
		if r.apart {
			v.entrance, v.try = entrances[from].name, entrances[from].try
		}
		r.arrange(v, on)
		for i := from; i < to; i++ {
			if got, want := entrances[i].try(v), either(on, r.want[i], in); got != want {
				t.Errorf("%s%s: got %s, want %s", entrances[i].name, either(on, "", " (control)"), got, want)
			}
		}
	}
	for i, step := 0, either(r.apart, 1, len(entrances)); i < len(entrances); i += step {
		if r.want[i] != void {
			meetings.Go(func() { hold(true, i, i+step) })
			meetings.Go(func() { hold(false, i, i+step) })
		}
	}
	meetings.Wait()
}

func either[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}

func outsiderIn(room string) func(*visit, bool) {
	return func(v *visit, on bool) {
		v.idSuffix = v.room
		v.room = room + v.room
		v.meet()
		v.token = v.logIn("eve", "groups", either(on, "students", "staff"))
	}
}

func guestInExam(v *visit, on bool) {
	v.room = either(on, "exam", "lesson") + v.room
	v.meet().token = ""
}

func stopRecordingIn(required, optional string) func(*visit, bool) {
	return func(v *visit, on bool) {
		v.room = either(on, required, optional) + v.room
		if v.meet(); on {
			v.expect(v.host.record("stop"), notAllowed)
		}
		if v.entrance != "breakout room" {
			v.inside = func(c *caller) string { return c.record("stop") }
		}
	}
}

// visit is a meeting, and what its visitor brings to an entrance.
type visit struct {
	w            *cluster
	entrance     string // "" if all are tried
	try          func(*visit) string
	tenant, room string // as in a link
	noLogin      bool
	succeeds     bool // without login, the host moderates only once eve has left
	clients      int

	eve, host *caller
	guest     *caller // if set, its ticket is tried instead of eve's
	newcomer  *caller // if set, its link to the recording is tried instead of eve's

	at                       *server
	token, password, payload string
	// inside, if set, decides the result of an XMPP client that has got in.
	inside func(*caller) string

	idSuffix string // gives the visit users of its own, because a user's groups count in every room
}

func (v *visit) folder() string { return strings.TrimPrefix(v.tenant+"/", "/") }
func (v *visit) jid() string {
	return v.room + "@conference." + strings.TrimPrefix(v.tenant+".localhost", ".")
}

// expect checks a step on the way.
func (v *visit) expect(got, want string) {
	v.w.T.Helper()
	if got != want {
		v.w.T.Errorf("while arranging %s: got %s, want %s", v.room, got, want)
	}
}

// logIn returns a token for a member of staff. A claim and its value may follow.
func (v *visit) logIn(user string, claim ...string) string {
	if v.noLogin {
		return ""
	}
	claims := map[string]any{"iss": "app", "room": "*", "sub": cmp.Or(v.tenant, "localhost"), "user_id": user + v.idSuffix, "groups": "staff", "iat": time.Now().Unix()}
	if claim != nil {
		claims[claim[0]] = claim[1]
	}
	return testtoken.SignTyped(v.w.T, testtoken.HS256(tokenSecret), claims)
}

func (v *visit) arrive(at *server, token, ticket string) *caller {
	v.w.T.Helper()
	c := v.dial(at, token)
	v.expect(c.join("", ticket, v.payload), in)
	time.Sleep(time.Second)
	return c
}

// meet has eve open the meeting with a second owner, and start what the entrance leads to. A restriction may refuse that.
func (v *visit) meet() *visit {
	v.eve, v.host = v.arrive(v.w.b, v.logIn("eve"), ""), v.arrive(v.w.a, v.logIn("ann"), "")
	if v.noLogin && !v.succeeds {
		v.administer(v.eve, v.host, `affiliation="owner"`)
	}
	v.expect(v.eve.say("<subject>"+agenda+"</subject>"), in)
	v.eve.broadcast("start")
	if v.entrance == "" || v.entrance == "recording link" {
		v.eve.record("start")
	}
	if v.entrance == "" || v.entrance == "breakout room" {
		v.eve.set("breakout.localhost", `<breakout_rooms type="features/breakout-rooms/add" subject="One"/>`)
	}
	time.Sleep(2 * time.Second)
	v.token = v.logIn("eve")
	return v
}

func (v *visit) configure(field, value string) {
	v.expect(v.host.set(v.jid(), `<query xmlns="http://jabber.org/protocol/muc#owner"><x xmlns="jabber:x:data" type="submit">`+
		`<field var="muc#roomconfig_`+field+`"><value>`+value+`</value></field></x></query>`), in)
	time.Sleep(time.Second)
}

func (v *visit) administer(by, target *caller, change string) {
	v.w.T.Helper()
	v.expect(by.set(v.jid(), `<query xmlns="http://jabber.org/protocol/muc#admin"><item nick="`+target.nick+`" `+change+`/></query>`), in)
	time.Sleep(time.Second)
}

func (v *visit) hangUp(c *caller) {
	c.hangUp()
	time.Sleep(2 * time.Second)
}

// stopOutputs stops the broadcast and the recording, and replaces the keys.
func (v *visit) stopOutputs() {
	for _, action := range []string{"stop", "replace-stream-key", "replace-viewer-key"} {
		v.expect(v.host.broadcast(action), in)
	}
	v.expect(v.host.record("stop"), in)
	time.Sleep(time.Second)
}

// leaveToBot has a bot join and eve leave, and then the host too if the meeting is over.
func (v *visit) leaveToBot(over bool) {
	v.expect(v.dialTCP("").join("", "", ""), in)
	if v.hangUp(v.eve); over {
		v.hangUp(v.host)
	}
	time.Sleep(5 * time.Second)
}

func reload(v *visit, on bool) {
	v.succeeds = true
	if v.meet().hangUp(v.host); on {
		v.hangUp(v.eve)
		v.newcomer = v.arrive(v.w.b, v.token, v.eve.ticket())
		time.Sleep(2 * time.Second)
	}
	v.inside = recognize
}

// recognize tells the meeting that eve opened by its subject, its broadcast or its breakout room.
func recognize(c *caller) string {
	return either(c.latest(`(`+agenda+`|recorder-broadcast|@breakout\.)`) != "", in, afresh)
}
