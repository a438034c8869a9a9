package login

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// logInterval is the minimum time between two log lines of one kind, because any client can cause a refusal.
const logInterval = 10 * time.Second

// refusals counts and logs refused logins. The log lines name no user, room or address.
type refusals struct {
	log *slog.Logger

	mu            sync.Mutex
	counts        map[rights.Reason]uint64
	limits        map[rights.Reason]*logLimit
	missingGroups logLimit
}

func newRefusals(log *slog.Logger) *refusals {
	return &refusals{log: log, counts: map[rights.Reason]uint64{}, limits: map[rights.Reason]*logLimit{}}
}

// logLimit lets one line through in each logInterval.
type logLimit struct {
	next       time.Time
	suppressed int
}

// allow reports whether a line may be logged now, and how many were suppressed since the last one.
func (l *logLimit) allow(now time.Time) (suppressed int, ok bool) {
	if now.Before(l.next) {
		l.suppressed++
		return 0, false
	}
	suppressed = l.suppressed
	*l = logLimit{next: now.Add(logInterval)}
	return suppressed, true
}

func (r *refusals) add(method string, reason rights.Reason, detail string) {
	r.mu.Lock()
	r.counts[reason]++
	if r.limits[reason] == nil {
		r.limits[reason] = &logLimit{}
	}
	suppressed, ok := r.limits[reason].allow(time.Now())
	r.mu.Unlock()
	if !ok {
		return
	}
	level := slog.LevelInfo
	switch reason {
	case rights.DirectoryUnavailable, rights.ProviderUnavailable, rights.ProviderSettings, rights.ProviderResponse:
		level = slog.LevelWarn
	}
	r.log.Log(context.Background(), level, "login refused", "method", method, "reason", string(reason), "detail", detail, "suppressed", suppressed)
}

func (r *refusals) warnMissingGroups(provider, detail string) {
	r.mu.Lock()
	suppressed, ok := r.missingGroups.allow(time.Now())
	r.mu.Unlock()
	if ok {
		r.log.Warn("a user logged in without groups, and the rules name groups", "provider", provider, "detail", detail, "suppressed", suppressed)
	}
}

// Refusals returns how often a login, or a user's entry into a room, was refused for a reason.
func (s *Service) Refusals(reason rights.Reason) uint64 {
	s.refusals.mu.Lock()
	defer s.refusals.mu.Unlock()
	return s.refusals.counts[reason]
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
	if reason, detail := m.rules.Explain(p, room); reason != "" {
		s.refusals.add(p.Method, reason, detail)
	}
}
