package placement

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/mesh/cluster"
)

const (
	// originTTL is how long a page that was loaded from a node that is now gone may open sockets here, because its meeting continues.
	originTTL          = 24 * time.Hour
	maxOrigins         = 4096
	originPollInterval = 2 * time.Second
)

// originCache holds the current and recent origins of the cluster's nodes. The zero value is empty.
type originCache struct {
	mu       sync.Mutex
	lastSeen map[string]time.Time
}

func (c *originCache) add(now time.Time, origins []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lastSeen == nil {
		c.lastSeen = make(map[string]time.Time)
	}
	for _, origin := range origins {
		c.lastSeen[origin] = now
	}
	maps.DeleteFunc(c.lastSeen, func(_ string, at time.Time) bool { return now.Sub(at) > originTTL })
	if excess := len(c.lastSeen) - maxOrigins; excess > 0 {
		oldest := slices.SortedFunc(maps.Keys(c.lastSeen), func(a, b string) int { return cmp.Or(c.lastSeen[a].Compare(c.lastSeen[b]), cmp.Compare(a, b)) })
		for _, origin := range oldest[:excess] {
			delete(c.lastSeen, origin)
		}
	}
}

func (c *originCache) all(now time.Time) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Keys(c.lastSeen)), func(origin string) bool { return now.Sub(c.lastSeen[origin]) > originTTL })
}

// URLs implements [web.Homing].
func (s *Service) URLs() []string { return s.snapshot().origins }

// TrackOrigins records the origins of the live nodes until ctx ends, so that they are still known after a node has died.
func (s *Service) TrackOrigins(ctx context.Context) {
	ticker := time.NewTicker(originPollInterval)
	defer ticker.Stop()
	for {
		s.origins.add(time.Now(), s.originsOf(s.cfg.Cluster.Alive()))
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// originsOf returns the origins of nodes: by name, or by IP address for a node without a name.
func (s *Service) originsOf(members []member.Member) (origins []string) {
	for _, m := range members {
		origin := s.cfg.Site(m).Origin()
		if origin == "" {
			origins = append(origins, ipOrigins(m)...)
			continue
		}
		origins = append(origins, origin)
		if port := nonDefaultPort(m); port != 0 {
			origins = append(origins, origin+":"+strconv.Itoa(int(port)))
		}
	}
	return origins
}

// fallbackOrigin returns the origin by IP address of a node without a name, or "" if it has no port for the scheme. Only IPv4 qualifies: a
// Content-Security-Policy cannot name an IPv6 address (CSP3 2.3.1), so the page could not connect to it.
func fallbackOrigin(node place.Node, m member.Meta, scheme string) string {
	port := m.HTTP
	if scheme == "https" {
		port = m.HTTPS
	}
	if len(node.IPv4) == 0 {
		return ""
	}
	return formatOrigin(scheme, node.IPv4[0], port)
}

// ipOrigins returns every origin by IP address that a member's page can have.
func ipOrigins(m member.Member) (origins []string) {
	for _, ip := range cluster.IPs(m.Meta) {
		for scheme, port := range map[string]uint16{"http": m.HTTP, "https": m.HTTPS} {
			if origin := formatOrigin(scheme, ip, port); origin != "" {
				origins = append(origins, origin)
			}
		}
	}
	return origins
}

// formatOrigin serializes an origin as browsers do, without the scheme's default port. It returns "" for port 0.
func formatOrigin(scheme string, ip netip.Addr, port uint16) string {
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
