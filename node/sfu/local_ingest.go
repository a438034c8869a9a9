package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/node/sfu/twcc"
)

// maxBlocksWithFeedback is how many report blocks leave room for TWCC feedback in their datagram.
const maxBlocksWithFeedback = 6

// localIngest is the ingest of a participant that this node serves. It sends the TWCC feedback and receiver reports
// from which the client estimates its uplink bandwidth.
type localIngest struct {
	up         *uplink
	recorder   *twcc.Recorder
	mediaSSRC  uint32 // one of the client's SSRCs, named in feedback
	reportedAt time.Time
	rtcp       []byte
	blocks     []packet.ReportBlock
}

func newLocalIngest(u *uplink) *localIngest { return &localIngest{up: u, recorder: twcc.New(u.p.ssrc)} }

func (o *localIngest) deliversAllLayers() bool { return true }

func (o *localIngest) pliIntervals() (time.Duration, time.Duration) {
	return minPLIInterval, pliRetryInterval
}

func (o *localIngest) sendFeedback(_ *encodingState, compound []byte) error {
	return o.up.p.out.SendRTCP(compound)
}

func (o *localIngest) scheduleRepair() { o.up.p.uplinkIdle.wake() }

func (o *localIngest) tick(now time.Time) (waiting bool) {
	awaitsFeedback := o.recorder.HasPending() && !o.recorder.Due(now)
	if now.Sub(o.reportedAt) >= time.Second && !awaitsFeedback {
		o.reportedAt = now
		o.sendReceiverReports(now)
	}
	o.sendTWCC(now)
	return o.recorder.HasPending()
}

// send sends the compound packet in o.rtcp.
func (o *localIngest) send() {
	if err := o.up.p.out.SendRTCP(o.rtcp); err != nil {
		o.up.counters.SendErrors++
	}
}

func (o *localIngest) sendReceiverReports(now time.Time) {
	o.blocks = o.blocks[:0]
	for _, s := range o.up.sources {
		for _, enc := range s.encodings {
			if now.Sub(enc.lastPacket) > idleTimeout {
				continue
			}
			r, ok := enc.stats.Report(now)
			if !ok || len(o.blocks) == 31 {
				continue
			}
			o.blocks = append(o.blocks, packet.ReportBlock{
				SSRC: enc.ssrc, FractionLost: r.FractionLost, TotalLost: r.TotalLost, HighestSeq: r.HighestSeq,
				Jitter: r.Jitter, LSR: r.LSR, DLSR: r.DLSR,
			})
		}
	}
	if len(o.blocks) > 0 {
		o.rtcp = packet.AppendRR(o.rtcp[:0], o.up.p.ssrc, o.blocks)
		if len(o.blocks) <= maxBlocksWithFeedback {
			o.rtcp = o.recorder.AppendFeedback(o.rtcp, o.mediaSSRC, now)
		}
		o.send()
	}
}

// receive parses an RTP packet from a local participant into in, and reports whether it is to be forwarded.
func (u *uplink) receive(b []byte, now time.Time, in *inbound) bool {
	set := u.p.settings
	h := &in.header
	err := packet.Parse(b, set.extensions, h)
	u.mu.Lock()
	defer u.mu.Unlock()
	local, ok := u.ingest.(*localIngest)
	if !ok {
		return false // the participant has moved to another node
	}
	if err != nil {
		u.counters.Malformed++
		return false
	}
	u.p.uplinkIdle.wake()
	u.counters.Packets++
	u.counters.Octets += uint64(len(b))
	if n, ok := h.TransportWide(b); ok {
		local.recorder.Record(n, now)
	}
	s, ok := u.streams[h.SSRC]
	f := &set.formats[h.PayloadType]
	if !ok || f.codec == 0 || f.isRTX != s.rtx || f.codec.kind() != s.encoding.source.kind {
		u.counters.Unknown++
		return false
	}
	enc := s.encoding
	local.mediaSSRC = enc.ssrc
	if s.rtx {
		if b, ok = packet.UnwrapRTX(b, h, f.originalPT, enc.ssrc); !ok {
			return false // a padding-only probe
		}
		if packet.Parse(b, set.extensions, h) != nil {
			u.counters.Malformed++
			return false
		}
		f = &set.formats[h.PayloadType]
	}
	return u.accept(enc, f.codec, b, now, in, s.rtx)
}
