package callsfeature_test

import (
	"net/http"
	"testing"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

func TestOnlyTheOperatorSearches(t *testing.T) {
	testcluster.Run(t, 0, node.StartOn, func(t *testing.T, c *testcluster.Cluster[*node.Node]) {
		const path = "/api/v1/calls"
		m := c.Add().Start()
		expect := func(status int, url string, headers ...string) {
			t.Helper()
			if got, body := c.Fetch(http.MethodGet, url, "", headers...); got.StatusCode != status {
				t.Errorf("%s %v: got %s %s, want %d", url, headers, got.Status, body, status)
			}
		}
		expect(http.StatusOK, m.AdminURL(path))
		expect(http.StatusForbidden, m.AdminURL(path), "Origin", "https://other.example")
		expect(http.StatusNotFound, m.URL(path))
	})
}
