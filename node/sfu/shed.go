package sfu

import (
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/internal/shed"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	allLayers encodingSet = 1<<mostEncodings - 1

	speechLevel    = 77 // -50 dBov
	speechHangover = 2 * time.Second

	// While a link sheds, a room's retransmissions get this fraction of what it is granted.
	retransmitDivisor = 4
)

// above returns the layers above one.
func above(layer int) encodingSet { return allLayers &^ (1<<(layer+1) - 1) }

// Grant applies what the link's allocator made of [Room.Demand]. Without steps nothing is shed. The caller calls it every 100 ms.
func (r *Room) Grant(now time.Time, y *Relay, steps []shed.Step) []Effect {
	grants, bitrate, congested := summarize(steps)
	withLock(&y.mu, func() { y.congested, y.granted = congested, bitrate })
	for _, s := range r.talkers {
		if p := y.sending(s); p != nil {
			p.gate.on.Store(grants[s.name].denied)
		}
	}
	changed := false
	for _, s := range r.order {
		p := y.sending(s)
		if p == nil {
			continue
		}
		var blocked, denied encodingSet
		switch g, active := grants[s.name]; {
		case g.denied:
			blocked, denied = above(g.maxLayer), above(g.maxLayer)
		case congested && active:
			blocked = above(g.maxLayer)
		case congested: // an idle source comes back as it left
			blocked, denied = p.shed, p.shed
		}
		if blocked != p.blocked || denied != p.shed {
			withLock(&p.mu, func() { p.blocked, p.shed, p.changed = blocked, denied, time.Time{} })
			s.steady, changed = false, true
		}
		if len(steps) == 0 {
			p.primary.Store(false)
		}
		p.notify(now)
	}
	if !changed {
		return r.take(now, nil)
	}
	return r.take(now, r.merge(nil, now))
}

// grant is the outcome for one source.
type grant struct {
	maxLayer int
	denied   bool
}

func summarize(steps []shed.Step) (grants map[room.SourceName]grant, bitrate int, congested bool) {
	if len(steps) == 0 {
		return nil, 0, false
	}
	grants = make(map[room.SourceName]grant)
	for _, step := range steps {
		g, seen := grants[step.Source]
		if !seen {
			g.maxLayer = none
		}
		if step.Granted {
			g.maxLayer = step.Layer
			bitrate += step.Bitrate
		} else {
			g.denied, congested = true, true
		}
		grants[step.Source] = g
	}
	return grants, bitrate, congested
}

// without returns the ladder as it is when some layers do not arrive.
func (l *ladder) without(layers encodingSet) ladder {
	rest := *l
	for i := range rest.count {
		rest.encodings[i].Active = rest.encodings[i].Active && !layers.has(i)
	}
	return rest
}

// retransmitLimit returns how many bytes a second, and at once, the node may be sent again. It is called under y.mu.
func (y *Relay) retransmitLimit() (rate, burst int) {
	if !y.congested {
		return relayRate, relayBurst
	}
	rate = min(y.granted/8/retransmitDivisor, relayRate)
	return rate, rate
}

// speaks reports whether a microphone carried speech lately.
func (p *pull) speaks(now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return now.Sub(p.gate.speech) < speechHangover
}

// gate holds back the silence of a shed microphone. Speech opens it with its first packet.
type gate struct {
	on      atomic.Bool
	dropped bool // guarded by the pull's lock, as is speech
	speech  time.Time
}

// pass returns the mark that an audio packet goes on with, if it does.
func (g *gate) pass(m packet.RelayExtension, now time.Time) (packet.RelayExtension, bool) {
	if level, known := m.Level(); !known || level >= speechLevel {
		g.speech = now
	}
	if g.on.Load() && now.Sub(g.speech) >= speechHangover {
		g.dropped = true
		return m, false
	}
	if g.dropped {
		g.dropped, m = false, m.WithResume()
	}
	return m, true
}
