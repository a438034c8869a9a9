package room

import (
	"errors"
	"testing"
	"time"
)

func TestTakeOverFromALiveSequencer(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.write(alpha, keyPassword, "secret")
	b.apply(bravo, b.rooms[bravo].TakeOver(b.now)) // the write is still in flight
	b.runFor(time.Minute)
	for name, r := range b.rooms {
		if r.Sequencer() != bravo || r.Value(keyPassword) != "secret" {
			t.Errorf("at %s the sequencer is %s and the state %v", name, r.Sequencer(), r.Values())
		}
	}
	if _, err := b.rooms[alpha].Write(b.now, []Write{{keyPassword, ""}}); !errors.Is(err, ErrNotSequencer) {
		t.Errorf("the former sequencer writes: %v", err)
	}
	if effects := b.rooms[bravo].TakeOver(b.now); len(effects) > 0 {
		t.Errorf("the sequencer takes over from itself: %v", effects)
	}
	if effects := NewReplica(Config{Self: delta, Incarnation: 1}).TakeOver(b.now); len(effects) > 0 {
		t.Errorf("a node that does not know the room takes over: %v", effects)
	}
}
