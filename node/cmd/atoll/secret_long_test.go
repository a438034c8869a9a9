//go:build long

package main

import (
	"crypto/tls"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/tools/fake/pebble"
	"github.com/atoll-mesh/atoll/tools/freeport"
)

// rotatingNode is a process on a machine of its own.
type rotatingNode struct {
	t                       *testing.T
	root, http, https, mesh string
	kill                    func()
}

func (n *rotatingNode) cluster() admin.Cluster {
	var s status
	if _, out := atollOn(n.t, n.root, "", []string{"status", "--json"}); json.Unmarshal([]byte(out), &s) != nil {
		n.t.Fatal(out)
	}
	return s.Cluster
}

func (n *rotatingNode) links() int {
	return len(slices.DeleteFunc(n.cluster().Links, func(l admin.Link) bool { return !l.Up || !l.Control }))
}

// tlsKey returns the public key that the node presents, or "" while its certificate is self-signed.
func (n *rotatingNode) tlsKey() string {
	conn, err := tls.Dial("tcp", n.https, &tls.Config{ServerName: "meet.example.org", InsecureSkipVerify: true})
	if err != nil {
		n.t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	if chain := conn.ConnectionState().PeerCertificates; len(chain) > 1 {
		return string(chain[0].RawSubjectPublicKeyInfo)
	}
	return ""
}

func TestRotationWithProcesses(t *testing.T) {
	old, next := identity.NewSecret(), identity.NewSecret()
	var nodes []*rotatingNode
	for range 4 {
		root := machine(t, map[string]string{"secret": old.Reveal(), "next": next.Reveal(), unitSettingsFile: "admin: unix:admin.sock\n"})
		nodes = append(nodes, &rotatingNode{t: t, root: root, http: freeport.Get(t), https: freeport.Get(t), mesh: freeport.Get(t)})
	}
	a, late, evicted, staying := nodes[0], nodes[2], nodes[3], nodes[:3]
	resolver := freeport.Get(t)
	ca := pebble.Start(t, pebble.Config{Resolver: resolver})
	start := func(n *rotatingNode) {
		args := []string{
			"--config", "." + unitSettingsFile, "--secret-file", "secret", "--data", "data", "--domain", "meet.example.org", "--advertise", "127.0.0.1",
			"--http", n.http, "--https", n.https, "--mesh", n.mesh, "--acme", ca.URL, "--acme-ca-file", ca.Root,
		}
		if n != a {
			args = append(args, "--join", a.mesh)
		} else {
			args = append(args, "--dns", resolver)
		}
		n.kill = serveOn(t, n.root, args...)
	}
	until := func(what string, at []*rotatingNode, holds func(*rotatingNode) bool) {
		t.Helper()
		for _, n := range at {
			for deadline := time.Now().Add(time.Minute); !holds(n); time.Sleep(500 * time.Millisecond) {
				if time.Now().After(deadline) {
					t.Fatalf("%s: not at %+v", what, n.cluster())
				}
			}
		}
	}
	for _, n := range nodes {
		start(n)
	}
	until("links and a certificate", nodes, func(n *rotatingNode) bool { return n.links() == 3 && n.tlsKey() != "" })
	exposed, orders, name := a.tlsKey(), ca.Orders.Load(), evicted.cluster().Self
	inDNS := func() int {
		reply, err := dns.Exchange(new(dns.Msg).SetQuestion("_atoll._udp.meet.example.org.", dns.TypeSRV).SetEdns0(1232, false), resolver)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Count(reply.String(), name)
	}
	until("the fourth node is in DNS", nodes[:1], func(*rotatingNode) bool { return inDNS() > 0 })

	for _, n := range staying {
		expectOn(t, n.root, 0, "accepts "+next.Fingerprint().String(), "secret", "add", "next")
	}
	expectOn(t, a.root, exitFailure, "--evict "+name, "secret", "use", next.Fingerprint().String())
	expectOn(t, a.root, 0, "the secret is being rotated", "status")
	for _, n := range staying {
		expectOn(t, n.root, 0, "", "secret", "use", next.Fingerprint().String(), "--evict", name)
	}
	for _, n := range staying[:2] {
		expectOn(t, n.root, 0, "", "secret", "remove", old.Fingerprint().String())
	}
	if inDNS() > 0 {
		t.Error("the evicted node is still in DNS")
	}
	if time.Sleep(3 * time.Second); ca.Orders.Load() != orders {
		t.Error("new keys are made while a node accepts the old secret")
	}

	late.kill()
	until("a new key", staying[:2], func(n *rotatingNode) bool { return n.tlsKey() != exposed })
	start(late)
	until("the new key at the node that missed the removal", staying, func(n *rotatingNode) bool { return n.tlsKey() == a.tlsKey() })
	expectOn(t, late.root, 0, "a secret that the cluster has removed", "status")
	expectOn(t, late.root, 0, "", "secret", "remove", old.Fingerprint().String())

	evicted.kill()
	start(evicted)
	if err := os.WriteFile(filepath.Join(a.root, "secret"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	until("an empty file is named", nodes[:1], func(n *rotatingNode) bool { return n.cluster().Here.SecretError != "" })
	until("three nodes", staying, func(n *rotatingNode) bool { return n.links() == 2 })
	if members := evicted.cluster().Members; len(members) != 1 || evicted.tlsKey() != exposed || ca.Orders.Load() != orders+1 {
		t.Errorf("the evicted node sees %+v; %d new orders", members, ca.Orders.Load()-orders)
	}
}
