package throttle

import (
	"fmt"
	"net/netip"
	"testing"
	"time"
)

func TestAttemptsAreRateLimited(t *testing.T) {
	var throttle Throttle
	now := time.Unix(1_800_000_000, 0)
	here, there := netip.MustParsePrefix("192.0.2.1/32"), netip.MustParsePrefix("192.0.2.2/32")
	tries := func(account string, from netip.Prefix, d time.Duration) (n int) {
		for end := now.Add(d); now.Before(end); now = now.Add(100 * time.Millisecond) {
			if throttle.Wait(now, account, from) == 0 {
				throttle.Charge(now, account, from)
				n++
			}
		}
		return n
	}
	if n := tries("ann", here, time.Hour); n < 360 || n > 372 {
		t.Errorf("%d tries in an hour for one account, want 10 and one every ten seconds", n)
	}
	if wait := throttle.Wait(now, "ann", there); wait > accountInterval {
		t.Errorf("its owner has to wait for %v", wait)
	}
	now = now.Add(time.Hour)
	n := 0
	for i := range 1000 {
		if throttle.Wait(now, fmt.Sprint(i), here) == 0 {
			throttle.Charge(now, fmt.Sprint(i), here)
			n++
		}
	}
	if n != addressBurst {
		t.Errorf("%d accounts tried at once from one address, want %d", n, addressBurst)
	}
	if throttle.Wait(now, "1001", there) != 0 || throttle.Wait(now, "1001", netip.Prefix{}) != 0 {
		t.Error("others have to wait")
	}
}

func TestMemoryIsBounded(t *testing.T) {
	var throttle Throttle
	now := time.Unix(1_800_000_000, 0)
	for i := range maxEntries + 1000 {
		throttle.Charge(now, fmt.Sprint(i), netip.Prefix{})
	}
	if n := len(throttle.accounts.until); n > maxEntries+1 {
		t.Errorf("%d accounts", n)
	}
	if throttle.Wait(now, "somebody new", netip.Prefix{}) == 0 {
		t.Error("untracked accounts are not throttled")
	}
	now = now.Add(time.Hour * 24 * 365)
	throttle.Charge(now, "one", netip.Prefix{})
	if n := len(throttle.accounts.until); n != 1 {
		t.Errorf("%d accounts after a year", n)
	}
}
