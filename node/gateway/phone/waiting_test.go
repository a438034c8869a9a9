package phone

import (
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/gateway/phone/caller"
	"github.com/atoll-mesh/atoll/node/gateway/phone/prompt"
	"github.com/atoll-mesh/atoll/node/gateway/sip"
)

// silentLine is a caller who presses no key.
type silentLine struct {
	done     <-chan struct{}
	isHungUp atomic.Bool
}

func (*silentLine) Audio() <-chan sip.Frame { return nil }
func (*silentLine) Digits() <-chan byte     { return nil }
func (*silentLine) Send([]int16)            {}
func (*silentLine) OnHold() bool            { return false }
func (*silentLine) Stats() sip.Stats        { return sip.Stats{} }
func (l *silentLine) Done() <-chan struct{} { return l.done }
func (*silentLine) Err() error              { return nil }

func TestOneNumberCannotTakeAllPorts(t *testing.T) {
	prompts, err := prompt.Load("")
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		s, done := New(Config{Prompts: prompts, Log: slog.New(slog.DiscardHandler)}), make(chan struct{})
		var lines []*silentLine
		for _, number := range append([]string{"+4930111"}, slices.Repeat([]string{""}, maxWaiting+2)...) {
			line := &silentLine{done: done}
			lines = append(lines, line)
			go func() {
				s.Serve(Call{Line: line, SampleRate: 8000, Trunk: "pbx", Language: "en", Number: number})
				line.isHungUp.Store(true)
			}()
			synctest.Wait()
		}
		time.Sleep(farewellTimeout)
		for i, line := range lines {
			if want := i == 1 || i == 2; line.isHungUp.Load() != want {
				t.Errorf("call %d is hung up: %v, want that only of the two oldest from the flooding number", i, !want)
			}
		}
		close(done)
		if synctest.Wait(); len(s.waiting) > 0 {
			t.Errorf("%d numbers are remembered", len(s.waiting))
		}
	})
}

func TestAtMost25CallsOfANumberAreUnknownToRooms(t *testing.T) {
	run(t, func(r *rig) {
		known, oldest := r.call("a"), r.call("")
		r.place(caller.Status{Place: caller.Lobby})
		for range 24 {
			r.call("")
		}
		r.pass(time.Second)
		want(r, "hung up among 25", oldest.isHungUp.Load(), false)
		r.call("")
		r.pass(time.Second)
		want(r, "hung up among 26", []bool{known.isHungUp.Load(), oldest.isHungUp.Load()}, []bool{false, true})
	})
}
