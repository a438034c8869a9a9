package muc

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const teacherName = `<nick xmlns="http://jabber.org/protocol/nick">Ann</nick>`

// pages returns the whole history as an occupant gets it, and the size of the largest answer.
func (f *fixture) pages(jid string) (all []module.ChatMessage, largest int) {
	f.t.Helper()
	var page struct {
		Messages []module.ChatMessage
		Before   string
	}
	for more := true; more; more = page.Before != "" {
		f.send(jid, `<iq to="%s" type="get" id="h"><history xmlns="urn:atoll:chat" before="%s"/></iq>`, roomJID, page.Before)
		page.Messages = nil
		if err := json.Unmarshal([]byte(childText(f.last[jid], nsJitmeet, "json-message")), &page); err != nil {
			f.t.Fatalf("%s: %v", f.last[jid].Bytes(), err)
		}
		all, largest = append(page.Messages, all...), max(largest, len(f.last[jid].Bytes()))
	}
	return all, largest
}

func TestLongHistoryIsBounded(t *testing.T) {
	for _, c := range []struct{ sent, length, kept, joined int }{{26, 10, 26, 20}, {510, 10, 500, 20}, {60, 10_000, 51, 12}} {
		f := newHostedFixture(t)
		var ids []string
		for i := range c.sent { // all in one millisecond
			ids = append(ids, fmt.Sprint(i))
			f.say(bob, ids[i], "<body>"+strings.Repeat("x", c.length)+"</body>")
		}
		f.enter(mallory, nickOf(mallory), "", "")
		if n := len(slices.DeleteFunc(f.inbox[mallory], func(line string) bool { return !strings.Contains(line, "body=") })); n != c.joined {
			t.Errorf("%+v: the join has %d messages", c, n)
		}
		all, largest := f.pages(mallory)
		if !slices.EqualFunc(all, ids[c.sent-c.kept:], func(m module.ChatMessage, id string) bool { return m.ID == id }) || largest > 48<<10 {
			t.Errorf("%+v: %d messages, in pages of up to %d bytes", c, len(all), largest)
		}
	}
}

func TestPagesAreForOccupantsAndShowAmendments(t *testing.T) {
	f := newHostedFixture(t)
	f.say(bob, "m", "<body>old</body>")
	f.say(bob, "e", correction)
	f.say(carol, "m", "<body>removed</body>")
	f.say(carol, "r", retract)
	f.say(carol, "like", reaction)
	f.say(carol, "sealed", `<body>encrypted</body><encrypted xmlns="urn:atoll:e2ee">AAAA</encrypted>`)
	f.send(bob, `<message to="%s/cccccccc" type="chat" id="p"><body>private</body></message>`, roomJID)
	if all, _ := f.pages(alice); len(all) != 1 || all[0].Text != "new" || all[0].Person != "bbbbbbbb" {
		t.Errorf("history %+v", all)
	}
	for jid, want := range map[string]string{mallory: "not-acceptable", bob: "bad-request"} {
		if f.send(jid, `<iq to="%s" type="get" id="h"><history xmlns="urn:atoll:chat" before="x"/></iq>`, roomJID); f.refusal(jid) != want {
			t.Errorf("%s gets %s", jid, f.last[jid].Bytes())
		}
	}
}

func TestMarksOutlastTheSenderAndCannotBeForged(t *testing.T) {
	withLogins := func(c *Config) {
		c.Rights = func(jid string) (Rights, bool) {
			rights := Rights{Open: true, Enter: true, Host: jid == alice, Follower: true}
			if jid == alice || jid == bob { // an identity that is too large to pass on still counts
				rights.Identity = stanza.New(nsClient, "identity").WithText(strings.Repeat("x", 5000))
			}
			return rights, true
		}
	}
	forged := string(module.Mark{Person: "aaaaaaaa", Moderator: true, LoggedIn: true}.Element().Bytes())
	f := newFixture(t, withLogins)
	for _, jid := range []string{alice, bob, carol} {
		f.enter(jid, nickOf(jid), "", teacherName+forged)
		if f.say(jid, "m", forged+"<body>hi</body>"); f.last[alice].Child("*", "identity") != nil {
			t.Errorf("delivered %s", f.last[alice].Bytes())
		}
	}
	f.take(f.room.Appear(f.now, Remote{Nick: "eeeeeeee", JID: "eeeeeeee@meet.test/r", Joined: f.stamp(), Presence: []byte(teacherName)}))
	f.take(f.room.DeliverGroupchat(f.now, room.Utterance{From: "eeeeeeee", ID: "m", Inner: []byte(forged + "<body>hi</body>")}))

	g := newFixture(t) // a node that has never seen the senders
	g.join(mallory)
	g.pages(mallory)
	g.take(g.room.MergeHistory(g.now, f.room.History()))
	if !strings.Contains(childText(g.last[mallory], nsJitmeet, "json-message"), "chat_history") {
		t.Errorf("who has asked too early is not told: %q", g.inbox[mallory])
	}
	var got []module.Mark
	all, _ := g.pages(mallory)
	for i, m := range all {
		got = append(got, m.Mark)
		if joined := module.MarkOf(g.check(g.room.history.message(g.room.roster.local[0], g.room.History()[i]))); m.Name != "Ann" || joined != m.Mark {
			t.Errorf("%+v has the mark %+v in a join", m, joined)
		}
	}
	want := []module.Mark{{Person: "aaaaaaaa", Moderator: true, LoggedIn: true}, {Person: "bbbbbbbb", LoggedIn: true}, {Person: "cccccccc"}, {Person: "eeeeeeee"}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("marks (-want +got):\n%s", diff)
	}
}
