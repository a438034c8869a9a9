package member

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Founding tells clusters with the same secret apart.
type Founding uint64

// The values that name no cluster.
const (
	Unstated  Founding = iota // the node's release publishes none
	Newcomer                  // it joins the first cluster that it meets
	Undecided                 // it admits nobody yet
)

// IsCluster reports whether f names a cluster.
func (f Founding) IsCluster() bool { return f > Undecided }

// Admission decides which of the nodes that have the secret are members. Its methods must not call the list.
type Admission interface {
	Founding() Founding
	Admits(peer identity.Name, theirs Founding) bool
	// IsJoining reports whether the node would give up its founding for that of its seeds.
	IsJoining() bool
	// OnJoin is called when a member has appeared.
	OnJoin()
}

const (
	maxStrangers = 64
	strangerTTL  = time.Minute
)

var errNotAdmitted = errors.New("the node is not admitted")

// stranger is a node that was not admitted.
type stranger struct {
	record
	heard time.Time
}

func (r record) member() Member {
	return Member{Name: r.name, Addr: r.addr, Founding: r.founding, Meta: r.meta}
}

// screen keeps the nodes of other clusters out of gossip. A newcomer enters once it has chosen this cluster.
func (t *table) screen(r record, now time.Time) error {
	e := t.members[r.name]
	_, isRefused := t.own.meta.refusal(r.member())
	switch {
	case t.admission == nil, isRefused, e != nil && !r.newer(e.record):
		return nil
	case t.strangers[r.name].newer(r):
		return errStale
	case r.founding == Newcomer && e == nil && t.admission.Founding() != Newcomer:
		return errNotAdmitted
	}
	if _, isListed := t.strangers[r.name]; isListed || len(t.strangers) < maxStrangers {
		t.strangers[r.name] = stranger{r, now}
	}
	if t.admission.Admits(r.name, r.founding) {
		delete(t.strangers, r.name)
		return nil
	}
	if e != nil {
		t.expelled = t.expelled || e.alive
		delete(t.members, r.name)
		t.markChanged()
	}
	return errNotAdmitted
}

// dropExpelled restarts memberlist after a member has changed its cluster. It cannot drop a node that answers.
func (l *List) dropExpelled() {
	l.table.mu.Lock()
	expelled := l.table.expelled
	l.table.expelled = false
	l.table.mu.Unlock()
	if !expelled {
		return
	}
	l.closeMu.Lock()
	defer l.closeMu.Unlock()
	if l.left || l.closed {
		return
	}
	if err := l.regenerate(l.gossipPeers()); err != nil {
		l.log.Warn("cannot restart gossip", "error", err)
	}
}

// Strangers returns the nodes that were not admitted in the last minute, sorted by name.
func (l *List) Strangers() (all []Member) {
	t := l.table
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.strangers, func(_ identity.Name, s stranger) bool { return time.Since(s.heard) > strangerTTL })
	for _, s := range t.strangers {
		all = append(all, s.member())
	}
	slices.SortFunc(all, byName)
	return all
}

// PublishFounding gossips the node's founding if it has changed.
func (l *List) PublishFounding() error {
	t := l.table
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.own
	r.founding = t.admission.Founding()
	if r.founding == t.own.founding {
		return nil
	}
	if err := t.sign(r); err != nil {
		return fmt.Errorf("publish the founding: %w", err)
	}
	signal(l.reannounce)
	return nil
}

// Contact exchanges state with a node that has just been admitted.
func (l *List) Contact(addr netip.AddrPort) {
	l.exchangeState([]target{{addr: addr}}, map[netip.AddrPort]time.Time{})
}

// describe adds to a response what decides between two clusters.
func (l *List) describe(q Query, a *Response) {
	if l.cfg.Admission == nil {
		return
	}
	a.Founding = l.cfg.Admission.Founding()
	a.Joining = l.cfg.Admission.IsJoining()
	a.Knows = slices.ContainsFunc(l.Known(), func(m Member) bool { return m.Name == q.From })
	a.Misses = slices.ContainsFunc(l.Known(), func(m Member) bool { return m.Addr == q.Addr && m.Name != q.From })
	l.table.mu.Lock()
	defer l.table.mu.Unlock()
	a.Login = l.table.own.meta.Login
}

func (l *List) isForeign(theirs Founding) bool {
	if l.cfg.Admission == nil {
		return false
	}
	own := l.cfg.Admission.Founding()
	return own.IsCluster() && theirs.IsCluster() && own != theirs
}
