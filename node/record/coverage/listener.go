package coverage

import (
	"encoding/binary"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/record/timeline"
)

const (
	// audioHold exceeds the 400 ms between the packets of Opus DTX.
	audioHold = 500 * time.Millisecond
	// videoHold makes one frame of a quiet screen count.
	videoHold = 3 * time.Second
	// repeatInterval is the longest time without a note while anything arrives.
	repeatInterval = 5 * time.Second

	maxSlots = 1024 // the SFU has 50 of each kind
)

// Listener notes in a part's timeline which media arrives at its recorder.
type Listener struct {
	note    func(time.Time, timeline.Event)
	slots   map[uint32]timeline.Event    // the note with which a slot's source begins
	open    map[timeline.Event]time.Time // until when each counts as arriving
	notedAt time.Time
}

// NewListener returns a listener that passes its notes to a function.
func NewListener(note func(time.Time, timeline.Event)) *Listener {
	return &Listener{note: note, slots: make(map[uint32]timeline.Event), open: make(map[timeline.Event]time.Time)}
}

// SetSource says what a slot carries from now on.
func (l *Listener) SetSource(ssrc uint32, name room.SourceName, screen bool) {
	delete(l.slots, ssrc)
	switch _, err := room.ParseSourceName(string(name)); {
	case err != nil || len(l.slots) >= maxSlots:
	case name.Kind() == room.Audio:
		l.slots[ssrc] = timeline.Event{Kind: timeline.Receiving, Participant: string(name.Endpoint())}
	default: // two recorders need not show the same participant
		l.slots[ssrc] = timeline.Event{Kind: timeline.Receiving, Screen: screen}
	}
}

// RTP takes a packet.
func (l *Listener) RTP(now time.Time, packet []byte) {
	if len(packet) < 12 {
		return
	}
	e, known := l.slots[binary.BigEndian.Uint32(packet[8:])]
	if !known {
		return
	}
	if until := l.open[e]; now.After(until) {
		if !until.IsZero() {
			l.end(until, e)
		}
		l.notedAt = now
		l.note(now, e)
	}
	hold := audioHold
	if e.Participant == "" {
		hold = videoHold
	}
	l.open[e] = now.Add(hold)
}

// Tick should be called about every 100 ms, after the packets that have arrived until now.
func (l *Listener) Tick(now time.Time) {
	for e, until := range l.open {
		if now.After(until) {
			l.end(until, e)
		} else if now.Sub(l.notedAt) >= repeatInterval {
			l.notedAt = now
			l.note(now, e)
		}
	}
}

func (l *Listener) end(at time.Time, e timeline.Event) {
	delete(l.open, e)
	e.Kind = timeline.Idle
	l.note(at, e)
}
