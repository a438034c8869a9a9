package preview

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func network(i int) netip.Prefix {
	return netip.PrefixFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(i)}), 32)
}

func TestDeskSharesAndLimitsLookups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lookups, replies atomic.Int32
		d := NewService(nil, func(context.Context, Query) Answer {
			lookups.Add(1)
			time.Sleep(100 * time.Millisecond)
			return Answer{Count: 1}
		})
		ask := func(times int, from func(int) netip.Prefix, room func(int) string) {
			for i := range times {
				d.Ask(from(i), Query{Room: room(i)}, func(Answer) { replies.Add(1) })
			}
			time.Sleep(time.Minute)
		}
		ask(200, func(int) netip.Prefix { return network(1) }, func(int) string { return "a" })
		if l, r := lookups.Swap(0), replies.Swap(0); l != 1 || r != queriesBurst {
			t.Errorf("one address causes %d lookups and gets %d replies", l, r)
		}
		ask(200, network, strconv.Itoa)
		d.mu.Lock()
		defer d.mu.Unlock()
		if l := lookups.Load(); l != maxLookups || len(d.recent) != 0 {
			t.Errorf("%d lookups at once, of which %d are kept", l, len(d.recent))
		}
	})
}

func TestEmptyAnswersTakeOneTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, delay := range []time.Duration{0, time.Second} {
			d := NewService(nil, func(context.Context, Query) Answer {
				time.Sleep(delay)
				return Answer{}
			})
			start, done := time.Now(), make(chan time.Time)
			d.Ask(network(1), Query{}, func(Answer) { done <- time.Now() })
			if took := (<-done).Sub(start); took != Timeout {
				t.Errorf("a lookup of %v is answered after %v", delay, took)
			}
		}
	})
}

type fakeCluster struct {
	names, holders, down, asked []identity.Name
	policy                      *binding.Policy
	caller                      identity.Name // in the certificate of every request
}

func (c *fakeCluster) Policy() *binding.Policy { return c.policy }

func (c *fakeCluster) Alive() (all []member.Member) {
	for _, name := range c.names {
		all = append(all, member.Member{Name: name})
	}
	return all
}

func (c *fakeCluster) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	return testrpc.Peers(c.respond).Do(peer, req)
}

func (c *fakeCluster) respond(ctx context.Context, peer member.Member, request []byte) ([]byte, error) {
	if c.asked = append(c.asked, peer.Name); slices.Contains(c.down, peer.Name) {
		return nil, errors.New("down")
	}
	response, _ := testrpc.Post(ctx, c.finder(peer.Name).Serve, c.caller, request)
	return response, nil
}

func (c *fakeCluster) finder(self identity.Name) Finder {
	return Finder{
		Self: self, Cluster: c,
		Local: func(context.Context, Query) (Answer, bool) { return Answer{Count: 7}, slices.Contains(c.holders, self) },
		Holders: func(room string) []identity.Name {
			if slices.Contains(directory.Servers(room, c.names), self) {
				return c.holders
			}
			return nil
		},
	}
}

func TestFinderAsksFewNodes(t *testing.T) {
	n := directory.Rank("room", []identity.Name{"a", "b", "c", "d", "e", "f", "g"}) // the first three are its servers
	for name, c := range map[string]struct {
		self            identity.Name
		holders, down   []identity.Name
		count, requests int
	}{
		"held here":           {n[6], n[6:], nil, 7, 0},
		"held elsewhere":      {n[6], n[4:5], nil, 7, 2},
		"asked at a server":   {n[1], n[4:5], nil, 7, 1},
		"no meeting":          {n[6], nil, nil, 0, 1},
		"a server has died":   {n[6], n[4:5], n[:1], 7, 3},
		"a holder has died":   {n[6], n[4:6], n[4:5], 7, 3},
		"everything has died": {n[6], n[3:6], slices.Concat(n[:2], n[3:]), 0, maxRequests},
	} {
		cluster := &fakeCluster{names: n, holders: c.holders, down: c.down}
		if got := cluster.finder(c.self).Find(t.Context(), Query{Room: "room"}); got.Count != c.count || len(cluster.asked) != c.requests {
			t.Errorf("%s: count %d after asking %v, want %d after %d requests", name, got.Count, cluster.asked, c.count, c.requests)
		}
	}
}

func TestGlanceStaysInsideTheRoomsRegions(t *testing.T) {
	rules := binding.Rules{{Pattern: binding.Pattern("", "board"), Regions: []string{"eu"}}}
	registry := binding.NewRegistry("eu1", "eu", rules)
	registry.SetPeers(map[identity.Name]binding.Peer{"eu2": {Region: "eu", Digest: rules.Digest(), Member: true}, "us": {Region: "us", Digest: rules.Digest(), Member: true}})
	c := &fakeCluster{names: []identity.Name{"eu1", "eu2", "us"}, holders: []identity.Name{"eu2"}, policy: registry.Policy()}
	q := Query{Room: "board@conference.x"}
	if got := c.finder("us").Find(t.Context(), q); got.Count != 0 || len(c.asked) > 0 {
		t.Errorf("a node outside is told %d, and asks %v", got.Count, c.asked)
	}
	c.caller = "us"
	for _, claimed := range []identity.Name{"us", "eu1"} {
		if r, _ := c.finder("us").route().Ask(t.Context(), c.Alive()[1], request{claimed, q}); r.Preview != nil {
			t.Errorf("a holder answers a node outside that calls itself %s", claimed)
		}
	}
	c.caller = "eu1"
	if got := c.finder("eu1").Find(t.Context(), q); got.Count != 7 || slices.Contains(c.asked, "us") {
		t.Errorf("a node inside is told %d, and asks %v", got.Count, c.asked)
	}
}
