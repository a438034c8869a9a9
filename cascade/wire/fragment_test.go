package wire

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"
)

// Fragments are lost and reordered. Each datagram must come out intact and once, unless one of its fragments was lost.
func TestFragments(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var p Reassembler
		type sent struct {
			of    int
			bytes []byte
		}
		var inFlight []sent
		var datagrams [][]byte
		for i := range rapid.IntRange(1, 100).Draw(t, "datagrams") {
			datagram := rapid.SliceOfN(rapid.Byte(), 2, 1500).Draw(t, "datagram")
			datagrams = append(datagrams, datagram)
			maxSize := rapid.IntRange(5, 1200).Filter(func(maxSize int) bool { return len(datagram) <= MaxFragmentedSize(maxSize) }).Draw(t, "most")
			fragments, first := AppendFragments(nil, uint16(65_500+i), datagram, maxSize)
			if first > maxSize || len(fragments)-first > maxSize {
				t.Fatalf("%d bytes split into %d and %d, the limit is %d", len(datagram), first, len(fragments)-first, maxSize)
			}
			inFlight = append(inFlight, sent{i, fragments[:first]}, sent{i, fragments[first:]})
		}
		lost := map[int]bool{}
		for i := 0; i < len(inFlight); i++ {
			switch rapid.IntRange(0, 9).Draw(t, "fate") {
			case 0:
				lost[inFlight[i].of] = true
				inFlight = append(inFlight[:i:i], inFlight[i+1:]...)
			case 1:
				if i > 0 {
					inFlight[i], inFlight[i-1] = inFlight[i-1], inFlight[i]
				}
			}
		}
		arrivals := map[int]int{}
		for _, s := range inFlight {
			if whole := p.Push(s.bytes); whole != nil {
				if !bytes.Equal(whole, datagrams[s.of]) {
					t.Fatalf("%x became %x", datagrams[s.of], whole)
				}
				arrivals[s.of]++
			}
		}
		for i := range datagrams {
			if !lost[i] && arrivals[i] != 1 || lost[i] && arrivals[i] != 0 {
				t.Fatalf("datagram %d arrived %d times; fragment lost: %v", i, arrivals[i], lost[i])
			}
		}
	})
}

// A node without fragmentation rejects fragments, and unfragmented datagrams pass unchanged.
func TestFragmentsAreNotFlows(t *testing.T) {
	whole := append(AppendFlow(nil, Flow{Sub: 1<<32 - 1, Encoding: 7, Feedback: true}), "packet"...)
	var p Reassembler
	if got := p.Push(whole); !bytes.Equal(got, whole) {
		t.Errorf("%x became %x", whole, got)
	}
	fragments, first := AppendFragments(nil, 7, whole, 10)
	for _, part := range [][]byte{fragments[:first], fragments[first:]} {
		if f, _, err := ParseFlow(part); err == nil {
			t.Errorf("a fragment parsed as flow %+v", f)
		}
	}
	fragments, first = AppendFragments(nil, 8, make([]byte, MaxDatagram+1), MaxDatagram)
	if p.Push(fragments[:first]) != nil || p.Push(fragments[first:]) != nil {
		t.Error("reassembled a datagram above MaxDatagram")
	}
	for _, garbage := range [][]byte{{}, {firstFragment}, {secondFragment, 0, 1}} {
		if got := p.Push(garbage); len(got) > 0 {
			t.Errorf("%x became %x", garbage, got)
		}
	}
}

// A fragment may arrive long after its partner, but is never joined with one whose id has wrapped around.
func TestLateFragment(t *testing.T) {
	for between, joined := range map[int]bool{2000: true, 1<<16 - 1: false} {
		var p Reassembler
		late, cut := AppendFragments(nil, 0, []byte("repaired"), 8)
		p.Push(late[:cut])
		for i := range between {
			fragments, first := AppendFragments(nil, uint16(1+i), []byte("punctual"), 8)
			p.Push(fragments[:first])
			p.Push(fragments[first:])
		}
		if got := p.Push(late[cut:]); (string(got) == "repaired") != joined {
			t.Errorf("after %d others: %q", between, got)
		}
	}
}
