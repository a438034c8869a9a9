package edge

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/edge/counter"
)

// Whatever the holder sent after the record was taken, no index is reused, and a receiver that got all, some or none of
// those packets estimates the same rollover counter as the sender.
func TestJumpReusesNoIndex(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const ssrc, rtx = 7, 8
		begun := rapid.Bool().Draw(t, "begun")
		index := rapid.Uint64Range(0, 3<<16).Draw(t, "index")
		first := uint16(index) // for a stream that has not started
		p := &session.Participant{Epoch: 3}
		s := session.Slot{SSRC: ssrc, RTX: rtx, RTXSeq: rapid.Uint16().Draw(t, "rtx")}
		if begun {
			p.Media.Sent = []session.SentRTP{{SSRC: ssrc, Index: index, Window: [8]uint64{1}}}
			s.Rewrite = session.Rewrite{Started: true, InSSRC: 5, LastSeq: uint16(index)}
		} else {
			s.Rewrite.LastSeq = first - 1
		}
		p.Media.SentRTCP = []session.SentRTCP{{SSRC: 9, Next: 100}}
		p.Forwarding = session.Forwarding{Slots: []session.Slot{s}, NextTransportSeq: 4, FeedbackCount: 250, FeedbackMoves: 2}
		p.Jump()

		since := rapid.Uint64Range(0, session.JumpRTP-1).Draw(t, "sent since")
		used := make(map[uint64]bool)
		receiver := counter.NewRTP(10)
		seen := func(i uint64) {
			if err := receiver.Restore(ssrc, counter.RestoreWindow(i, [8]uint64{1})); err != nil {
				t.Fatal(err)
			}
		}
		if begun {
			used[index] = true
			seen(index)
			for i := index + 1; i <= index+since; i++ {
				used[i] = true
			}
			if since > 0 && rapid.Bool().Draw(t, "arrived") {
				seen(index + since)
			}
		} else {
			for i := uint64(first); i < uint64(first)+since; i++ {
				used[i] = true
			}
			if since > 0 && rapid.Bool().Draw(t, "arrived") {
				seen(uint64(first))
			}
		}

		sender := counter.NewRTP(10)
		for _, c := range p.Media.Sent {
			if err := sender.Restore(c.SSRC, counter.RestoreWindow(c.Index, c.Window)); err != nil {
				t.Fatal(err)
			}
		}
		for _, slot := range p.Forwarding.Slots {
			if slot.Rewrite.InSSRC != 0 {
				t.Fatal("a rewrite segment continues across the jump")
			}
			for i := range uint16(100) {
				seq := slot.Rewrite.LastSeq + i // the first is the padding packet that announces the jump
				mine, err := sender.Check(ssrc, seq)
				if err != nil {
					t.Fatalf("packet %d: %v", seq, err)
				}
				if used[mine.Index] {
					t.Fatalf("index %d is used again", mine.Index)
				}
				theirs, err := receiver.Check(ssrc, seq)
				if err != nil || theirs.Index != mine.Index {
					t.Fatalf("packet %d: sent with index %d, estimated as %d: %v", seq, mine.Index, theirs.Index, err)
				}
				sender.Accept(mine)
				receiver.Accept(theirs)
			}
		}
		if begun && len(p.Forwarding.Slots) != 1 {
			t.Fatal("a running stream was dropped")
		}

		for _, c := range p.Media.SentRTCP {
			if c.Next < session.JumpRTCP {
				t.Fatalf("SRTCP of ssrc %d continues at index %d", c.SSRC, c.Next)
			}
		}
		if f := p.Forwarding; f.NextTransportSeq != 0 || f.FeedbackMoves != 2 || p.Epoch != 3+session.JumpEpoch {
			t.Fatalf("%+v, epoch %d", f, p.Epoch)
		}
	})
}
