package address

import (
	"slices"
	"time"
)

// returnTime is how long an address that went is waited for: a router that restarts takes minutes to give it again.
const returnTime = 5 * time.Minute

// Tracker follows a machine whose addresses change. The zero value knows none.
type Tracker struct {
	machine Machine
	lost    time.Time // when its best address went without a successor; zero while it has one
}

// Update takes the machine as it is now and returns the one to decide by. While the best address is gone and nothing has taken its place,
// that is the earlier one and waiting is true: a machine without its uplink still has addresses, which lead nowhere for others.
func (t *Tracker) Update(now time.Time, m Machine) (current Machine, waiting bool) {
	if !slices.Equal(t.machine, m) && !succeeds(t.machine, m) {
		if t.lost.IsZero() {
			t.lost = now
		}
		if offline(m) || now.Sub(t.lost) < returnTime {
			return t.machine, true
		}
	}
	t.machine = m
	t.lost = time.Time{}
	return m, false
}

func offline(m Machine) bool {
	return !slices.ContainsFunc(m, func(a Address) bool { return a.tier() < loopback })
}

// succeeds reports whether a machine still has its best address, or one that takes its place: a new one, or one that is as good. IPv6
// networks announce the next prefix some time before they withdraw the last.
func succeeds(before, now Machine) bool {
	if offline(before) {
		return true
	}
	best, known := before.ranked(nil)[0], before.Usable()
	return slices.ContainsFunc(now, func(a Address) bool {
		if a.tier() > best.tier() || a.IP.Is4() != best.IP.Is4() {
			return false
		}
		asGood := a.Interface == best.Interface || a.DefaultRoute && !a.Tunnel()
		return a.IP == best.IP || !slices.Contains(known, a.IP) || asGood && (Public(a.IP) || !Public(best.IP))
	})
}
