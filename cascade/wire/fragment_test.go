package wire

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"
)

// TestPieces sends datagrams in pieces that are lost, repeated and late: what comes out is whole, and comes out unless a piece was lost.
func TestPieces(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var p Reassembler
		type sent struct {
			of    int
			bytes []byte
		}
		var way []sent
		var datagrams [][]byte
		for i := range rapid.IntRange(1, 100).Draw(t, "datagrams") {
			datagram := rapid.SliceOfN(rapid.Byte(), 2, 1500).Draw(t, "datagram")
			datagrams = append(datagrams, datagram)
			most := rapid.IntRange(5, 1200).Filter(func(most int) bool { return len(datagram) <= MaxFragmentedSize(most) }).Draw(t, "most")
			pieces, first := AppendFragments(nil, uint16(65_500+i), datagram, most)
			if first > most || len(pieces)-first > most {
				t.Fatalf("%d bytes travel in %d and %d, at most %d pass", len(datagram), first, len(pieces)-first, most)
			}
			way = append(way, sent{i, pieces[:first]}, sent{i, pieces[first:]})
		}
		lost := map[int]bool{}
		for i := 0; i < len(way); i++ {
			switch rapid.IntRange(0, 9).Draw(t, "fate") {
			case 0:
				lost[way[i].of] = true
				way = append(way[:i:i], way[i+1:]...)
			case 1:
				if i > 0 {
					way[i], way[i-1] = way[i-1], way[i]
				}
			}
		}
		came := map[int]int{}
		for _, s := range way {
			if whole := p.Push(s.bytes); whole != nil {
				if !bytes.Equal(whole, datagrams[s.of]) {
					t.Fatalf("%x became %x", datagrams[s.of], whole)
				}
				came[s.of]++
			}
		}
		for i := range datagrams {
			if !lost[i] && came[i] != 1 || lost[i] && came[i] != 0 {
				t.Fatalf("datagram %d came %d times, a piece lost: %v", i, came[i], lost[i])
			}
		}
	})
}

// TestPiecesAreNoFlow: a node that knows nothing of pieces refuses them, and whole datagrams pass as they are.
func TestPiecesAreNoFlow(t *testing.T) {
	whole := append(AppendFlow(nil, Flow{Sub: 1<<32 - 1, Encoding: 7, Feedback: true}), "packet"...)
	var p Reassembler
	if got := p.Push(whole); !bytes.Equal(got, whole) {
		t.Errorf("%x became %x", whole, got)
	}
	pieces, first := AppendFragments(nil, 7, whole, 10)
	for _, piece := range [][]byte{pieces[:first], pieces[first:]} {
		if f, _, err := ParseFlow(piece); err == nil {
			t.Errorf("a piece is read as %+v", f)
		}
	}
	pieces, first = AppendFragments(nil, 8, make([]byte, MaxDatagram+1), MaxDatagram)
	if p.Push(pieces[:first]) != nil || p.Push(pieces[first:]) != nil {
		t.Error("a datagram is larger than any may be")
	}
	for _, garbage := range [][]byte{{}, {firstFragment}, {secondFragment, 0, 1}} {
		if got := p.Push(garbage); len(got) > 0 {
			t.Errorf("%x became %x", garbage, got)
		}
	}
}

// TestRepairedPiece delivers a piece long after its partner, but never joins it with one whose number has come around again.
func TestRepairedPiece(t *testing.T) {
	for between, joined := range map[int]bool{2000: true, 1<<16 - 1: false} {
		var p Reassembler
		late, cut := AppendFragments(nil, 0, []byte("repaired"), 8)
		p.Push(late[:cut])
		for i := range between {
			pieces, first := AppendFragments(nil, uint16(1+i), []byte("punctual"), 8)
			p.Push(pieces[:first])
			p.Push(pieces[first:])
		}
		if got := p.Push(late[cut:]); (string(got) == "repaired") != joined {
			t.Errorf("after %d others: %q", between, got)
		}
	}
}
