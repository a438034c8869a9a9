package ratelimit

import (
	"net/netip"
	"testing"
	"time"
)

func TestOfficesMultiplyLimits(t *testing.T) {
	for text, factor := range map[string]int{
		"192.0.2.7": Factor, "::ffff:192.0.2.7": Factor, "192.0.2.8": 1, "2001:db8::2": Factor, "2001:db8:0:1::1": 1,
	} {
		var refusals, burst, later, held int
		offices := &Offices{OnRefusal: func(string, netip.Addr) { refusals++ }}
		offices.Set([]netip.Prefix{netip.MustParsePrefix("192.0.2.7/32"), netip.MustParsePrefix("2001:db8::1/128")})
		l := New(2, 20, 8).For(offices, "", Factor)
		client := netip.MustParseAddr(text)
		for l.Allow(time.Unix(0, 0), Subscriber(client)) {
			burst++
		}
		for l.Allow(time.Unix(1, 0), Subscriber(client)) {
			later++
		}
		for offices.Admits("", client, held, 3, 1000) {
			held++
		}
		if burst != 20*factor || later != 2*factor || held != 3*factor || refusals != 3 {
			t.Errorf("%s: %d at once, %d a second, %d held, %d refusals", text, burst, later, held, refusals)
		}
	}
}

func TestOfficeLeavesSomeOfTheTotal(t *testing.T) {
	offices, client := new(Offices), netip.MustParseAddr("192.0.2.7")
	offices.Set([]netip.Prefix{Subscriber(client)})
	for usual, want := range map[int]int{10: 75, 90: 90} {
		if !offices.Admits("", client, want-1, usual, 100) || offices.Admits("", client, want, usual, 100) {
			t.Errorf("where others get %d of 100, an office does not get %d", usual, want)
		}
	}
}
