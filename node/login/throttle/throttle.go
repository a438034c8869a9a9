// Package throttle slows down those who guess passwords, by account and by address. It is an engine package.
//
// Somebody who fails now and then is not hindered: an account has ten attempts and then one every ten seconds, an address thirty and then one every
// two seconds, behind which there may be a school. An attempt that was right costs nothing. While an account is guessed from elsewhere its owner may
// have to wait for those ten seconds, and no longer. An address that is not known, as behind a proxy on the same machine, does not count.
package throttle

import (
	"net/netip"
	"time"
)

const (
	accountBurst, accountEvery = 10, 10 * time.Second
	addressBurst, addressEvery = 30, 2 * time.Second

	// most bounds how many of each are remembered. Beyond it all share one.
	most = 1 << 16
)

// Throttle remembers who failed. The zero value is ready.
type Throttle struct {
	accounts, addresses failures
}

// Wait returns how long somebody has to wait before the next attempt, 0 for not at all.
func (g *Throttle) Wait(now time.Time, account string, from netip.Prefix) time.Duration {
	wait := g.accounts.wait(now, account, accountBurst, accountEvery)
	if from.IsValid() {
		wait = max(wait, g.addresses.wait(now, from.String(), addressBurst, addressEvery))
	}
	return wait
}

// Charge notes an attempt as wrong. The caller does so before it knows, so that attempts side by side count as those in a row do.
func (g *Throttle) Charge(now time.Time, account string, from netip.Prefix) {
	g.accounts.add(now, account, accountEvery)
	if from.IsValid() {
		g.addresses.add(now, from.String(), addressEvery)
	}
}

// Refund takes [Throttle.Charge] back.
func (g *Throttle) Refund(now time.Time, account string, from netip.Prefix) {
	g.accounts.add(now, account, -accountEvery)
	if from.IsValid() {
		g.addresses.add(now, from.String(), -addressEvery)
	}
}

// failures say by name until when the attempts so far are made up for.
type failures struct {
	until map[string]time.Time
	swept time.Time
}

func (f *failures) wait(now time.Time, who string, burst int, every time.Duration) time.Duration {
	until, ok := f.until[who]
	if !ok && len(f.until) >= most {
		until = f.until[""]
	}
	return max(0, until.Add(-time.Duration(burst-1)*every).Sub(now))
}

func (f *failures) add(now time.Time, who string, every time.Duration) {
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
	if _, ok := f.until[who]; !ok && len(f.until) >= most {
		who = ""
	}
	until := f.until[who]
	if until.Before(now) {
		until = now
	}
	if f.until[who] = until.Add(every); !f.until[who].After(now) {
		delete(f.until, who)
	}
}
