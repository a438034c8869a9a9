package node

import (
	"context"
	"errors"
	"math"
	"net/netip"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/internal/discovery"
	"github.com/atoll-mesh/atoll/node/internal/media"
	"github.com/atoll-mesh/atoll/node/internal/portcheck"
	"github.com/atoll-mesh/atoll/node/internal/tlscert"
	"github.com/atoll-mesh/atoll/node/mesh"
)

// bootstrap asks the cluster for its domain and for this node's public address. It reports whether the node knows of a peer.
func (n *Node) bootstrap() (hasPeers bool, err error) {
	cfg := discovery.BootstrapConfig{Domain: n.cfg.Domain, PublicDomain: hasPublicDomain(&n.cfg), Log: n.log}
	if !n.cfg.Mesh.Off {
		seeds := n.cluster.Seeds()
		seeds.Folder = n.folder
		cfg.QueryCluster = seeds.Meet
		if !n.cfg.Given("domain") && len(n.cfg.Join) > 0 {
			cfg.QueryCluster = seeds.MeetAgain
		}
	}
	result := n.addresses.Bootstrap(context.Background(), cfg)
	if result.Domain != "" {
		err = n.cfg.Adopt(result.Domain)
	}
	return result.HasPeers, err
}

// wireDiscovery creates the parts that check the node's ports and follow its addresses.
func (n *Node) wireDiscovery() {
	n.ports = &portcheck.Checker{Name: n.name, Domain: n.cfg.Domain, Addresses: n.addresses, Cluster: n.cluster, Edge: n.edge, Log: n.log}
	if n.mesh != nil {
		n.ports.Listeners = n.publicListeners()
	}
	cfg := discovery.WatcherConfig{
		Name: n.name, HasPeers: n.hasPeers, Addresses: n.addresses, Cluster: n.cluster, Edge: n.edge, Prober: n.ports, Log: n.log,
		Announce:     n.announceAddresses,
		RecoverMedia: func(ctx context.Context) { media.Recover(ctx, n.rooms, n.log) },
		ResetConns: func(lost []netip.Addr) {
			for _, door := range n.doors {
				door.ResetConns(lost)
			}
		},
	}
	if hasPublicDomain(&n.cfg) && n.dns == nil {
		cfg.Domain = n.cfg.Domain
	}
	n.discovery = discovery.NewWatcher(cfg)
}

// publicListeners returns the ports that peers are asked to probe.
func (n *Node) publicListeners() portcheck.Listeners {
	turnPort, _ := n.opened.turnPorts()
	l := portcheck.Listeners{
		HTTP:   portcheck.Listener{Host: n.cfg.HTTP.Host, Port: uint16(tcpPort(n.opened.http))},
		HTTPS:  portcheck.Listener{Host: n.cfg.HTTPS.Host, Port: uint16(tcpPort(n.opened.https))},
		Media:  portcheck.Listener{Host: n.cfg.Media.Host, Port: n.edge.Addr().Port()},
		TURN:   portcheck.Listener{Host: n.cfg.TURN.Host, Port: turnPort},
		Gossip: portcheck.Listener{Host: n.cfg.Mesh.Host, Port: n.mesh.Addr().Port()},
		Links:  portcheck.Listener{Host: n.cfg.Mesh.Host, Port: n.mesh.LinkPort()},
	}
	if a := n.cfg.Advertise; len(a) > 0 && a[0].Port() != 0 {
		l.Media.Port = a[0].Port()
	}
	for i, a := range n.cfg.DNS {
		l.DNS = append(l.DNS, portcheck.Listener{Host: a.Host, Port: n.dns.Addrs()[i].Port()})
	}
	return l
}

// announceAddresses passes the current addresses to the edge, the TURN relay and the mesh, and reports whether the ICE candidates have changed.
func (n *Node) announceAddresses() (changed bool) {
	changed, err := n.edge.SetAdvertised(n.addresses.Advertised())
	if err != nil {
		n.log.Warn("cannot advertise this node's addresses to clients", "error", err)
		return false
	}
	if changed {
		n.log.Info("the addresses advertised to clients have changed", "addresses", n.media.CandidateAddresses())
	}
	if n.relay != nil {
		n.relay.SetAddresses(n.relayAddresses(), n.addresses.Machine().BehindNAT(n.media.CandidateAddresses(), n.edge.Addr()))
	}
	if n.mesh == nil {
		return changed
	}
	place, err := n.meshPlace()
	if err == nil {
		err = n.mesh.SetPlace(place)
	}
	if err != nil {
		n.log.Warn("cannot advertise this node's addresses to peers", "error", err)
	}
	return changed
}

// meshPlace returns the addresses that the node gossips.
func (n *Node) meshPlace() (mesh.Place, error) {
	place := mesh.Place{Advertise: n.addresses.Plan().Mesh, Media: n.media.CandidateAddresses()}
	if len(place.Advertise) == 0 {
		return mesh.Place{}, errors.New("this machine has no address")
	}
	place.DNSAt = n.zone.NameServerAddresses(place.Media)
	return place, nil
}

// standaloneMeta returns what the node would gossip about itself if it had a mesh.
func (n *Node) standaloneMeta() member.Meta {
	meta := member.Meta{
		Region: n.cfg.Region, Build: Version, Started: uint64(n.started.UnixMilli()), Authority: tlscert.DirectoryHash(n.cfg.Domain, n.cfg.ACME), URL: nodeURL(&n.cfg),
		Media: n.media.CandidateAddresses(),
	}
	if l := n.cfg.Location; l != nil {
		meta.Located, meta.Lat, meta.Lon = true, int16(math.Round(100*l.Lat)), int16(math.Round(100*l.Lon))
	}
	meta.DNSAt = n.zone.NameServerAddresses(meta.Media)
	meta.DNS = len(meta.DNSAt) > 0
	return meta
}
