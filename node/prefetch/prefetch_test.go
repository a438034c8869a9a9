package prefetch

import (
	"sync"
	"testing"
	"unsafe"
)

// span returns the first byte of a hint and the one after its last.
func span(h Hint) (from, to uintptr) {
	from = uintptr(h &^ maxLines)
	return from, from + uintptr(h&maxLines)*lineSize
}

func TestHintCoversExactlyTheLinesOfItsBytes(t *testing.T) {
	memory := make([]byte, 5*lineSize)
	for i := range memory {
		for n := 1; i+n <= len(memory); n++ {
			first := uintptr(unsafe.Pointer(&memory[i]))
			last := first + uintptr(n) - 1
			if from, to := span(Bytes(memory[i : i+n])); from != first-first%lineSize || to != last-last%lineSize+lineSize {
				t.Fatalf("the bytes %x to %x have the hint %x to %x", first, last, from, to)
			}
		}
	}
}

type record struct {
	before [100]byte
	first  uint64
	_      [100]byte
	last   [3]uint32
	after  [100]byte
}

var escaped = new(record) // a stack may move

func TestHints(t *testing.T) {
	r, large := escaped, make([]byte, 1<<20)
	bytes := unsafe.Slice(&r.before[0], unsafe.Sizeof(*r))
	for name, c := range map[string]struct{ got, want Hint }{
		"a struct":             {Of(r), Bytes(bytes)},
		"fields":               {Between(&r.first, &r.last), Bytes(bytes[unsafe.Offsetof(r.first):unsafe.Offsetof(r.after)])},
		"an interface":         {Behind(r), Of(r)},
		"a head":               {Of(r).Head(), Bytes(bytes[:1])},
		"too many lines":       {Bytes(large), Bytes(large[:maxLines*lineSize])},
		"a nil pointer":        {Of[record](nil), 0},
		"no bytes":             {Bytes(large[:0]), 0},
		"no pointer":           {Behind(*r), 0},
		"a nil interface":      {Behind(nil), 0},
		"the head of no lines": {Hint(0).Head(), 0},
	} {
		if c.got != c.want {
			t.Errorf("%s: %x, want %x", name, c.got, c.want)
		}
	}
}

func TestStaleHintsAreHarmless(t *testing.T) {
	shared := make([]Shared, 3)
	var running sync.WaitGroup
	running.Go(func() {
		for i := range Hint(1000) {
			Set(shared, i, ^i) // nothing is mapped at either end of the address space
		}
	})
	allocs := testing.AllocsPerRun(1000, func() {
		Load()
		Load(0, maxLines, ^Hint(0), Of(escaped))
		LoadShared(nil)
		LoadShared(shared)
	})
	running.Wait()
	if allocs > 0 {
		t.Errorf("%v allocations", allocs)
	}
	for i, want := range []Hint{999, ^Hint(999), 0} {
		if got := Hint(shared[i].hint); got != want {
			t.Errorf("hint %d is %x, want %x", i, got, want)
		}
	}
}
