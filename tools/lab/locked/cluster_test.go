//go:build lab && linux

package locked_test

import (
	"cmp"
	"os"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

const (
	region = "site"
	// addresses is how many hosts the clients are spread over, because nodes throttle by address.
	addresses = 10
	// timeout bounds every wait for something that must happen.
	timeout = 20 * time.Second
)

var current = cmp.Or(os.Getenv("ATOLL_LAB_BINARY"), "../../../bin/atoll")

type cluster struct {
	*lab.Cluster
	t        *testing.T
	lab      *lab.Lab
	meetings []*meeting
}

// newCluster starts one node per program. Their regions are a, b, c and so on.
func newCluster(t *testing.T, programs ...string) *cluster {
	t.Helper()
	c := &cluster{t: t, lab: lab.New(t, lab.Topology{Regions: []lab.Region{{Name: region, Nodes: len(programs), Clients: addresses}}})}
	var err error
	c.Cluster, err = c.lab.Cluster(programs[0])
	c.must(err)
	for i, host := range c.lab.Nodes(region) {
		c.Program = programs[i]
		_, err := c.StartOn(host, string(rune('a'+i)), "--lobby", string(lobbyRule)+"-*")
		c.must(err)
	}
	c.must(c.Await(t.Context(), timeout))
	return c
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}
