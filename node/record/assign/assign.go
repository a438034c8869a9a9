// Package assign chooses the nodes of one recording. It is an engine, which the room's sequencer runs.
//
// The sequencer asks every recording node (a member) once a second whether it still records. It replaces a member that
// refuses, or that has been silent for 3 s, by the first candidate that agrees. A member that is being drained stays
// until another one has recorded beside it for long enough that their files can be joined. A node that has refused or
// been silent is not asked again for 30 s, unless it was a member, has not failed, and nobody else is left. A pause of the
// sequencer itself is nobody's silence.
//
// A member whose recorder fails starts it again after 0.5, 1, 2 and 4 s ([Restarts]). Meanwhile it answers like one that
// is drained, so it is replaced at once if another node can record. It has failed at the fifth failure without a minute's
// recording in between, or if it is not ready for a restart within 3 s.
//
// The recording fails when it has no member and no candidate is left, or when three members have failed and none has
// lasted a minute meanwhile: a destination that rejects one node's stream rejects those of all others too.
//
// A new sequencer needs only the members, which are in the room state.
package assign

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	askInterval      = time.Second
	memberTimeout    = 3 * time.Second
	candidateTimeout = 1500 * time.Millisecond
	retryDelay       = 30 * time.Second
	maxFailures      = 3
	stableAfter      = time.Minute
)

// Config is how many nodes a recording needs.
type Config struct {
	Size int
	// Overlap is how long a successor records before a draining member stops.
	Overlap time.Duration
}

// Assigner chooses the nodes of one recording, at the room's sequencer.
type Assigner struct {
	cfg        Config
	contacts   map[identity.Name]*contact // members, and candidates that were asked
	refusals   map[identity.Name]refusal
	nextSearch time.Time
	lastTick   time.Time
	failures   int // of members, since one was last stable
}

type contact struct {
	status           wire.RecorderStatus // 0 until it has answered
	heardAt, askedAt time.Time
	memberSince      time.Time // zero for a candidate
}

type refusal struct {
	status    wire.RecorderStatus
	at        time.Time
	mayReturn bool
}

// Decision is the result of [Assigner.Tick].
type Decision struct {
	Members []identity.Name
	Ask     []identity.Name
	// Failure, if not 0, ends the recording. It is the most informative refusal.
	Failure wire.RecorderStatus
}

// New returns an assigner that has asked nobody yet.
func New(cfg Config) *Assigner {
	return &Assigner{cfg: cfg, contacts: make(map[identity.Name]*contact), refusals: make(map[identity.Name]refusal)}
}

// Answer takes a node's answer.
func (as *Assigner) Answer(now time.Time, node identity.Name, status wire.RecorderStatus) {
	if k := as.contacts[node]; k != nil {
		k.status = status
		k.heardAt = now
	}
}

// Tick decides about the members that the room state lists. The candidates are in order of preference, and may include
// members. They are first reported when there are enough or nobody is left to ask, so that all their files are whole.
func (as *Assigner) Tick(now time.Time, members []identity.Name, candidates func() []identity.Name) Decision {
	as.excusePause(now)
	as.sync(now, members)
	as.expire(now)
	as.recruit(now, candidates)
	if len(as.contacts) == 0 {
		maps.DeleteFunc(as.refusals, func(_ identity.Name, r refusal) bool { return r.mayReturn })
		as.recruit(now, candidates)
	}

	var d Decision
	awaited := as.count(func(k *contact) bool { return k.status == 0 && k.memberSince.IsZero() }) > 0
	replaced := as.count(func(k *contact) bool {
		hasOverlapped := !k.memberSince.IsZero() && now.Sub(k.memberSince) >= as.cfg.Overlap
		return k.status == wire.RecorderReady && (as.cfg.Overlap == 0 || hasOverlapped)
	}) > 0
	for _, node := range slices.Sorted(maps.Keys(as.contacts)) {
		k := as.contacts[node]
		if k.status == wire.RecorderLeaving && replaced {
			as.dismiss(now, node, wire.RecorderLeaving)
			continue
		}
		joins := k.status == wire.RecorderReady && (len(members) > 0 || !awaited)
		if !k.memberSince.IsZero() || joins {
			d.Members = append(d.Members, node)
		}
		if now.Sub(k.askedAt) >= askInterval {
			k.askedAt = now
			d.Ask = append(d.Ask, node)
		}
	}
	if len(as.contacts) == 0 {
		d.Failure = wire.RecorderOff
		for _, r := range as.refusals {
			d.Failure = max(d.Failure, r.status)
		}
	}
	return d
}

func (as *Assigner) excusePause(now time.Time) {
	if now.Sub(as.lastTick) >= askInterval {
		for _, k := range as.contacts {
			k.heardAt = now
		}
	}
	as.lastTick = now
}

// sync follows the room state, which another sequencer may have written.
func (as *Assigner) sync(now time.Time, members []identity.Name) {
	for node, k := range as.contacts {
		if !k.memberSince.IsZero() && !slices.Contains(members, node) {
			delete(as.contacts, node)
		}
	}
	for _, node := range members {
		if as.contacts[node] == nil {
			as.contacts[node] = &contact{heardAt: now}
		}
		if k := as.contacts[node]; k.memberSince.IsZero() {
			k.memberSince = now
		}
	}
}

func (as *Assigner) expire(now time.Time) {
	maps.DeleteFunc(as.refusals, func(_ identity.Name, r refusal) bool { return now.Sub(r.at) >= retryDelay })
	for node, k := range as.contacts {
		isMember, silence := !k.memberSince.IsZero(), now.Sub(k.heardAt)
		switch {
		case k.status >= wire.RecorderOff, k.status == wire.RecorderLeaving && !isMember:
			as.dismiss(now, node, k.status)
		case isMember && silence >= memberTimeout, !isMember && silence >= candidateTimeout:
			as.dismiss(now, node, 0)
		case isMember && now.Sub(k.memberSince) >= stableAfter:
			as.failures = 0
		}
	}
}

func (as *Assigner) dismiss(now time.Time, node identity.Name, status wire.RecorderStatus) {
	wasMember := !as.contacts[node].memberSince.IsZero()
	if status == wire.RecorderFailed && wasMember {
		as.failures++
	}
	as.refusals[node] = refusal{status: status, at: now, mayReturn: wasMember && status < wire.RecorderOff}
	delete(as.contacts, node)
}

func (as *Assigner) recruit(now time.Time, candidates func() []identity.Name) {
	missing := as.cfg.Size - as.count(func(k *contact) bool { return k.status != wire.RecorderLeaving })
	if missing < 0 { // a member has recovered while its successor was asked
		maps.DeleteFunc(as.contacts, func(_ identity.Name, k *contact) bool { return k.memberSince.IsZero() })
	}
	backsOff := len(as.contacts) > 0 && now.Before(as.nextSearch)
	if missing <= 0 || as.failures >= maxFailures || backsOff {
		return
	}
	for _, node := range candidates() {
		if _, refused := as.refusals[node]; missing > 0 && !refused && as.contacts[node] == nil {
			as.contacts[node] = &contact{heardAt: now}
			missing--
		}
	}
	if missing > 0 { // every candidate was asked
		as.nextSearch = now.Add(askInterval)
	}
}

func (as *Assigner) count(matches func(*contact) bool) (n int) {
	for _, k := range as.contacts {
		if matches(k) {
			n++
		}
	}
	return n
}
