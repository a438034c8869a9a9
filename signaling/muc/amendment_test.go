package muc

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
)

const (
	correction = `<body>new</body><replace xmlns="urn:xmpp:message-correct:0" id="m"/>`
	editChat   = `<json-message xmlns="http://jitsi.org/jitmeet">{"type":"editChat","messageId":"m","message":"new"}</json-message>`
	retract    = `<retract xmlns="urn:xmpp:message-retract:1" id="m"/><body>fallback</body>`
	moderate   = `<apply-to xmlns="urn:xmpp:fasten:0" id="m"><moderated xmlns="urn:xmpp:message-moderate:1" by="somebody"/></apply-to>`
	reaction   = `<reactions xmlns="urn:xmpp:reactions:0" id="m"><reaction xmlns="urn:xmpp:reactions:0">👍</reaction></reactions>`
)

func withDomain(c *Config) { c.Domain = "meet.test" }

// newHostedFixture has all modules, alice as the moderator, bob and carol.
func newHostedFixture(t *testing.T) *fixture {
	f := newFixture(t, withDomain)
	f.join(alice, bob, carol)
	return f
}

func (f *fixture) say(from, id, children string) {
	f.t.Helper()
	f.send(from, `<message to="%s" type="groupchat" id="%s">%s</message>`, roomJID, id, children)
}

// wantHistory checks the history that a joiner gets, as "id=body".
func (f *fixture) wantHistory(want ...string) {
	f.t.Helper()
	var got []string
	for _, e := range f.room.Handle(f.now, mallory, f.parse(mallory, fmt.Sprintf(`<presence to="%s/dddddddd"><x xmlns="%s"/></presence>`, roomJID, nsMUC))) {
		if d, ok := e.(Deliver); ok {
			if st := f.check(d); st.Child(nsDelay, "delay") != nil {
				got = append(got, st.Attr("id")+"="+childText(st, nsClient, "body"))
			}
		}
	}
	if !slices.Equal(got, want) {
		f.t.Errorf("history %q, want %q", got, want)
	}
}

// refusal returns the condition of the error that a JID received last, "" for none.
func (f *fixture) refusal(jid string) string {
	if st := f.last[jid]; st != nil && st.Attr("type") == "error" {
		return st.Child(nsClient, "error").Children[0].Local
	}
	return ""
}

func TestAmendments(t *testing.T) {
	unchanged, edited, removed := []string{"m=old", "n=next"}, []string{"m=new", "n=next"}, []string{"n=next"}
	for _, c := range []struct {
		name, from, children, refusal string
		history                       []string
	}{
		{"correction by the author", bob, correction, "", edited},
		{"editChat by the author", bob, editChat, "", edited},
		{"both by the author", bob, correction + editChat, "", edited},
		{"correction by a moderator", alice, correction, "forbidden", unchanged},
		{"editChat by somebody else", carol, editChat, "forbidden", unchanged},
		{"retraction by the author", bob, retract, "", removed},
		{"retraction by a moderator", alice, retract, "forbidden", unchanged},
		{"moderation by a moderator", alice, moderate, "", removed},
		{"moderation by the author", bob, moderate, "forbidden", unchanged},
		{"edit of a forgotten message", carol, strings.Replace(correction, `"m"`, `"x"`, 1), "", unchanged},
		{"no id", bob, strings.Replace(retract, `id="m"`, "", 1), "not-acceptable", unchanged},
		{"correction without a body", bob, strings.TrimPrefix(correction, "<body>new</body>"), "not-acceptable", unchanged},
		{"editChat with a key in another case", carol, strings.Replace(editChat, "}", `,"Type":"other"}`, 1), "forbidden", unchanged},
		{"three at once", bob, correction + editChat + editChat, "not-acceptable", unchanged},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newHostedFixture(t)
			f.say(bob, "m", "<body>old</body>")
			f.say(carol, "n", "<body>next</body>")
			f.say(c.from, "a", c.children)
			if got := f.refusal(c.from); got != c.refusal {
				t.Errorf("refused with %q, want %q", got, c.refusal)
			}
			if passed := c.refusal == ""; (len(f.inbox) == 3) != passed || (count[Groupchat](f.other) == 1) != passed {
				t.Errorf("delivered %v, effects %v", f.inbox, f.other)
			}
			f.wantHistory(c.history...)
		})
	}
}

func TestBorrowedIDDoesNotAmendTheOriginal(t *testing.T) {
	for children, want := range map[string][]string{correction: {"m=new", "m=old"}, retract: {"m=old"}} {
		f := newHostedFixture(t)
		f.say(carol, "m", "<body>copy</body>")
		f.say(bob, "m", "<body>old</body>")
		f.say(carol, "a", children)
		f.wantHistory(want...)
	}
}

func TestModerationComesFromTheRoom(t *testing.T) {
	f := newHostedFixture(t)
	f.say(alice, "a", moderate+"<body>smuggled</body>")
	f.want(bob, "message room groupchat #a apply-to")
	applied := f.last[bob].Child(nsFasten, "apply-to")
	if applied.Attr("id") != "m" || applied.Child(nsModerate, "moderated").Attr("by") != roomJID+"/aaaaaaaa" {
		t.Errorf("got %s", applied.Bytes())
	}
}

func TestAmendmentsFromAnotherNode(t *testing.T) {
	for _, c := range []struct {
		name, from, children string
		heard, history       []string
	}{
		{"edit", bob, correction, []string{"message bbbbbbbb groupchat #a body=new replace"}, []string{"m=new"}},
		{"moderation", alice, moderate, []string{"message room groupchat #a apply-to"}, nil},
		{"moderation by a participant", bob, moderate, nil, []string{"m=old"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t, withDomain)
			f.appear(alice, "")
			f.appear(bob, "")
			f.join(carol)
			f.setState(room.FieldAffiliation.Key+bareJID(alice), affOwner)
			f.take(f.room.DeliverGroupchat(f.now, room.Utterance{From: "bbbbbbbb", ID: "m", Inner: []byte("<body>old</body>")}))
			f.clear()
			f.take(f.room.DeliverGroupchat(f.now, room.Utterance{From: room.EndpointID(nickOf(c.from)), ID: "a", Inner: []byte(c.children)}))
			f.want(carol, c.heard...)
			f.wantHistory(c.history...)
		})
	}
}

func TestMessagesWithoutAnIDGetDistinctOnes(t *testing.T) {
	f := newHostedFixture(t)
	var history []string
	for range 2 {
		f.say(bob, "", "<body>hi</body>")
		id := f.last[carol].Attr("id")
		if id == "" || slices.Contains(history, id+"=hi") || f.last[bob].Attr("id") != id || first[Groupchat](f.other).Utterance.ID != id {
			t.Errorf("id %q after %q, effects %v", id, history, f.other)
		}
		history = append(history, id+"=hi")
	}
	f.wantHistory(history...)
}

func TestReactionsDisplaceOnlyReactionsFromTheHistory(t *testing.T) {
	f := newHostedFixture(t)
	f.say(bob, "dropped", "<body>hi</body>")
	f.say(carol, "before the first message", reaction)
	var want []string
	for i := range 20 {
		f.say(bob, fmt.Sprint("m", i), "<body>hi</body>")
		want = append(want, fmt.Sprint("m", i, "=hi"))
	}
	f.say(carol, "displaced", reaction)
	for i := range 44 {
		f.say(carol, fmt.Sprint("r", i), reaction)
		want = append(want, fmt.Sprint("r", i, "="))
	}
	f.wantHistory(want...)
}

func TestLargeReactionIsNotKept(t *testing.T) {
	f := newHostedFixture(t)
	f.say(bob, "m", "<body>hi</body>")
	f.say(carol, "large", strings.Replace(reaction, "👍", strings.Repeat("x", 1024), 1))
	f.say(carol, "small", reaction)
	f.wantHistory("m=hi", "small=")
}

func TestRestrictedChat(t *testing.T) {
	const group, private, body = "groupChatRestricted", "privateChatRestricted", "<body>hi</body>"
	for _, c := range []struct{ name, restriction, from, to, children, refusal string }{
		{"participant to all", group, bob, "", body, "not-allowed"},
		{"nested body", group, bob, "", `<x xmlns="urn:x"><body xmlns="urn:x">hi</body></x>`, "not-allowed"},
		{"edit", group, bob, "", editChat, "not-allowed"},
		{"edit with a retraction", group, bob, "", editChat + retract, "not-allowed"},
		{"retraction", group, bob, "", retract, ""},
		{"reaction", group, bob, "", reaction, ""},
		{"moderator to all", group, alice, "", body, ""},
		{"private while the group is restricted", group, bob, carol, body, ""},
		{"private to a participant", private, bob, carol, body, "not-allowed"},
		{"private to a moderator", private, bob, alice, body, ""},
		{"private from a moderator", private, alice, carol, body, ""},
		{"private without a body", private, bob, carol, `<typing xmlns="urn:x"/>`, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newHostedFixture(t)
			f.send(alice, `<message to="metadata.meet.test"><room_metadata xmlns="%s">{"key":"permissions","data":{%q:true}}</room_metadata></message>`, nsJitmeet, c.restriction)
			recipient := carol
			if c.to == "" {
				f.say(c.from, "a", c.children)
			} else {
				recipient = c.to
				f.send(c.from, `<message to="%s/%s" type="chat">%s</message>`, roomJID, nickOf(c.to), c.children)
			}
			if got := f.refusal(c.from); got != c.refusal || (len(f.inbox[recipient]) == 1) != (c.refusal == "") {
				t.Errorf("refused with %q, want %q; delivered %v", got, c.refusal, f.inbox)
			}
		})
	}
}
