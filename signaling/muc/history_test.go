package muc

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// A joiner receives the history between its own presence and the subject, with each message's time and sender name, and
// no more than it asked for.
func TestHistory(t *testing.T) {
	f := newFixture(t)
	f.enter(alice, "aaaaaaaa", "", `<nick xmlns="http://jabber.org/protocol/nick">Alice &amp; Co</nick>`)
	for _, text := range []string{"one", "two", "three"} {
		f.send(alice, `<message to="`+roomJID+`" type="groupchat" id="%s"><body>%s</body></message>`, text, text)
		f.now = f.now.Add(time.Minute)
	}
	f.send(alice, `<message to="`+roomJID+`" type="groupchat"><typing xmlns="urn:x"/></message>`) // no body, so not stored
	for _, c := range []struct{ wish, want string }{
		{``, "one two three"},
		{`<history maxstanzas="2"/>`, "two three"},
		{`<history maxstanzas="0"/>`, ""},
		{`<history maxchars="0"/>`, ""},
		{`<history seconds="100"/>`, "three"},
		{`<history since="2026-08-01T12:01:00Z"/>`, "two three"},
	} {
		f.send(bob, `<presence to="`+roomJID+`/bbbbbbbb"><x xmlns="http://jabber.org/protocol/muc">%s</x></presence>`, c.wish)
		var got []string
		for _, line := range f.inbox[bob] {
			if strings.Contains(line, "groupchat") && !strings.Contains(line, "subject") {
				got = append(got, line)
			}
		}
		if n := len(strings.Fields(c.want)); len(got) != n || !strings.Contains(f.inbox[bob][len(f.inbox[bob])-1], "subject") {
			t.Errorf("%s: %q, want %s and then the subject", c.wish, f.inbox[bob], c.want)
		}
		for i, text := range strings.Fields(c.want) {
			if i < len(got) && !strings.Contains(got[i], text) {
				t.Errorf("%s: %q, want %s", c.wish, got[i], text)
			}
		}
		f.send(bob, `<presence type="unavailable" to="`+roomJID+`/bbbbbbbb"/>`)
	}
	past := f.room.History()
	d := f.check(f.room.history.message(f.room.roster.nicks["aaaaaaaa"], past[0]))
	if stamp := d.Child(nsDelay, "delay").Attr("stamp"); stamp != "2026-08-01T12:00:00.000Z" {
		t.Errorf("delay stamp %s", stamp)
	}
	if name := d.Child("http://jabber.org/protocol/nick", "nick"); name == nil || name.Text != "Alice & Co" {
		t.Errorf("nick element %+v", name)
	}
	if name := d.Child(nsName, "display-name"); name == nil || name.Text != "Alice & Co" || name.Attr("source") != "guest" { // Jitsi's clients read this one
		t.Errorf("display-name element %+v", name)
	}

	// Another node receives the history after bob has joined there.
	g := newFixture(t)
	g.join(bob)
	g.take(g.room.MergeHistory(g.now, past))
	if n := len(g.inbox[bob]); n < 3 {
		t.Errorf("an occupant who joined before the history arrived got %q", g.inbox[bob])
	}
	if again := g.room.MergeHistory(g.now, past); len(again) > 0 || !slices.EqualFunc(g.room.History(), past, sameMessage) {
		t.Errorf("the same history twice: %d effects, %d entries", len(again), len(g.room.History()))
	}
}

// The sender's name comes from its presence, whatever the message claims. Without one there is no name.
func TestHistoryNames(t *testing.T) {
	for name, c := range map[string]struct{ presence, want string }{
		"named":   {`<nick xmlns="http://jabber.org/protocol/nick">Alice</nick>`, "Alice"},
		"unnamed": {"", ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.enter(alice, "aaaaaaaa", "", c.presence)
			f.send(alice, `<message to="%s" type="groupchat"><body>hi</body><nick xmlns="http://jabber.org/protocol/nick">Bob</nick><x xmlns="urn:x"><nick xmlns="http://jabber.org/protocol/nick">Bob</nick></x></message>`, roomJID)
			d := f.check(f.room.history.message(f.room.roster.nicks["aaaaaaaa"], f.room.History()[0]))
			for space, local := range map[string]string{"http://jabber.org/protocol/nick": "nick", nsName: "display-name"} {
				got := ""
				if e := d.Child(space, local); e != nil {
					got = e.Text
				}
				if got != c.want {
					t.Errorf("%s says %q, want %q", local, got, c.want)
				}
			}
		})
	}
}
