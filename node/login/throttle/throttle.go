// Package throttle rate-limits failed logins per account and per address, against brute-force password guessing. It is
// an engine package.
//
// Occasional failures are not delayed. An account has a burst of ten attempts and then one every ten seconds. An
// address, which a whole school may share, has thirty and then one every two seconds. Successful attempts are free.
// While an account is under attack, its owner may have to wait for those ten seconds, but no longer. An unknown
// address, as behind a proxy on the same machine, is not limited. An office has [ratelimit.Factor] times the attempts
// of an address, but no more at any account.
package throttle

import (
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
)

const (
	accountBurst, accountInterval = 10, 10 * time.Second
	addressBurst, addressInterval = 30, 2 * time.Second

	// maxEntries bounds the tracked accounts, and the tracked addresses. All further ones share one entry.
	maxEntries = 1 << 16
)

// Throttle tracks failed logins. The zero value is ready to use.
type Throttle struct {
	Offices *ratelimit.Offices
	// PerAddress says that no two addresses share an account, so that an office's factor applies to accounts too.
	PerAddress bool

	accounts, addresses failures
}

// Wait returns the time until the next attempt is allowed, or 0 if it is allowed now.
func (t *Throttle) Wait(now time.Time, account string, from netip.Prefix) time.Duration {
	accountCost, addressCost := t.costs(from)
	ofAccount := t.accounts.wait(now, account, accountBurst*accountInterval-accountCost)
	if !from.IsValid() {
		return ofAccount
	}
	ofAddress := t.addresses.wait(now, from.String(), addressBurst*addressInterval-addressCost)
	if ofAddress > 0 || ofAccount > 0 && t.PerAddress {
		t.Offices.Refused("wrong passwords", from.Addr())
	}
	return max(ofAccount, ofAddress)
}

// Charge counts an attempt as failed. Callers charge before they know the result, so that concurrent attempts are
// limited like sequential ones.
func (t *Throttle) Charge(now time.Time, account string, from netip.Prefix) {
	accountCost, addressCost := t.costs(from)
	t.accounts.add(now, account, accountCost)
	if from.IsValid() {
		t.addresses.add(now, from.String(), addressCost)
	}
}

// Refund undoes [Throttle.Charge].
func (t *Throttle) Refund(now time.Time, account string, from netip.Prefix) {
	accountCost, addressCost := t.costs(from)
	t.accounts.add(now, account, -accountCost)
	if from.IsValid() {
		t.addresses.add(now, from.String(), -addressCost)
	}
}

// costs returns what one attempt adds to each bucket.
func (t *Throttle) costs(from netip.Prefix) (account, address time.Duration) {
	factor := time.Duration(t.Offices.Factor(from.Addr()))
	if t.PerAddress {
		return accountInterval / factor, addressInterval / factor
	}
	return accountInterval, addressInterval / factor
}

// failures is a leaky bucket per key. until holds the time at which each bucket is empty again.
type failures struct {
	until map[string]time.Time
	swept time.Time
}

func (f *failures) wait(now time.Time, key string, tolerance time.Duration) time.Duration {
	until, ok := f.until[key]
	if !ok && len(f.until) >= maxEntries {
		until = f.until[""]
	}
	return max(0, until.Add(-tolerance).Sub(now))
}

func (f *failures) add(now time.Time, key string, interval time.Duration) {
	if f.until == nil {
		f.until = make(map[string]time.Time)
	}
	if now.Sub(f.swept) > time.Minute {
		f.swept = now
		for name, until := range f.until {
			if !until.After(now) {
				delete(f.until, name)
			}
		}
	}
	if _, ok := f.until[key]; !ok && len(f.until) >= maxEntries {
		key = ""
	}
	until := f.until[key]
	if until.Before(now) {
		until = now
	}
	f.until[key] = until.Add(interval)
	if !f.until[key].After(now) {
		delete(f.until, key)
	}
}
