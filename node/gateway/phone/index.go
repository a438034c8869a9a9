package phone

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

const (
	// indexVersion is the first protocol version with index servers.
	indexVersion = 19
	// suffixLength digits tell 20,000 meetings apart well enough, and give a server outside a room's regions no PIN.
	suffixLength = 5
	maxSuffixes  = 1 << 15 // of one holder at one server
	maxHolders   = 1024

	listInterval = time.Second
	listTimeout  = 2 * time.Second
	// confirmationTTL is how long a search relies on a node's word that its PINs are listed.
	confirmationTTL = time.Minute

	// The budget for requests beyond the index.
	requestCost = 10 * time.Millisecond
	maxDebt     = time.Second
)

func suffixOf(digits string) string { return digits[max(0, len(digits)-suffixLength):] }

func indexServers(alive []member.Member) (names []identity.Name) {
	for _, m := range alive {
		if m.Newest >= indexVersion {
			names = append(names, m.Name)
		}
	}
	return names
}

// process is one run of a node.
type process struct {
	name    identity.Name
	started uint64
}

func processOf(m member.Member) process { return process{m.Name, m.Started} }

// suffixes is a set. One whose meeting has ended stays at its server until the holder's next list: it is only a hint.
type suffixes map[string]bool

// index is one node's part of the index of PINs. The zero value is ready for use.
type index struct {
	isUsed, isListed atomic.Bool
	sent             map[process]suffixes // by server; belongs to [Finder.Run]

	mu        sync.Mutex
	lists     map[identity.Name]suffixes // by holder
	confirmed map[process]time.Time      // until when
	debtUntil time.Time
}

// mayAsk charges for requests beyond the index, unless the budget is spent.
func (x *index) mayAsk(now time.Time, requests int) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	debt := max(x.debtUntil.Sub(now), 0)
	if debt < maxDebt {
		x.debtUntil = now.Add(debt + time.Duration(requests)*requestCost)
	}
	return debt < maxDebt
}

func (x *index) holders(suffix string) (names []identity.Name) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for name, list := range x.lists {
		if list[suffix] {
			names = append(names, name)
		}
	}
	return names
}

func (x *index) confirm(now time.Time, m member.Member, isListed bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if !isListed {
		delete(x.confirmed, processOf(m))
		return
	}
	if x.confirmed == nil {
		x.confirmed = make(map[process]time.Time)
	}
	x.confirmed[processOf(m)] = now.Add(confirmationTTL)
}

// unlisted returns the nodes for which the index servers do not speak.
func (x *index) unlisted(now time.Time, alive []member.Member) (names []identity.Name) {
	x.mu.Lock()
	defer x.mu.Unlock()
	maps.DeleteFunc(x.confirmed, func(_ process, until time.Time) bool { return !now.Before(until) })
	for _, m := range alive {
		if x.confirmed[processOf(m)].IsZero() {
			names = append(names, m.Name)
		}
	}
	return names
}

func (f *Finder) indexRoute() rpc.Route[suffixes, bool] {
	return rpc.Route[suffixes, bool]{
		Path: "/v1/telephone-index", Timeout: listTimeout, Peers: f.Cluster, Handler: f.store,
	}
}

// store replaces a holder's list. Those of dead holders stay while there is room: one that returns does not repeat it.
func (f *Finder) store(_ context.Context, from identity.Name, list suffixes) (isStored bool, _ error) {
	if len(list) > maxSuffixes {
		return false, nil
	}
	x := &f.index
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.lists == nil {
		x.lists = make(map[identity.Name]suffixes)
	}
	if len(x.lists) >= maxHolders {
		alive := indexServers(f.Cluster.Alive())
		maps.DeleteFunc(x.lists, func(name identity.Name, _ suffixes) bool { return !slices.Contains(alive, name) })
	}
	x.lists[from] = list
	return true, nil
}

// Run keeps this node's PINs listed until ctx ends.
func (f *Finder) Run(ctx context.Context) {
	for {
		select {
		case <-time.After(listInterval):
			f.list(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// list sends a new list to each server that lacks a suffix.
func (f *Finder) list(ctx context.Context) {
	if !f.index.isUsed.Load() {
		return
	}
	alive := f.Cluster.Alive()
	unlisted, wanted := f.ownSuffixes(indexServers(alive))
	sent := make(map[process]suffixes)
	var due []member.Member
	for _, m := range alive {
		has := f.index.sent[processOf(m)]
		if has.covers(wanted[m.Name]) {
			sent[processOf(m)] = has
		} else {
			due = append(due, m)
		}
	}
	for i, r := range f.indexRoute().AskEach(ctx, due, func(m member.Member) suffixes { return wanted[m.Name] }) {
		if r.Answer {
			sent[processOf(due[i])] = wanted[r.Node]
		}
	}
	for server := range sent {
		for suffix := range wanted[server.name] {
			delete(unlisted, suffix)
		}
	}
	f.index.sent = sent
	f.index.isListed.Store(len(unlisted) == 0)
}

func (f *Finder) ownSuffixes(servers []identity.Name) (all suffixes, byServer map[identity.Name]suffixes) {
	all = suffixes{}
	for _, name := range f.Names() {
		for _, digits := range f.PINs.Accepted(time.Now(), name) {
			all[suffixOf(digits)] = true
		}
	}
	byServer = make(map[identity.Name]suffixes)
	for suffix := range all {
		for _, server := range directory.Servers(suffix, servers) {
			if byServer[server] == nil {
				byServer[server] = suffixes{}
			}
			byServer[server][suffix] = true
		}
	}
	return all, byServer
}

func (s suffixes) covers(other suffixes) bool {
	for suffix := range other {
		if !s[suffix] {
			return false
		}
	}
	return true
}
