package sfu

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
)

// arrived takes transport-wide feedback.
func (d *downlink) arrived(body []byte, now time.Time) {
	rtt := d.p.roundTrip()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.counters.Feedback++
	before := int(d.line.Estimate())
	if len(body) < 8 || !d.line.OnFeedback(body[8:], rtt, now) {
		d.counters.MalformedRTCP++
	}
	if d.line.OutageEnded() {
		d.renew(now)
	}
	d.follow(before, now)
	d.repeats.set(d.line.Loss())
}

// estimated takes a REMB. Browsers estimate what is left for pictures, and name no SSRC of sound.
func (d *downlink) estimated(bits int, ssrcs []byte, now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.counters.Feedback++
	before, beside := int(d.line.Estimate()), d.sound()
	for ssrc := range slices.Chunk(ssrcs, 4) {
		if s := d.bySSRC[binary.BigEndian.Uint32(ssrc)]; s != nil && s.kind == room.Audio {
			beside = 0
		}
	}
	d.line.OnREMB(bwe.Bitrate(bits), bwe.Bitrate(beside), now)
	d.follow(before, now)
}

// follow plans at once when the line carries less than before.
func (d *downlink) follow(before int, now time.Time) {
	if carries := int(d.line.Estimate()); carries > 0 && (before == 0 || carries < before) {
		d.planned = time.Time{}
		d.plan(now)
		d.p.gets.stir()
	}
}
