package coverage

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/record/timeline"
)

var start = time.Unix(1_800_000_000, 0)

// sender sends a packet at every interval, between pairs of bounds in seconds.
type sender struct {
	name     room.SourceName
	interval time.Duration
	bounds   []float64
}

func voice(bounds ...float64) sender { return sender{"aaaaaaaa-a0", 20 * time.Millisecond, bounds} }

func other(bounds ...float64) sender  { return sender{"bbbbbbbb-a0", 20 * time.Millisecond, bounds} }
func slides(bounds ...float64) sender { return sender{"aaaaaaaa-v1", 5 * time.Second, bounds} }

// listen records a minute at a node whose clock is ahead by skew.
func listen(t *testing.T, skew time.Duration, senders ...sender) Copy {
	var events []timeline.Event
	l := NewListener(func(at time.Time, e timeline.Event) {
		e.At = at.Sub(start)
		events = append(events, e)
	})
	for i, s := range senders {
		l.SetSource(uint32(i), s.name, true)
	}
	for at := time.Duration(0); at < time.Minute; at += 20 * time.Millisecond {
		for i, s := range senders {
			if passed, _ := slices.BinarySearch(s.bounds, at.Seconds()+0.001); passed%2 == 1 && at%s.interval == 0 {
				l.RTP(start.Add(at), []byte{11: byte(i)})
			}
		}
		if at%(100*time.Millisecond) == 0 {
			l.Tick(start.Add(at))
		}
	}
	begin := start.Add(skew)
	notes, err := Read("tag", begin, time.Minute, events, func(time.Duration) (Set, error) { return nil, nil })
	if err != nil {
		t.Fatal(err)
	}
	return NewCopy("tag", Set{{begin.UnixMilli(), begin.Add(time.Minute).UnixMilli()}}, notes)
}

func TestLacks(t *testing.T) {
	talk := voice(2, 20, 23, 30, 33, 58)
	for name, test := range map[string]struct {
		whole, got sender
		lacks      bool
	}{
		"the same":                  {talk, talk, false},
		"a late subscription":       {talk, voice(2.5, 20, 23.5, 30, 33.5, 58), false},
		"DTX":                       {voice(0, 60), sender{talk.name, 400 * time.Millisecond, []float64{0, 60}}, false},
		"a partition":               {talk, voice(2, 10, 35, 58), true},
		"a cut of 0.9 s":            {talk, voice(2, 10, 10.9, 20, 23, 30, 33, 58), true},
		"a cut beside a pause":      {talk, voice(2, 20, 23, 24, 25.5, 30, 33, 58), true},
		"a cut that joins a pause":  {talk, voice(2, 18, 23, 30, 33, 58), true},
		"a cut until the end":       {talk, voice(2, 20, 23, 30, 33, 50), true},
		"somebody else":             {talk, other(talk.bounds...), true},
		"one slide of a quiet talk": {slides(0, 60), slides(0, 18, 22, 60), true},
	} {
		for _, skew := range []time.Duration{0, 2500 * time.Millisecond, -time.Second} {
			whole, got := listen(t, 0, test.whole), listen(t, skew, test.got)
			if got.Lacks(whole) != test.lacks || whole.Lacks(got) && test.got.name == test.whole.name {
				t.Errorf("%s, skew %v: it lacks %v, and the whole one %v", name, skew, got.missed(whole), whole.missed(got))
			}
		}
	}
}

func TestTheLecturerCountsMost(t *testing.T) {
	copies := []Copy{listen(t, 0, voice(0, 20, 40, 60), other(15, 45)), listen(t, 0, voice(0, 60), other(15, 20, 40, 45))}
	at := start.UnixMilli()
	if deaf, good := Inferior(copies, 0), Inferior(copies, 1); len(good) > 0 || len(Set{{at + 20_000, at + 40_000}}.Without(deaf)) > 0 {
		t.Errorf("inferior are %v without the lecturer and %v with", deaf, good)
	}
}

func TestLongMeetingHasShortNotes(t *testing.T) {
	var talk Set
	for at := int64(0); at < 10*3600_000; at += 7000 {
		talk = append(talk, Span{at, at + 3000 + at%3001})
	}
	recorded, cut := Set{{0, talk[len(talk)-1].To}}, Set{{3600_000, 3620_000}}
	notes := newNotes(map[string]Set{"a": talk}, 0)
	whole, deaf := NewCopy("", recorded, notes), NewCopy("", recorded, newNotes(map[string]Set{"a": talk.Without(cut)}, 0))
	if text, _ := json.Marshal(notes); len(text) > 10_000 || whole.Lacks(deaf) || !deaf.Lacks(whole) {
		t.Errorf("%d bytes; the whole one lacks %v, and the other %v", len(text), whole.missed(deaf), deaf.missed(whole))
	}
}

func FuzzNotes(f *testing.F) {
	f.Add([]byte{1, 200, 1, 0, 0, 255}, int64(-1))
	f.Fuzz(func(_ *testing.T, b []byte, grain int64) {
		recorded := Set{{0, 60_000}}
		copies := []Copy{NewCopy("a", recorded, &Notes{map[string][]byte{"a": b}, grain}), NewCopy("b", recorded, nil)}
		Join(copies, []Set{Inferior(copies, 1), Inferior(copies, 0)})
	})
}
