package session

import "testing"

// Minimize omits only what Jump resets, so a minimized and a full value are equal after a jump.
func TestMinimize(t *testing.T) {
	value := func() *Participant {
		p := &Participant{}
		p.Media.Sent = []SentRTP{{SSRC: 1, Index: 70_000, Window: [8]uint64{7}}}
		p.Forwarding.Slots = []Slot{{SSRC: 1, Rewrite: Rewrite{InSSRC: 5, LastSeq: 9}}}
		p.Forwarding.NextTransportSeq = 77
		return p
	}
	minimized, full := value(), value()
	minimized.Minimize()
	if len(Encode(minimized)) >= len(Encode(full)) || minimized.Media.Sent[0].Window != [8]uint64{} || minimized.Forwarding.Slots[0].Rewrite.InSSRC != 0 || minimized.Forwarding.NextTransportSeq != 0 {
		t.Errorf("minimized value: %+v", minimized)
	}
	minimized.Jump()
	full.Jump()
	if string(Encode(minimized)) != string(Encode(full)) {
		t.Errorf("after the jump, the minimized value is %+v and the full one %+v", minimized, full)
	}
}

func TestTransportNumbersJumpAhead(t *testing.T) {
	var p Participant
	p.Forwarding.SentTransportSeq = 77
	p.Minimize()
	got, err := Decode(Encode(&p))
	if err != nil {
		t.Fatal(err)
	}
	if got.Jump(); got.Forwarding.SentTransportSeq != 77+JumpRTP {
		t.Errorf("SentTransportSeq = %d after the jump", got.Forwarding.SentTransportSeq)
	}
}
