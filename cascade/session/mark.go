package session

import (
	"bytes"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// The counters may advance this far before a record is outdated. The rest of each jump covers the second until the holder checks again, and
// the record's transit to the standby.
const (
	driftRTP     = JumpRTP / 16
	driftPicture = jumpPicture / 4
	driftFrame   = jumpFrame / 4
	driftTL0     = jumpTL0 * 7 / 16
	driftReports = jumpReports * 3 / 8
)

// Mark is the position of a [Forwarding] at the time when it was recorded for a standby.
type Mark struct {
	constraints, audioSubscription []byte
	sentTransportSeq               uint16
	feedbackCount                  uint8
	slots                          []slotMark
}

type slotMark struct {
	source                      room.SourceName
	ssrc                        uint32
	seq, rtxSeq, picture, frame uint16
	tl0                         uint8
	started                     bool
}

// Mark returns the mark of f. It shares no memory with f.
func (f *Forwarding) Mark() Mark {
	m := Mark{
		constraints: bytes.Clone(f.Constraints), audioSubscription: bytes.Clone(f.AudioSubscription),
		sentTransportSeq: f.SentTransportSeq, feedbackCount: f.FeedbackCount, slots: make([]slotMark, len(f.Slots)),
	}
	for i := range f.Slots {
		s, r := &f.Slots[i], &f.Slots[i].Rewrite
		m.slots[i] = slotMark{
			source: s.Source, ssrc: s.SSRC, seq: r.LastSeq, rtxSeq: s.RTXSeq, picture: r.LastPicture, frame: r.LastFrame,
			tl0: r.LastTL0, started: r.Started,
		}
	}
	return m
}

// Covers reports whether the marked record can still stand in for f: the streams are the same, and their counters have
// advanced by much less than [Participant.Jump] makes up for. The bandwidth estimate does not count.
func (m *Mark) Covers(f *Forwarding) bool {
	return bytes.Equal(m.constraints, f.Constraints) && bytes.Equal(m.audioSubscription, f.AudioSubscription) &&
		f.SentTransportSeq-m.sentTransportSeq < driftRTP && f.FeedbackCount-m.feedbackCount < driftReports &&
		slices.EqualFunc(m.slots, f.Slots, slotMark.covers)
}

// covers allows no retransmission, because the record may not know yet that the RTX stream has begun.
func (m slotMark) covers(s Slot) bool {
	r := &s.Rewrite
	sameStream := m.source == s.Source && m.ssrc == s.SSRC && m.started == r.Started
	packetsCovered := m.rtxSeq == s.RTXSeq && r.LastSeq-m.seq < driftRTP
	framesCovered := (r.LastPicture-m.picture)&0x7fff < driftPicture &&
		r.LastFrame-m.frame < driftFrame && r.LastTL0-m.tl0 < driftTL0
	return sameStream && packetsCovered && framesCovered
}
