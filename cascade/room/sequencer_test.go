package room

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

func TestSequencerIsSticky(t *testing.T) {
	b := newHarness(t, alpha, bravo, delta)
	for name, r := range b.rooms {
		if r.Sequencer() != alpha || r.Value(FieldSequencer.Key) != string(alpha) || r.Value(FieldMeeting.Key) != "meeting" {
			t.Errorf("%s: sequencer %s, room state %v", name, r.Sequencer(), r.Values())
		}
	}
	if _, err := b.rooms[bravo].Write(b.now, []Write{{FieldSubject.Key, "x"}}); !errors.Is(err, ErrNotSequencer) {
		t.Errorf("bravo may write: %v", err)
	}
	b.write(alpha, FieldSubject.Key, "x")
	b.settle()
	b.want(bravo, b.take()[bravo], "state [subject]")

	// The sequencer becomes unreachable. All nodes elect the same successor, which begins a term unprompted.
	for _, name := range []identity.Name{bravo, delta} {
		b.apply(name, b.rooms[name].SetReachable(b.now, []identity.Name{bravo, delta}))
	}
	lost := b.rooms[alpha]
	delete(b.rooms, alpha)
	b.settle()
	next := b.rooms[bravo].Sequencer()
	if next == alpha || b.rooms[delta].Sequencer() != next || b.rooms[bravo].Value(FieldSequencer.Key) != string(next) {
		t.Errorf("sequencer %s and %s, the room state says %s", next, b.rooms[delta].Sequencer(), b.rooms[bravo].Value(FieldSequencer.Key))
	}
	b.write(next, FieldSubject.Key, "y")

	// The former sequencer returns and does not get the role back.
	b.rooms[alpha] = lost
	for _, name := range []identity.Name{alpha, bravo, delta} {
		b.apply(name, b.rooms[name].SetReachable(b.now, []identity.Name{alpha, bravo, delta}))
	}
	b.settle()
	for name, r := range b.rooms {
		if r.Sequencer() != next || r.Value(FieldSubject.Key) != "y" {
			t.Errorf("%s: sequencer %s, subject %s", name, r.Sequencer(), r.Value(FieldSubject.Key))
		}
	}
}

// A sequencer that is unreachable for less than the timeout keeps its role. A dead one loses it right after the
// timeout.
func TestSequencerTimeout(t *testing.T) {
	b := newHarness(t, alpha, bravo, delta)
	others := []identity.Name{bravo, delta}
	for _, d := range []time.Duration{100 * time.Millisecond, 400 * time.Millisecond, sequencerTimeout - time.Millisecond} {
		for range 20 {
			for _, name := range others {
				b.apply(name, b.rooms[name].SetReachable(b.now, others))
			}
			b.now = b.now.Add(d)
			for _, name := range others {
				b.apply(name, b.rooms[name].Tick(b.now))
				b.apply(name, b.rooms[name].SetReachable(b.now, []identity.Name{alpha, bravo, delta}))
			}
			b.settle()
		}
		for name, told := range b.take() {
			b.want(name, told)
		}
	}
	for _, name := range others {
		b.apply(name, b.rooms[name].SetReachable(b.now, others))
	}
	delete(b.rooms, alpha)
	b.now = b.now.Add(sequencerTimeout)
	for _, name := range others {
		if next := b.rooms[name].Next(); next.After(b.now) {
			t.Errorf("%s: the next tick is %v late", name, next.Sub(b.now))
		}
		b.apply(name, b.rooms[name].Tick(b.now))
		if s := b.rooms[name].Sequencer(); s == alpha {
			t.Errorf("%s waits for a dead sequencer", name)
		}
	}
}

// Periodic digests keep their size however often the sequencer has changed. A peer whose checksum differs gets the full
// context.
func TestDigestsDoNotGrow(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	for range 30 {
		for _, on := range []identity.Name{alpha, bravo} {
			b.apply(on, b.rooms[on].SetReachable(b.now, nil))
			b.now = b.now.Add(sequencerTimeout)
			b.apply(on, b.rooms[on].Tick(b.now))
			b.apply(on, b.rooms[on].SetReachable(b.now, []identity.Name{alpha, bravo}))
			b.settle()
		}
	}
	if n := len(b.rooms[alpha].store.context); n != 60 {
		t.Fatalf("%d terms", n)
	}
	b.settle()
	b.digests = nil
	b.settle()
	if len(b.digests) < 2 {
		t.Errorf("%d digests in three seconds", len(b.digests))
	}
	for _, d := range b.digests {
		if len(d.Context) > 0 {
			t.Errorf("a digest of %d terms", len(d.Context))
		}
	}
	r := b.rooms[alpha]
	if _, err := r.Receive(b.now, bravo, Digest{Mine: b.rooms[bravo].Version(), Yours: r.Version(), Context: r.store.context}); err != nil {
		t.Fatal(err)
	}
	for _, e := range r.Tick(b.now.Add(digestInterval)) {
		if s, ok := e.(Send); ok && len(s.Message.(Digest).Context) != 60 {
			t.Errorf("the peer receives %+v", s.Message)
		}
	}
}

func TestRestartedSequencerBeginsNewTerm(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	term := b.rooms[alpha].term
	b.rooms[alpha] = NewReplica(Config{Schema: testSchema, Self: alpha, Room: "room", Incarnation: uint64(At(b.now))})
	b.apply(alpha, b.rooms[alpha].SetReachable(b.now, []identity.Name{bravo}))
	b.apply(alpha, b.rooms[alpha].SetPeers(b.now, []identity.Name{bravo}))
	b.settle()
	if r := b.rooms[alpha]; r.Sequencer() != alpha || r.term.Compare(term) <= 0 || b.rooms[bravo].store.context.last() != r.term {
		t.Errorf("sequencer %s in term %v after %v", r.Sequencer(), r.term, term)
	}
}

// A node that adopts an outdated room state waits to hear from its peers before it begins a term.
func TestNewNodeDoesNotBecomeSequencer(t *testing.T) {
	b := newHarness(t, alpha, bravo)
	old := b.rooms[bravo].Snapshot()
	b.apply(bravo, b.rooms[bravo].SetReachable(b.now, nil))
	b.now = b.now.Add(sequencerTimeout)
	b.apply(bravo, b.rooms[bravo].Tick(b.now))
	b.apply(bravo, b.rooms[bravo].SetReachable(b.now, []identity.Name{alpha, delta}))
	b.settle()
	if b.rooms[bravo].Sequencer() != bravo {
		t.Fatal("bravo did not take over")
	}
	delete(b.rooms, alpha)
	for _, room := range []string{"room", "a", "b", "c", "d"} { // delta wins the election in some of these rooms
		r := NewReplica(Config{Schema: testSchema, Self: delta, Room: room, Incarnation: 1})
		r.SetReachable(b.now, []identity.Name{bravo})
		r.SetPeers(b.now, []identity.Name{bravo})
		r.Adopt(b.now, []State{old})
		r.Create(b.now, "another")
		if r.term != (Term{}) {
			t.Errorf("%s: the new node began a term", room)
		}
		if r.Value(FieldMeeting.Key) != "meeting" {
			t.Errorf("meeting %q", r.Value(FieldMeeting.Key))
		}
		if _, err := r.Receive(b.now, bravo, cloneMessage(b.rooms[bravo].Snapshot())); err != nil {
			t.Fatal(err)
		}
		if r.Sequencer() != bravo {
			t.Errorf("sequencer %s", r.Sequencer())
		}
	}
}

func TestNoSequencerWithoutRoomState(t *testing.T) {
	r := NewReplica(Config{Schema: testSchema, Self: alpha, Room: "room", Incarnation: 1})
	r.Tick(epoch)
	if r.Sequencer() != "" {
		t.Errorf("sequencer %q of a room without state", r.Sequencer())
	}
	if _, err := r.Write(epoch, []Write{{FieldSubject.Key, "x"}}); !errors.Is(err, ErrNotSequencer) {
		t.Errorf("writes: %v", err)
	}
}

// Two nodes create the room without knowing of each other.
func TestOldestMeetingWins(t *testing.T) {
	b := newHarness(t, alpha)
	b.rooms[bravo] = NewReplica(Config{Schema: testSchema, Self: bravo, Room: "room", Incarnation: 1})
	b.apply(bravo, b.rooms[bravo].Create(b.now, "second"))
	b.take()
	for _, name := range []identity.Name{alpha, bravo} {
		b.apply(name, b.rooms[name].SetReachable(b.now, []identity.Name{alpha, bravo}))
		b.apply(name, b.rooms[name].SetPeers(b.now, []identity.Name{alpha, bravo}))
	}
	b.settle()
	told := b.take()
	b.want(alpha, told[alpha])
	b.want(bravo, told[bravo], "room.MeetingChanged", "state [meeting sequencer]", "sequencer alphaaaaaa")
	for name, r := range b.rooms {
		if r.Value(FieldMeeting.Key) != "meeting" {
			t.Errorf("%s: meeting %s", name, r.Value(FieldMeeting.Key))
		}
	}
}

func TestWritesAreBounded(t *testing.T) {
	b := newHarness(t, alpha)
	r := b.rooms[alpha]
	long := strings.Repeat("x", maxFieldValue+1)
	for name, writes := range map[string][]Write{
		"nothing":                nil,
		"no key":                 {{"", "x"}},
		"a long value":           {{"a", long}},
		"a long key":             {{long, "a"}},
		"a field twice":          {{"a", "1"}, {"a", "2"}},
		"kick of a malformed id": {{FieldKick.Key + "x", ""}},
		"kick without time":      {{FieldKick.Key + "00000001", "now 00000002 x"}},
		"kick in the future":     {{FieldKick.Key + "00000001", Kick{At: At(b.now.Add(time.Hour))}.Value()}},
		"too many":               make([]Write, maxWrites+1),
	} {
		if _, err := r.Write(b.now, writes); err == nil {
			t.Errorf("%s is written", name)
		}
	}
	for i := 0; ; i++ {
		if _, err := r.Write(b.now, []Write{{strings.Repeat("k", i+1), long[1:]}}); err != nil {
			if i < 80 || r.store.bytes > maxStateBytes {
				t.Errorf("full after %d fields, %d bytes: %v", i, r.store.bytes, err)
			}
			break
		}
	}
	if _, err := r.Write(b.now, []Write{{"k", ""}}); err != nil {
		t.Errorf("a full room state cannot be made smaller: %v", err)
	}
}

func TestOnlyConfirmedFieldsAreAcknowledgedBeforeTheNextDigest(t *testing.T) {
	for key, atOnce := range map[string]bool{fieldVote.Of("x").Key: true, fieldNote.Of("x").Key: false} {
		b := newHarness(t, alpha, bravo)
		want := func(wantConfirmed, wantPossible bool) {
			t.Helper()
			if confirmed, possible := b.rooms[alpha].Confirmed(b.rooms[alpha].Context()); confirmed != wantConfirmed || possible != wantPossible {
				t.Errorf("%s: confirmed %v and possible %v, want %v and %v", key, confirmed, possible, wantConfirmed, wantPossible)
			}
		}
		b.write(alpha, key, "1")
		want(false, true)
		b.deliver(bravo)
		b.deliver(alpha)
		want(atOnce, true)
		b.settle()
		want(true, true)
		b.partition()
		b.write(alpha, key, "2")
		want(false, false)
	}
}
