package session

import "testing"

func TestMarkCovers(t *testing.T) {
	recorded := func() *Forwarding { // every counter is about to wrap
		return &Forwarding{Constraints: []byte("{}"), SentTransportSeq: 0xffff, FeedbackCount: 0xff, Slots: []Slot{{
			SSRC: 1, Source: "0123abcd-v0",
			Rewrite: Rewrite{Started: true, LastSeq: 0xffff, LastPicture: 0x7fff, LastTL0: 0xff, LastFrame: 0xffff},
		}}}
	}
	mark := recorded().Mark()

	f := recorded()
	f.SentTransportSeq, f.FeedbackCount, f.BandwidthEstimate = 500, 10, 1_000_000
	f.Slots[0].Rewrite = Rewrite{Started: true, LastSeq: 500, LastPicture: 60, LastTL0: 15, LastFrame: 60, LastTS: 180_000, Packets: 500}
	if !mark.Covers(f) {
		t.Error("two seconds of small video outdate the record")
	}

	for name, change := range map[string]func(*Forwarding, *Slot){
		"constraints":        func(f *Forwarding, _ *Slot) { f.Constraints = nil },
		"audio subscription": func(f *Forwarding, _ *Slot) { f.AudioSubscription = []byte("{}") },
		"transport sequence": func(f *Forwarding, _ *Slot) { f.SentTransportSeq += JumpRTP / 8 },
		"feedback count":     func(f *Forwarding, _ *Slot) { f.FeedbackCount += jumpReports / 2 },
		"new slot":           func(f *Forwarding, _ *Slot) { f.Slots = append(f.Slots, Slot{SSRC: 2}) },
		"SSRC":               func(_ *Forwarding, s *Slot) { s.SSRC++ },
		"source":             func(_ *Forwarding, s *Slot) { s.Source = "" },
		"start":              func(_ *Forwarding, s *Slot) { s.Rewrite.Started = false },
		"retransmission":     func(_ *Forwarding, s *Slot) { s.RTXSeq++ },
		"sequence":           func(_ *Forwarding, s *Slot) { s.Rewrite.LastSeq += JumpRTP / 8 },
		"picture":            func(_ *Forwarding, s *Slot) { s.Rewrite.LastPicture = jumpPicture / 2 },
		"frame":              func(_ *Forwarding, s *Slot) { s.Rewrite.LastFrame += jumpFrame / 2 },
		"a second at 30 fps": func(_ *Forwarding, s *Slot) { s.Rewrite.LastTL0 += 30 },
	} {
		f := recorded()
		change(f, &f.Slots[0])
		if mark.Covers(f) {
			t.Errorf("%s: the record is not outdated", name)
		}
	}
}
