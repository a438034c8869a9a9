package actor

import (
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// minOutage is the shortest time without a packet that counts as an outage.
const minOutage = 150 * time.Millisecond

// Outage is an interval in which an actor received nothing from a source.
type Outage struct {
	Interval
	Video bool
}

// Reception is what an actor received from the others.
type Reception struct {
	Packets, Lost int
	Outages       []Outage
}

// receiver tracks sources by name, because a new session gives them other SSRCs.
type receiver struct {
	mu       sync.Mutex
	stats    Reception
	names    map[uint32]string
	sequence map[uint32]uint16
	arrived  map[string]time.Time
}

func newReceiver() *receiver {
	return &receiver{names: map[uint32]string{}, sequence: map[uint32]uint16{}, arrived: map[string]time.Time{}}
}

func (e *receiver) bridge(raw []byte) {
	var m struct {
		Mapped []participant.Mapping `json:"mappedSources"`
	}
	if json.Unmarshal(raw, &m) != nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, s := range m.Mapped {
		e.names[s.SSRC] = s.Source
	}
}

func (e *receiver) rtp(h *rtp.Header, _ []byte, at time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	name := e.names[h.SSRC]
	if name == "" {
		return
	}
	e.stats.Packets++
	last, known := e.sequence[h.SSRC]
	if ahead := int16(h.SequenceNumber - last); !known || ahead > 0 {
		e.sequence[h.SSRC] = h.SequenceNumber
		if known {
			e.stats.Lost += int(ahead) - 1
		}
	}
	if before, ok := e.arrived[name]; ok && at.Sub(before) >= minOutage {
		e.stats.Outages = append(e.stats.Outages, Outage{Interval{before, at}, h.PayloadType == payloadVP8})
	}
	e.arrived[name] = at
}

// Reception returns what the actor has received so far. A packet that came late counts as lost.
func (a *Actor) Reception() Reception {
	a.receiver.mu.Lock()
	defer a.receiver.mu.Unlock()
	got := a.receiver.stats
	got.Outages = slices.Clone(got.Outages)
	return got
}
