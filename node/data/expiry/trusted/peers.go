package trusted

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Standing decides which of two clocks that differ counts as wrong.
type Standing struct {
	// Yields is set from a node's first start as a joiner, or from a refusal, until its peers agree.
	Yields bool `json:"yields,omitempty"`
	// Stepped is the sum of the steps and absences since all peers last agreed.
	Stepped time.Duration `json:"stepped"`
	Uptime  time.Duration `json:"uptime"`
}

// Report is what a node tells its peers about its clock.
type Report struct {
	Standing
	// Vouches says that the clock has no gap since Birth.
	Vouches bool      `json:"vouches,omitempty"`
	Birth   time.Time `json:"birth,omitzero"`
	Behind  []Span    `json:"behind,omitempty"`
}

// Unreported stands for a peer that tells only its time. It prevails over a clock that has jumped.
var Unreported = Report{Standing: Standing{Stepped: MaxDrift}}

// Peer is another node's clock.
type Peer struct {
	Report
	Name   string
	Offset time.Duration // ahead of this node's
}

// Agrees reports whether the peer and this node accept each other's clocks.
func (p Peer) Agrees() bool { return p.Offset.Abs() <= MaxSkew }

// Report returns the clock as peers see it.
func (c *Clock) Report() Report {
	return Report{Standing: c.Standing, Vouches: c.Gap() == 0 && !c.Standing.Yields, Birth: c.Birth, Behind: c.Behind}
}

// Compare returns the clock that prevails: the one that has stepped least, then the one that most nodes share, then
// that of the longest process. If this one agrees with it, the witnesses among the peers end its doubt.
func (c *Clock) Compare(peers []Peer) Peer {
	all := append([]Peer{{Report: c.Report()}}, peers...)
	best := slices.MinFunc(all, func(a, b Peer) int {
		return cmp.Or(
			cmp.Compare(a.suspicion(), b.suspicion()),
			cmp.Compare(b.support(all), a.support(all)),
			cmp.Compare(b.Uptime, a.Uptime),
		)
	})
	if len(peers) == 0 {
		return best
	}
	wasBornWrong := c.Standing.Yields && !c.IsProven() && c.Gap() != 0
	c.Standing.Yields = !best.Agrees()
	if c.Standing.Yields {
		return best
	}
	if wasBornWrong && best.Vouches {
		c.Trusted = c.Wall
		c.Birth = c.Wall
	}
	for _, p := range peers {
		for _, s := range p.Behind { // its stamps may be in a shared store
			c.remember(s)
		}
		isWitness := p.Vouches && (c.Gap() == 0 || p.Birth.Before(earlier(c.Trusted, c.Steady)))
		if p.Agrees() && isWitness {
			c.Trusted = c.Wall
			c.Birth = earlier(c.Birth, p.Birth)
		}
	}
	if c.Gap() == 0 && all[0].support(all) == len(all) {
		c.Standing.Stepped = 0
	}
	return best
}

func (s Standing) suspicion() time.Duration {
	switch {
	case s.Yields:
		return math.MaxInt64
	case s.Stepped <= -MaxSkew: // no absence explains it
		return math.MaxInt64 - 1
	}
	return s.Stepped.Truncate(MaxSkew)
}

func (p Peer) support(all []Peer) (n int) {
	for _, other := range all {
		if (other.Offset - p.Offset).Abs() <= MaxSkew {
			n++
		}
	}
	return n
}
