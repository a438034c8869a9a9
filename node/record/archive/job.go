package archive

import (
	"errors"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
)

const (
	grace = 10 * time.Second
	// peerTimeout is how long a job waits for a live peer that does not answer. Going on without it can store a second copy, but loses none.
	peerTimeout = 3 * time.Second
	// minPause keeps nodes that disagree about whose turn it is from waking each other without end.
	minPause       = 100 * time.Millisecond
	maxPause       = 30 * time.Second
	maxJoinPause   = time.Hour
	maxJoinRetries = 3    // then the parts are stored as they are, and joined later
	maxJobs        = 1024 // beyond those for the parts in the spool
)

// job settles one recording at this node.
type job struct {
	id   string
	wake chan struct{}

	// Guarded by Archive.mu.
	closed   time.Time // when this process last closed a part
	due      time.Time // since when nothing is being recorded
	failures int
	// interrupt ends the last step that writes a copy, and waits for it. It is nil before the first.
	interrupt func()

	// Of the job's goroutine.
	joinFailures int
	silentSince  time.Time
}

// outcome says when a job has its next round, unless the round has failed.
type outcome int

const (
	again   outcome = iota // at once: it has changed something
	soon                   // something is about to change
	waiting                // when it is woken, or after a while
	settled                // only if it is woken
)

// wake starts or hurries the job of a recording, and reports whether there is one.
func (a *Archive) wake(id string) bool { return a.wakeClosed(id, time.Time{}) }

func (a *Archive) wakeClosed(id string, closed time.Time) bool {
	if a.store() == nil {
		return false
	}
	spooled := len(a.spool.Copies(id)) > 0
	a.mu.Lock()
	defer a.mu.Unlock()
	j := a.jobs[id]
	switch {
	case j != nil:
		signal(j.wake)
	case a.running.Err() != nil, !spooled && len(a.jobs) >= maxJobs:
		return false
	default:
		j = &job{id: id, wake: make(chan struct{}, 1), due: time.Now()}
		a.jobs[id] = j
		a.workers.Go(func() { a.work(j) })
	}
	if !closed.IsZero() {
		j.closed = closed
	}
	return true
}

func (a *Archive) countFailures(copies []reconcile.Copy) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for i, c := range copies {
		if j := a.jobs[c.ID]; j != nil {
			copies[i].Failures = j.failures
		}
	}
}

func (a *Archive) work(j *job) {
	for waits := 0; ; {
		leaving := a.running.Err() != nil
		next, err := a.round(j, leaving)
		switch {
		case a.alive.Err() != nil:
			return
		case err != nil:
			pause := a.fail(j, err)
			if leaving {
				return
			}
			// Peers cannot shorten the pause, but a part that has just been closed must be finished.
			for end := time.Now().Add(pause); time.Now().Before(end) && a.running.Err() == nil && !a.closedSince(j, end.Add(-pause)); {
				sleep(a.running, time.Until(end), j.wake)
			}
			continue
		case next == again:
			waits = 0
			continue
		case leaving:
			return
		case next == settled && a.retire(j):
			return
		case next == waiting:
			sleep(a.running, backoff(waits, maxPause), j.wake)
			waits++
		case next == soon:
			sleep(a.running, time.Second, j.wake)
		}
		sleep(a.running, minPause, nil)
	}
}

func backoff(attempts int, limit time.Duration) time.Duration {
	return min(time.Second<<min(attempts, 20), limit)
}

func (a *Archive) closedSince(j *job, t time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return j.closed.After(t)
}

// retire ends a job unless it has been woken meanwhile.
func (a *Archive) retire(j *job) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	select {
	case <-j.wake:
		return false
	default:
		delete(a.jobs, j.id)
		return true
	}
}

// joinError is the failure of a join, which is too expensive to repeat often.
type joinError struct{ error }

// fail returns how long the job pauses.
func (a *Archive) fail(j *job, err error) time.Duration {
	a.mu.Lock()
	pause := backoff(j.failures, maxPause)
	j.failures++
	a.totals.Failures++
	a.mu.Unlock()
	if errors.As(err, new(joinError)) {
		pause = backoff(j.joinFailures, maxJoinPause)
		j.joinFailures++
	}
	a.cfg.Log.Warn("cannot settle a recording; its parts are kept", "recording", j.id, "error", err, "retry_in", pause)
	return pause
}

// round finishes the parts, asks the cluster, and takes this node's steps.
func (a *Archive) round(j *job, leaving bool) (outcome, error) {
	var finishErr error
	for _, c := range a.spool.Copies(j.id) {
		if c.State == reconcile.Finishing {
			finishErr = errors.Join(finishErr, a.finishes.do(a.alive, func() error { return a.spool.Finish(c.Record) }))
		}
	}
	s, err := a.findToSettle(a.alive, j.id)
	if err != nil {
		return waiting, err
	}
	a.sweeps.repeat(s.silent(a.cfg.Self))
	switch _, foreign := s.foreign[j.id]; {
	case foreign && len(a.spool.Copies(j.id)) == 0:
		return settled, nil
	case s.deleted[j.id]:
		return settled, a.deletions.complete(j.id, s)
	}
	next, err := a.follow(j, s, leaving)
	if next == again && err == nil {
		return again, nil
	}
	return next, errors.Join(finishErr, err)
}

func (a *Archive) follow(j *job, s survey, leaving bool) (outcome, error) {
	spooled := slices.ContainsFunc(s.copies, func(c reconcile.Copy) bool { return c.Holder == a.self && c.State == reconcile.Spooled })
	steps, early := reconcile.Plan(s.copies), a.early(j, s)
	switch {
	case leaving, spooled && j.joinFailures >= maxJoinRetries:
		steps = reconcile.Secure(a.self, s.copies)
	case early && len(steps) > 0 && steps[0].Action != reconcile.Drop:
		return soon, nil
	}
	var others []identity.Name
	next := settled
	for _, step := range steps {
		if step.Copy.Holder != a.self {
			others = append(others, identity.Name(step.Copy.Holder))
			continue
		}
		if s.ownError != "" && step.Action != reconcile.Drop {
			return waiting, errors.New(s.ownError)
		}
		if err := a.take(step, s.copies); err != nil {
			return waiting, err
		}
		next = again
	}
	if next == again {
		a.locator.forget(j.id)
		return again, nil
	}
	woken := a.askAll(a.alive, a.membersNamed(others...), task{Op: opSettle, ID: j.id}, nil)
	if spooled || len(woken.absent) > 0 || s.ownError != "" {
		return waiting, nil
	}
	return settled, nil
}

// early notes the state of the recording, and reports whether more of it may be about to turn up.
func (a *Archive) early(j *job, s survey) bool {
	now := time.Now()
	switch {
	case len(s.silent(a.cfg.Self)) == 0:
		j.silentSince = time.Time{}
	case j.silentSince.IsZero():
		j.silentSince = now
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case reconcile.Busy(s.copies):
		j.due = time.Time{}
	case j.due.IsZero():
		j.due = now
	}
	ended := slices.ContainsFunc(s.copies, func(c reconcile.Copy) bool { return c.Ended || c.Generation > 0 })
	awaitsPeer := now.Sub(j.silentSince) < peerTimeout
	awaitsTakeover := !ended && now.Sub(j.due) < grace
	awaitsMembers := j.closed.IsZero() && now.Sub(a.opened) < grace
	return awaitsPeer || awaitsTakeover || awaitsMembers
}
