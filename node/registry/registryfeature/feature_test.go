package registryfeature_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

func TestStoredRoomIsCounted(t *testing.T) {
	testcluster.Run(t, 0, node.StartOn, func(t *testing.T, c *testcluster.Cluster[*node.Node]) {
		m := c.Add().Start()
		url := m.AdminURL("/api/v1/stored-rooms")
		got, body := c.Fetch(http.MethodPost, url, `{"name":"board"}`, "Content-Type", "application/json")
		if got.StatusCode != http.StatusCreated {
			t.Fatal(got.Status, body)
		}
		_, metrics := c.Fetch(http.MethodGet, m.AdminURL("/metrics"), "")
		if !strings.Contains(metrics, "atoll_stored_rooms 1\n") {
			t.Error("the room is not counted")
		}
	})
}
