package packet

import (
	"slices"
	"testing"

	"github.com/pion/rtp"
)

// writer writes single bits.
type writer struct {
	b []byte
	n int
}

func (w *writer) put(v uint32, n int) {
	for i := range n {
		if w.n%8 == 0 {
			w.b = append(w.b, 0)
		}
		w.b[w.n/8] |= byte(v>>(n-1-i)&1) << (7 - w.n%8)
		w.n++
	}
}

// descriptor returns the dependency descriptor of the first packet of a keyframe. Each spatial layer has one temporal
// layer, one decode target and one chain, and half the height of the next; the top layer is 720p.
func descriptor(frame uint16, spatial int, sizes bool) []byte {
	w := &writer{}
	w.put(1, 1) // start of frame
	w.put(0, 1)
	w.put(5, 6) // template
	w.put(uint32(frame), 16)
	w.put(0b11000, 5) // structure, active targets
	w.put(5, 6)       // template id offset
	w.put(uint32(spatial-1), 5)
	for s := range spatial { // two templates per layer
		w.put(0, 2)
		w.put([]uint32{2, 3}[b2i(s == spatial-1)], 2)
	}
	for range 2 * spatial * spatial {
		w.put(2, 2)
	}
	for i := range 2 * spatial {
		if i%2 == 1 {
			w.put(1, 1)
			w.put(uint32(spatial-1), 4)
		}
		w.put(0, 1)
	}
	nonSymmetric := func(v, n uint32) {
		bits := 0
		for 1<<bits < int(n) {
			bits++
		}
		if m := uint32(1)<<bits - n; v < m {
			w.put(v, bits-1)
		} else {
			w.put(v+m, bits)
		}
	}
	nonSymmetric(uint32(spatial), uint32(spatial)+1)
	for i := range spatial {
		nonSymmetric(uint32(i), uint32(spatial))
	}
	for range 2 * spatial * spatial {
		w.put(1, 4)
	}
	w.put(uint32(b2i(sizes)), 1)
	if sizes {
		for s := range spatial {
			w.put(uint32(1280>>(spatial-1-s)-1), 16)
			w.put(uint32(720>>(spatial-1-s)-1), 16)
		}
	}
	w.put(1<<spatial-1, spatial)
	return w.b
}

func b2i(b bool) int {
	if b {
		return 1
	}
	return 0
}

// packetWith returns a packet with a dependency descriptor between two other extensions, and its header.
func packetWith(t testing.TB, d []byte) ([]byte, Header) {
	t.Helper()
	p := &rtp.Packet{Header: rtp.Header{Version: 2, PayloadType: 41, SequenceNumber: 7, SSRC: 9}, Payload: []byte{8, 1, 2}}
	p.Extension, p.ExtensionProfile = true, 0xbede
	if len(d) > 16 {
		p.ExtensionProfile = 0x1000
	}
	for _, e := range []struct {
		id uint8
		v  []byte
	}{{3, []byte{7, 8, 9}}, {11, d}, {5, []byte{0x12, 0x34}}} {
		if err := p.SetExtension(e.id, e.v); err != nil {
			t.Fatal(err)
		}
	}
	b := marshal(t, p)
	var h Header
	if err := Parse(b, allExtensions, &h); err != nil {
		t.Fatal(err)
	}
	return b, h
}

func TestDependency(t *testing.T) {
	const all = 0xff
	for name, c := range map[string]struct {
		in      []byte
		want    Dependency
		heights []uint16 // of the structure in the packet
	}{
		"mandatory fields":         {[]byte{0x85, 0x12, 0x34}, Dependency{FrameNumber: 0x1234, Start: true, NeededLayers: all}, nil},
		"second packet of a frame": {[]byte{0x45, 0x12, 0x34}, Dependency{FrameNumber: 0x1234, End: true, NeededLayers: all}, nil},
		"without a structure":      {[]byte{0x85, 0x12, 0x34, 0x40, 0}, Dependency{FrameNumber: 0x1234, Start: true, NeededLayers: all}, nil},
		"one layer":                {descriptor(0x1234, 1, true), Dependency{FrameNumber: 0x1234, Start: true, NeededLayers: 1, ActiveLayers: 1}, []uint16{720}},
		"two layers":               {descriptor(0x1234, 2, true), Dependency{FrameNumber: 0x1234, Start: true, NeededLayers: 2, ActiveLayers: 2}, []uint16{360, 720}},
		"three layers":             {descriptor(0x1234, 3, true), Dependency{FrameNumber: 0x1234, Start: true, NeededLayers: 4, ActiveLayers: 4}, []uint16{180, 360, 720}},
		"without sizes":            {descriptor(0x1234, 3, false), Dependency{FrameNumber: 0x1234, Start: true, NeededLayers: 4, ActiveLayers: 4}, []uint16{0, 0, 0}},
		"truncated structure":      {descriptor(0x1234, 3, true)[:20], Dependency{FrameNumber: 0x1234, Start: true, NeededLayers: all}, []uint16{}},
	} {
		t.Run(name, func(t *testing.T) {
			b, h := packetWith(t, c.in)
			var d Dependency
			h.Dependency(b, &d, nil)
			if d.Offset == 0 || !slices.Equal(b[d.Offset:d.Offset+len(c.in)], c.in) {
				t.Fatalf("at %d of %x", d.Offset, b)
			}
			s := d.Structure
			if (s != nil) != (c.heights != nil) || s != nil && !slices.Equal(s.Heights[:s.Layers], c.heights) {
				t.Errorf("structure %+v", s)
			}
			d.Offset, d.Structure = 0, nil
			if d != c.want {
				t.Errorf("got  %+v\nwant %+v", d, c.want)
			}
		})
	}
}

func TestNoDependency(t *testing.T) {
	for _, in := range [][]byte{{1, 2}, {1}} {
		b, h := packetWith(t, in)
		d := Dependency{Offset: 5}
		h.Dependency(b, &d, nil)
		if d != (Dependency{}) {
			t.Errorf("%x: %+v", in, d)
		}
		was := slices.Clone(b)
		h.DropDependency(b)
		d.PatchFrameNumber(b, 1)
		if !slices.Equal(b, was) {
			t.Error("the packet was modified")
		}
	}
}

func TestPatchFrameNumber(t *testing.T) {
	b, h := packetWith(t, descriptor(0x1234, 3, true))
	want, _ := packetWith(t, descriptor(0xabcd, 3, true))
	var d Dependency
	h.Dependency(b, &d, nil)
	d.PatchFrameNumber(b, 0xabcd)
	if !slices.Equal(b, want) {
		t.Errorf("got  %x\nwant %x", b, want)
	}
}

func TestDropDependency(t *testing.T) {
	for name, in := range map[string][]byte{"one byte": {0x85, 0x12, 0x34}, "two byte": descriptor(1, 3, true)} {
		t.Run(name, func(t *testing.T) {
			b, h := packetWith(t, in)
			h.DropDependency(b)
			var p rtp.Packet
			if err := p.Unmarshal(b); err != nil {
				t.Fatal(err)
			}
			if p.GetExtension(11) != nil || !slices.Equal(p.GetExtension(3), []byte{7, 8, 9}) || !slices.Equal(p.GetExtension(5), []byte{0x12, 0x34}) || !slices.Equal(p.Payload, []byte{8, 1, 2}) {
				t.Errorf("%x", b)
			}
			var reparsed Header
			if err := Parse(b, allExtensions, &reparsed); err != nil || reparsed.dependency != 0 || reparsed.TransportSeq != h.TransportSeq {
				t.Errorf("%+v, %v", reparsed, err)
			}
		})
	}
}

func FuzzDependency(f *testing.F) {
	f.Add(descriptor(1, 1, true))
	f.Add(descriptor(0xffff, 3, true))
	f.Add(descriptor(2, 2, false))
	f.Add([]byte{0x85, 0x12, 0x34, 0x40, 0})
	f.Fuzz(func(t *testing.T, in []byte) {
		if len(in) == 0 || len(in) > 255 {
			return
		}
		b, h := packetWith(t, in)
		var d, reparsed Dependency
		h.Dependency(b, &d, nil)
		if (d.Offset != 0) != (len(in) >= minDependencySize) {
			t.Fatalf("%+v", d)
		}
		d.PatchFrameNumber(b, d.FrameNumber+1)
		h.Dependency(b, &reparsed, nil)
		if d.Offset != 0 {
			d.FrameNumber++
		}
		if (d.Structure == nil) != (reparsed.Structure == nil) || d.Structure != nil && *d.Structure != *reparsed.Structure {
			t.Fatal("the structure changed")
		}
		d.Structure = reparsed.Structure
		if d != reparsed {
			t.Fatalf("patched %+v, was %+v", reparsed, d)
		}
	})
}
