package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/node/sfu/twcc"
)

// local is the supply of a participant that this node serves: its client is told how packets came, so that it finds out what its line
// carries.
type local struct {
	up       *uplink
	recorder *twcc.Recorder
	media    uint32 // an SSRC of the client, for feedback
	reported time.Time
	rtcp     []byte
	blocks   []packet.ReportBlock
}

func newLocal(u *uplink) *local { return &local{up: u, recorder: twcc.New(u.p.ssrc)} }

func (o *local) notice(*layer, packet.RelayExtension, time.Time) {}

func (o *local) whole() bool { return true }

func (o *local) spacing() (time.Duration, time.Duration) { return apart, again }

func (o *local) ask(_ *layer, compound []byte) error { return o.up.p.out.SendRTCP(compound) }

func (o *local) tick(now time.Time) (waiting bool) {
	o.feedback(now)
	if now.Sub(o.reported) >= time.Second {
		o.reported = now
		o.report(now)
	}
	return o.recorder.HasPending()
}

// send sends the compound in o.rtcp.
func (o *local) send() {
	if err := o.up.p.out.SendRTCP(o.rtcp); err != nil {
		o.up.counters.SendErrors++
	}
}

// feedback sends what the client's congestion control needs.
func (o *local) feedback(now time.Time) {
	for range 4 {
		if !o.recorder.Due(now) {
			return
		}
		o.rtcp = packet.AppendRR(o.rtcp[:0], o.up.p.ssrc, nil)
		o.rtcp = o.recorder.AppendFeedback(o.rtcp, o.media, now)
		o.send()
	}
}

// report sends receiver reports.
func (o *local) report(now time.Time) {
	o.blocks = o.blocks[:0]
	for _, s := range o.up.sources {
		for _, l := range s.layers {
			if now.Sub(l.last) > idle {
				continue
			}
			r, ok := l.stats.Report(now)
			if !ok || len(o.blocks) == 31 {
				continue
			}
			o.blocks = append(o.blocks, packet.ReportBlock{
				SSRC: l.ssrc, FractionLost: r.FractionLost, TotalLost: r.TotalLost, HighestSeq: r.HighestSeq,
				Jitter: r.Jitter, LSR: r.LSR, DLSR: r.DLSR,
			})
		}
	}
	if len(o.blocks) > 0 {
		o.rtcp = packet.AppendRR(o.rtcp[:0], o.up.p.ssrc, o.blocks)
		o.send()
	}
}

// receive takes a packet in that the participant sent here, and reports whether it goes anywhere.
func (u *uplink) receive(b []byte, now time.Time, in *inbound) bool {
	set := u.p.set
	h := &in.header
	err := packet.Parse(b, set.extensions, h)
	u.mu.Lock()
	defer u.mu.Unlock()
	from, ok := u.from.(*local)
	if !ok {
		return false // it has gone to another node
	}
	if err != nil {
		u.counters.Malformed++
		return false
	}
	u.p.sends.stir()
	u.counters.Packets++
	u.counters.Octets += uint64(len(b))
	if n, ok := h.TransportWide(b); ok {
		from.recorder.Record(n, now)
	}
	s, ok := u.streams[h.SSRC]
	f := &set.formats[h.PayloadType]
	if !ok || f.codec == 0 || f.isRTX != s.rtx || f.codec.kind() != s.layer.source.kind {
		u.counters.Unknown++
		return false
	}
	l := s.layer
	from.media = l.ssrc
	if s.rtx {
		if b, ok = packet.UnwrapRTX(b, h, f.original, l.ssrc); !ok {
			return false // a probe
		}
		if packet.Parse(b, set.extensions, h) != nil {
			u.counters.Malformed++
			return false
		}
		f = &set.formats[h.PayloadType]
	}
	return u.accept(l, f.codec, b, now, in, s.rtx)
}
