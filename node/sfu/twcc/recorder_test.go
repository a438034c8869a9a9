package twcc

import (
	"testing"
	"time"
)

func TestPairAfterAPauseSharesOneFeedback(t *testing.T) {
	r, now := New(1), time.Unix(1_700_000_000, 0)
	seq, feedbacks := uint16(0), 0
	for frame := range 10 * 21 {
		if frame%21 < 2 {
			seq++
			r.Record(seq, now)
		}
		if r.Due(now) {
			r.AppendFeedback(nil, 2, now)
			feedbacks++
		}
		if frame%21 == 3 && r.HasPending() {
			t.Fatal("a packet is unreported after 60 ms")
		}
		now = now.Add(20 * time.Millisecond)
	}
	if feedbacks != 11 { // the very first packet is reported at once
		t.Errorf("%d feedback packets for 10 pairs, want 11", feedbacks)
	}
}
