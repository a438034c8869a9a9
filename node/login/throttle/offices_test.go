package throttle

import (
	"net/netip"
	"strconv"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
)

func TestGuessesOfAnOfficeAreBounded(t *testing.T) {
	from := netip.MustParsePrefix("192.0.2.7/32")
	offices := new(ratelimit.Offices)
	offices.Set([]netip.Prefix{from})
	for name, c := range map[string]struct {
		perAddress     bool
		accounts, want int
	}{"one account": {false, 1, 10}, "many accounts": {false, 5000, 750}, "one room": {true, 1, 250}} {
		throttle := Throttle{Offices: offices, PerAddress: c.perAddress}
		now := time.Unix(1e9, 0)
		guesses := 0
		for i := range 5000 {
			account := strconv.Itoa(i % c.accounts)
			if throttle.Wait(now, account, from) == 0 {
				throttle.Charge(now, account, from)
				guesses++
			}
		}
		if guesses != c.want {
			t.Errorf("%s: %d guesses, want %d", name, guesses, c.want)
		}
	}
}
