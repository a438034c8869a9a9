//go:build lab && linux

package clusterrules_test

import (
	"net/http"
	"os"
	"testing"

	"github.com/miekg/dns"
)

// newPair returns a configured machine, and one with only the secret, --join and its addresses.
func newPair(t *testing.T) (o *organisation, first, second *node) {
	t.Helper()
	o = newOrganisation(t)
	nodes := newNodes(t, "eu", "us")
	o.configure(nodes[0])
	return o, nodes[0], nodes[1]
}

func TestSecondNodeInheritsTheRules(t *testing.T) {
	t.Parallel()
	o, first, second := newPair(t)
	first.spawn()
	o.requireAll(first)
	second.spawn()
	o.requireAll(second)
	o.requireRights(second, first)

	t.Log("the second node restarts alone, and the first one's files are out of its reach")
	powerCut(first, second)
	must(t, os.Rename(first.path("etc"), first.path("away")))
	second.spawn()
	o.requireAll(second)

	t.Log("the first node starts after the second")
	must(t, os.Rename(first.path("away"), first.path("etc")))
	first.spawn()
	o.requireRules(first)
	awaitCluster(first, second)
	o.requireRights(second, first)
}

func TestFirstNodeStartsFirstAfterAPowerCut(t *testing.T) {
	t.Parallel()
	o, first, second := newPair(t)
	first.start()
	second.start()
	powerCut(second, first)
	first.spawn()
	o.requireRules(first)
	second.spawn()
	o.requireAll(second)
	awaitCluster(first, second)
	o.requireRights(first, second)
}

func TestSecondNodeWaitsForTheRules(t *testing.T) {
	t.Parallel()
	o, first, second := newPair(t)
	second.spawn()
	for _, path := range []string{"/about/health", "/team", "/config.js", "/xmpp-websocket", "/http-bind", "/conference-request/v1"} {
		second.await(path, http.StatusServiceUnavailable)
	}
	for _, path := range []string{"/about/health", "/api/v1/backup"} {
		if r, err := second.get(second.admin + path); r.status != http.StatusServiceUnavailable {
			t.Errorf("admin %s without the rules: %d, %v", path, r.status, err)
		}
	}
	if second.checkAnswer(dns.TypeA, "") == nil {
		t.Error("a node without the rules resolves the domain")
	}
	first.spawn()
	o.requireAll(second)
}
