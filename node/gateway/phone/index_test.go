package phone

import (
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/tools/testrpc"
)

func TestRequestsForAPINAmong200Nodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := testrpc.NewCluster(200)
		rooms := map[identity.Name][]string{"1": {"a"}}
		finders := map[identity.Name]*Finder{}
		start := func(name identity.Name) {
			at := slices.IndexFunc(nodes.Members, func(m member.Member) bool { return m.Name == name })
			nodes.Members[at].Started++
			names := func() []string { return rooms[name] }
			view := testrpc.View{Cluster: nodes, Self: name}
			finders[name] = &Finder{Self: name, Cluster: view, PINs: pins, Names: names}
			nodes.Routes[name] = http.NewServeMux()
			finders[name].Serve(nodes.Routes[name])
		}
		list := func(what string, requests int64) {
			t.Helper()
			for _, f := range finders {
				f.list(t.Context())
			}
			want(t, what+": requests", nodes.Requests.Swap(0), requests)
		}
		search := func(what, room string, found finding, requests int64) {
			t.Helper()
			want(t, what, finders["0"].find(t.Context(), pins.Of(time.Now(), room)), found)
			want(t, what+": requests", nodes.Requests.Swap(0), requests)
		}
		for _, m := range nodes.Members {
			start(m.Name)
		}
		a, b := finding{Rooms: []string{"a"}}, finding{Rooms: []string{"b"}}
		list("without callers", 0)
		search("the first call", "a", a, 199)
		list("one meeting", 3)
		search("the second call", "a", a, 199)
		search("further calls", "a", a, 4)
		search("an early caller", "b", finding{}, 199)
		search("further early callers", "b", finding{}, 3)
		time.Sleep(time.Second)
		rooms["2"] = []string{"b"}
		search("a meeting that is not listed yet", "b", b, 199)
		list("a new meeting", 3)
		list("at rest", 0)
		search("it has begun", "b", b, 4)

		servers := directory.Servers(suffixOf(pins.Of(time.Now(), "b")), indexServers(nodes.Members))
		for _, name := range servers {
			start(name)
		}
		list("restarted servers", 3)
		search("restarted servers", "b", b, 4)

		rooms["3"] = rooms["2"]
		delete(rooms, "2")
		start("3")
		search("a holder that lists nothing", "b", b, 5)

		for _, name := range servers {
			delete(nodes.Routes, name)
		}
		list("unreachable servers", 3)
		b.isIncomplete = true
		for range 2 {
			search("unreachable servers", "b", b, 4)
		}
		time.Sleep(confirmationTTL)
		search("a minute later", "b", b, 199)
	})
}
