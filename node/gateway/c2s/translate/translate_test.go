package translate

import (
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func TestNickFor(t *testing.T) {
	for name, want := range map[string]string{
		" Ann Müller ":                 "Ann Müller",
		"two\nlines":                   "two lines",
		"a/b@c":                        "a/b@c",
		"\u202e":                       "",
		"a" + strings.Repeat("ü", 100): "a" + strings.Repeat("ü", 49),
	} {
		if got := nickFor(name); got != want {
			t.Errorf("nickFor(%q) = %q, want %q", name, got, want)
		}
	}
}

// FuzzGateway takes one stanza per line: the node's if the line begins with "!", and otherwise the client's.
func FuzzGateway(f *testing.F) {
	const join = `<presence to='r@conference.x/bot'><x xmlns='` + nsMUC + `'/></presence>` + "\n"
	const x = `<x xmlns='` + nsUser + `'><item role='participant'/></x>`
	f.Add(join + `!<presence from='r@conference.x/bbbbbbbb'>` + x + `<nick xmlns='` + nsNick + `'>bot</nick></presence>
!<presence id='join-1' from='r@conference.x/aaaaaaaa'>` + x + `</presence>
<message to='r@conference.x/bot (bbbbbbbb)'><body>a</body></message>
!<message from='r@conference.x/bbbbbbbb'><body>b</body></message>
<presence type='unavailable'/>`)
	f.Add(join + `!<presence type='error' id='join-1' from='r@conference.x/aaaaaaaa'><error><lobbyroom>r@lobby.x</lobbyroom></error></presence>
!<presence from='r@lobby.x/aaaaaaaa'/>
!<message from='r@conference.x'><x xmlns='` + nsUser + `'><invite/><password>p</password></x></message>`)
	f.Fuzz(func(t *testing.T, lines string) {
		g := New(Config{Domain: "x", JID: "aaaaaaaa-1@x/1", Endpoint: "aaaaaaaa", Bound: "bot@x/desk"})
		for line := range strings.Lines(lines) {
			text, fromRoom := strings.CutPrefix(line, "!")
			st, err := stanza.Parse([]byte(text), stanza.Limits{})
			if err != nil {
				continue
			}
			translate := g.FromClient
			if fromRoom {
				translate = g.FromRoom
			}
			out := translate(st)
			for _, xml := range out.ToClient {
				if el, err := stanza.Parse(xml, stanza.Limits{Bytes: 1 << 24, Namespaces: 1 << 14}); err != nil || el.Attr("to") != g.cfg.Bound {
					t.Fatalf("the client gets %s: %v", xml, err)
				}
			}
			for _, el := range out.ToRooms {
				if el.Attr("from") != g.cfg.JID {
					t.Fatalf("a room gets %s", el.Bytes())
				}
			}
		}
	})
}

func TestRoomIsSpelledAsInThePage(t *testing.T) {
	g := New(Config{Domain: "x"})
	for local, want := range map[string]string{"X(1)": "x(1)", "x%281%29": "x(1)", `Q\26A\201`: "q%26a%201", `Ann\27s`: "anns", "Büro": "b%c3%bcro"} {
		if found, _, _, err := g.findRoom(local + "@conference.x/bot"); err != nil || found.JID.Localpart() != want {
			t.Errorf("%s is the room %s, %v; want %s", local, found.JID, err, want)
		}
	}
}
