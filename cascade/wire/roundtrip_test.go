package wire

import (
	"bytes"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/room"
)

func TestRoundTrip(t *testing.T) {
	each(t, func(t *testing.T, draw func(*rapid.T) Frame) {
		rapid.Check(t, func(t *rapid.T) {
			want := draw(t)
			if err := Valid(want); err != nil {
				t.Fatal(err)
			}
			prefix := []byte("before")
			b := Append(prefix, want, Version)
			if !bytes.HasPrefix(b, prefix) {
				t.Fatalf("Append overwrote its prefix: %q", b)
			}
			b = b[len(prefix):]
			got, err := Parse(b, Version)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(want, got, cmpopts.EquateEmpty(), addresses); diff != "" {
				t.Fatal(diff)
			}
			for range 3 { // map iteration order is random
				if again := Append(nil, got, Version); !bytes.Equal(again, b) {
					t.Fatalf("two encodings of one value:\n%x\n%x", b, again)
				}
			}
		})
	})
}

func TestParsedSharesNoMemory(t *testing.T) {
	each(t, func(t *testing.T, draw func(*rapid.T) Frame) {
		rapid.Check(t, func(t *rapid.T) {
			want := draw(t)
			b := Append(nil, want, Version)
			got, err := Parse(b, Version)
			if err != nil {
				t.Fatal(err)
			}
			clear(b)
			if diff := cmp.Diff(want, got, cmpopts.EquateEmpty(), addresses); diff != "" {
				t.Fatal(diff)
			}
		})
	})
}

// No field is optional by accident: every prefix of a frame is rejected, unless it only lacks a field that was appended later.
func TestTruncatedIsRefused(t *testing.T) {
	each(t, func(t *testing.T, draw func(*rapid.T) Frame) {
		rapid.Check(t, func(t *rapid.T) {
			f := draw(t)
			b := Append(nil, f, OldestVersion)
			n := rapid.IntRange(0, len(b)-1).Draw(t, "cut")
			if h, ok := f.(Hello); ok && n == len(b)-1-len(h.Build) {
				return
			}
			if n == len(Append(nil, withoutAppended(f), OldestVersion)) {
				return
			}
			if got, err := Parse(b[:n], OldestVersion); err == nil {
				t.Fatalf("%d of %d bytes parsed as %+v", n, len(b), got)
			}
		})
	})
}

// withoutAppended returns a frame without its optional last field.
func withoutAppended(f Frame) Frame {
	if s, ok := f.(SessionQuery); ok {
		s.Locate = false
		return s
	}
	if c, ok := f.(Checkpoints); ok {
		c.Repeat = false
		return c
	}
	if p, ok := f.(SessionProbe); ok {
		p.Routing = false
		return p
	}
	if p, ok := f.(Prepared); ok {
		p.SCTP = false
		return p
	}
	if r, ok := f.(RecordReply); ok {
		r.Stream = 0
		return r
	}
	if h, ok := f.(Holders); ok {
		h.Stored = 0
		return h
	}
	if r, ok := f.(Replica); ok {
		if d, ok := r.Message.(room.Digest); ok {
			d.Sum = 0
			return Replica{r.Room, d}
		}
	}
	return f
}

// The sum follows all other fields.
func TestDigestWithSum(t *testing.T) {
	before := Replica{"r", room.Digest{Mine: room.ShardVersion{Incarnation: 1, Seq: 2}, Context: room.Context{{Since: 5, Node: "aaaaaaaaaa"}: 1}}}
	now := before
	d := before.Message.(room.Digest)
	d.Sum = 300
	now.Message = d
	if b := append(Append(nil, before, Version), 0xac, 2); !bytes.Equal(b, Append(nil, now, Version)) {
		t.Errorf("%x, want %x", Append(nil, now, Version), b)
	}
}
