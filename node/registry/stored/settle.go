package stored

import (
	"cmp"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/policy/naming"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/stored/causal"
)

// People tells who can log in, and who has left. It never blocks.
type People interface {
	rights.People
	naming.Directory
}

// A departure raises a generation beyond every clock, and beyond any number of revocations. So a key that the leaver
// has made behind a partition loses, even where an earlier release merges by the higher generation.
const (
	beyondClocks = 1 << 42
	leap         = 1 << 32
)

// Settle returns the room without the people who have left and the keys that they knew, and with the co-hosts pinned
// who have appeared. It reads no clock, so all nodes get the same record. Edited rises by one for each departure.
func (r Room) Settle(people People) Room {
	r = r.settleOwner(people)
	r.Guesses = nil
	for _, b := range r.Bindings() {
		switch {
		case b.Realm != "":
			r = r.pinAwaited(people, b)
		case b.IsOpen():
			r = r.guess(people, b)
		default:
			r = r.settleCoHost(b, people.Standing(b.Key))
		}
	}
	return r
}

func (r Room) settleOwner(people People) Room {
	if r.Owner == "" {
		return r
	}
	standing := people.Standing(r.Owner)
	owner := r.OwnerRef(standing)
	if !owner.HasLeft(standing) {
		return r
	}
	after := r
	after.Owner = ""
	after.Ownership = Ownership{Former: owner, Departure: standing.Tenure}
	if r.Former == owner { // a merge has brought the owner back
		after.Departure = r.Departure
	}
	return after.depart(r, Owner, owner.Key)
}

// settleCoHost keeps a co-host whom the directory has lost, who may return, but not the keys.
func (r Room) settleCoHost(b Binding, s rights.Standing) Room {
	switch {
	case b.HasLeft(s):
		return r.dropCoHost(b.Handle)
	case b.Missed < s.Missed:
		b.Missed = s.Missed
		return r.Pin(b).depart(r, CoHost, b.Handle)
	}
	return r
}

func (r Room) dropCoHost(handle string) Room {
	after := r
	after.SetCoHosts(slices.DeleteFunc(r.Bindings(), func(b Binding) bool { return b.Handle == handle }))
	return after.depart(r, CoHost, handle)
}

// depart writes in the name of the leaver, so that different departures are concurrent changes with different keys.
func (r Room) depart(before Room, role Role, who string) Room {
	sum := crc32.ChecksumIEEE([]byte(who))
	for _, kind := range keysKnownTo(role) {
		*r.of(kind) = max(*r.of(kind), beyondClocks) + leap + int64(sum>>8)
	}
	r.Kept = ""
	r.Edited++
	return r.Succeed(before, causal.Writer(sum))
}

func (r Room) pinAwaited(people People, b Binding) Room {
	c := r.candidates(people, b)
	for _, key := range c.Known(b.Sought()) {
		switch {
		case !strings.HasPrefix(key, b.Realm):
		case c.hasLeft(key):
			return r.dropCoHost(b.Handle)
		case people.Standing(key).Status != rights.Left:
			return r.Pin(bindingOf(people, b.Handle, naming.Match{Key: key}))
		}
	}
	return r
}

// Pin returns the room with another binding for one of its co-hosts.
func (r Room) Pin(b Binding) Room {
	all := r.Bindings()
	all[slices.Index(r.CoHosts, b.Handle)] = b
	r.SetCoHosts(all)
	return r
}

func (r Room) guess(people People, b Binding) Room {
	m, c := r.Resolve(people, b), r.candidates(people, b)
	mayBeElsewhere := m.Doubt == naming.Ambiguous || m.Realm != "" && m.Realm != accountRealm
	switch {
	case b.IsMissing() && !b.NoAccount && mayBeElsewhere && !slices.ContainsFunc(c.Known(b.Sought()), isAccount):
		b.NoAccount = true
		return r.Pin(b).guess(people, b)
	case m.Key != "" && c.hasLeft(m.Key):
		return r.dropCoHost(b.Handle)
	case m.Key != "":
		r.Guesses = append(r.Guesses, bindingOf(people, b.Handle, m))
	case m.Realm != "":
		r.Guesses = append(r.Guesses, Binding{Handle: b.Handle, Realm: m.Realm, Named: c.since})
	}
	return r
}

func isAccount(key string) bool { return strings.HasPrefix(key, accountRealm) }

// Resolve returns whom a co-host means now, and what the owner should know about that.
func (r Room) Resolve(people People, b Binding) naming.Match {
	owner, name := r.realmOf(b), naming.Name(b.Handle)
	if b.IsOpen() {
		return naming.Resolve(r.candidates(people, b), owner, name)
	}
	m := naming.Resolve(people, owner, name)
	switch {
	case b.Key == "":
		m.Key, m.Realm, m.Doubt = "", b.Realm, naming.Unknown
	case b.Key != m.Key:
		return naming.Resolve(people, owner, naming.Name(b.Key))
	}
	return m
}

// candidates are the people whom a binding without a key may mean. Those who have left since it was given stay among
// them, so that no namesake takes their place.
type candidates struct {
	People
	binding Binding
	since   int64 // for a missing binding only the latest possible time
}

func (r Room) candidates(people People, b Binding) candidates {
	return candidates{people, b, cmp.Or(b.Named, r.base())}
}

func (c candidates) hasLeft(key string) bool {
	s := c.Standing(key)
	return int64(s.Tenure) > c.since || c.binding.IsMissing() && s.ChangedHandsAfter(c.since)
}

func (c candidates) Known(handle string) []string {
	keys := slices.Clone(c.People.Known(handle))
	realms := []string{c.binding.Realm}
	if c.binding.IsOpen() {
		realms = c.Realms()
	}
	for _, key := range naming.Name(handle).Keys(realms) {
		if c.hasLeft(key) {
			keys = append(keys, key)
		}
	}
	return slices.DeleteFunc(keys, c.isRuledOut)
}

func (c candidates) Realms() []string {
	return slices.DeleteFunc(slices.Clone(c.People.Realms()), c.isRuledOut)
}

func (c candidates) isRuledOut(keyOrRealm string) bool {
	return c.binding.NoAccount && isAccount(keyOrRealm)
}
