package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/tools/testrpc"
)

// boundCluster binds the name "board" to the region of all its peers but "outside". A peer's name says how it behaves.
type boundCluster struct {
	region string // of this node
	peers  []identity.Name
	asked  []identity.Name
}

func (c *boundCluster) Alive() (all []member.Member) {
	for _, name := range c.peers {
		all = append(all, member.Member{Name: name})
	}
	return append(all, member.Member{Name: "self", Self: true})
}

func (c *boundCluster) Policy() *binding.Policy {
	bindings := binding.NewRegistry("self", c.region, binding.Rules{{Pattern: binding.Pattern("", "board"), Regions: []string{"eu"}}})
	peers := map[identity.Name]binding.Peer{}
	for _, name := range c.peers {
		peers[name] = binding.Peer{Region: "eu", Member: true}
	}
	peers["outside"] = binding.Peer{Region: "us", Member: true}
	bindings.SetPeers(peers)
	return bindings.Policy()
}

func (c *boundCluster) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	return testrpc.Peers(c.respond).Do(peer, req)
}

func (c *boundCluster) respond(ctx context.Context, peer member.Member, request []byte) ([]byte, error) {
	c.asked = append(c.asked, peer.Name)
	if peer.Name == "garbled" {
		return []byte(`{"granted":true,"meeting":1}`), nil
	}
	response, ok := testrpc.Post(ctx, Claims{Local: claimAt(peer.Name)}.Serve, "a", request)
	if !ok || peer.Name == "reset" {
		return response, io.ErrUnexpectedEOF
	}
	return response, nil
}

func claimAt(node identity.Name) func(context.Context, string, string) (string, error) {
	return func(ctx context.Context, name, ticket string) (string, error) {
		switch node {
		case "slow":
			<-ctx.Done()
			return "", ctx.Err()
		case "busy":
			return "", ErrInUse
		}
		return fmt.Sprintf("%s %s at %s", name, ticket, node), nil
	}
}

func TestBoundNameIsClaimedInItsRegion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for want, cluster := range map[string]*boundCluster{
			"board ticket at self, asked [] in 0s":             {region: "eu", peers: []identity.Name{"a"}},
			"board ticket at a, asked [reset garbled a] in 0s": {region: "us", peers: []identity.Name{"outside", "reset", "garbled", "a", "b"}},
			"name_in_use, asked [busy] in 0s":                  {region: "us", peers: []identity.Name{"busy", "a"}},
			"unavailable, asked [slow] in 8s":                  {region: "us", peers: []identity.Name{"slow", "outside"}},
		} {
			start := time.Now()
			got, err := Claims{Cluster: cluster, Local: claimAt("self")}.Check(t.Context(), "board", "ticket")
			if refusal, ok := errors.AsType[*Error](err); ok {
				got = string(refusal.Code)
			}
			equal(t, "claim", fmt.Sprintf("%s, asked %v in %v", got, cluster.asked, time.Since(start)), want)
		}
	})
}

func TestMalformedClaimIsRefused(t *testing.T) {
	for _, request := range []string{`{}`, `{"name":"a","ticket":1}`} {
		_, ok := testrpc.Post(t.Context(), Claims{Local: claimAt("self")}.Serve, "a", []byte(request))
		equal(t, request, ok, false)
	}
}

func TestOnlyATypedNameWaitsForOtherNodes(t *testing.T) {
	atSite(t, false, func(s *site) {
		s.duringClaim = func(ctx context.Context) { <-ctx.Done() }
		for name, want := range map[string]time.Duration{"typed": 8 * time.Second, " ": 0, "tenant/": 0} {
			start := time.Now()
			s.do(guest, `POST ~ {"name":"`+name+`"}`, success)
			s.want("wait for "+name, time.Since(start).Truncate(10*time.Millisecond), want)
		}
	})
}

func TestRenamingSeesWhatChangedDuringItsClaim(t *testing.T) {
	atSite(t, true, func(s *site) {
		room := s.do("ann", "POST ~", success)
		patch := "PATCH ~/" + room.ID
		meanwhile := func(edit string) { s.duringClaim = func(context.Context) { s.do(operator, patch+edit, success) } }
		meanwhile(` {"title":"first"}`)
		s.do("ann", patch+` {"name":"a"}`, Changed, "If-Match: "+room.header.Get("ETag"))
		meanwhile(` {"title":"second"}`)
		s.want("title", s.do("ann", patch+` {"name":"a"}`, success).Title, "second")
		meanwhile(` {"owner":"account:bob","co_hosts":["ann"]}`)
		s.do("ann", patch+` {"name":"b"}`, Forbidden)
	})
}

func TestRenamedRoomKeepsTheRunningMeeting(t *testing.T) {
	atSite(t, false, func(s *site) {
		s.meetings = map[string]string{"busy": "t"}
		id := s.do(guest, "POST ~", success).ID
		for _, name := range []string{"busy", "vacant"} {
			s.do(operator, "PATCH ~/"+id+` {"ticket":"t","name":"`+name+`"}`, success)
			room, _ := s.registry.Get(id)
			s.want("name and meeting", room.Name+" "+room.Kept, name+" meeting-busy")
		}
	})
}

func TestEditTakesNoNameWithoutAClaim(t *testing.T) {
	atSite(t, false, func(s *site) {
		id := s.do(guest, "POST ~", success).ID
		meanwhile := func(settings stored.Settings) {
			s.duringEdit = func() {
				_, err := s.registry.Update(time.Now(), registry.User, id, func(r stored.Room) (stored.Room, error) { return r.Edit(time.Now(), settings), nil })
				s.want("error", err, nil)
			}
		}
		meanwhile(stored.Settings{Name: "renamed", Access: stored.Open})
		s.want("name", s.do(operator, "PATCH ~/"+id+` {"title":"T"}`, success).Name, "renamed")
		meanwhile(stored.Settings{Name: "renamed", Access: stored.Open, Expires: 1})
		s.do(operator, "PATCH ~/"+id+` {"expires":null}`, Changed)
	})
}
