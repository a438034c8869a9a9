package archive

import (
	"context"
	"maps"
	"sync"
	"time"
)

const (
	findingLifetime = 2 * time.Second
	maxFindings     = 1024
)

// query is a recording, and the holder of the link to it, if it names one.
type query struct{ id, holder string }

// finding is a survey that the requests with one query share. A player sends many, and each survey is a task at every node.
type finding struct {
	done   chan struct{}
	survey survey
	err    error
	until  time.Time // guarded by locator.mu; zero while the survey runs
}

func (f *finding) expired(now time.Time) bool { return !f.until.IsZero() && !now.Before(f.until) }

// locator shares the surveys of clients' requests.
type locator struct {
	find  func(context.Context, query) (survey, error)
	mu    sync.Mutex
	found map[query]*finding
}

// locate is find for clients. The caller must not change the result.
func (l *locator) locate(ctx context.Context, q query) (survey, error) {
	now := time.Now()
	l.mu.Lock()
	f := l.found[q]
	if f == nil || f.expired(now) {
		maps.DeleteFunc(l.found, func(_ query, f *finding) bool { return f.expired(now) || len(l.found) >= maxFindings })
		f = &finding{done: make(chan struct{})}
		l.found[q] = f
		l.mu.Unlock()
		l.complete(f, q)
	} else {
		l.mu.Unlock()
	}
	select {
	case <-f.done:
		return f.survey, f.err
	case <-ctx.Done():
		return survey{}, ctx.Err()
	}
}

// complete does not end with the request that began the survey, because others wait for it.
func (l *locator) complete(f *finding, q query) {
	defer close(f.done)
	ctx, cancel := context.WithTimeout(context.Background(), 2*patientTimeout)
	defer cancel()
	f.survey, f.err = l.find(ctx, q)
	l.mu.Lock()
	defer l.mu.Unlock()
	f.until = time.Now()
	if playable(f.survey) || f.survey.revoked {
		f.until = f.until.Add(findingLifetime)
	}
}

func (l *locator) forget(id string) { l.forgetIf(func(q query) bool { return q.id == id }) }

func (l *locator) forgetIf(matches func(query) bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.found, func(q query, _ *finding) bool { return matches(q) })
}
