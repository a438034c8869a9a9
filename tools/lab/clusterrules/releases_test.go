//go:build lab && long && linux

package clusterrules_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/fake/pebble"
)

// bothWays runs a test twice: with the last release as the first program and today's as the second, and the reverse.
func bothWays(t *testing.T, test func(t *testing.T, first, second string)) {
	t.Run("release first", func(t *testing.T) { test(t, released, current) })
	t.Run("current first", func(t *testing.T) { test(t, current, released) })
}

func TestRegionRuleAcrossReleases(t *testing.T) {
	bothWays(t, func(t *testing.T, first, second string) {
		nodes := newNodes(t, "eu", "eu", "us")
		author, inside, outside := nodes[0], nodes[1], nodes[2]
		newOrganisation(t).configure(author)
		author.replace(first)
		inside.replace(second)
		outside.replace(second)
		awaitCluster(nodes...)
		for _, n := range nodes {
			eventually(t, n.checkSameRegionRules)
		}

		author.edit("lobby:", "local: {regions: {rooms: [{name: own-*, region: eu}]}}\nlobby:")
		for _, prefix := range []string{"europe", "own"} {
			eventually(t, func() error { return outside.checkOpening(ann, prefix, elsewhere) })
			requireOneMeeting(author, inside, newRoom(prefix))
		}
		requireOneMeeting(author, outside, newRoom("team"))

		author.edit("europe-*, region: eu", "europe-*, region: us")
		eventually(t, func() error { return inside.checkOpening(ann, "europe", elsewhere) })
		eventually(t, func() error { return outside.checkOpening(ann, "europe", moderates) })
	})
}

// checkSameRegionRules asks the doctor, who compares the digests that the nodes gossip.
func (n *node) checkSameRegionRules() error {
	r, err := n.get(n.admin + "/api/v1/doctor")
	if !strings.Contains(r.body, "europe-*") || strings.Contains(r.body, "has other rules") {
		return errors.Join(err, fmt.Errorf("the doctor of %s says %s", n.region, r.body))
	}
	return nil
}

// requireOneMeeting checks that whoever joins at another node meets the host.
func requireOneMeeting(host, other *node, room string) {
	host.t.Helper()
	opener := host.open(room)
	defer opener.Leave()
	joiner := other.open(room)
	defer joiner.Leave()
	if _, ok := joiner.State().Occupants[opener.Endpoint()]; !ok {
		host.t.Fatalf("%s is another meeting at %s", room, other.region)
	}
}

func TestAccountChangeAcrossReleases(t *testing.T) {
	bothWays(t, func(t *testing.T, first, second string) {
		_, author, other := newPair(t)
		author.replace(first)
		other.replace(second)
		must(t, other.checkOpening(bob, "staff", refused))
		file := author.path("etc/accounts")
		author.atoll("user", "add", bob, "--groups", "staff", "--file", file)
		eventually(t, func() error { return other.checkOpening(bob, "staff", moderates) })
		author.atoll("user", "remove", bob, "--file", file)
		eventually(t, func() error { return other.checkOpening(bob, "team", unknown) })

		t.Log("a node misses a change")
		powerCut(other)
		author.atoll("user", "remove", ann, "--file", file)
		eventually(t, func() error { return author.checkOpening(ann, "team", unknown) })
		other.start()
		eventually(t, func() error { return other.checkOpening(ann, "team", unknown) })
		must(t, author.checkOpening(ann, "team", unknown))
	})
}

// One release orders a certificate. The other renews it, while the first answers the authority's DNS challenge.
func TestRenewalAcrossReleases(t *testing.T) {
	bothWays(t, func(t *testing.T, first, second string) {
		nodes := newNodes(t, "eu", "us")
		founder, renewer := nodes[0], nodes[1]
		ca := pebble.Start(t, pebble.Config{Resolver: founder.dns, Lifetime: 40 * time.Second})
		t.Setenv("SSL_CERT_FILE", ca.Root)
		founder.flags = append(founder.flags, "--domain", domain, "--acme", ca.URL)
		founder.replace(first)
		renewer.replace(second)
		ordered := founder.awaitCertificate(ca, nil)
		if !renewer.awaitCertificate(ca, nil).Equal(ordered) {
			t.Fatal("the nodes have different certificates")
		}

		founder.replace(first) // the node with the longest uptime orders
		awaitCluster(nodes...)
		renewed := renewer.awaitCertificate(ca, ordered)
		if !founder.awaitCertificate(ca, ordered).Equal(renewed) {
			t.Error("the nodes have different certificates after the renewal")
		}
		if !strings.Contains(renewer.process.Log(), "ordering a certificate") || ca.Orders.Load() != 2 {
			t.Errorf("%d orders, want one of each node", ca.Orders.Load())
		}
	})
}

// certificate returns what the node presents for the domain.
func (n *node) certificate(cfg *tls.Config) (*x509.Certificate, error) {
	cfg.ServerName = domain
	conn, err := (&tls.Dialer{Config: cfg}).DialContext(n.t.Context(), "tcp", n.https)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", n.region, err)
	}
	return conn.(*tls.Conn).ConnectionState().PeerCertificates[0], conn.Close()
}

// awaitCertificate waits for a valid certificate of the authority, other than previous.
func (n *node) awaitCertificate(ca *pebble.Authority, previous *x509.Certificate) (shown *x509.Certificate) {
	n.t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca.Issuer)
	eventually(n.t, func() (err error) {
		shown, err = n.certificate(&tls.Config{RootCAs: roots})
		if err == nil && shown.Equal(previous) {
			return errors.New(n.region + " has the previous certificate")
		}
		return err
	})
	return shown
}
