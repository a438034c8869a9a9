package homing

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/geo/country"
	"github.com/atoll-mesh/atoll/geo/place"
)

func nodes() []place.Node {
	return []place.Node{
		{Name: "ap", Location: place.Location{Lat: 1.35, Lon: 103.8}, Located: true},
		{Name: "eu", Location: place.Location{Lat: 50.1, Lon: 8.7}, Located: true},
		{Name: "us", Location: place.Location{Lat: 39, Lon: -77.5}, Located: true},
	}
}

func TestNearest(t *testing.T) {
	r := New(country.Embedded(), nodes)
	for addr, want := range map[string]string{"141.20.1.1": "eu", "18.9.22.69": "us", "133.11.0.1": "ap", "2001:638::1": "eu", "::ffff:18.9.22.69": "us"} {
		if got := r.NearestAllowed(netip.MustParseAddr(addr), 3, anyNode); len(got) != 3 || got[0].Name != want {
			t.Errorf("%s: %v, want %s first", addr, got, want)
		}
	}
	if got := r.NearestAllowed(netip.Addr{}, 3, anyNode); len(got) != 3 {
		t.Errorf("invalid address: %v", got)
	}
}

// A measured RTT overrides GeoIP for the client's network, for a day, and only for existing nodes.
func TestObserveRTT(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(country.Embedded(), nodes)
		berlin, neighbour, other := netip.MustParseAddr("141.20.1.1"), netip.MustParseAddr("141.20.1.200"), netip.MustParseAddr("141.20.2.1")
		r.ObserveRTT(berlin, "xx", time.Millisecond)
		if r.Networks() != 0 {
			t.Error("an RTT to an unknown node is kept")
		}
		r.ObserveRTT(berlin, "ap", 5*time.Millisecond)
		if got := r.NearestAllowed(neighbour, 1, anyNode); got[0].Name != "ap" {
			t.Errorf("the neighbour is sent to %s", got[0].Name)
		}
		if got := r.NearestAllowed(other, 1, anyNode); got[0].Name != "eu" {
			t.Errorf("another network is sent to %s", got[0].Name)
		}
		if r.Networks() != 1 {
			t.Errorf("%d networks", r.Networks())
		}
		if client, bits := r.Locate(netip.MustParsePrefix("141.20.1.0/24")); bits != 24 || len(client.RTTs) != 1 || client.Prefix.String() != "141.20.1.0/24" {
			t.Errorf("%+v for %d bits", client, bits)
		}
		time.Sleep(25 * time.Hour)
		if got := r.NearestAllowed(neighbour, 1, anyNode); got[0].Name != "eu" {
			t.Errorf("a day later the neighbour is sent to %s", got[0].Name)
		}
	})
}

// Addresses within the returned scope must get the same result.
func TestLocateScope(t *testing.T) {
	r := New(country.Embedded(), nodes)
	for _, text := range []string{"141.20.1.1", "1.1.1.1", "10.1.2.3", "9.9.9.9", "2001:638::1", "fd00::1", "2001:268:ffff::"} {
		addr := netip.MustParseAddr(text)
		client, bits := r.Locate(netip.PrefixFrom(addr, addr.BitLen()))
		same, _ := addr.Prefix(bits)
		if minBits := map[bool]int{true: 16, false: 32}[addr.Is4()]; bits < minBits || bits > minBits+16 {
			t.Errorf("%v depends on %d bits", addr, bits)
		}
		if again, more := r.Locate(same); more != bits || again.Prefix != client.Prefix || again.Location != client.Location || again.Located != client.Located {
			t.Errorf("%v: %+v of %d bits, but %v: %+v of %d", addr, client, bits, same, again, more)
		}
	}
}

func anyNode(place.Node) bool { return true }
