package discovery

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
)

// scene is what surrounds the machine of a test.
type scene struct {
	now          time.Time
	nodes        []member.Member
	sees         string       // each of them
	open         bool         // they reach the node there
	domain, here []netip.Addr // what the domain has in DNS, and at which of these addresses the node answers

	asked []netip.Addr
	tried int // how often another node was to reach this one
}

func (s *scene) peers() []member.Member { return slices.Clone(s.nodes) }

func (s *scene) usedByPeer(ip netip.Addr) bool {
	return slices.ContainsFunc(s.nodes, func(m member.Member) bool { return m.Addr == netip.AddrPortFrom(ip, 7946) })
}

func (s *scene) seenBy(context.Context, member.Member) netip.Addr {
	ip, _ := netip.ParseAddr(s.sees)
	return ip
}

func (s *scene) ReachedBy(context.Context, member.Member, netip.Addr) bool {
	s.tried++
	return s.open
}

func (s *scene) domainAddresses(context.Context) []netip.Addr { return slices.Clone(s.domain) }

func (s *scene) AnswersAt(_ context.Context, told []netip.Addr) []netip.Addr {
	s.asked = append(s.asked, told...)
	return slices.DeleteFunc(slices.Clone(told), func(ip netip.Addr) bool { return !slices.Contains(s.here, ip) })
}

// finds has a search find some addresses for a machine that has others.
func (s *scene) finds(t *testing.T, what string, by *publicSearch, mine, before, want string) {
	t.Helper()
	if got := by.find(t.Context(), s.now, parseAll(mine), parseAll(before), s); !slices.Equal(got, parseAll(want)) {
		t.Errorf("%s: it is at %v, want %q", what, got, want)
	}
}

// TestTheDomainsAddressIsTheFirstNodes until there was another: then it may be the other's, or that of a balancer.
func TestTheDomainsAddressIsTheFirstNodes(t *testing.T) {
	t.Parallel()
	var by publicSearch
	s := scene{domain: parseAll("198.51.100.7")}
	s.finds(t, "the first", &by, "10.0.0.5", "", "198.51.100.7")
	s.domain = parseAll("198.51.100.8")
	s.finds(t, "its router has another", &by, "10.0.0.5", "198.51.100.7", "198.51.100.8")
	s.nodes, s.domain = []member.Member{{State: member.Dead}}, parseAll("198.51.100.9")
	s.finds(t, "the others are dead", &by, "10.0.0.5", "198.51.100.8", "198.51.100.8")
	s.nodes = nil
	s.finds(t, "they are forgotten", &by, "10.0.0.5", "198.51.100.8", "198.51.100.8")
	s.finds(t, "it starts again", &publicSearch{hadPeers: true}, "10.0.0.5", "", "")
	s.here = s.domain
	s.finds(t, "it answers there", &publicSearch{hadPeers: true}, "10.0.0.5", "", "198.51.100.9")
}

// TestARouterThatLetsNobodyInIsNoAddress: gossip that moved there would lead nowhere. Somebody may open the ports later.
func TestARouterThatLetsNobodyInIsNoAddress(t *testing.T) {
	t.Parallel()
	var by publicSearch
	s := scene{now: time.Now(), nodes: []member.Member{{Addr: netip.MustParseAddrPort("198.51.100.1:7946")}}, sees: "198.51.100.7"}
	for range 10 {
		s.finds(t, "closed", &by, "10.0.0.5", "", "")
		s.now = s.now.Add(maxSearchInterval)
	}
	if s.tried != 1 {
		t.Errorf("it was tried %d times within minutes", s.tried)
	}
	s.open = true
	for range 10 {
		s.finds(t, "open", &by, "10.0.0.5", "", "198.51.100.7")
		s.now = s.now.Add(maxSearchInterval)
	}
	if s.tried != 2 {
		t.Errorf("it was tried %d times after it was found", s.tried-1)
	}
	s.nodes = append(s.nodes, member.Member{Addr: netip.MustParseAddrPort("198.51.100.7:7946")})
	s.finds(t, "another node is there", &publicSearch{}, "10.0.0.5", "", "")
}

// TestStrangersAreAskedOnce: what the domain has in DNS may be anybody's.
func TestStrangersAreAskedOnce(t *testing.T) {
	t.Parallel()
	by := publicSearch{hadPeers: true}
	s := scene{now: time.Now(), domain: parseAll("198.51.100.7 ::ffff:198.51.100.8")}
	asks := func(what, mine, want string) {
		t.Helper()
		s.asked = nil
		for range 10 {
			s.finds(t, what, &by, mine, "", "")
			s.now = s.now.Add(maxSearchInterval)
		}
		if !slices.Equal(s.asked, parseAll(want)) {
			t.Errorf("%s: %v are asked, want %q", what, s.asked, want)
		}
	}
	asks("a hosted site", "10.0.0.5", "198.51.100.7 198.51.100.8")
	s.domain = append(s.domain, parseAll("198.51.100.9")...)
	asks("one more", "10.0.0.5", "198.51.100.9")
	asks("the machine has another address", "10.0.0.6", "198.51.100.7 198.51.100.8 198.51.100.9")
	asks("a good one of its own", "192.0.2.7 fd00::7", "")
	s.asked = nil
	for i := range 200 { // a site that is elsewhere for every question
		s.domain = []netip.Addr{netip.AddrFrom4([4]byte{198, 51, 100, byte(i)})}
		s.finds(t, "a site with many addresses", &by, "10.0.0.7", "", "")
	}
	if len(s.asked) != maxProbedRecords {
		t.Errorf("%d addresses are asked, want %d", len(s.asked), maxProbedRecords)
	}
	s.domain = parseAll("198.51.100.7 198.51.100.8")
	s.here = parseAll("198.51.100.8")
	for range 3 {
		s.finds(t, "it is at one of them", &by, "10.0.0.8", "", "198.51.100.8")
	}
}

// TestOnlyPublicAddressesAreAsked: whatever stands in a domain's record.
func TestOnlyPublicAddressesAreAsked(t *testing.T) {
	t.Parallel()
	told := parseAll("169.254.7.7 ::ffff:198.51.100.7 10.0.0.5 127.0.0.1 100.64.0.7 fd00::7 fe80::7 0.0.0.0 198.51.100.7 2001:db8::7")
	if got := unprobed(told, nil); !slices.Equal(got, parseAll("198.51.100.7 2001:db8::7")) {
		t.Errorf("asked are %v", got)
	}
	var many []netip.Addr
	for i := range 100 {
		many = append(many, netip.AddrFrom4([4]byte{198, 51, 100, byte(i)}))
	}
	if got := unprobed(many, nil); len(got) != maxProbedRecords {
		t.Errorf("%d are asked, want %d", len(got), maxProbedRecords)
	}
}

func parseAll(text string) (all []netip.Addr) {
	for _, one := range strings.Fields(text) {
		all = append(all, netip.MustParseAddr(one))
	}
	return all
}
