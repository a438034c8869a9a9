package webhook

import (
	"net/url"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/webhook/event"
	"github.com/atoll-mesh/atoll/node/webhook/lifecycle"
	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestRequestsAfterAMeetingAmong200Nodes(t *testing.T) {
	other := []identity.Name{"1"}
	for name, c := range map[string]struct {
		company, listed []identity.Name
		continues       bool   // at the other node
		fault           string // of the directory
		requests        int64
	}{
		"it has ended":                 {requests: 6},
		"it has ended at two nodes":    {company: other, requests: 8},
		"somebody has just joined":     {listed: other, continues: true, requests: 4},
		"a holder has no lease":        {company: other, continues: true, requests: 4},
		"a server is unreachable":      {fault: "unreachable", continues: true, requests: 202},
		"all servers have just begun":  {fault: "new", continues: true, requests: 199},
		"a server is a release behind": {fault: "old", requests: 398},
	} {
		synctest.Test(t, func(t *testing.T) {
			nodes := testrpc.NewCluster(200)
			server := serversOf("r", nodes.Members, nil)[0].Name
			var services []*Service
			for i, m := range nodes.Members {
				s := New(Config{
					URL: &url.URL{}, Cluster: testrpc.View{Cluster: nodes, Self: m.Name},
					Holders: func(string) []identity.Name { return listing{string(server): c.listed}[string(m.Name)] },
				})
				s.Serve(nodes.Routes[m.Name])
				s.ServeHolders(nodes.Routes[m.Name])
				services = append(services, s)
				switch {
				case c.fault == "new":
					nodes.Members[i].Started = uint64(time.Now().UnixMilli())
				case c.fault == "old" && m.Name == server:
					nodes.Members[i].Newest = holdersVersion - 1
				case c.fault == "unreachable" && m.Name == server:
					delete(nodes.Routes, server)
				}
			}
			ann := event.Data{Room: "r", Meeting: "m", Session: "ann"}
			if c.continues {
				services[1].Observe(lifecycle.Change{Kind: lifecycle.Joined, Data: ann})
			}
			s := services[0]
			s.Observe(lifecycle.Change{Kind: lifecycle.Joined, Data: ann})
			s.Observe(lifecycle.Change{Kind: lifecycle.Left, Data: ann, Company: c.company})
			before := s.Stats().Queued
			for range 4 {
				time.Sleep(checkInterval)
				s.runDueChecks(t.Context(), false)
			}
			closed := s.Stats().Queued > before
			if closed == c.continues || nodes.Requests.Load() != c.requests {
				t.Errorf("%s: closed is %v after %d requests, want %d", name, closed, nodes.Requests.Load(), c.requests)
			}
		})
	}
}
