package place

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

var noon = time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)

func ms(n int) time.Duration { return time.Duration(n) * time.Millisecond }

func TestRTTCacheIsPerNetwork(t *testing.T) {
	l := NewRTTCache(10)
	l.Observe(noon, netip.MustParseAddr("192.0.2.7"), "b", ms(20))
	l.Observe(noon, netip.MustParseAddr("::ffff:192.0.2.9"), "a", ms(30))
	l.Observe(noon, netip.MustParseAddr("2001:db8:1:2::1"), "a", ms(40))
	for addr, want := range map[string][]Measurement{
		"192.0.2.200":     {{"a", ms(30)}, {"b", ms(20)}},
		"192.0.3.7":       nil,
		"2001:db8:1:ff::": {{"a", ms(40)}},
		"2001:db8:2::1":   nil,
	} {
		if got := l.Lookup(noon, netip.MustParseAddr(addr)); !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", addr, got, want)
		}
	}
	if got := l.Lookup(noon, netip.Addr{}); got != nil {
		t.Errorf("invalid address: %v", got)
	}
}

func TestRTTCacheDampsOutliers(t *testing.T) {
	l, addr := NewRTTCache(10), netip.MustParseAddr("192.0.2.7")
	for range 20 {
		l.Observe(noon, addr, "a", ms(40))
	}
	l.Observe(noon, addr, "a", 1)
	if got := l.Lookup(noon, addr)[0].RTT; got < ms(30) || got > ms(40) {
		t.Errorf("one outlier moved 40 ms to %v", got)
	}
	for range 20 {
		l.Observe(noon, addr, "a", ms(80))
	}
	if got := l.Lookup(noon, addr)[0].RTT; got < ms(79) || got > ms(80) {
		t.Errorf("all samples are 80 ms, the estimate is %v", got)
	}
	for _, bad := range []time.Duration{0, -1, maxRTT + 1} {
		l.Observe(noon, addr, "b", bad)
	}
	if got := l.Lookup(noon, addr); len(got) != 1 {
		t.Errorf("implausible RTTs are kept: %v", got)
	}
}

func TestRTTCacheExpiry(t *testing.T) {
	l, addr := NewRTTCache(2), netip.MustParseAddr("192.0.2.7")
	l.Observe(noon, addr, "a", ms(40))
	l.Observe(noon.Add(time.Hour), addr, "b", ms(50))
	if got := l.Lookup(noon.Add(rttLifetime), addr); len(got) != 1 || got[0].Node != "b" {
		t.Errorf("a day later: %v", got)
	}
	l.Observe(noon.Add(rttLifetime), addr, "a", ms(80))
	if got := l.Lookup(noon.Add(rttLifetime), addr); got[0].RTT != ms(80) {
		t.Errorf("an expired sample still counts: %v", got)
	}
	l.Observe(noon, netip.MustParseAddr("192.0.3.7"), "a", ms(40))
	l.Observe(noon, addr, "c", ms(40))
	l.Observe(noon, netip.MustParseAddr("192.0.4.7"), "a", ms(40))
	if l.Lookup(noon, netip.MustParseAddr("192.0.3.7")) != nil || l.Lookup(noon, addr) == nil || l.Len() != 2 {
		t.Error("the least recently measured network was not evicted")
	}
}

func TestRTTCacheIsBounded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limit := rapid.IntRange(1, 5).Draw(t, "limit")
		l, now := NewRTTCache(limit), noon
		for range rapid.IntRange(0, 200).Draw(t, "reports") {
			now = now.Add(time.Duration(rapid.Int64Range(0, int64(3*time.Hour)).Draw(t, "later")))
			addr := netip.AddrFrom4([4]byte{10, 0, rapid.ByteRange(0, 9).Draw(t, "network"), rapid.Byte().Draw(t, "host")})
			rtt := time.Duration(rapid.Int64Range(1, int64(maxRTT)).Draw(t, "rtt"))
			l.Observe(now, addr, fmt.Sprint(rapid.IntRange(0, 12).Draw(t, "node")), rtt)
			rtts := l.Lookup(now, addr)
			if len(rtts) == 0 || len(rtts) > maxNodesPerNetwork || l.Len() > limit || len(l.byPrefix) != l.Len() {
				t.Fatalf("%d samples, %d of %d networks, %d indexed", len(rtts), l.Len(), limit, len(l.byPrefix))
			}
			if !slices.IsSortedFunc(rtts, func(a, b Measurement) int { return map[bool]int{true: -1, false: 1}[a.Node < b.Node] }) {
				t.Fatalf("out of order: %v", rtts)
			}
			for _, one := range rtts {
				if one.RTT <= 0 || one.RTT > maxRTT {
					t.Fatalf("round trip of %v", one.RTT)
				}
			}
		}
	})
}
