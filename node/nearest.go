package node

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/country"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/homing"
	"github.com/atoll-mesh/atoll/node/internal/address"
	"github.com/atoll-mesh/atoll/node/web"
)

// candidates is how many nodes a client is told of.
const candidates = 3

// openCountries opens the table of countries and, from where the node's public address is, fills in what was not configured.
func (n *Node) openCountries() error {
	book, err := country.Open(n.cfg.GeoIP, n.log)
	if err != nil {
		return err
	}
	n.countries = book
	n.homing = homing.New(book, n.nodes)
	if n.cfg.Region != "" && n.cfg.Location != nil {
		return nil
	}
	plan := n.addresses.Plan()
	for _, a := range slices.Concat(address.IPs(plan.Media), plan.Mesh) {
		where, _ := book.Lookup(a)
		if where.Country == "" && !where.Located {
			continue
		}
		if n.cfg.Region == "" {
			n.cfg.Region = strings.ToLower(where.Country)
		}
		if n.cfg.Location == nil && where.Located {
			n.cfg.Location = &config.Location{Lat: where.Location.Lat, Lon: where.Location.Lon}
		}
		n.log.Info("the public address says where the node is", "addr", a.String(), "country", where.Country, "table", book.String())
		return nil
	}
	return nil
}

// nodes returns the living nodes of the cluster as placing clients needs them.
func (n *Node) nodes() []place.Node {
	members := n.cluster.Alive()
	all := make([]place.Node, 0, len(members))
	for _, m := range members {
		one := n.placed(m)
		one.URL = n.sites.Site(m).Page()
		all = append(all, one)
	}
	return all
}

// unusualPort returns the port of a member's HTTPS listener where the default URL, which has none, may need it; else 0.
func unusualPort(m member.Member) uint16 {
	if m.URL != "" || m.HTTPS == 443 {
		return 0
	}
	return m.HTTPS
}

// homed is the desk as the HTTP face asks it.
type homed struct{ node *Node }

// Nearest implements web.Homing.
func (h homed) Nearest(client netip.Addr, scheme string) web.Nearest {
	return h.offer(h.node.homing.Nearest(client, candidates), scheme)
}

func (h homed) offer(nodes []place.Node, scheme string) web.Nearest {
	n := h.node
	answer := web.Nearest{Node: string(n.name), Region: n.cfg.Region}
	for _, one := range n.homing.Nodes() {
		if one.Name == answer.Node {
			answer.Draining = one.Draining
		}
	}
	for _, one := range nodes {
		answer.Candidates = append(answer.Candidates, web.Candidate{Node: one.Name, Region: one.Region, URL: one.URL, Address: n.unnamed(one, scheme)})
	}
	answer.Ports = make(map[string]uint16)
	for _, m := range n.cluster.Alive() {
		if port := unusualPort(m); port != 0 {
			answer.Ports[string(m.Name)] = port
		}
	}
	return answer
}

// Learn implements web.Homing.
func (h homed) Learn(client netip.Addr, node string, rtt time.Duration) {
	h.node.homing.Learn(client, node, rtt)
}

// URLs implements web.Homing.
func (h homed) URLs() []string {
	now := time.Now()
	h.node.pages.see(now, h.node.origins())
	return h.node.pages.all(now)
}
