package placement

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/country"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

type fixedCluster []member.Member

func (c fixedCluster) Alive() []member.Member { return slices.Clone(c) }

func (fixedCluster) Policy() *binding.Policy { return nil }

type nowhere struct{}

func (nowhere) Lookup(netip.Addr) (country.Place, netip.Prefix) {
	return country.Place{}, netip.MustParsePrefix("0.0.0.0/0")
}

func TestMembersAreCached(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(Config{Cluster: fixedCluster{}})
		first := s.snapshot()
		time.Sleep(snapshotTTL)
		if s.snapshot() != first {
			t.Error("the members were listed again at once")
		}
		time.Sleep(time.Nanosecond)
		if s.snapshot() == first {
			t.Error("the members were not listed again")
		}
	})
}

func TestKeyOfARoom(t *testing.T) {
	s := New(Config{RoomKeys: identity.FixedKeys([]byte("one"))})
	want := s.key(binding.Room("Acme.org", "Café Bar"))
	for room, same := range map[string]bool{
		"[acme_org]caf%c3%a9%20bar@conference.example.org":        true,
		"[acme_org]caf%c3%a9%20bar@0123abcd.breakout.example.org": true,
		"[other]caf%c3%a9%20bar":                                  false,
		"caf%c3%a9%20bar":                                         false,
	} {
		if (s.key(room) == want) != same {
			t.Errorf("%s is the same room: %v", room, !same)
		}
	}
	if New(Config{RoomKeys: identity.FixedKeys([]byte("two"))}).key("a") == s.key("a") {
		t.Error("the key does not depend on the secret")
	}
}

func TestInternalNodeServesOtherClients(t *testing.T) {
	public := place.Node{IPv4: []netip.Addr{netip.MustParseAddr("192.0.2.1")}}
	private := place.Node{IPv4: []netip.Addr{netip.MustParseAddr("10.0.0.1")}}
	for i, a := range []place.Node{public, private} {
		for j, b := range []place.Node{public, private} {
			if servesSameClients(a, b) != (i == j) {
				t.Errorf("wrong for %v and %v", a.IPv4, b.IPv4)
			}
		}
	}
}

func TestOtherRegionsAreOffered(t *testing.T) {
	members := make(fixedCluster, 28)
	for i := range members {
		members[i].Name = identity.Name(fmt.Sprintf("node%06d", i))
		if i >= 20 { // two in each region, ranked last
			members[i].Region = fmt.Sprint("r", i/2)
			members[i].Load = 90
		}
	}
	s := New(Config{GeoIP: nowhere{}, Cluster: members, Site: func(member.Member) address.Site { return address.Site{} }})
	client := netip.MustParseAddr("192.0.2.1")
	got := s.Nearest("", client, "https").Remote
	if len(got) != 2 || got[0].Region == "" || got[1].Region == "" || got[0].Region == got[1].Region {
		t.Errorf("got %v", got)
	}
	got = s.offerToPage("", client, "https", func(n identity.Name) bool { return n < members[22].Name }).Remote
	if len(got) != 1 || got[0].Region != "r10" {
		t.Errorf("a bound room got %v", got)
	}
}

func BenchmarkAnswersAmong200(b *testing.B) {
	members := make(fixedCluster, 200)
	for i := range members {
		members[i].Name = identity.Name(fmt.Sprintf("node%06d", i))
	}
	s := New(Config{
		GeoIP: nowhere{}, Cluster: members,
		Site: func(m member.Member) address.Site { return address.Site{Node: string(m.Name), Domain: "example.org"} },
	})
	b.Run("Nearest", func(b *testing.B) {
		for b.Loop() {
			s.Nearest("", netip.MustParseAddr("192.0.2.1"), "https")
		}
	})
	b.Run("URLs", func(b *testing.B) {
		for b.Loop() {
			s.URLs()
		}
	})
}
