package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const mostPadding = 5_000_000 // bits a second, whatever a receiver says of its line

// probe sends padding, as much as tells whether the line carries more, when somebody has less than they want.
func (d *downlink) probe(now time.Time, since time.Duration) {
	if !d.thin || d.limit() == d.assumed || d.p.set.padding == 0 || d.changed.age(now) < raiseTime { // other pictures tell as much
		return
	}
	if len(d.queue) > 0 && now.Sub(d.queue[0].since) > mostOwed { // padding would hold them back further
		return
	}
	var through *slot
	less := false
	for _, s := range d.slots {
		if s.kind == room.Audio || !s.open {
			continue
		}
		less = less || s.slower > 0 || s.goalOf(int(s.cap.Load())) != s.goalOf(mostEncodings)
		if _, running := s.stream.LastTimestamp(); running || through == nil {
			through = s
		}
	}
	if !less || through == nil {
		return
	}
	for range d.paddingDue(now, since) {
		ts, _ := through.stream.LastTimestamp()
		b, transport, sendTime := packet.AppendPadding(d.p.out.Buffer(), d.p.set.extensions, d.p.set.padding, through.rtxSeq, ts, through.rtx)
		through.rtxSeq++
		d.stamp(b, transport, sendTime, packet.SendTime(now))
		d.sendOne(b)
	}
}

// paddingDue returns how many packets of padding are to go now, so long after the last time.
func (d *downlink) paddingDue(now time.Time, since time.Duration) int {
	bytes := func(bits int, in time.Duration) int { return int(float64(min(bits, mostPadding)) * in.Seconds() / 8) }
	if limit := int(d.line.Estimate()); d.line.UsesREMB() {
		d.padding = max(d.padding+bytes(limit, since)-d.spent, -bytes(limit, mostLag/2))
	} else {
		d.padding += bytes(int(d.line.ProbeBitrate(now)), since)
	}
	n := max(d.padding+packet.PaddingSize-1, 0) / packet.PaddingSize
	d.padding -= n * packet.PaddingSize
	d.spent = -n * packet.PaddingSize // they are paid for
	return n
}
