package login

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// logInterval is the minimum time between two log lines of one kind, because any client can cause a refusal.
const logInterval = 10 * time.Second

// refusals counts and logs refused logins. The log lines name no user, room or address.
type refusals struct {
	log *slog.Logger

	mu            sync.Mutex
	kinds         map[rights.Reason]*refusalKind
	missingGroups *refusalKind
}

// refusalKind counts the refusals for one reason.
type refusalKind struct {
	count  atomic.Uint64
	limit  rate.Sometimes
	logged uint64 // the count at the last line; guarded by limit
}

func newRefusals(log *slog.Logger) *refusals {
	return &refusals{log: log, kinds: map[rights.Reason]*refusalKind{}, missingGroups: newRefusalKind()}
}

func newRefusalKind() *refusalKind { return &refusalKind{limit: rate.Sometimes{Interval: logInterval}} }

// add counts a refusal. Once in each logInterval it calls log, with the number of lines suppressed since the last call.
func (k *refusalKind) add(log func(suppressed uint64)) {
	count := k.count.Add(1)
	k.limit.Do(func() {
		log(count - min(count, k.logged+1))
		k.logged = count
	})
}

func (r *refusals) kind(reason rights.Reason) *refusalKind {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.kinds[reason] == nil {
		r.kinds[reason] = newRefusalKind()
	}
	return r.kinds[reason]
}

func (r *refusals) add(method string, reason rights.Reason, detail string) {
	level := slog.LevelInfo
	switch reason {
	case rights.DirectoryUnavailable, rights.ProviderUnavailable, rights.ProviderSettings, rights.ProviderResponse:
		level = slog.LevelWarn
	}
	r.kind(reason).add(func(suppressed uint64) {
		r.log.Log(context.Background(), level, "login refused", "method", method, "reason", string(reason), "detail", detail, "suppressed", suppressed)
	})
}

func (r *refusals) warnMissingGroups(provider, detail string) {
	r.missingGroups.add(func(suppressed uint64) {
		r.log.Warn("a user logged in without groups, and the rules name groups", "provider", provider, "detail", detail, "suppressed", suppressed)
	})
}

// Refusals returns how often a login, or a user's entry into a room, was refused for a reason.
func (s *Service) Refusals(reason rights.Reason) uint64 {
	return s.refusals.kind(reason).count.Load()
}

// Denied implements node/conference's Login. A guest who has to log in or wait has not failed, and is not counted.
func (s *Service) Denied(person, room string) {
	m := s.active.Load()
	if m == nil || person == "" {
		return
	}
	p := s.person(m, person)
	if p == nil {
		s.refusals.add("session", rights.SessionInvalid, string(errWithdrawn))
		return
	}
	err := s.recheck(m, p)
	if err != nil {
		s.refuseToken(attempt{}, err)
		return
	}
	if reason, detail := m.rules.Explain(p, room); reason != "" {
		s.refusals.add(p.Method, reason, detail)
		s.trail.Record(audit.Entry{
			Actor: audit.Person(p), Action: audit.EnterRoom, Room: room, Outcome: audit.Refused, Detail: string(reason),
			Once: p.LegacyKey() + " " + room + " " + string(reason), // a client that waits asks again and again
		})
	}
}
