package repair

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestBatchKeepsPacketsAndOrder(t *testing.T) {
	codec := NewCodec(material)
	batch := NewBatch(codec)
	sizes := rapid.OneOf(rapid.IntRange(1, MaxBody), rapid.IntRange(MaxBody-2*maxPadding, MaxBody))
	rapid.Check(t, func(t *rapid.T) {
		var want, got []Packet
		for i, size := range rapid.SliceOfN(sizes, 0, maxBatch).Draw(t, "sizes") {
			p := Packet{KindData, uint32(i), uint32(size), bytes.Repeat([]byte{byte(i + 1)}, size)}
			batch.Add(p)
			want = append(want, Packet{p.Kind, p.Seq, p.Timestamp, bytes.Clone(p.Body)})
			clear(p.Body)
		}
		batch.Flush(func(segments []byte, size int) {
			for segment := range slices.Chunk(bytes.Clone(segments), size) {
				p, _ := codec.Parse(segment)
				got = append(got, p)
			}
		})
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("%v, want %v", got, want)
		}
	})
}

func TestBatchGroupsSimilarSizes(t *testing.T) {
	batch := NewBatch(NewCodec(material))
	for _, size := range []int{100, 115, 101, 116, 117, 50, 50} {
		batch.Add(Packet{Kind: KindData, Body: make([]byte, size)})
	}
	var got [][]byte
	batch.Flush(func(segments []byte, size int) {
		var kinds []byte
		for segment := range slices.Chunk(segments, size) {
			kinds = append(kinds, segment[0])
		}
		got = append(got, kinds)
	})
	if want := [][]byte{{0x3f, 0x20, 0x20}, {0x31, 0x20, 0x20}, {0x20}}; !reflect.DeepEqual(got, want) {
		t.Errorf("kinds %x, want %x", got, want)
	}
}

func TestFullBatchAllocatesNothing(t *testing.T) {
	codec, body := NewCodec(material), make([]byte, MaxBody)
	batch := NewBatch(codec)
	if allocs := testing.AllocsPerRun(10, func() {
		for i := 1; i <= maxBatch; i++ {
			if room := batch.Add(Packet{Kind: KindData, Body: body[i%2:]}); room != (i < maxBatch) {
				t.Fatalf("room after %d packets: %v", i, room)
			}
		}
		batch.Flush(func(segments []byte, size int) {
			if _, ok := codec.Parse(segments[:size]); !ok || len(segments) != maxBatch*size {
				t.Fatalf("%d bytes in segments of %d", len(segments), size)
			}
		})
	}); allocs > 0 {
		t.Errorf("%v allocations", allocs)
	}
}

// A member can authenticate any first byte.
func TestPaddingStaysWithinTheBody(t *testing.T) {
	codec := NewCodec(material)
	for kind := range 256 {
		for size := range 20 {
			p, ok := codec.Parse(codec.Append(nil, Packet{Kind: Kind(kind), Body: make([]byte, size)}))
			padded := kind > 0x30 && kind < 0x40 && kind-0x30 <= size
			if ok != (padded || kind >= 0x20 && kind <= 0x25) || padded && (p.Kind != KindData || len(p.Body) != size-(kind-0x30)) {
				t.Errorf("kind %#x with %d bytes: %+v, %v", kind, size, p, ok)
			}
		}
	}
}
