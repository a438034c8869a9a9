package conference

import (
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/node/part"
)

// mediaConnectTimeout is how long media may take to connect before a participant counts as being without media.
// Chromium gives up after 15 s and retries.
const mediaConnectTimeout = 10 * time.Second

// Failure is the reason why a media session ended although its participant stayed.
type Failure int

// The failures, ordered from those that operators can fix to those that clients cause.
const (
	Unreachable Failure = iota // no packet ever arrived: the client cannot reach the media port, or has a wrong address
	Broken                     // media flowed and then stopped
	Unanswered                 // the client did not answer the offer
	Refused                    // the negotiation failed
	numFailures
)

func (f Failure) String() string {
	return [...]string{"unreachable", "broken", "unanswered", "refused"}[f]
}

// Failures counts failed media sessions by [Failure].
type Failures [numFailures]uint64

// mediaCounters are shared by all rooms of the node.
type mediaCounters struct {
	withoutMedia      atomic.Int64
	failed            [numFailures]atomic.Uint64
	unreachableStreak atomic.Int64 // Unreachable failures since a session last connected
	packets           packetCounters
}

func (m *mediaCounters) addFailure(f Failure) {
	m.failed[f].Add(1)
	if f == Unreachable {
		m.unreachableStreak.Add(1)
	}
}

// WithoutMedia returns how many local participants should have media and have had none for [mediaConnectTimeout].
func (r *Rooms) WithoutMedia() int { return int(r.media.withoutMedia.Load()) }

// Failures returns how many media sessions have failed since the node started.
func (r *Rooms) Failures() (all Failures) {
	for i := range all {
		all[i] = r.media.failed[i].Load()
	}
	return all
}

// UnreachableStreak returns how many consecutive media sessions never received a packet. One may be the client's
// fault; many point to the node.
func (r *Rooms) UnreachableStreak() int { return int(r.media.unreachableStreak.Load()) }

// mediaHealth counts the participants that have waited too long for media while they have company.
type mediaHealth struct {
	*core
	part.Base
	jingle *jingle

	withoutMedia int // this room's share of the node's counter
}

func (h *mediaHealth) Next(time.Time) time.Time {
	return h.roster.earliestOf(func(p *participant) time.Time {
		if p.waitingSince.IsZero() || p.withoutMedia {
			return time.Time{}
		}
		return p.waitingSince.Add(mediaConnectTimeout)
	})
}

func (h *mediaHealth) Tick(now time.Time) {
	company := h.jingle.hasCompany() && !h.roster.isEmpty
	count := 0
	for _, p := range h.roster.local {
		connected := p.isConnected()
		if connected {
			p.failed = false
		}
		wasInvited := p.transport != nil || p.failed
		expectsMedia := company && !p.isSuspended() && wasInvited
		if connected || !expectsMedia {
			p.waitingSince = time.Time{}
			p.withoutMedia = false
			continue
		}
		if p.waitingSince.IsZero() {
			p.waitingSince = now
		}
		if now.Sub(p.waitingSince) < mediaConnectTimeout {
			continue
		}
		count++
		if !p.withoutMedia {
			p.withoutMedia = true
			h.Log.Warn("a participant has no audio or video; run atoll doctor to see what may block the media port", "participant", p.endpoint)
		}
	}
	h.report(count)
}

func (h *mediaHealth) Abandon() { h.report(0) }

// report sets the room's share of the node's counter.
func (h *mediaHealth) report(count int) {
	if count != h.withoutMedia {
		h.rooms.media.withoutMedia.Add(int64(count - h.withoutMedia))
		h.withoutMedia = count
	}
}
