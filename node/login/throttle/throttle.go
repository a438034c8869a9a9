// Package throttle rate-limits failed logins per account and per address, against brute-force password guessing. It is
// an engine package.
//
// Occasional failures are not delayed. An account has a burst of ten attempts and then one every ten seconds. An
// address, which a whole school may share, has thirty and then one every two seconds. Successful attempts are free.
// While an account is under attack, its owner may have to wait for those ten seconds, but no longer. An unknown
// address, as behind a proxy on the same machine, is not limited.
package throttle

import (
	"net/netip"
	"time"
)

const (
	accountBurst, accountInterval = 10, 10 * time.Second
	addressBurst, addressInterval = 30, 2 * time.Second

	// maxEntries bounds the tracked accounts, and the tracked addresses. All further ones share one entry.
	maxEntries = 1 << 16
)

// Throttle tracks failed logins. The zero value is ready to use.
type Throttle struct {
	accounts, addresses failures
}

// Wait returns the time until the next attempt is allowed, or 0 if it is allowed now.
func (t *Throttle) Wait(now time.Time, account string, from netip.Prefix) time.Duration {
	wait := t.accounts.wait(now, account, accountBurst, accountInterval)
	if from.IsValid() {
		wait = max(wait, t.addresses.wait(now, from.String(), addressBurst, addressInterval))
	}
	return wait
}

// Charge counts an attempt as failed. Callers charge before they know the result, so that concurrent attempts are
// limited like sequential ones.
func (t *Throttle) Charge(now time.Time, account string, from netip.Prefix) {
	t.accounts.add(now, account, accountInterval)
	if from.IsValid() {
		t.addresses.add(now, from.String(), addressInterval)
	}
}

// Refund undoes [Throttle.Charge].
func (t *Throttle) Refund(now time.Time, account string, from netip.Prefix) {
	t.accounts.add(now, account, -accountInterval)
	if from.IsValid() {
		t.addresses.add(now, from.String(), -addressInterval)
	}
}

// failures is a leaky bucket per key. until holds the time at which each bucket is empty again.
type failures struct {
	until map[string]time.Time
	swept time.Time
}

func (f *failures) wait(now time.Time, key string, burst int, interval time.Duration) time.Duration {
	until, ok := f.until[key]
	if !ok && len(f.until) >= maxEntries {
		until = f.until[""]
	}
	return max(0, until.Add(-time.Duration(burst-1)*interval).Sub(now))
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
