package participant

import (
	"maps"
	"slices"
	"time"

	"github.com/pion/rtcp"
)

const (
	reportInterval  = time.Second
	maxReportBlocks = 31
	reporterSSRC    = 1
)

// reception holds the highest extended sequence number of each SSRC (RFC 3550 A.1).
type reception map[uint32]*highestSequence

type highestSequence struct {
	number uint32
	fresh  bool // a packet has arrived since the last report
}

func (r reception) note(ssrc uint32, sequence uint16) {
	h := r[ssrc]
	if h == nil {
		h = &highestSequence{number: uint32(sequence)}
		r[ssrc] = h
	}
	if ahead := int16(sequence - uint16(h.number)); ahead > 0 {
		h.number += uint32(ahead)
	}
	h.fresh = true
}

// report returns the next receiver report. It admits no loss.
func (r reception) report() *rtcp.ReceiverReport {
	report := &rtcp.ReceiverReport{SSRC: reporterSSRC}
	for _, ssrc := range slices.Sorted(maps.Keys(r)) {
		if h := r[ssrc]; h.fresh && len(report.Reports) < maxReportBlocks {
			h.fresh = false
			report.Reports = append(report.Reports, rtcp.ReceptionReport{SSRC: ssrc, LastSequenceNumber: h.number})
		}
	}
	return report
}

// sendReports runs until the transport closes.
func (t *Transport) sendReports() {
	ticker := time.NewTicker(reportInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-t.ctx.Done():
			return
		}
		t.decryptMu.Lock()
		report := t.reception.report()
		t.decryptMu.Unlock()
		if raw, err := report.Marshal(); err == nil {
			_ = t.WriteRTCP(raw) // it fails while no pair works
		}
	}
}
