package edge

import (
	"errors"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
)

// ceilingsOf returns the ceilings of a record with one slot: SSRC 2, and RTX on SSRC 3 from sequence number 1.
func ceilingsOf(t *testing.T, tr *Transport) session.Ceilings {
	t.Helper()
	media, err := tr.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	media.LocalKey = []byte{1} // connectDirectly keeps no master key
	p := session.Participant{Media: media, Forwarding: session.Forwarding{Slots: []session.Slot{{SSRC: 2, RTX: 3, RTXSeq: 1}}}}
	return p.Ceilings()
}

func TestTransportStopsWhereItsStandbyWouldContinue(t *testing.T) {
	for name, c := range map[string]struct {
		send    func(tr *Transport, seq uint16) error
		allowed int
		blocks  bool // SSRC 2
	}{
		"RTP": {func(tr *Transport, seq uint16) error { return tr.SendRTP(packet(tr.Buffer(), 2, seq)) }, session.JumpRTP, true},
		"RTX": {func(tr *Transport, seq uint16) error { return tr.SendRTP(packet(tr.Buffer(), 3, seq)) }, session.JumpRTP, false},
		"redundant audio": {
			func(tr *Transport, seq uint16) error {
				return tr.Repeat(time.Now(), packet(tr.Buffer(), 2, seq), nil, nil)
			}, session.JumpRTP, true,
		},
		"RTCP": {func(tr *Transport, _ uint16) error { return tr.SendRTCP(report(2)) }, session.JumpRTCP - 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			tr, _, _ := connectDirectly(t, listen(t), newRecorder(t))
			sendDown(t, tr, 2, 0)
			tr.SetPipe(discard{})
			first := ceilingsOf(t, tr)
			tr.AddCeilings(first)
			var seq uint16
			send := func(want error) {
				t.Helper()
				seq++
				if err := c.send(tr, seq); !errors.Is(err, want) {
					t.Fatalf("packet %d: %v, want %v", seq, err, want)
				}
			}
			for range c.allowed {
				send(nil)
			}
			second := ceilingsOf(t, tr)
			if !tr.AddCeilings(second) {
				t.Error("a current record is refused")
			}
			send(session.ErrCeiling)
			if tr.IsBlocked(2) != c.blocks {
				t.Errorf("SSRC 2 is blocked: %t", tr.IsBlocked(2))
			}
			tr.SetCeilings([]session.Ceilings{second})
			send(nil)
			if tr.AddCeilings(first) {
				t.Error("a record whose indices are used is accepted")
			}
			tr.Close()
			if tr.AddCeilings(second) {
				t.Error("a record of an ended transport is accepted")
			}
		})
	}
}

func TestOnlyAuthenticPacketsCountAsUplink(t *testing.T) {
	tr, _, up := connectDirectly(t, listen(t), newRecorder(t))
	protected, err := up.EncryptRTCP(nil, report(1), nil)
	if err != nil {
		t.Fatal(err)
	}
	tr.Deliver(packet(nil, 1, 1))
	if !tr.LastUplink().IsZero() {
		t.Error("an unprotected packet counts")
	}
	tr.Deliver(protected)
	if tr.LastUplink().IsZero() {
		t.Error("a receiver report does not count")
	}
}
