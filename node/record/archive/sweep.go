package archive

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
)

const (
	sweepInterval = 2 * time.Second
	sweepRetry    = time.Minute
)

// sweep is the last comparison with a live member.
type sweep struct {
	started uint64 // of the member's process
	at      time.Time
	stale   bool // the member has missed something since
}

// sweep compares all recordings with those of the members that are new, back, or have missed something, and starts jobs for the unsettled ones.
func (a *Archive) sweep(ctx context.Context) {
	due := a.sweeps.due(time.Now(), a.cfg.Cluster.Members())
	if len(due) == 0 {
		return
	}
	s := a.list(ctx, a.membersNamed(append(due, a.cfg.Self)...))
	complete := s.ownError == ""
	for id, copies := range s.byID() {
		if _, foreign := s.foreign[id]; foreign {
			continue
		}
		// A listing lacks the notes by which two copies are compared.
		several := slices.ContainsFunc(copies, func(c reconcile.Copy) bool { return c.Tag != copies[0].Tag })
		needsComparison := several && !reconcile.Busy(copies)
		if s.deleted[id] || needsComparison || len(reconcile.Plan(copies)) > 0 {
			complete = a.wake(id) && complete
		}
	}
	for id := range s.deleted {
		a.exports.remove(id)
		if _, unreadable := s.unreadable[id]; unreadable {
			a.wake(id)
		}
	}
	if complete {
		due = s.silent(a.cfg.Self)
	}
	a.sweeps.repeat(due)
}

// sweeps says when each member is compared.
type sweeps struct {
	mu   sync.Mutex
	last map[identity.Name]sweep
}

func (s *sweeps) due(now time.Time, members []member.Member) (due []identity.Name) {
	alive := slices.DeleteFunc(members, func(m member.Member) bool { return m.State != member.Alive && !m.Self })
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.last, func(name identity.Name, last sweep) bool {
		return !slices.ContainsFunc(alive, func(m member.Member) bool { return m.Name == name && m.Started == last.started })
	})
	for _, m := range alive {
		if last, ok := s.last[m.Name]; !ok || last.stale && now.Sub(last.at) >= sweepRetry {
			s.last[m.Name] = sweep{started: m.Started, at: now}
			due = append(due, m.Name)
		}
	}
	return due
}

// repeat schedules another comparison with the members.
func (s *sweeps) repeat(names []identity.Name) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range names {
		if last, ok := s.last[name]; ok {
			last.stale = true
			s.last[name] = last
		}
	}
}

func (s *sweeps) reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.last)
}
