package standby

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"
)

// A delta turns any value into any other.
func TestDeltaRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		prev := rapid.SliceOfN(rapid.Byte(), 0, 600).Draw(t, "prev")
		next := rapid.SliceOfN(rapid.Byte(), 0, 600).Draw(t, "next")
		if rapid.Bool().Draw(t, "alike") {
			next = bytes.Clone(prev)
			for range rapid.IntRange(0, 6).Draw(t, "changes") {
				at := rapid.IntRange(0, len(next)).Draw(t, "at")
				end := rapid.IntRange(at, min(len(next), at+200)).Draw(t, "end")
				next = append(append(bytes.Clone(next[:at]), rapid.SliceOfN(rapid.Byte(), 0, 200).Draw(t, "new")...), next[end:]...)
			}
		}
		delta := appendDelta(nil, prev, next)
		got, err := applied(prev, delta, len(next))
		if err != nil || !bytes.Equal(got, next) {
			t.Fatalf("%x by %x is %x (%v), want %x", prev, delta, got, err, next)
		}
		if len(next) > 0 {
			if _, err := applied(prev, delta, len(next)-1); err == nil {
				t.Fatal("accepted a value above the limit")
			}
		}
	})
}

// Unchanged bytes are not sent again, wherever bytes were inserted, deleted or replaced.
func TestDeltaSize(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	prev := make([]byte, 20_000)
	for i := range prev {
		prev[i] = byte(r.Uint32())
	}
	for name, next := range map[string][]byte{
		"a byte":  append(append(bytes.Clone(prev[:9000]), prev[9000]+1), prev[9001:]...),
		"came":    append(append(bytes.Clone(prev[:9000]), bytes.Repeat([]byte("new "), 300)...), prev[9000:]...),
		"went":    append(bytes.Clone(prev[:9000]), prev[10_500:]...),
		"longer":  append(bytes.Clone(prev), 1, 2, 3),
		"shorter": prev[:15_000],
		"same":    prev,
		"window":  append(append(bytes.Clone(prev[:9000]), bytes.Repeat([]byte{0x55}, 64)...), prev[9064:]...),
	} {
		delta := appendDelta(nil, prev, next)
		limit := 30
		switch name {
		case "came":
			limit += 1200
		case "window":
			limit += 64
		}
		if got, err := applied(prev, delta, 1<<20); err != nil || !bytes.Equal(got, next) || len(delta) > limit {
			t.Errorf("%s: %d bytes, want at most %d (%v)", name, len(delta), limit, err)
		}
	}
}

// The search gives up on values that are crafted to be expensive to compare.
func TestDeltaOfHostileValuesIsCheap(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	prev, next := make([]byte, 1<<20), make([]byte, 1<<20)
	for i := range prev {
		prev[i], next[i] = byte(r.Uint32()), byte(r.Uint32())
		if i%90 < 15 && i >= 90 { // alternate offsets, so that the values never match at the same one
			next[i] = prev[i-30-i/90%2*30]
		}
	}
	if _, rest := appendDeltaWithin(nil, prev, next, maxDeltaCost); rest > 0 || rest < -len(prev) {
		t.Errorf("%d of the budget of %d is left, want it spent and barely exceeded", rest, maxDeltaCost)
	}
	if got, err := applied(prev, appendDelta(nil, prev, next), 1<<21); err != nil || !bytes.Equal(got, next) {
		t.Errorf("the delta does not produce the value: %v", err)
	}
}

func TestInvalidDelta(t *testing.T) {
	for name, delta := range map[string][]byte{
		"copies too much":          {5, 0, 0},
		"deletes too much":         {1, 4, 0},
		"lacks its inserted bytes": {4, 0, 1},
		"ends early":               {3, 0, 0},
		"is cut off":               {4, 0},
	} {
		if next, err := applied([]byte("prev"), delta, 100); err == nil {
			t.Errorf("a delta that %s produced %q", name, next)
		}
	}
}

// A delta from another node yields a value within the limit, or an error.
func FuzzApplyDelta(f *testing.F) {
	f.Add([]byte("prev"), appendDelta(nil, []byte("prev"), []byte("prefix")))
	f.Add([]byte("prev"), []byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1, 0, 0})
	f.Fuzz(func(t *testing.T, prev, delta []byte) {
		const limit = 1000
		next, err := applied(prev, delta, limit)
		if err == nil && len(next) > limit {
			t.Fatalf("%d bytes", len(next))
		}
		if err != nil && next != nil {
			t.Fatal("a value and an error")
		}
	})
}

// applied returns the result of applying a delta to prev.
func applied(prev, delta []byte, limit int) ([]byte, error) {
	kept, tail, err := applyDelta(prev, delta, limit, make([]byte, 64))
	if err != nil {
		return nil, err
	}
	return append(prev[:kept:kept], tail...), nil
}
