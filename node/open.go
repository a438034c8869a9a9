package node

import (
	"errors"
	"fmt"
	"strings"

	"github.com/atoll-mesh/atoll/geo/country"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/node/cert/acme"
	"github.com/atoll-mesh/atoll/node/cert/acme/plan"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/edge/socket"
	"github.com/atoll-mesh/atoll/node/internal/cluster"
	"github.com/atoll-mesh/atoll/node/internal/dnszone"
	"github.com/atoll-mesh/atoll/node/internal/placement"
	"github.com/atoll-mesh/atoll/node/internal/store"
	"github.com/atoll-mesh/atoll/node/internal/tlscert"
)

// openStore opens the replicated store and the parts that keep their state in it.
func (n *Node) openStore() (err error) {
	onChange := func() {
		if n.zone != nil {
			n.zone.Refresh()
		}
	}
	n.store, err = store.Open(store.Config{Self: n.name, Folder: n.folder, Cluster: cluster.PeerClient{View: n.cluster}, OnChange: onChange, Log: n.log})
	if err != nil {
		return err
	}
	options := n.cfg.ACMEOptions
	n.acme = acme.New(acme.Config{
		Directory: n.cfg.ACME, Domain: n.cfg.Domain, Self: n.name, ExpectPeers: n.hasPeers || len(n.cfg.Join) > 0, Store: n.store, Log: n.log,
		Email: options.Email, Profile: options.Profile, Binding: acme.Binding{KeyID: options.EABID, Key: options.EABKey}, Roots: options.Roots,
		Nodes: func() []plan.Node { return tlscert.ACMENodes(n.cluster.Alive()) },
	})
	n.certs = tlscert.New(tlscert.Config{
		Name: n.name, Domain: n.cfg.Domain, NodeURL: n.cfg.NodeURL, CertFile: n.cfg.TLSCert, KeyFile: n.cfg.TLSKey,
		ACME: n.acme, Folder: n.folder, MeshCertificate: n.cluster.Certificate, Log: n.log,
	})
	n.records = dnszone.NewRecords(dnszone.RecordsConfig{Path: n.cfg.Records, Domain: n.cfg.Domain, Name: n.name, Store: n.store, Folder: n.folder, Log: n.log})
	return flagError("--records", n.records.Open())
}

// openGeoIP opens the GeoIP table and fills in the region and location that the operator has not set.
func (n *Node) openGeoIP() (err error) {
	n.geoIP, err = country.Open(n.cfg.GeoIP, n.log)
	if err != nil || n.cfg.Region != "" && n.cfg.Location != nil {
		return flagError("--geoip", err)
	}
	ip, where, ok := placement.LocateNode(n.geoIP, n.addresses.Plan())
	if !ok {
		return nil
	}
	if n.cfg.Region == "" {
		n.cfg.Region = strings.ToLower(where.Country)
	}
	if n.cfg.Location == nil && where.Located {
		n.cfg.Location = &config.Location{Lat: where.Location.Lat, Lon: where.Location.Lon}
	}
	n.log.Info("located the node by its public address", "addr", ip.String(), "country", where.Country, "table", n.geoIP.String())
	return nil
}

// openDNS opens the DNS ports.
func (n *Node) openDNS() (err error) {
	if len(n.cfg.DNS) == 0 {
		return nil
	}
	if n.cfg.Domain == "localhost" {
		return errors.New("--dns: there is no domain to answer for, and the cluster named none; want --domain NAME beside it")
	}
	var listen []string
	for _, a := range n.cfg.DNS {
		listen = append(listen, a.String())
	}
	n.dns, err = dns.Listen(dns.Config{
		Listen: listen, Packets: socket.ListenPacket, Domain: n.cfg.Domain, Name: string(n.name), Locate: n.placement.Homing().Locate, Log: n.log,
	})
	return flagError("--dns", err)
}

// flagError prefixes an error with the flag that caused it. It returns nil for nil.
func flagError(flag string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", flag, err)
}
