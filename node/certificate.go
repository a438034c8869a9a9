package node

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/geo/dns/zone"
	"github.com/atoll-mesh/atoll/node/cert"
	"github.com/atoll-mesh/atoll/node/cert/acme"
	"github.com/atoll-mesh/atoll/node/cert/acme/plan"
	"github.com/atoll-mesh/atoll/node/internal/cluster"
	"github.com/atoll-mesh/atoll/node/internal/store"
)

// challengeTTL is how long resolvers may keep an answer to an authority, in seconds: the next order has another one.
const challengeTTL = 10

// openBoard reads what all nodes of the cluster know, the certificate among it.
func (n *Node) openBoard() error {
	notes, err := store.Open(store.Config{Self: n.name, Folder: n.folder, Cluster: cluster.PeerClient{View: n.cluster}, OnChange: n.refreshZone, Log: n.log})
	if err != nil {
		return err
	}
	n.board = notes
	options := n.cfg.ACMEOptions
	n.authority = acme.New(acme.Config{
		Directory: n.cfg.ACME, Domain: n.cfg.Domain, Self: n.name, Nodes: n.orderers, ExpectPeers: n.hasPeers || len(n.cfg.Join) > 0, Store: notes, Log: n.log,
		Email: options.Email, Profile: options.Profile, Binding: acme.Binding{KeyID: options.EABID, Key: options.EABKey}, Roots: options.Roots,
	})
	if err := n.takeRecords(); err != nil {
		return fmt.Errorf("--records: %w", err)
	}
	if n.cfg.Records != "" {
		if _, remarks, _ := ReadRecords(n.cfg.Records, n.cfg.Domain); len(remarks) > 0 { // takeRecords has reported any error
			n.log.Warn("the file of --records needs a look", "file", n.cfg.Records, "remarks", remarks)
		}
	}
	return nil
}

// orderers are the living nodes as package plan knows them.
func (n *Node) orderers() []plan.Node {
	var all []plan.Node
	for _, m := range n.cluster.Alive() {
		host := ""
		if u, err := url.Parse(m.URL); err == nil && u.Scheme == "https" && net.ParseIP(u.Hostname()) == nil {
			host = u.Hostname()
		}
		all = append(all, plan.Node{Host: host, Name: m.Name, Started: time.UnixMilli(int64(m.Started)), DirectoryHash: m.Authority, DNS: m.DNS, Draining: m.Drain})
	}
	return all
}

// orders returns where this node orders certificates, 0 for nowhere.
func (n *Node) orders() uint32 {
	if n.cfg.Domain == "localhost" {
		return 0
	}
	return plan.HashDirectory(n.cfg.ACME)
}

// keepBoard exchanges notes and orders certificates until the node stops.
func (n *Node) keepBoard() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	n.serving.Go(func() { n.board.Run(ctx) })
	n.serving.Go(func() { n.authority.Run(ctx) })
	if n.cfg.Records != "" {
		n.serving.Go(n.keepRecords)
	}
	<-n.stopping
}

// certifiedNames are the names that clients reach this node by over TLS.
func (n *Node) certifiedNames() []string {
	own := string(n.name) + "." + n.cfg.Domain
	if u := n.cfg.NodeURL; u != nil {
		if own = u.Hostname(); u.Scheme != "https" || own == n.cfg.Domain {
			return []string{n.cfg.Domain}
		}
	}
	return []string{n.cfg.Domain, own}
}

// certificate returns what HTTPS shows.
func (n *Node) certificate() (*cert.Store, error) {
	if n.cfg.TLSCert != "" {
		return cert.FromFiles(n.cfg.TLSCert, n.cfg.TLSKey, n.cfg.Domain, n.log)
	}
	var addresses []netip.Addr
	for _, a := range n.cfg.Advertise {
		addresses = append(addresses, a.Addr())
	}
	addresses = append(addresses, n.addresses.Public()...)
	return cert.Managed(n.authority.Certificate, n.folder, []string{n.cfg.Domain, string(n.name) + "." + n.cfg.Domain}, addresses, n.log)
}

// added are the records of the zone beside those of the nodes.
func (n *Node) added() []zone.Record {
	all := slices.Clone(n.organisation())
	for _, text := range n.authority.TXT() {
		all = append(all, zone.Record{Name: "_acme-challenge." + n.cfg.Domain, Type: zone.TypeTXT, TTL: challengeTTL, Text: text})
	}
	return all
}
