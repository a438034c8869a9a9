package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

const (
	topologyInterval = 2 * time.Second
	// maxMeshedNodes is the number of nodes up to which all links between them are shown.
	maxMeshedNodes = 8
)

// topology tells subscribed clients which node serves each participant, and which path its media takes to this node.
// It reveals nothing about other rooms.
type topology struct {
	*core
	part.Base
	exchange *exchange.Exchange
}

func (t *topology) subscribe(now time.Time, p *participant, active bool) {
	p.topologyAt = time.Time{}
	if active {
		p.topologyAt = now
		t.Tick(now)
	}
}

func (t *topology) Next(time.Time) time.Time {
	return t.roster.earliestOf(func(p *participant) time.Time { return p.topologyAt })
}

func (t *topology) Tick(now time.Time) {
	var encoded []byte
	for _, p := range t.roster.local {
		if !part.IsDue(p.topologyAt, now) {
			continue
		}
		if p.channel == nil {
			p.topologyAt = time.Time{}
			continue
		}
		if encoded == nil {
			encoded = bridge.Encode(t.message())
		}
		p.topologyAt = now.Add(topologyInterval)
		p.channel.SendEncoded(encoded)
	}
}

func (t *topology) message() bridge.Topology {
	nodes := append([]identity.Name{t.Self}, t.Peers.Holders...)
	paths := make(map[string][]string)
	upstreams := t.exchange.UpstreamPaths()
	for _, u := range upstreams {
		for _, n := range u.Path {
			paths[string(u.Source)] = append(paths[string(u.Source)], string(n))
			if !slices.Contains(nodes, n) { // a transit node does not hold the room
				nodes = append(nodes, n)
			}
		}
	}
	m := bridge.Topology{
		Self: string(t.Self), Nodes: []bridge.TopologyNode{}, Links: []bridge.TopologyLink{},
		Participants: []bridge.TopologyParticipant{}, Sources: []bridge.TopologySource{},
	}
	view := t.cfg.Mesh.View(shownLinks(nodes, upstreams)...)
	for _, n := range nodes {
		node := bridge.TopologyNode{Name: string(n), Region: view.Regions[n], State: "dead"}
		if n == t.Self || slices.Contains(view.Reachable, n) {
			node.State = "alive"
		}
		if n == t.Self {
			node.Region = t.cfg.Region
		}
		m.Nodes = append(m.Nodes, node)
	}
	for _, l := range view.Links {
		m.Links = append(m.Links, bridge.TopologyLink{
			From: string(l.From), To: string(l.To), Up: l.Up,
			RTTms: float64(l.RTT) / float64(time.Millisecond), Loss: float64(l.Loss) / 1000,
		})
	}
	for _, p := range t.roster.local {
		if p.isAway() {
			continue
		}
		m.Participants = append(m.Participants, bridge.TopologyParticipant{Endpoint: p.endpoint, Node: string(t.Self)})
		for _, s := range p.sources {
			m.Sources = append(m.Sources, bridge.TopologySource{Name: s.Name, Path: []string{string(t.Self)}})
		}
	}
	for _, r := range t.roster.remote {
		if r.away {
			continue
		}
		m.Participants = append(m.Participants, bridge.TopologyParticipant{Endpoint: r.occupant.Endpoint, Node: string(r.node)})
		for _, s := range r.occupant.Sources {
			path := paths[string(s.Name)]
			if path == nil {
				path = []string{}
			}
			m.Sources = append(m.Sources, bridge.TopologySource{Name: s.Name, Path: path})
		}
	}
	return m
}

// shownLinks returns all links among a few nodes. Of more, it returns the first node's and those that the sources take.
func shownLinks(nodes []identity.Name, upstreams []route.Upstream) (links []route.Edge) {
	listed := make(map[route.Edge]bool)
	add := func(from, to identity.Name) {
		if e := (route.Edge{From: from, To: to}); from != to && !listed[e] {
			listed[e] = true
			links = append(links, e)
		}
	}
	reporters := nodes
	if len(nodes) > maxMeshedNodes {
		reporters = nodes[:1]
	}
	for _, from := range reporters {
		for _, to := range nodes {
			add(from, to)
		}
	}
	for _, u := range upstreams {
		for i, node := range u.Path[1:] {
			add(node, u.Path[i])
		}
	}
	return links
}
