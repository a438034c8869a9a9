package replica

import (
	"bytes"
	"fmt"
	"math"
	"runtime"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func union(older, newer []byte) []byte { return []byte{older[0] | newer[0]} }

func reconcile(t *rapid.T, a, b *Replica) {
	d := Difference{Probes: []Probe{a.Probe()}}
	for i := 0; i < len(d.Probes); i++ {
		if err := a.Compare(d.Probes[i], b.Summarize(d.Probes[i]), &d); err != nil {
			t.Fatal(err)
		}
	}
	transfer := func(from, to *Replica, ids []ID) {
		for _, id := range ids {
			r, err := Parse(from.Get(id).Bytes())
			if err == nil {
				_, err = to.Merge(time.Time{}, r)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	transfer(b, a, d.Fetch)
	transfer(a, b, d.Send)
	if a.tree.digest != b.tree.digest || a.Len() != b.Len() || a.Size() != b.Size() {
		t.Fatal("the replicas differ after one exchange")
	}
}

// Whatever the clocks say, a value that a writer has replaced never returns, and a merged kind loses nothing.
func TestReplicasConverge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		replicas := []*Replica{New("a"), New("b"), New("c")}
		write := func(r *Replica, kind, key string, value []byte) Change {
			c, err := r.Write(time.UnixMilli(rapid.SampledFrom([]int64{-5, 1, 2, 3, 1e15, math.MaxInt64}).Draw(t, "clock")), Ordinary, kind, key, value)
			if err != nil {
				t.Fatal(err)
			}
			return c
		}
		for _, r := range replicas {
			r.Define("set", Rules{Merge: union})
			for i := range rapid.IntRange(0, 2*maxListed).Draw(t, "filler") {
				write(r, "filler", fmt.Sprint(i), []byte{1})
			}
		}
		replaced, set := map[hash]bool{}, byte(0)
		for step := range 30 {
			r, key := replicas[rapid.IntRange(0, 2).Draw(t, "at")], rapid.SampledFrom([]string{"a", "b"}).Draw(t, "key")
			switch action := rapid.IntRange(0, 3).Draw(t, "action"); action {
			case 0, 1:
				if c := write(r, "word", key, []byte{byte(step)}[:action]); c.Old != nil {
					replaced[c.Old.hash] = true
				}
			case 2:
				set |= 1 << (step % 8)
				write(r, "set", "k", []byte{1 << (step % 8)})
			default:
				reconcile(t, r, replicas[rapid.IntRange(0, 2).Draw(t, "with")])
			}
		}
		reconcile(t, replicas[0], replicas[1])
		reconcile(t, replicas[0], replicas[2])
		for _, r := range replicas[0].All() {
			if replaced[r.hash] || r.Kind() == "set" && r.Value()[0] != set {
				t.Fatalf("the final record is %+v", r)
			}
		}
	})
}

func TestArbitraryInput(t *testing.T) {
	r := New("a")
	valid, _ := r.Write(time.Time{}, Ordinary, "word", "a", []byte("1"))
	rapid.Check(t, func(t *rapid.T) {
		b := bytes.Clone(valid.New.Bytes())
		b[rapid.IntRange(0, len(b)-1).Draw(t, "at")] = rapid.Byte().Draw(t, "byte")
		b = b[:len(b)-rapid.IntRange(0, len(b)-1).Draw(t, "cut")]
		if parsed, err := Parse(b); err == nil && !bytes.Equal(parsed.Bytes(), b) {
			t.Fatalf("%x parses as %+v", b, parsed)
		}
		if r.Summarize(Probe{Path: b}).Equal || r.Compare(r.Probe(), Summary{Entries: b}, &Difference{}) == nil {
			t.Fatalf("%x was accepted", b)
		}
	})
}

func BenchmarkWrite(b *testing.B) {
	for _, records := range []int{100, 100_000} {
		b.Run(fmt.Sprint(records), func(b *testing.B) {
			var before, after runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&before)
			r := New("a")
			write := func(i int) {
				if _, err := r.Write(time.Time{}, Ordinary, "word", fmt.Sprint("key", i%records), make([]byte, 200)); err != nil {
					b.Fatal(err)
				}
			}
			for i := range records {
				write(i)
			}
			runtime.GC()
			runtime.ReadMemStats(&after)
			for i := 0; b.Loop(); i++ {
				write(i)
			}
			b.ReportMetric(float64(after.HeapAlloc-before.HeapAlloc), "B/table")
		})
	}
}
