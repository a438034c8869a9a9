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

func TestPredates(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.runFor(time.Second)
	b.join(bravo, "00000001")
	b.runFor(time.Second)
	b.write(alpha, keyPassword, "secret")
	b.runFor(time.Second)
	b.join(bravo, "00000002")
	b.runFor(time.Second)
	for id, want := range map[EndpointID]bool{"00000001": true, "00000002": false, "00000003": false} {
		if got := b.rooms[alpha].Predates(id, keyPassword); got != want {
			t.Errorf("%s predates the password: %v", id, got)
		}
	}
}

// A node that has not seen an occupant's shard before the write knows only the times.
func TestPredatesTheTerm(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	b.join(alpha, "00000001")
	b.inboxes[bravo] = nil
	b.now = b.now.Add(time.Second)
	b.apply(bravo, b.rooms[bravo].TakeOver(b.now))
	b.write(bravo, keyPassword, "secret")
	b.runFor(5 * time.Second)
	if !b.rooms[bravo].Predates("00000001", keyPassword) {
		t.Error("an occupant who joined before the term does not predate its write")
	}
}
