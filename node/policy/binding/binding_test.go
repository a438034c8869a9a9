package binding

import (
	"slices"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

func rule(pattern string, regions ...string) Rules {
	return Rules{{Pattern: pattern, Regions: regions}}
}

func TestSpellings(t *testing.T) {
	policy := NewRegistry("self", "us", slices.Concat(
		rule(Pattern("", "Board-*"), "eu"), rule(Pattern("", "Büro 1"), "eu"), rule(Pattern("", "R&D"), "eu"), rule(Pattern("Acme.com", "*"), "eu"),
	)).Policy()
	for address, bound := range map[string]bool{
		"board-1@conference.x": true, "BOARD-1@MUC.X": true, "%62oard%2D1@conference.x": true, "%2542oard-1@conference.x": true,
		"ｂｏａｒｄ-1@conference.x": true, "%20board-1@conference.x": true, "board-%zz@conference.x": true, "[]board-1@conference.x": true,
		"b%c3%bcro%201@conference.x": true, "bÜro%201@conference.x": true, "bu%cc%88ro%201@conference.x": true,
		"rd@conference.x": true, "r%26d@conference.x": true,
		"a@conference.acme_com.x": true, "a@muc.ACME_com.x": true, "[acme.com]a@conference.x": true, "a@conference.%61cme%2Ecom.x": true,
		"board@conference.x": false, "keyboard-1@conference.x": false, "board-1@conference.other.x": false, "acme_com@conference.x": false,
	} {
		room, ok, err := mapper.Mapper{Domain: "x"}.Find(address)
		if !ok || err != nil {
			t.Fatalf("%s is no room: %v", address, err)
		}
		if got := policy.Area(room.JID.String()).Bound(); got != bound {
			t.Errorf("%s: bound = %t", address, got)
		}
	}
	for _, link := range [][2]string{{"", "bo'ard-1"}, {"", "@board-1"}, {"", "[board]-1"}, {"ACME.com", "a"}} {
		if !policy.Area(Room(link[0], link[1])).Bound() {
			t.Errorf("the link %q is not bound", link)
		}
	}
}

func TestRulesOfAllNodesCount(t *testing.T) {
	own, theirs := rule("a", "ch", "eu"), slices.Concat(rule("a", "eu", "us"), rule("*", "us"))
	r := NewRegistry("ch", "ch", own)
	r.SetPeers(map[identity.Name]Peer{"eu": {"eu", own.Digest(), true}, "us": {"us", theirs.Digest(), true}, "left": {Region: "eu"}})
	expect := func(when, room string, want ...identity.Name) {
		t.Helper()
		if got := r.Policy().Area(room).Filter([]identity.Name{"ch", "eu", "us", "left", "old"}); !slices.Equal(got, want) {
			t.Errorf("%s: room %s may be at %v, want %v", when, room, got, want)
		}
	}
	expect("own rules", "a", "ch", "eu")
	expect("own rules", "b", "ch", "eu", "us", "left", "old")
	r.Learn("us", wire.Bindings{Rules: theirs, Own: theirs})
	expect("overlap", "a", "eu")
	expect("a peer's rule", "b", "us")
	r.Learn("us", wire.Bindings{Rules: rule("a", "us"), Own: rule("a", "us")})
	expect("contradiction", "a")
	r.Learn("us", wire.Bindings{Rules: nil, Own: nil})
	r.Configure(nil, nil)
	expect("one node keeps the rule", "a", "ch", "eu")
	r.SetPeers(nil)
	if r.Policy() != nil {
		t.Error("rules outlive their nodes")
	}
}

func TestAnnouncementHasBothLists(t *testing.T) {
	lists := []Rules{nil, rule("*", "eu", "us"), rule("ab", "ch"), slices.Concat(rule("ab", "eu"), rule("a*", "ch", "us"), rule("b", "us"))}
	for _, cluster := range lists {
		for _, own := range lists {
			current, peer := NewRegistry("current", "eu", nil), NewRegistry("peer", "eu", nil)
			current.Configure(cluster, own)
			peer.SetPeers(map[identity.Name]Peer{"current": {"eu", current.Digest(), true}})
			all := current.Announcement().Rules
			peer.Learn("current", wire.Bindings{Rules: all, Own: all})
			for _, room := range []string{"a", "ab", "b", "c"} {
				if got, want := peer.Policy().Area(room), current.Policy().Area(room); !got.Equal(want) {
					t.Errorf("%v and %v bind %s to %v, want %v", cluster, own, room, got.Regions, want.Regions)
				}
			}
		}
	}
}
