package expiryfeature_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/data/expiry"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

type cluster = testcluster.Cluster[*node.Node]

func want(c *cluster, at *testcluster.Machine[*node.Node], method, path, text string) {
	c.T.Helper()
	response, body := c.Fetch(method, at.AdminURL(path), "")
	if got := fmt.Sprint(response.Status, " ", body); !strings.Contains(got, text) {
		c.T.Errorf("%s lacks %q: %.2000s", path, text, got)
	}
}

func TestDeletionWaitsUntilTheClockIsAcceptedAtOneNode(t *testing.T) {
	testcluster.Run(t, time.Millisecond, node.StartOn, func(_ *testing.T, c *cluster) {
		first, second := c.Add("--audit", "on").Start(), c.Add()
		second.Start(c.JoinFlags(second)...)
		time.Sleep(5 * time.Second)
		want(c, second, http.MethodGet, "/metrics", "\natoll_expiry_waiting 0")
		second.Stop()
		first.Stop()
		time.Sleep(400 * 24 * time.Hour)
		first.Start()
		second.Start()
		time.Sleep(10 * time.Second)
		want(c, second, http.MethodGet, "/metrics", "\natoll_expiry_waiting 1")
		want(c, second, http.MethodGet, "/about/health", "200 OK")
		want(c, second, http.MethodGet, "/api/v1/audit?action=audit.on", `"audit.on"`)

		want(c, first, http.MethodPost, "/api/v1/accept/clock", `{"accepted":true}`)
		want(c, first, http.MethodPost, "/api/v1/accept/clock", `{"accepted":false}`)
		time.Sleep(10 * time.Second)
		want(c, second, http.MethodGet, "/metrics", "\natoll_expiry_waiting 0")
		want(c, second, http.MethodGet, "/api/v1/audit?action=audit.on", `"entries": []`)
		want(c, second, http.MethodGet, "/api/v1/audit?action=node.clock", "400 days")
	})
}

func TestRefusedNodeDeletesNothing(t *testing.T) {
	var guard *expiry.Guard
	start := node.StartWith(func(env *feature.Env) (feature.Feature, error) {
		guard = env.Expiry
		return feature.Feature{Name: "test"}, nil
	})
	testcluster.Run(t, time.Millisecond, start, func(_ *testing.T, c *cluster) {
		first, second := c.Add().Start(), c.Add()
		second.Start(c.JoinFlags(second)...)
		time.Sleep(5500 * time.Millisecond)
		guard.Compare(member.Response{Received: time.Now(), Trust: []byte(`{"uptime":1000000000000}`)})
		want(c, second, http.MethodGet, "/about/health", "503 ")
		want(c, second, http.MethodGet, "/metrics", "\natoll_clock_refused 1")
		want(c, second, http.MethodPost, "/api/v1/accept/clock", "409 ")
		time.Sleep(10 * time.Second)
		want(c, second, http.MethodGet, "/about/health", "200 OK")
		want(c, second, http.MethodGet, "/metrics", "\natoll_expiry_waiting 0")

		second.Stop()
		time.Sleep(10 * time.Second)
		want(c, first, http.MethodGet, "/metrics", "\natoll_expiry_waiting 0")
		second.WriteSecrets(identity.NewSecret().Reveal())
		second.Start()
		time.Sleep(10 * time.Second)
		want(c, second, http.MethodGet, "/metrics", "\natoll_expiry_waiting 1")
	})
}
