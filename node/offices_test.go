package node

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testcluster"
)

func TestOfficesRaiseLimitsAtOnce(t *testing.T) {
	testcluster.Run(t, 0, StartOn, func(t *testing.T, machines *testcluster.Cluster[*Node]) {
		var log bytes.Buffer
		m := machines.Add("--offices", "::ffff:192.0.2.0/126,2001:db8::1")
		m.Log = &log
		c := &liveCluster{Cluster: machines, nodes: []*Node{m.Start().Node}}
		// In a bubble no time passes, so these are the bursts.
		want := func(client string, want [3]int) {
			t.Helper()
			var got [3]int
			for i, path := range []string{"/api/v1/nearest", "/api/v1/invitation?room=a"} {
				r := httptest.NewRequest(http.MethodGet, "http://localhost"+path, nil)
				r.RemoteAddr = client
				for ; got[i] < 5000; got[i]++ {
					w := httptest.NewRecorder()
					m.Node.public.ServeHTTP(w, r)
					if w.Code == http.StatusTooManyRequests {
						break
					}
				}
			}
			for range 5000 {
				_, ok := m.Node.streams.Admit(netip.MustParseAddrPort(client).Addr())
				if ok {
					got[2]++
				}
			}
			if got != want {
				t.Errorf("%s: %v of 5000 get the nearest node, an invitation and a stream; want %v", client, got, want)
			}
		}
		all, few := [3]int{5000, 5000, 5000}, [3]int{20, 2000, 400}
		want("192.0.2.1:1", all)
		want("192.0.2.4:1", few)
		c.set("--offices 192.0.2.5")
		want("192.0.2.5:1", all)
		want("192.0.2.2:1", few)
		m.Stop()
		if strings.Count(log.String(), "add it to --offices") != 1 || strings.Contains(log.String(), "192.0.2.4") {
			t.Errorf("want one warning, without the address:\n%s", &log)
		}
	})
}
