package counter

import (
	"errors"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/session"
)

func ceilingAt(index uint64) Ceiling { return func(uint32) uint64 { return index } }

func TestRTPStaysBelowItsCeiling(t *testing.T) {
	const known = inlineStreams + 2
	c := NewRTP(100)
	reserve := func(ssrc uint32, seq uint16, want error) {
		t.Helper()
		if _, err := c.Reserve(ssrc, seq); !errors.Is(err, want) || c.IsBlocked(ssrc) != (want != nil) {
			t.Errorf("ssrc %d, packet %d: %v, want %v; blocked: %t", ssrc, seq, err, want, c.IsBlocked(ssrc))
		}
	}
	for ssrc := range uint32(known) {
		reserve(ssrc, 1, nil)
	}
	c.SetCeiling(ceilingAt(10))
	for ssrc := range uint32(known + 1) {
		reserve(ssrc, 9, nil)
		reserve(ssrc, 10, session.ErrCeiling)
	}
	if c.IsBelow(ceilingAt(10)) || !c.IsBelow(ceilingAt(11)) {
		t.Error("the highest index is not the refused one")
	}
	c.SetCeiling(nil)
	reserve(known, 11, nil)
}

func TestRTCPStaysBelowItsCeiling(t *testing.T) {
	c := NewSentRTCP(2)
	next := func(ssrc, want uint32, wantErr error) {
		t.Helper()
		if got, err := c.Next(ssrc); got != want || !errors.Is(err, wantErr) {
			t.Errorf("ssrc %d: %d and %v, want %d and %v", ssrc, got, err, want, wantErr)
		}
	}
	next(1, 1, nil)
	c.SetCeiling(ceilingAt(2))
	next(1, 0, session.ErrCeiling)
	next(2, 1, nil)
	next(2, 0, session.ErrCeiling)
	if c.IsBelow(ceilingAt(1)) || !c.IsBelow(ceilingAt(2)) {
		t.Error("the highest index is not 1")
	}
	c.SetCeiling(ceilingAt(1 << 32))
	next(1, 2, nil)
}
