package node

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/doctor/httpprobe"
	"github.com/atoll-mesh/atoll/node/internal/address"
)

const (
	// proxySilence is longer than the time-outs that throw people out: clients say something every ten seconds.
	proxySilence = 7 * time.Second
	mostVisits   = 3
)

// visits returns what browsers meet at the names that the operator gave to the meeting, where a proxy is between them and the nodes.
func (n *Node) visits(ctx context.Context) []doctor.SiteProbe {
	sites := n.publicSites()
	all := make([]doctor.SiteProbe, len(sites))
	var visiting sync.WaitGroup
	for i, site := range sites {
		visiting.Go(func() {
			if !n.proxied(ctx, site) {
				return
			}
			found, err := httpprobe.Probe(ctx, site, proxySilence)
			if err != nil {
				n.log.Debug("visit the own site", "error", err)
			}
			all[i] = doctor.SiteProbe{
				Site: site, RedirectLoop: found.RedirectLoop, IsCluster: found.Domain == n.cfg.Domain, Untrusted: found.Untrusted, WebSocketURL: found.WebSocketURL, UpgradeStatus: found.UpgradeStatus, IdleTimeout: found.IdleTimeout,
				ChannelBlocked: found.ChannelBlocked,
			}
		})
	}
	visiting.Wait()
	return slices.DeleteFunc(all, func(v doctor.SiteProbe) bool { return v.Site == "" })
}

// publicSites are the origins by which people open the page, as far as the operator gave their names.
func (n *Node) publicSites() (all []string) {
	if n.cfg.Domain != "localhost" {
		all = append(all, "https://"+n.cfg.Domain)
	}
	for _, o := range n.cfg.Origins {
		if site := o.String(); strings.HasPrefix(site, "https://") && !strings.Contains(site, "*") && !slices.Contains(all, site) {
			all = append(all, site)
		}
	}
	return all[:min(len(all), mostVisits)]
}

// proxied reports whether somebody else than the nodes may stand at a site: nodes that do TLS themselves need no visit.
func (n *Node) proxied(ctx context.Context, site string) bool {
	u, err := url.Parse(site)
	if err != nil {
		return false
	}
	if n.certs.Current() == nil || cmp.Or(u.Port(), "443") != strconv.Itoa(int(n.securePort())) {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", u.Hostname())
	if err != nil {
		return false
	}
	var nodes []netip.Addr
	for _, m := range slices.Concat(n.cluster.Alive(), n.cluster.Peers()) { // also those that are dead
		nodes = append(nodes, address.IPs(slices.Concat(m.Media, m.Link))...)
	}
	return slices.ContainsFunc(found, func(ip netip.Addr) bool { return !slices.Contains(nodes, ip.Unmap()) })
}
