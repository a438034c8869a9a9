package node

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/internal/address"
)

const (
	// pagesKept is how long the page of a node that is gone may open sockets here: its meeting goes on.
	pagesKept = 24 * time.Hour
	pagesMost = 4096
	pagesBeat = 2 * time.Second
)

// pages are the origins that the cluster's nodes have, and had. The zero value has none.
type pages struct {
	mu   sync.Mutex
	seen map[string]time.Time
}

func (p *pages) see(now time.Time, origins []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.seen == nil {
		p.seen = make(map[string]time.Time)
	}
	for _, origin := range origins {
		p.seen[origin] = now
	}
	maps.DeleteFunc(p.seen, func(_ string, at time.Time) bool { return now.Sub(at) > pagesKept })
	if over := len(p.seen) - pagesMost; over > 0 {
		oldest := slices.SortedFunc(maps.Keys(p.seen), func(a, b string) int { return cmp.Or(p.seen[a].Compare(p.seen[b]), cmp.Compare(a, b)) })
		for _, origin := range oldest[:over] {
			delete(p.seen, origin)
		}
	}
}

func (p *pages) all(now time.Time) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Keys(p.seen)), func(origin string) bool { return now.Sub(p.seen[origin]) > pagesKept })
}

// keepPages sees the nodes while they live, until this one stops.
func (n *Node) keepPages() {
	ticker := time.NewTicker(pagesBeat)
	defer ticker.Stop()
	for {
		n.pages.see(time.Now(), n.origins())
		select {
		case <-ticker.C:
		case <-n.stopping:
			return
		}
	}
}

// origins returns those of the living nodes' pages, by name or else by address.
func (n *Node) origins() (all []string) {
	for _, m := range n.cluster.Alive() {
		if url := n.sites.Site(m).Origin(); url != "" {
			all = append(all, url)
			if port := unusualPort(m); port != 0 {
				all = append(all, url+":"+strconv.Itoa(int(port)))
			}
		} else {
			all = append(all, pagesOf(m)...)
		}
	}
	return all
}

// unnamed returns the origin by address of a node that has none by name, for a client that came by a scheme.
func (n *Node) unnamed(one place.Node, scheme string) string {
	living := n.cluster.Alive()
	if i := slices.IndexFunc(living, func(m member.Member) bool { return string(m.Name) == one.Name }); i >= 0 && one.URL == "" {
		return byAddress(one, living[i].Meta, scheme)
	}
	return ""
}

// byAddress returns the origin of a node for a scheme, "" when it has no port for that. It is one with an IPv4 address: a Content-Security-Policy
// cannot name others (CSP3 2.3.1), and the page could not go there.
func byAddress(one place.Node, m member.Meta, scheme string) string {
	port := m.HTTP
	if scheme == "https" {
		port = m.HTTPS
	}
	if len(one.IPv4) == 0 {
		return ""
	}
	return originAt(scheme, one.IPv4[0], port)
}

// pagesOf returns the origins by address that the page of a member can have.
func pagesOf(m member.Member) (all []string) {
	for _, ip := range address.IPs(slices.Concat(m.Media, m.Link)) {
		for scheme, port := range map[string]uint16{"http": m.HTTP, "https": m.HTTPS} {
			if origin := originAt(scheme, ip, port); origin != "" {
				all = append(all, origin)
			}
		}
	}
	return all
}

// originAt returns an origin as browsers write it, without the port that is the scheme's own; "" for port 0.
func originAt(scheme string, ip netip.Addr, port uint16) string {
	host := ip.String()
	if ip.Is6() {
		host = "[" + host + "]"
	}
	switch {
	case port == 0:
		return ""
	case scheme == "http" && port == 80, scheme == "https" && port == 443:
		return scheme + "://" + host
	}
	return scheme + "://" + netip.AddrPortFrom(ip, port).String()
}
