package node

import (
	"context"
	"net"
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/node/doctor/reach"
	"github.com/atoll-mesh/atoll/node/internal/admin"
	"github.com/atoll-mesh/atoll/node/internal/cluster"
	"github.com/atoll-mesh/atoll/node/internal/shed"
	"github.com/atoll-mesh/atoll/node/internal/tlscert"
	"github.com/atoll-mesh/atoll/node/mesh"
)

// joinMesh opens the ports between nodes and enters the cluster.
func (n *Node) joinMesh(l listeners) error {
	if n.cfg.Mesh.Off {
		return nil
	}
	place, err := n.meshPlace()
	if err != nil {
		return err
	}
	cfg := mesh.Config{
		Network: n.network, Host: n.cfg.Mesh.Host, Port: n.cfg.Mesh.Port, Key: n.key, Secret: n.cfg.Secret, Region: n.cfg.Region, Build: Version,
		Advertise: place.Advertise, Media: place.Media, DNS: n.dns != nil, DNSAt: place.DNSAt, Join: n.cfg.Join, Resolver: net.DefaultResolver, Folder: n.folder, Log: n.log,
		Domain: n.cfg.Domain, Authority: tlscert.DirectoryHash(n.cfg.Domain, n.cfg.ACME), Login: n.cfg.Login.On, Bindings: n.cfg.Regions.Rules,
		Do: func(ctx context.Context, from netip.Addr, task []byte) []byte {
			if answer, mine := n.store.Handle(task); mine {
				return answer
			}
			if answer, mine := n.accounts.Handle(task); mine {
				return answer
			}
			return reach.Handle(ctx, cluster.PeerClient{View: n.cluster}, from, task)
		},
	}
	cfg.TURN, cfg.TURNS = n.gossipedTURNPorts(l)
	cfg.HTTPS, cfg.HTTP = facing(l.https, place.Advertise[0]), facing(l.http, place.Advertise[0])
	if l := n.cfg.Location; l != nil {
		cfg.Location, cfg.Located = [2]float64{l.Lat, l.Lon}, true
	}
	if n.cfg.NodeURL != nil {
		cfg.URL = n.cfg.NodeURL.String()
	}
	if n.mesh, err = mesh.Start(cfg); err != nil {
		return err
	}
	n.cluster.Attach(n.mesh)
	return nil
}

// facing is the port of a listener if others reach it at an address, else 0.
func facing(l net.Listener, at netip.Addr) uint16 {
	if l == nil {
		return 0
	}
	bound, err := netip.ParseAddrPort(l.Addr().String())
	if err != nil || bound.Addr().IsLoopback() && !at.IsLoopback() {
		return 0
	}
	return bound.Port()
}

func (n *Node) clusterStatus() admin.Cluster {
	c := admin.Cluster{Self: string(n.name), Here: admin.LocalStatus{Participants: n.rooms.Counts().Participants, WithoutMedia: n.rooms.WithoutMedia()}}
	if n.mesh == nil {
		c.Members = []admin.Member{{Name: string(n.name), Region: n.cfg.Region, State: "alive", Self: true, Version: Version}}
		return c
	}
	for _, m := range n.mesh.Members() {
		c.Members = append(c.Members, admin.Member{
			Name: string(m.Name), Region: m.Region, State: m.State.String(), Address: m.Addr.String(), Self: m.Self, Version: m.Build, Drain: m.Drain,
		})
	}
	for _, l := range n.mesh.Links() {
		var sent link.Count
		for _, class := range l.Sent {
			sent.Packets += class.Packets
			sent.Bytes += class.Bytes
		}
		c.Links = append(c.Links, admin.Link{
			To: string(l.Name), Up: l.Alive, Control: l.Control, Media: l.Media, RTTms: float64(l.RTT) / float64(time.Millisecond), Loss: l.Loss,
			SentPackets: sent.Packets, SentBytes: sent.Bytes, ReceivedPackets: l.Received.Packets, ReceivedBytes: l.Received.Bytes,
			Carrier: carrierStatus(l.Carrier, n.mesh.Shed(l.Name)),
			Dropped: admin.Dropped{
				Audio: l.Dropped[link.Audio].Packets, Speaker: l.Dropped[link.Speaker].Packets,
				Video: l.Dropped[link.Video].Packets, Discardable: l.Dropped[link.Discardable].Packets,
			},
		})
	}
	return c
}

func carrierStatus(c link.CarrierReport, s shed.Report) *admin.Carrier {
	if !c.Repairing {
		return nil
	}
	return &admin.Carrier{
		Estimate: c.Estimate, LossBeforeRepair: c.BeforeRepair, LossAfterRepair: c.AfterRepair,
		ShedLayers: s.Layers, ShedSources: s.Sources, ShedBitrate: s.Bitrate,
	}
}
