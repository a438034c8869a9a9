package conference

import (
	"sync/atomic"
	"time"
)

// mediaConnectTimeout is how long media may take to connect; whoever waits longer counts as one without sound and pictures. Chromium gives up after 15 s and
// tries anew.
const mediaConnectTimeout = 10 * time.Second

// Failure is why a media session ended that should have gone on.
type Failure int

// The failures, from what operators can mend to what clients do.
const (
	Unreachable Failure = iota // nothing ever came from the client: it has no way to the media port, or a wrong address for it
	Broken                     // media flowed, and then nothing came any more
	Unanswered                 // the client did not answer the offer
	Refused                    // client and node could not agree
	numFailures
)

func (f Failure) String() string {
	return [...]string{"unreachable", "broken", "unanswered", "refused"}[f]
}

// Failures are how often media sessions failed, by [Failure].
type Failures [numFailures]uint64

// mediaCounters are what all rooms of the node count together.
type mediaCounters struct {
	withoutMedia      atomic.Int64
	failed            [numFailures]atomic.Uint64
	unreachableStreak atomic.Int64 // sessions that nothing ever came to, since one stood
	packets           packetCounters
}

// WithoutMedia returns how many participants here should have sound and pictures and have had none for a while.
func (r *Rooms) WithoutMedia() int { return int(r.media.withoutMedia.Load()) }

// Failures returns how often media sessions failed since the start.
func (r *Rooms) Failures() (all Failures) {
	for i := range all {
		all[i] = r.media.failed[i].Load()
	}
	return all
}

// UnreachableStreak returns how many media sessions one after the other nothing ever came to: one client may have no way here, not all.
func (r *Rooms) UnreachableStreak() int { return int(r.media.unreachableStreak.Load()) }

// fail counts a session that should have gone on. The participant waits for media until it has some or leaves.
func (c *Conference) fail(p *participant, f Failure) {
	c.rooms.media.failed[f].Add(1)
	if f == Unreachable {
		c.rooms.media.unreachableStreak.Add(1)
	}
	p.failed = true
}

// stayed counts a session whose media ended some moments ago. Of whoever has left meanwhile, or whose device sleeps, it was the end and no failure.
func (c *Conference) stayed(p *participant) {
	if p.closedMedia != nil && p.suspendedAt.IsZero() {
		c.fail(p, p.closedMedia.failure())
	}
	p.closedMedia = nil
}

// failure tells why a session ended whose media no longer comes.
func (r *receiver) failure() Failure {
	if r.everConnected.Load() {
		return Broken
	}
	return Unreachable
}

// withoutDue takes note of who has been without sound and pictures for too long, in company that could be heard.
func (c *Conference) withoutDue(now time.Time) {
	company := c.aloneSince.IsZero() && !c.deserted && !c.empty
	without := 0
	for _, p := range c.byEndpoint {
		connected := p.transport != nil && p.transport.Connected()
		if connected {
			p.failed = false
		}
		if connected || !company || !p.suspendedAt.IsZero() || p.transport == nil && !p.failed {
			p.waitingSince, p.withoutMedia = time.Time{}, false
			continue
		}
		if p.waitingSince.IsZero() {
			p.waitingSince = now
		}
		if now.Sub(p.waitingSince) < mediaConnectTimeout {
			continue
		}
		without++
		if !p.withoutMedia {
			p.withoutMedia = true
			c.log.Warn("a participant has no sound and pictures; atoll doctor says what may keep clients from the media port", "participant", p.endpoint)
		}
	}
	if without != c.without {
		c.rooms.media.withoutMedia.Add(int64(without - c.without))
		c.without = without
	}
}

// withoutNext is when the next one may have waited too long.
func (p *participant) withoutNext() time.Time {
	if p.waitingSince.IsZero() || p.withoutMedia {
		return time.Time{}
	}
	return p.waitingSince.Add(mediaConnectTimeout)
}
