// Package dtmf finds the keys that a caller presses, in RTP events (RFC 4733) and in the bodies of SIP INFO. It is an
// engine, and does not listen for tones in the audio.
//
// One key arrives as many packets with the same timestamp. Any of them may be lost, repeated or late, and senders omit
// the marker and the end bit, so the first packet of each timestamp counts. Some gateways send each key both ways; it
// counts once.
package dtmf

import (
	"bytes"
	"strconv"
	"strings"
	"time"
)

// keys are in the order of their event codes.
const keys = "0123456789*#ABCD"

const (
	eventBytes = 4
	// maxDuration is where a key that is held down continues with a new timestamp.
	maxDuration = 0xffff
	// memory is how long after its last packet an event is known.
	memory = 2 * time.Second
	// pairing is how far apart the two reports of one key may be.
	pairing = time.Second
)

// Detector follows one call. The zero value is ready.
type Detector struct {
	events [16]event
	next   int // in events
	last   press
}

type event struct {
	ssrc, timestamp uint32
	code            byte
	seen            time.Time
}

type press struct {
	key    byte
	byInfo bool
	at     time.Time
}

// Event returns the key of a packet of telephone-event, if the packet is the first of that key.
func (d *Detector) Event(now time.Time, ssrc, timestamp uint32, payload []byte) (key byte, ok bool) {
	if len(payload) < eventBytes || int(payload[0]) >= len(keys) {
		return 0, false
	}
	code, continues := payload[0], false
	for i := range d.events {
		e := &d.events[i]
		if e.ssrc != ssrc || e.code != code || now.Sub(e.seen) > memory {
			continue
		}
		if e.timestamp == timestamp {
			e.seen = now
			return 0, false
		}
		continues = continues || timestamp-e.timestamp == maxDuration
	}
	d.events[d.next] = event{ssrc, timestamp, code, now}
	d.next = (d.next + 1) % len(d.events)
	return keys[code], !continues && d.counts(press{keys[code], false, now})
}

// Info reports whether a key from [ParseInfo] counts.
func (d *Detector) Info(now time.Time, key byte) bool { return d.counts(press{key, true, now}) }

func (d *Detector) counts(p press) bool {
	if p.key == d.last.key && p.byInfo != d.last.byInfo && p.at.Sub(d.last.at) < pairing {
		d.last = press{}
		return false
	}
	d.last = p
	return true
}

// ParseInfo returns the key in a body of the type application/dtmf-relay ("Signal=5") or application/dtmf ("5").
func ParseInfo(body []byte) (key byte, ok bool) {
	signal := string(body)
	for line := range bytes.Lines(body) {
		if name, value, _ := strings.Cut(string(line), "="); strings.EqualFold(strings.TrimSpace(name), "signal") {
			signal = value
			break
		}
	}
	signal = strings.ToUpper(strings.TrimSpace(signal))
	if code, err := strconv.ParseUint(signal, 10, 4); err == nil {
		return keys[code], true
	}
	if len(signal) == 1 && strings.Contains(keys, signal) {
		return signal[0], true
	}
	return 0, false
}
