package namecheck

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"
)

// staticResolver returns a resolver that answers from a table.
func staticResolver(table map[string]string) Resolver {
	return func(_ context.Context, _, host string) ([]netip.Addr, error) {
		if table[host] == "" {
			return nil, &net.DNSError{Name: host, IsNotFound: true}
		}
		return parseAll(table[host]), nil
	}
}

func TestResolverFailureKeepsTheCachedAnswer(t *testing.T) {
	cache := NewCache(nil)
	now, hosts := time.Unix(1e9, 0), []string{"a.test", "", "localhost", "a.test"}
	refresh := func(at time.Time, resolve Resolver) {
		cache.resolve = resolve
		cache.refresh(t.Context(), at, hosts)
	}
	refresh(now, staticResolver(map[string]string{"a.test": "192.0.2.7"}))
	lookups := 0
	failing := func(context.Context, string, string) ([]netip.Addr, error) {
		lookups++
		return nil, errors.New("timeout")
	}
	refresh(now.Add(cacheTTL/2), failing)
	refresh(now.Add(cacheTTL), failing)
	if got := cache.entries["a.test"]; lookups != 1 || len(cache.entries) != 1 || !slices.Equal(got.Addresses, parseAll("192.0.2.7")) {
		t.Errorf("%d lookups: %+v", lookups, cache.entries)
	}
	refresh(now.Add(2*cacheTTL), staticResolver(nil))
	if !cache.entries["a.test"].NotFound {
		t.Errorf("a name that was removed: %+v", cache.entries)
	}
}

func parseAll(text string) (all []netip.Addr) {
	for _, one := range strings.Fields(text) {
		all = append(all, netip.MustParseAddr(one))
	}
	return all
}
