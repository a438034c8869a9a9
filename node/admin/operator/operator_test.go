package operator

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/tools/testrpc"
)

// fakeNode is one node's rooms and its view of the cluster.
type fakeNode struct {
	name     identity.Name
	all      *[]*fakeNode
	starting bool
	hangs    bool
	policy   *binding.Policy
	shares   map[string]conference.Share
	verdict  func(Intervention) Verdict
}

func newCluster(names ...identity.Name) []*fakeNode {
	var all []*fakeNode
	for _, name := range names {
		all = append(all, &fakeNode{name: name, all: &all, shares: map[string]conference.Share{}})
	}
	return all
}

func (n *fakeNode) service() *Service {
	return &Service{Self: n.name, Domain: "example.org", Rooms: n, Cluster: n, Log: slog.New(slog.DiscardHandler)}
}

func (n *fakeNode) Names() []string         { return slices.Sorted(maps.Keys(n.shares)) }
func (n *fakeNode) Policy() *binding.Policy { return n.policy }

func (n *fakeNode) Shares(_ context.Context, jids []string) (shares []conference.Share, complete bool) {
	for _, jid := range jids {
		shares = append(shares, n.shares[jid])
	}
	return shares, true
}

func (n *fakeNode) Intervene(_ context.Context, i Intervention) (Verdict, error) {
	if n.verdict == nil {
		return Verdict{Outcome: NoMeeting}, nil
	}
	return n.verdict(i), nil
}

func (n *fakeNode) Members() (members []member.Member) {
	for _, other := range *n.all {
		members = append(members, member.Member{Name: other.name, Self: other == n, State: member.Alive})
	}
	return members
}

func (n *fakeNode) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	return testrpc.Peers(n.respond).Do(peer, req)
}

func (n *fakeNode) respond(ctx context.Context, m member.Member, task []byte) ([]byte, error) {
	peer := (*n.all)[slices.IndexFunc(*n.all, func(other *fakeNode) bool { return other.name == m.Name })]
	switch {
	case peer.starting:
		return nil, nil
	case peer.hangs:
		<-ctx.Done()
		return nil, ctx.Err()
	}
	response, _ := testrpc.Post(ctx, peer.service().Serve, n.name, task)
	return response, nil
}

func TestPagesListThousandsOfRoomsOnceAndWhole(t *testing.T) {
	const rooms = 6000
	nodes, want := newCluster("a", "b", "c"), map[string]int{}
	for i := range rooms {
		name := fmt.Sprintf("room%d@conference.example.org", i)
		// Node b has every room, so its pages end long before those of the others.
		for k, size := range []int{i % 2, 1 + i%40, i % 3} {
			share := conference.Share{Room: name}
			for range size {
				want[name]++
				share.Others = append(share.Others, fmt.Sprintf("%08x", want[name]))
			}
			if size > 0 {
				nodes[k].shares[name] = share
			}
		}
	}
	for _, limit := range []int{1000, 300} {
		got := map[string]int{}
		for after, more := "", true; more; more = after != "" {
			list := nodes[0].service().List(t.Context(), after, limit)
			if !list.Complete || len(list.Rooms) > limit {
				t.Fatalf("%d rooms from %v", len(list.Rooms), list.Nodes)
			}
			for _, r := range list.Rooms {
				if got[r.Name] != 0 {
					t.Fatalf("%s is listed twice", r.Name)
				}
				got[r.Name] = len(r.Participants)
			}
			after = list.Next
		}
		if !maps.Equal(got, want) {
			t.Errorf("limit %d: %d rooms of %d, or other participants", limit, len(got), rooms)
		}
	}
}

func TestSilentNodesAreNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := newCluster("a", "b", "c")
		nodes[1].starting, nodes[2].hangs = true, true
		if list := nodes[0].service().List(t.Context(), "", 10); list.Complete || fmt.Sprint(list.Nodes) != "[{a ok 0} {b unsupported 0} {c failed 0}]" {
			t.Errorf("%+v", list)
		}
		_, err := nodes[0].service().Intervene(t.Context(), "demo", "", "")
		if r, _ := errors.AsType[admin.Refusal](err); r.Status != http.StatusServiceUnavailable || !strings.Contains(r.Text, "b (unsupported), c (failed)") {
			t.Errorf("%+v", r)
		}
	})
}

func TestMalformedTasksDoNothing(t *testing.T) {
	n := newCluster("a")[0]
	n.verdict = func(i Intervention) (v Verdict) {
		t.Errorf("applied %+v", i)
		return v
	}
	for _, task := range []string{``, `null`, `[]`, `{"list_rooms":1}`, `{"intervene":{"participant":"focus"}}`, `{"intervene":{"reason":"\u0000"}}`} {
		testrpc.Post(t.Context(), n.service().Serve, "b", []byte(task))
	}
}

func TestListSaysWhichRoomsAreEncrypted(t *testing.T) {
	nodes := newCluster("a", "b")
	nodes[0].shares["secret"] = conference.Share{Room: "secret", Others: []string{"00000001"}, Encrypted: true}
	nodes[1].shares["secret"] = conference.Share{Room: "secret", Others: []string{"00000002"}}
	nodes[1].shares["open"] = conference.Share{Room: "open", Others: []string{"00000003"}}
	if rooms := nodes[1].service().List(t.Context(), "", 10).Rooms; len(rooms) != 2 || rooms[0].Encrypted || !rooms[1].Encrypted {
		t.Errorf("the rooms are %+v", rooms)
	}
}

func TestBoundRoomsAreListedOnlyToTheirRegions(t *testing.T) {
	n := newCluster("inside")[0]
	n.policy = binding.NewRegistry("inside", "eu", binding.Rules{{Pattern: "board", Regions: []string{"eu"}}}).Policy()
	n.shares["board"] = conference.Share{Room: "board"}
	for caller, want := range map[identity.Name]string{
		"inside": `{"room_page":{"shares":[{"room":"board"}]}}`, "outside": `{"room_page":{"withheld":1}}`,
	} {
		request := []byte(`{"list_rooms":{"from":"inside","limit":9}}`)
		if got, _ := testrpc.Post(t.Context(), n.service().Serve, caller, request); string(got) != want {
			t.Errorf("%s is told %s, want %s", caller, got, want)
		}
	}
}
