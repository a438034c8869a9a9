// Package status converts the state of the mesh and of the conferences to the documents of the admin API.
package status

import (
	"context"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config/secret"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
)

// reportTimeout bounds the wait for rooms that are busy.
const reportTimeout = 2 * time.Second

// Rooms are the conferences of this node.
type Rooms interface {
	Counts() conference.Counts
	WithoutMedia() int
	Reports(ctx context.Context) []conference.Report
}

// Mesh is the node's membership and links.
type Mesh interface {
	Members() []member.Member
	Links() []link.Report
	Shed(peer identity.Name) shed.Report
}

// Settings are the cluster's settings at this node.
type Settings interface {
	Status() *settings.Status
	Reports() map[string]settings.Report
}

// Reporter reports on one node.
type Reporter struct {
	Name            identity.Name
	Region, Version string
	Rooms           Rooms
	Secrets         *secret.Service
	Settings        Settings
	Mesh            Mesh // nil when the mesh is off
}

// Cluster returns the members and links that the node sees.
func (r Reporter) Cluster() admin.Cluster {
	c := admin.Cluster{Self: string(r.Name), Here: admin.LocalStatus{Participants: r.Rooms.Counts().Participants, WithoutMedia: r.Rooms.WithoutMedia()}}
	c.Here.SecretFile = r.Secrets.Path()
	c.Here.SecretError = r.Secrets.Problem()
	secrets := map[identity.Name][]identity.Fingerprint{r.Name: identity.Fingerprints(r.Secrets.Keyring().Secrets())}
	c.SettingsVersion = r.Settings.Status().Version
	reports := r.Settings.Reports()
	if r.Mesh == nil {
		c.Members = []admin.Member{{Name: string(r.Name), Region: r.Region, State: "alive", Self: true, Version: r.Version, Secrets: secrets[r.Name], Settings: reports[c.Self]}}
		return c
	}
	links := r.Mesh.Links()
	for _, l := range links {
		secrets[l.Name] = l.Secrets
	}
	for _, m := range r.Mesh.Members() {
		c.Members = append(c.Members, admin.Member{
			Name: string(m.Name), Region: m.Region, State: m.State.String(), Address: m.Addr.String(), Self: m.Self, Version: m.Build, Drain: m.Drain,
			Secrets:  secrets[m.Name],
			Settings: reports[string(m.Name)],
		})
	}
	for _, l := range links {
		var sent link.Count
		for _, class := range l.Sent {
			sent.Packets += class.Packets
			sent.Bytes += class.Bytes
		}
		c.Links = append(c.Links, admin.Link{
			To: string(l.Name), Up: l.Alive, Control: l.Control, Media: l.Media, RTTms: float64(l.RTT) / float64(time.Millisecond), Loss: l.Loss, Outages: l.Outages,
			SentPackets: sent.Packets, SentBytes: sent.Bytes, ReceivedPackets: l.Received.Packets, ReceivedBytes: l.Received.Bytes,
			Carrier: carrier(l.Carrier, r.Mesh.Shed(l.Name)),
			Dropped: admin.Dropped{
				Audio: l.Dropped[link.Audio].Packets, Speaker: l.Dropped[link.Speaker].Packets,
				Video: l.Dropped[link.Video].Packets, Discardable: l.Dropped[link.Discardable].Packets,
			},
		})
	}
	return c
}

// carrier returns the state of a link's loss repair and rate control, or nil if the link has none.
func carrier(c link.CarrierReport, s shed.Report) *admin.Carrier {
	if !c.Repairing {
		return nil
	}
	return &admin.Carrier{
		Estimate: c.Estimate, LossBeforeRepair: c.BeforeRepair, LossAfterRepair: c.AfterRepair,
		ShedLayers: s.Layers, ShedSources: s.Sources, ShedBitrate: s.Bitrate,
	}
}

// RoomList returns the rooms at this node with their participants and sources.
func (r Reporter) RoomList() []admin.Room {
	ctx, cancel := context.WithTimeout(context.Background(), reportTimeout)
	defer cancel()
	rooms := []admin.Room{}
	for _, report := range r.Rooms.Reports(ctx) {
		room := admin.Room{
			Name: report.Room, Nodes: report.Nodes, Sequencer: report.Sequencer, Encrypted: report.Encrypted,
			Participants: []admin.Participant{}, Sources: []admin.Source{},
		}
		for _, p := range report.Participants {
			room.Participants = append(room.Participants, admin.Participant{ID: p.Endpoint, Node: p.Node})
		}
		for _, s := range report.Sources {
			source := admin.Source{
				Name: string(s.Name), Kind: s.Name.Kind().String(), VideoType: string(s.VideoType), Node: s.Node, From: s.Node,
				Path: s.Path, Height: s.Want, RelayedTo: s.Relays, Layers: s.Layers,
			}
			if hops := len(s.Path); hops > 1 {
				source.Upstream = s.Path[hops-2]
				source.From = s.Path[hops-2]
			} else if s.Node == string(r.Name) {
				source.Height = s.Height
			}
			room.Sources = append(room.Sources, source)
		}
		rooms = append(rooms, room)
	}
	return rooms
}
