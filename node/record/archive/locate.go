package archive

import (
	"context"
	"maps"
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
	until  time.Time // guarded by Archive.mu; zero while the survey runs
}

func (f *finding) expired(now time.Time) bool { return !f.until.IsZero() && !now.Before(f.until) }

// locate is find for clients. The caller must not change the result.
func (a *Archive) locate(ctx context.Context, q query) (survey, error) {
	now := time.Now()
	a.mu.Lock()
	f := a.found[q]
	if f == nil || f.expired(now) {
		maps.DeleteFunc(a.found, func(_ query, f *finding) bool { return f.expired(now) || len(a.found) >= maxFindings })
		f = &finding{done: make(chan struct{})}
		a.found[q] = f
		a.mu.Unlock()
		a.complete(f, q)
	} else {
		a.mu.Unlock()
	}
	select {
	case <-f.done:
		return f.survey, f.err
	case <-ctx.Done():
		return survey{}, ctx.Err()
	}
}

// complete does not end with the request that began the survey, because others wait for it.
func (a *Archive) complete(f *finding, q query) {
	defer close(f.done)
	ctx, cancel := context.WithTimeout(context.Background(), 2*patientTimeout)
	defer cancel()
	f.survey, f.err = a.findFor(ctx, q)
	a.mu.Lock()
	defer a.mu.Unlock()
	f.until = time.Now()
	if playable(f.survey) || f.survey.revoked {
		f.until = f.until.Add(findingLifetime)
	}
}

func (a *Archive) forget(id string) { a.forgetIf(func(q query) bool { return q.id == id }) }

func (a *Archive) forgetIf(matches func(query) bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.found, func(q query, _ *finding) bool { return matches(q) })
}
