package quota

import (
	"errors"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"pgregory.net/rapid"
)

var (
	home   = netip.MustParseAddr("192.0.2.1")
	office = netip.MustParseAddr("192.0.2.2")
	limits = Limits{User: 3, Address: 4, Total: 6, Addresses: 2, UserRate: 1000, AddressRate: 1500, Burst: time.Second, Requests: 4}
)

func acquire(t *testing.T, b *Table, user string, at netip.Addr, want error) *Allocation {
	t.Helper()
	s, err := b.Acquire(user, at)
	if !errors.Is(err, want) {
		t.Errorf("%s at %v: %v, want %v", user, at, err, want)
	}
	if checked := b.Check(user, at); err != nil && !errors.Is(checked, want) {
		t.Errorf("Check of %s at %v: %v, want %v", user, at, checked, want)
	}
	return s
}

func TestAllocations(t *testing.T) {
	b := NewTable(limits)
	first := acquire(t, b, "ann", home, nil)
	acquire(t, b, "ann", home, nil)
	acquire(t, b, "ann", office, nil)
	acquire(t, b, "ann", home, ErrUser)
	b.Release(first)
	acquire(t, b, "ann", netip.MustParseAddr("192.0.2.3"), ErrAddresses)
	acquire(t, b, "ann", home, nil)
	acquire(t, b, "ben", home, nil)
	acquire(t, b, "ben", home, nil)
	acquire(t, b, "eve", home, ErrAddress)
	acquire(t, b, "eve", netip.MustParseAddr("::ffff:192.0.2.1"), ErrAddress)
	acquire(t, b, "eve", netip.MustParseAddr("2001:db8::1"), nil)
	acquire(t, b, "eve", netip.MustParseAddr("2001:db8::2"), ErrTotal)
}

func TestAddressKey(t *testing.T) {
	for a, b := range map[string]string{"2001:db8::1": "2001:db8::ffff:1", "192.0.2.1": "::ffff:192.0.2.1", "fe80::1%eth0": "fe80::2"} {
		if AddressKey(netip.MustParseAddr(a)) != AddressKey(netip.MustParseAddr(b)) {
			t.Errorf("%s and %s have different keys", a, b)
		}
	}
	if AddressKey(netip.MustParseAddr("2001:db8:0:1::1")) == AddressKey(netip.MustParseAddr("2001:db8::1")) {
		t.Error("two networks have the same key")
	}
}

// Allocations of one user, and of one address, draw from the same buckets.
func TestRatesAreShared(t *testing.T) {
	b := NewTable(limits)
	one, two, other := acquire(t, b, "ann", home, nil), acquire(t, b, "ann", home, nil), acquire(t, b, "ben", home, nil)
	if !one.Up(0, 600) || two.Up(0, 600) || !two.Up(0, 400) || one.Up(0, 1) {
		t.Error("the user's burst is not 1000 bytes")
	}
	if !other.Up(0, 500) || other.Up(0, 100) {
		t.Error("the address's burst is not 1500 bytes")
	}
	if !one.Down(0, 1000) {
		t.Error("the directions share a bucket")
	}
	if one.Up(100*time.Millisecond, 101) || !one.Up(100*time.Millisecond, 100) {
		t.Error("100 ms do not refill 100 bytes")
	}
	if !one.Up(time.Hour, 1000) || one.Up(time.Hour, 1) {
		t.Error("an idle hour accumulates more than the burst")
	}
	unbounded := NewTable(Limits{})
	s := acquire(t, unbounded, "ann", home, nil)
	if !s.Up(0, 1<<30) || !s.Down(0, 1<<30) {
		t.Error("a zero limit is enforced")
	}
}

func TestReplays(t *testing.T) {
	b := NewTable(limits)
	ann, eve := netip.AddrPortFrom(home, 5000), netip.AddrPortFrom(home, 5001)
	request := func(at time.Duration, id byte, from netip.AddrPort, want error) {
		t.Helper()
		if err := b.CheckReplay(at, [12]byte{id}, from); !errors.Is(err, want) {
			t.Errorf("request %d of %v after %v: %v, want %v", id, from, at, err, want)
		}
	}
	request(0, 1, ann, nil)
	request(time.Second, 1, ann, nil) // a retransmission
	request(time.Second, 1, eve, ErrReplay)
	request(replayWindow-1, 1, eve, ErrReplay)
	request(replayWindow, 1, eve, nil) // its nonce is stale by now
	for id := byte(2); id < 8; id++ {
		request(replayWindow, id, ann, nil)
	}
	if len(b.requests) > limits.Requests || len(b.order) != len(b.requests) {
		t.Errorf("%d of %d requests are remembered", len(b.requests), limits.Requests)
	}
	request(replayWindow, 7, eve, ErrReplay)
}

// TestReleaseLeavesNoState acquires and releases in random order, against a model.
func TestReleaseLeavesNoState(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := NewTable(limits)
		var allocations []*Allocation
		for range rapid.IntRange(0, 40).Draw(t, "steps") {
			if len(allocations) > 0 && rapid.Bool().Draw(t, "close") {
				k := rapid.IntRange(0, len(allocations)-1).Draw(t, "which")
				b.Release(allocations[k])
				allocations = append(allocations[:k], allocations[k+1:]...)
				continue
			}
			user := fmt.Sprint(rapid.IntRange(0, 3).Draw(t, "user"))
			at := netip.AddrFrom4([4]byte{192, 0, 2, rapid.ByteRange(0, 3).Draw(t, "address")})
			if s, err := b.Acquire(user, at); err == nil {
				allocations = append(allocations, s)
			}
			users, addresses, both := map[string]int{}, map[netip.Addr]int{}, map[string]map[netip.Addr]bool{}
			for _, s := range allocations {
				users[s.user]++
				addresses[s.client]++
				if both[s.user] == nil {
					both[s.user] = map[netip.Addr]bool{}
				}
				both[s.user][s.client] = true
			}
			for name, n := range users {
				if n > limits.User || len(both[name]) > limits.Addresses {
					t.Fatalf("%s has %d at %d addresses", name, n, len(both[name]))
				}
			}
			for at, n := range addresses {
				if n > limits.Address {
					t.Fatalf("%v has %d", at, n)
				}
			}
			if len(allocations) > limits.Total || b.Total() != len(allocations) {
				t.Fatalf("%d of %d", b.Total(), len(allocations))
			}
		}
		for _, s := range allocations {
			b.Release(s)
		}
		if b.Total() != 0 || len(b.users) != 0 || len(b.addresses) != 0 {
			t.Fatalf("left: %d, %v, %v", b.total, b.users, b.addresses)
		}
	})
}

func TestUpAndDownDoNotAllocate(t *testing.T) {
	s := acquire(t, NewTable(limits), "ann", home, nil)
	if n := testing.AllocsPerRun(100, func() { s.Up(0, 1); s.Down(0, 1) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestRequestLimiter(t *testing.T) {
	g := NewRequestLimiter(7, 10, 20)
	taken := func(at time.Duration, ip netip.Addr) (n int) {
		for g.Take(at, ip) {
			n++
		}
		return n
	}
	if n := taken(0, home); n != 20 {
		t.Errorf("%d requests at once, want 20", n)
	}
	if n := taken(time.Second, home); n != 10 {
		t.Errorf("%d requests in a second, want 10", n)
	}
	allowed := 0
	for k := range 1000 {
		if g.Take(time.Second, netip.AddrFrom4([4]byte{10, 0, byte(k >> 8), byte(k)})) {
			allowed++
		}
	}
	if allowed < 990 {
		t.Errorf("%d of 1000 other addresses are answered", allowed)
	}
}
