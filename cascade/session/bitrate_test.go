package session

import (
	"bytes"
	"math"
	"testing"
)

func withEstimate(b Bitrate) *Participant {
	return &Participant{Forwarding: Forwarding{BandwidthEstimate: b}}
}

func TestBandwidthEstimateIsBounded(t *testing.T) {
	for written, want := range map[Bitrate]Bitrate{
		0: 0, 1_500_000: 1_500_000, MaxBitrate: MaxBitrate, MaxBitrate + 1: MaxBitrate, math.MaxUint64: MaxBitrate,
	} {
		p, err := Decode(Encode(withEstimate(written)))
		if err != nil {
			t.Fatalf("%d bit/s: %v", written, err)
		}
		if got := p.Forwarding.BandwidthEstimate; got != want {
			t.Errorf("%d bit/s were read as %d, want %d", written, got, want)
		}
	}
}

func TestMinimizeRoundsTheEstimateDown(t *testing.T) {
	for exact := Bitrate(0); exact < MaxBitrate; exact += exact/50 + 1 {
		p := withEstimate(exact)
		p.Minimize()
		p.Jump()
		if got := p.Forwarding.BandwidthEstimate; got > exact || got < exact*4/5 {
			t.Fatalf("%d bit/s became %d", exact, got)
		}
	}
}

func TestFluctuatingEstimateLeavesTheRecordUnchanged(t *testing.T) {
	record := func(b Bitrate) []byte {
		p := withEstimate(b)
		p.Minimize()
		return Encode(p)
	}
	if !bytes.Equal(record(1_350_000), record(1_550_000)) {
		t.Error("a small change of the estimate changed the record")
	}
	if bytes.Equal(record(1_350_000), record(700_000)) {
		t.Error("half the estimate gave the same record")
	}
}
