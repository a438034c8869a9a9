package datafeature_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

type cluster = testcluster.Cluster[*node.Node]

func expect(c *cluster, method, url, body string, status int, text string) {
	c.T.Helper()
	response, got := c.Fetch(method, url, body, "Content-Type", "application/json")
	if response.StatusCode != status || !strings.Contains(got, text) {
		c.T.Errorf("%s %s: got %s %.200s, want %d with %q", method, url, response.Status, got, status, text)
	}
}

func TestDamagedServerWaitsForItsOperator(t *testing.T) {
	testcluster.Run(t, 0, node.StartOn, func(t *testing.T, c *cluster) {
		m := c.Add().Start()
		for range 2 {
			expect(c, http.MethodPost, m.AdminURL("/api/v1/stored-rooms"), `{"title": "Board"}`, http.StatusCreated, "")
		}
		m.Stop()
		path := filepath.Join(m.Data, table.File)
		info, err := os.Stat(path)
		if err != nil || os.Truncate(path, info.Size()-1) != nil {
			t.Fatal("cannot truncate the table:", err)
		}
		m.Start().Stop()
		m.Start()
		newcomer := c.Add("--join", m.Addr()).Start()
		time.Sleep(10 * time.Second)
		expect(c, http.MethodGet, m.URL("/about/health"), "", http.StatusServiceUnavailable, "damaged")
		expect(c, http.MethodGet, newcomer.URL("/about/health"), "", http.StatusServiceUnavailable, "")
		expect(c, http.MethodGet, m.AdminURL("/api/v1/backup"), "", http.StatusServiceUnavailable, "")
		expect(c, http.MethodGet, m.AdminURL("/metrics"), "", http.StatusOK, "atoll_table_partial 1")
		expect(c, http.MethodGet, m.AdminURL("/api/v1/stored-rooms"), "", http.StatusOK, "Board")
		for _, want := range []string{`"accepted":true`, `"accepted":false`} {
			expect(c, http.MethodPost, m.AdminURL("/api/v1/accept/data-loss"), "", http.StatusOK, want)
		}
		time.Sleep(3 * time.Second)
		expect(c, http.MethodGet, m.URL("/about/health"), "", http.StatusOK, "")
		expect(c, http.MethodGet, newcomer.URL("/about/health"), "", http.StatusOK, "")
	})
}

func TestMissingTableIsDamageWithoutItsWitnessToo(t *testing.T) {
	testcluster.Run(t, 0, node.StartOn, func(t *testing.T, c *cluster) {
		m := c.Add().Start()
		m.Stop()
		for _, name := range []string{table.File, table.WitnessFile} {
			if err := os.Remove(filepath.Join(m.Data, name)); err != nil {
				t.Fatal(err)
			}
		}
		expect(c, http.MethodGet, m.Start().URL("/about/health"), "", http.StatusServiceUnavailable, "damaged")
	})
}
