package quota

import (
	"net/netip"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
)

func TestOfficeHasHigherQuotasWithinTheTotal(t *testing.T) {
	offices := new(ratelimit.Offices)
	offices.Set([]netip.Prefix{netip.MustParsePrefix("192.0.2.7/32")})
	for text, want := range map[string][3]int{"192.0.2.8": {2, 10, 20}, "192.0.2.7": {30, 250, 500}} {
		client := netip.MustParseAddr(text)
		table := NewTable(Limits{Address: 2, Total: 40, AddressRate: 1000, Burst: time.Second})
		table.Offices = offices
		limiter := NewRequestLimiter(7, 10, 20)
		limiter.Offices = offices
		var last *Allocation
		for table.Check("ann", client) == nil {
			last, _ = table.Acquire("ann", client)
		}
		got := [3]int{table.Total()}
		for last.Up(0, 100) {
			got[1]++
		}
		for limiter.Take(0, client) {
			got[2]++
		}
		if got != want {
			t.Errorf("%s: %v allocations, packets and requests, want %v", text, got, want)
		}
		if testing.AllocsPerRun(10, func() { limiter.Take(0, client) }) > 0 {
			t.Error("a request allocates")
		}
	}
}
