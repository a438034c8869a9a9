package allocate

import (
	"slices"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// Unlimited is the height that means no limit. It is above every encoding.
const Unlimited = 2160

// Constraints are a receiver's accumulated ReceiverVideoConstraints. A single message omits what did not change.
type Constraints struct {
	LastN            int // maximum number of sources; negative for all
	OnStage          []room.SourceName
	Selected         []room.SourceName
	DefaultHeight    int // for sources without an entry; 0 is off, negative is unlimited
	Heights          map[room.SourceName]int
	DefaultFrameRate int // maximum for sources without an entry; 0 is unlimited
	FrameRates       map[room.SourceName]int
	// MaxBitrate caps the downlink in bits per second, whatever the bandwidth estimate is; 0 is unlimited.
	MaxBitrate int
	// Raw holds the same constraints as one client message. A hand-over carries it to the next node.
	Raw []byte
}

// height returns the maximum height that c requests for a source.
func (c *Constraints) height(name room.SourceName) int {
	h, ok := c.Heights[name]
	if !ok {
		h = c.DefaultHeight
	}
	if h < 0 || h > Unlimited {
		return Unlimited
	}
	return h
}

// Source is a video source that a receiver could get.
type Source struct {
	Name  room.SourceName
	Muted bool
}

// Subscription is what a receiver requests of one source.
type Subscription struct {
	Index     int // into the sources given to Subscriptions
	Height    int // always positive
	FrameRate int // maximum; 0 is unlimited
	Forward   bool
}

// Subscriptions appends to dst the subscriptions of a receiver with the constraints c, most important first, omitting
// sources that are off. sources are those of all endpoints, the most recent dominant speaker first; those of self are
// skipped. limit is the number of slots.
func Subscriptions(dst []Subscription, sources []Source, self room.EndpointID, c *Constraints, limit int) []Subscription {
	n := limit
	if c.LastN >= 0 {
		n = min(n, c.LastN)
	}
	from := len(dst)
	for i := range sources {
		if name := sources[i].Name; name.Endpoint() != self {
			if h := c.height(name); h > 0 {
				rate, ok := c.FrameRates[name]
				if !ok {
					rate = c.DefaultFrameRate
				}
				dst = append(dst, Subscription{Index: i, Height: h, FrameRate: rate})
			}
		}
	}
	all := dst[from:]
	if len(c.OnStage) > 0 || len(c.Selected) > 0 {
		rank := func(w Subscription) int {
			name := sources[w.Index].Name
			if i := slices.Index(c.OnStage, name); i >= 0 {
				return i
			}
			if slices.Contains(c.Selected, name) {
				return len(c.OnStage)
			}
			return len(c.OnStage) + 1
		}
		slices.SortStableFunc(all, func(a, b Subscription) int { return rank(a) - rank(b) })
	}
	kept, count := all[:0], 0
	for _, w := range all {
		if sources[w.Index].Muted {
			kept = append(kept, w)
			continue
		}
		if count < n {
			w.Forward = true
			kept = append(kept, w)
			count++
		}
	}
	return dst[:from+len(kept)]
}
