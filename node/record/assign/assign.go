// Package assign chooses the nodes of one recording. It is an engine, which the room's sequencer runs.
//
// The sequencer asks every member of the crew once a second whether it still records. It replaces a member that
// refuses, or that has been silent for 3 s, by the first candidate that agrees. A member that is being drained stays
// until another one has recorded beside it for long enough that their files can be joined. A node that has refused or
// been silent is not asked again for 30 s.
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

// Config is the kind of crew that a recording needs.
type Config struct {
	Size int
	// Overlap is how long a successor records before a draining member stops.
	Overlap time.Duration
}

// Crew is what a sequencer knows of the nodes of one recording.
type Crew struct {
	cfg        Config
	contacts   map[identity.Name]*contact // members, and candidates that were asked
	refusals   map[identity.Name]refusal
	nextSearch time.Time
	failures   int // of members, since one was last stable
}

type contact struct {
	status           wire.RecorderStatus // 0 until it has answered
	heardAt, askedAt time.Time
	memberSince      time.Time // zero for a candidate
}

type refusal struct {
	status wire.RecorderStatus
	at     time.Time
}

// Decision is the result of [Crew.Tick].
type Decision struct {
	Members []identity.Name
	Ask     []identity.Name
	// Failure, if not 0, ends the recording. It is the most informative refusal.
	Failure wire.RecorderStatus
}

// New returns a crew that has asked nobody yet.
func New(cfg Config) *Crew {
	return &Crew{cfg: cfg, contacts: make(map[identity.Name]*contact), refusals: make(map[identity.Name]refusal)}
}

// Answer takes a node's answer.
func (c *Crew) Answer(now time.Time, node identity.Name, status wire.RecorderStatus) {
	if k := c.contacts[node]; k != nil {
		k.status, k.heardAt = status, now
	}
}

// Tick decides about the members that the room state lists. The candidates are in order of preference, and may include
// members. A crew is first reported when it is complete or nobody is left to ask, so that all its files are whole.
func (c *Crew) Tick(now time.Time, members []identity.Name, candidates func() []identity.Name) Decision {
	c.sync(now, members)
	c.expire(now)
	c.recruit(now, candidates)

	var d Decision
	awaited := c.count(func(k *contact) bool { return k.status == 0 && k.memberSince.IsZero() }) > 0
	replaced := c.count(func(k *contact) bool {
		return k.status == wire.RecorderReady && (c.cfg.Overlap == 0 || !k.memberSince.IsZero() && now.Sub(k.memberSince) >= c.cfg.Overlap)
	}) > 0
	for _, node := range slices.Sorted(maps.Keys(c.contacts)) {
		k := c.contacts[node]
		if k.status == wire.RecorderLeaving && replaced {
			c.dismiss(now, node, wire.RecorderLeaving)
			continue
		}
		if !k.memberSince.IsZero() || k.status == wire.RecorderReady && (len(members) > 0 || !awaited) {
			d.Members = append(d.Members, node)
		}
		if now.Sub(k.askedAt) >= askInterval {
			k.askedAt = now
			d.Ask = append(d.Ask, node)
		}
	}
	if len(c.contacts) == 0 {
		d.Failure = wire.RecorderOff
		for _, r := range c.refusals {
			d.Failure = max(d.Failure, r.status)
		}
	}
	return d
}

// sync follows the room state, which another sequencer may have written.
func (c *Crew) sync(now time.Time, members []identity.Name) {
	for node, k := range c.contacts {
		if !k.memberSince.IsZero() && !slices.Contains(members, node) {
			delete(c.contacts, node)
		}
	}
	for _, node := range members {
		if c.contacts[node] == nil {
			c.contacts[node] = &contact{heardAt: now}
		}
		if k := c.contacts[node]; k.memberSince.IsZero() {
			k.memberSince = now
		}
	}
}

func (c *Crew) expire(now time.Time) {
	maps.DeleteFunc(c.refusals, func(_ identity.Name, r refusal) bool { return now.Sub(r.at) >= retryDelay })
	for node, k := range c.contacts {
		isMember, silence := !k.memberSince.IsZero(), now.Sub(k.heardAt)
		switch {
		case k.status >= wire.RecorderOff, k.status == wire.RecorderLeaving && !isMember:
			c.dismiss(now, node, k.status)
		case isMember && silence >= memberTimeout, !isMember && silence >= candidateTimeout:
			c.dismiss(now, node, 0)
		case isMember && now.Sub(k.memberSince) >= stableAfter:
			c.failures = 0
		}
	}
}

func (c *Crew) dismiss(now time.Time, node identity.Name, status wire.RecorderStatus) {
	if status == wire.RecorderFailed && !c.contacts[node].memberSince.IsZero() {
		c.failures++
	}
	c.refusals[node] = refusal{status: status, at: now}
	delete(c.contacts, node)
}

func (c *Crew) recruit(now time.Time, candidates func() []identity.Name) {
	missing := c.cfg.Size - c.count(func(k *contact) bool { return k.status != wire.RecorderLeaving })
	if missing <= 0 || c.failures >= maxFailures || len(c.contacts) > 0 && now.Before(c.nextSearch) {
		return
	}
	for _, node := range candidates() {
		if _, refused := c.refusals[node]; missing > 0 && !refused && c.contacts[node] == nil {
			c.contacts[node] = &contact{heardAt: now}
			missing--
		}
	}
	if missing > 0 { // every candidate was asked
		c.nextSearch = now.Add(askInterval)
	}
}

func (c *Crew) count(matches func(*contact) bool) (n int) {
	for _, k := range c.contacts {
		if matches(k) {
			n++
		}
	}
	return n
}
