package packet

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/pion/rtp"
)

func unmarshal(t testing.TB, b []byte) *rtp.Packet {
	t.Helper()
	var p rtp.Packet
	if err := p.Unmarshal(b); err != nil {
		t.Fatalf("%x: %v", b, err)
	}
	return &p
}

// The six bytes are a wire format: nodes of other releases read them.
func TestRelayExtensionLayout(t *testing.T) {
	m := NewRelayExtension(2).WithCycle(0xff123456).WithVideo(true, &Descriptor{Discardable: true, SID: 5, TID: 3}).WithLevel(100)
	if m.Cycle() != 0x123456 || !m.Keyframe() || !m.Discardable() || m>>19&7 != 5 || m.Temporal() != 3 || m.Encoding() != 2 || m.Extended(7) != 0x1234560007 {
		t.Errorf("extension %x", uint64(m))
	}
	if v, ok := m.Level(); v != 100 || !ok {
		t.Errorf("level %d, %v", v, ok)
	}
	b := AppendWithRelayExtension(nil, marshal(t, &rtp.Packet{Header: rtp.Header{Version: 2}, Payload: []byte{9}}), m)
	want := []byte{0xbe, 0xde, 0, 2, 0xe5, 0x12, 0x34, 0x56, 0x80 | 0x40 | 5<<3 | 3, 0x80 | 27, 2, 0, 9}
	if diff := cmp.Diff(want, b[12:]); diff != "" {
		t.Error(diff)
	}
	b = example(t, 0x1000, 0)
	b[21] = 0x03 // these four bits of a two-byte profile are arbitrary
	b = AppendWithRelayExtension(nil, b, m)
	if ReadRelayExtension(b) != m || b[21] != 0x03 {
		t.Errorf("read %x", uint64(ReadRelayExtension(b)))
	}
	if diff := cmp.Diff(append([]byte{14, 6}, want[5:11]...), b[24:32]); diff != "" {
		t.Errorf("two-byte form: %s", diff)
	}
	plain := NewRelayExtension(1)
	if _, ok := plain.Level(); ok || plain.Keyframe() || plain.Discardable() || plain.Cycle() != 0 {
		t.Errorf("extension %x", uint64(plain))
	}
}

// An independent parser sees the same packet with one more extension, and the original after the extension is dropped.
func TestRelayExtensionAddAndDrop(t *testing.T) {
	m := NewRelayExtension(3).WithCycle(0xabcdef).WithVideo(true, &Descriptor{TID: 1}).WithLevel(3)
	bare := marshal(t, &rtp.Packet{Header: rtp.Header{Version: 2, SSRC: 7}, Payload: []byte{1, 2, 3}})
	empty := marshal(t, &rtp.Packet{Header: rtp.Header{Version: 2, Extension: true, ExtensionProfile: 0xbede}, Payload: []byte{1}})
	other := example(t, 0xbede, 0)
	binary.BigEndian.PutUint16(other[20:], 0x4444)
	for name, c := range map[string]struct {
		b    []byte
		keep bool
	}{
		"one byte": {example(t, 0xbede, 0), true}, "two byte": {example(t, 0x1000, 0), true},
		"padding": {example(t, 0xbede, 5), true}, "no block": {bare, true}, "empty block": {empty, true}, "other profile": {other, false},
	} {
		t.Run(name, func(t *testing.T) {
			if ReadRelayExtension(c.b).Present() {
				t.Fatal("the original packet has a relay extension")
			}
			b := AppendWithRelayExtension([]byte("before"), c.b, m)
			if !bytes.HasPrefix(b, []byte("before")) {
				t.Fatal("overwrote what was there")
			}
			b = b[6:]
			if got := ReadRelayExtension(b); got != m {
				t.Errorf("read %x, want %x", uint64(got), uint64(m))
			}
			was, is := unmarshal(t, c.b), unmarshal(t, b)
			if len(is.GetExtension(RelayExtensionID)) != 6 {
				t.Errorf("extension %x", is.GetExtension(RelayExtensionID))
			}
			if is.SSRC != was.SSRC || is.SequenceNumber != was.SequenceNumber || is.Timestamp != was.Timestamp || is.Marker != was.Marker ||
				is.PayloadType != was.PayloadType || !cmp.Equal(is.CSRC, was.CSRC) || !bytes.Equal(is.Payload, was.Payload) {
				t.Errorf("%+v, was %+v", is, was)
			}
			if c.keep {
				for _, id := range was.GetExtensionIDs() {
					if !bytes.Equal(was.GetExtension(id), is.GetExtension(id)) {
						t.Errorf("extension %d: %x, was %x", id, is.GetExtension(id), was.GetExtension(id))
					}
				}
			}
			size := len(b)
			DropRelayExtension(b)
			gone := unmarshal(t, b)
			if ReadRelayExtension(b).Present() || gone.GetExtension(RelayExtensionID) != nil || len(b) != size || !bytes.Equal(gone.Payload, was.Payload) {
				t.Errorf("dropped: %x", b)
			}
			if c.keep && len(gone.GetExtensionIDs()) != len(was.GetExtensionIDs()) {
				t.Errorf("extensions %v, were %v", gone.GetExtensionIDs(), was.GetExtensionIDs())
			}
			var h Header
			if err := Parse(b, allExtensions, &h); err != nil || !bytes.HasPrefix(b[h.Payload:], was.Payload) {
				t.Errorf("payload at %d: %v", h.Payload, err)
			}
		})
	}
}

// An extension that a client put into its packets is ignored.
func TestRelayExtensionMustBeFirst(t *testing.T) {
	forged := NewRelayExtension(1).WithCycle(5)
	b := AppendWithRelayExtension(nil, AppendWithRelayExtension(nil, example(t, 0xbede, 0), forged), NewRelayExtension(0).WithCycle(6))
	if got := ReadRelayExtension(b); got.Cycle() != 6 {
		t.Errorf("read cycle %d", got.Cycle())
	}
	p := &rtp.Packet{Header: rtp.Header{Version: 2}, Payload: []byte{1}}
	for _, id := range []uint8{3, RelayExtensionID} {
		if err := p.SetExtension(id, []byte{1, 2, 3, 4, 5, 6}); err != nil {
			t.Fatal(err)
		}
	}
	if got := ReadRelayExtension(marshal(t, p)); got.Present() {
		t.Errorf("read %x", uint64(got))
	}
}

func FuzzRelayExtension(f *testing.F) {
	m := NewRelayExtension(1).WithCycle(77).WithLevel(9)
	for _, profile := range []uint16{0xbede, 0x1000, 0x4444} {
		b := example(f, 0xbede, 0)
		binary.BigEndian.PutUint16(b[20:], profile)
		f.Add(b)
		f.Add(AppendWithRelayExtension(nil, b, m))
		f.Add(AppendWithRelayExtension(nil, b, m)[:30])
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		ReadRelayExtension(b)
		var h Header
		if Parse(b, allExtensions, &h) != nil {
			DropRelayExtension(bytes.Clone(b))
			return
		}
		was := bytes.Clone(b)
		out := AppendWithRelayExtension(nil, b, m)
		if !bytes.Equal(was, b) {
			t.Fatal("wrote into its argument")
		}
		if got := ReadRelayExtension(out); got != m {
			t.Fatalf("read %x", uint64(got))
		}
		var relayed Header
		if err := Parse(out, allExtensions, &relayed); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(b[h.Payload:], out[relayed.Payload:]) || relayed.SSRC != h.SSRC || relayed.Seq != h.Seq {
			t.Fatal("the packet changed")
		}
		if h.AudioLevel != 0 && relayed.AudioLevel != h.AudioLevel+relayElementSize {
			t.Fatal("an extension is lost")
		}
		DropRelayExtension(out)
		if ReadRelayExtension(out).Present() || Parse(out, allExtensions, &relayed) != nil || !bytes.Equal(b[h.Payload:], out[relayed.Payload:]) {
			t.Fatal("the extension was not dropped, or the packet is damaged")
		}
	})
}
