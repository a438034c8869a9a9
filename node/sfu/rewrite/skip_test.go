package rewrite

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

// TestSkip skips packets of streams with loss and reordering. No number is used twice, the order is kept, every number
// maps back to its packet, and each gap is a lost or late packet. Without loss there is no gap.
func TestSkip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := New[int](90000, rapid.Uint16().Draw(t, "first"))
		start, n := rapid.Uint16().Draw(t, "seq"), rapid.IntRange(2, 400).Draw(t, "packets")
		skipped := rapid.SliceOfN(rapid.Bool(), n, n).Draw(t, "skipped")
		skipped[0] = false
		lossy := rapid.Bool().Draw(t, "lossy")
		now := time.UnixMilli(1e12)
		given := map[uint16]int{} // outgoing number -> packet
		late := map[int]bool{}
		deliver := func(i int) {
			seq := start + uint16(i)
			if skipped[i] {
				s.Skip(1, seq)
				return
			}
			m, v := s.Map(1, &Packet{Seq: seq, TS: uint32(i), Start: i == 0}, 100, now)
			if v != Forward {
				if len(late) < maxSkips && i > 0 {
					t.Fatalf("packet %d: verdict %d", i, v)
				}
				return
			}
			if other, twice := given[m.Seq]; twice {
				t.Fatalf("number %d for packets %d and %d", m.Seq, other, i)
			}
			given[m.Seq] = i
		}
		var held []int
		for i := range n {
			fate := 0
			if lossy && i > 0 {
				fate = rapid.IntRange(0, 9).Draw(t, "fate")
			}
			switch fate {
			case 8:
				late[i] = true // lost
			case 9:
				held, late[i] = append(held, i), true
			default:
				deliver(i)
			}
			if len(held) > 0 && rapid.Bool().Draw(t, "release") {
				deliver(held[0])
				held = held[1:]
			}
		}
		last, any := uint16(0), false
		first := uint16(0)
		for i := range n { // in the order of the packets
			for out, packet := range given {
				if packet != i {
					continue
				}
				if any && int16(out-last) <= 0 {
					t.Fatalf("packet %d has number %d, one before it %d", i, out, last)
				}
				if !any {
					first = out
				}
				last, any = out, true
			}
		}
		for out := first; out != last+1; out++ {
			location, ok := s.Locate(out)
			packet, sent := given[out]
			old := int16(last-out) > maxSkips // its offsets may be forgotten
			switch {
			case sent && !old && (!ok || location.Seq != start+uint16(packet)):
				t.Fatalf("number %d leads to %d, %v; it was packet %d, %d", out, location.Seq, ok, packet, start+uint16(packet))
			case !sent && !lossy:
				t.Fatalf("number %d is a gap", out)
			case !sent && !old && !late[int(location.Seq-start)]:
				t.Fatalf("number %d is a gap for packet %d, which arrived in order", out, location.Seq-start)
			}
		}
	})
}

func TestSkipDoesNotAllocate(t *testing.T) {
	s := New[int](90000, 5)
	p := &Packet{Start: true}
	s.Map(1, p, 100, at)
	s.Skip(1, 1)
	p.Seq = 1
	if n := testing.AllocsPerRun(1000, func() {
		p.Seq++
		s.Map(1, p, 1000, at)
		p.Seq++
		s.Skip(1, p.Seq)
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
