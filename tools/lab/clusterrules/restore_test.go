//go:build lab && long && linux

package clusterrules_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/netip"
	"os/exec"
	"testing"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/tools/fake/pebble"
)

func TestOldBackupStartsAloneBesideTheCluster(t *testing.T) {
	o, living, restored := newPair(t)
	living.start()
	living.atoll("backup", restored.path("backup"))
	accounts := living.read("etc/accounts")
	living.atoll("user", "remove", bob, "--file", living.path("etc/accounts"))
	living.edit("{enter: users}", "{enter: staff}")
	changed := func(n *node) error {
		return errors.Join(n.checkOpening(bob, "team", unknown), n.checkOpening(tom, "team", refused))
	}
	eventually(t, func() error { return living.checkOpening(tom, "team", refused) })
	eventually(t, func() error { return changed(living) })
	powerCut(living)

	o.configure(restored) // the old settings and accounts, in files that are newer than the changes
	restored.write("etc/accounts", accounts)
	restored.atoll("restore", restored.path("backup"))
	restored.start()
	must(t, restored.checkOpening(bob, "team", moderates))
	living.start()
	awaitCluster(living, restored)
	eventually(t, func() error { return changed(restored) })
	must(t, changed(living))
}

// A single server behind NAT learns its public address from its domain, also if only the backup names that.
func TestRestoredNodeFindsItsPublicAddress(t *testing.T) {
	const public = "192.0.2.7"
	must(t, exec.CommandContext(t.Context(), "sh", "-c",
		"ip link add lan up type veth peer name router && ip link set router up && ip address add 10.9.9.9/24 dev lan").Run())
	defer func() { must(t, exec.CommandContext(t.Context(), "ip", "link", "delete", "lan").Run()) }()
	lost, restored := newNode(t, "eu"), newNode(t, "eu")
	mountHosts(t, lost.write("hosts", public+" "+domain+"\n"))
	lost.flags = []string{"--domain", domain}
	for _, n := range []*node{lost, restored} {
		if n.media, n.mesh, n.ip = ":10000", ":7946", (netip.Addr{}); n == restored {
			n.atoll("restore", lost.path("backup"))
		}
		n.start()
		eventually(t, func() error { return n.checkAnswer(dns.TypeA, public) })
		n.atoll("backup", n.path("backup"))
		powerCut(n)
	}
}

func TestCertificateIsRestoredAndInherited(t *testing.T) {
	nodes := newNodes(t, "eu", "us")
	lost := newNode(t, "eu")
	ca := pebble.Start(t, pebble.Config{Resolver: lost.dns})
	t.Setenv("SSL_CERT_FILE", ca.Root)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca.Issuer)
	handshake := func(n *node) error {
		conn, err := (&tls.Dialer{Config: &tls.Config{ServerName: domain, RootCAs: roots}}).DialContext(t.Context(), "tcp", n.https)
		if err != nil {
			return err
		}
		return conn.Close()
	}
	lost.flags = append([]string{"--domain", domain, "--acme", ca.URL}, nodes[0].flags...)
	lost.start()
	eventually(t, func() error { return handshake(lost) })
	lost.atoll("backup", lost.path("backup"))
	powerCut(lost) // the authority can validate no further order

	nodes[0].atoll("restore", lost.path("backup"))
	for _, n := range nodes {
		n.start()
		must(t, handshake(n))
	}
}
