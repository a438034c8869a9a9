package namecheck

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/address"
)

const (
	cacheTTL             = 30 * time.Second
	lookupTimeout        = 2 * time.Second
	maxConcurrentLookups = 8
)

// Resolver has the signature of [net.Resolver.LookupNetIP].
type Resolver func(ctx context.Context, network, host string) ([]netip.Addr, error)

// Cache keeps the answers of a resolver. It is not safe for concurrent use.
type Cache struct {
	resolve Resolver
	entries map[string]entry // by host
}

type entry struct {
	address.Lookup

	resolvedAt time.Time
}

// NewCache returns an empty cache.
func NewCache(resolve Resolver) *Cache { return &Cache{resolve: resolve} }

// refresh resolves the hosts whose entry has expired, and forgets all hosts that are not listed. A resolver failure keeps the previous answer.
func (c *Cache) refresh(ctx context.Context, now time.Time, hosts []string) {
	hosts = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(hosts))), func(host string) bool { return host == "" || host == "localhost" })
	entries := make([]entry, len(hosts))
	slots := make(chan struct{}, maxConcurrentLookups)
	var lookups sync.WaitGroup
	for i, host := range hosts {
		previous := c.entries[host]
		if now.Sub(previous.resolvedAt) < cacheTTL {
			entries[i] = previous
			continue
		}
		slots <- struct{}{}
		lookups.Go(func() {
			defer func() { <-slots }()
			entries[i] = entry{c.lookUp(ctx, host), now}
			if entries[i].Failed && !previous.resolvedAt.IsZero() {
				entries[i].Lookup = previous.Lookup
			}
		})
	}
	lookups.Wait()
	c.entries = make(map[string]entry, len(hosts))
	for i, host := range hosts {
		c.entries[host] = entries[i]
	}
}

func (c *Cache) lookUp(ctx context.Context, host string) (l address.Lookup) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	found, err := c.resolve(ctx, "ip", host)
	for _, ip := range found {
		l.Addresses = append(l.Addresses, ip.Unmap())
	}
	var dnsErr *net.DNSError
	l.NotFound = errors.As(err, &dnsErr) && dnsErr.IsNotFound
	l.Failed = err != nil && !l.NotFound
	return l
}
