package people

import (
	"cmp"
	"context"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/login/people/profile"
	"github.com/atoll-mesh/atoll/node/mesh/table"
)

const (
	directoryRealm = "directory:"

	batchSize     = 100
	batchInterval = 500 * time.Millisecond // so 200 users a second at most
	leaseTime     = 30 * time.Second

	// Whoever has been away for idleAfter and holds nothing is checked in one of idleRounds.
	idleAfter  = 7 * 24 * time.Hour
	idleRounds = 12

	forgetAfter    = 365 * 24 * time.Hour
	forgetInterval = 24 * time.Hour
)

// Directory checks users.
type Directory interface {
	// RecheckWithin returns the time in which every user is to be checked, or 0 if this node checks nobody.
	RecheckWithin() time.Duration
	// Recheck returns how many of the first users it has dealt with. That is 0 if the directory does not answer.
	Recheck(ctx context.Context, users []profile.Record) int
}

// lease says which node does a job, so that the work does not grow with the cluster. Only progress renews it: a node
// that cannot reach the directory yields to one that can.
type lease struct {
	Node   string    `json:"node"`
	Until  time.Time `json:"until"`
	Cursor string    `json:"cursor,omitempty"` // the last record that an unfinished round has dealt with
	Round  int       `json:"round,omitempty"`
}

var leaseSpec = table.Spec[lease]{Name: "person-round", Budget: 1 << 20, Priority: table.Operator}

// The jobs.
const (
	recheckJob = "recheck"
	forgetJob  = "forget"
)

// RunRounds takes this node's part in the rounds until ctx ends.
func (r *Records) RunRounds(ctx context.Context, d Directory) {
	jitter := 1 + rand.Float64() // differs between nodes, so that one takes over first
	tried := map[string]time.Time{recheckJob: time.Now(), forgetJob: time.Now()}
	attempt := func(job string, period time.Duration, round func(lease)) {
		grace := time.Duration(jitter * float64(period/10))
		l, _ := r.leases.Get(job)
		left := time.Until(l.Until)
		isOurs := l.Node == r.cfg.Node && (left <= 0 || l.Cursor != "")
		isFree := left <= -grace || left > period+leaseTime // the latter after a wrong clock or a longer setting
		if period > 0 && (isOurs || isFree) && time.Since(tried[job]) >= grace && r.cfg.IsCurrent() {
			tried[job] = time.Now()
			round(l)
		}
	}
	for period := time.Duration(0); sleep(ctx, min(cmp.Or(period/20, time.Second), time.Second)); {
		period = d.RecheckWithin() * 3 / 4 // the rest is for a takeover
		attempt(recheckJob, period, func(l lease) { r.recheck(ctx, d, l, period) })
		attempt(forgetJob, forgetInterval, func(lease) { r.forget() })
	}
}

func (r *Records) renew(job string, l lease, duration time.Duration) {
	l.Node = r.cfg.Node
	l.Until = time.Now().Add(duration)
	_ = r.leases.Put(job, l) // at worst, work is done twice
}

func (r *Records) holds(record profile.Record) bool {
	return r.cfg.Holds(record.Key, record.Person.Handles())
}

// remaining returns the users that a round has yet to check.
func (r *Records) remaining(l lease) (users []profile.Record) {
	for id, record := range r.records.All() {
		if id <= l.Cursor || !strings.HasPrefix(record.Key, directoryRealm) {
			continue
		}
		offset := int(id[0]) + int(id[1]) // spreads the users over the rounds
		phase := (l.Round + offset) % idleRounds
		hasTurn := phase == 0
		if hasTurn || time.Since(time.UnixMilli(record.Seen)) < idleAfter || r.holds(record) {
			users = append(users, record)
		}
	}
	return users
}

func (r *Records) recheck(ctx context.Context, d Directory, l lease, period time.Duration) {
	next, renewed := time.Now().Add(period), time.Time{}
	if l.Cursor != "" { // the round began earlier
		next = time.Now()
	}
	for users := r.remaining(l); len(users) > 0; {
		began := time.Now()
		done := d.Recheck(ctx, users[:min(len(users), batchSize)])
		if done == 0 {
			return
		}
		if done == len(users) {
			break
		}
		l.Cursor = idOf(users[done-1].Key)
		users = users[done:]
		if time.Since(renewed) >= leaseTime/3 {
			r.renew(recheckJob, l, leaseTime)
			renewed = time.Now()
		}
		goesOn := sleep(ctx, batchInterval-time.Since(began))
		current, _ := r.leases.Get(recheckJob)
		if !goesOn || current.Node != r.cfg.Node {
			return
		}
	}
	r.renew(recheckJob, lease{Round: l.Round + 1}, time.Until(next))
}

func (r *Records) forget() {
	if r.records.Len() == 0 {
		return
	}
	r.renew(forgetJob, lease{}, forgetInterval)
	forgotten := map[string]profile.Record{}
	for id, record := range r.records.All() {
		if record.Key != "" && r.cfg.Expiry.IsOlder(time.UnixMilli(record.Seen), forgetAfter) && !r.holds(record) {
			forgotten[id] = record.Forget(time.Now())
		}
	}
	_ = r.write(forgotten) // logged, and tried again in the next round
}
