// Package coverage says which media reached the recorder of a copy, and compares two copies by that. It is an engine.
//
// A [Listener] writes notes into the timeline while the part is recorded, so they survive what the part survives. They come from
// the packets alone: a partition, a one-way cut, a dead media link and a full queue all look the same. The SFU forwards no silent
// microphone, so audio that arrives was audible.
//
// The sources that notes tell apart are each participant's audio, any camera, and any screen. Audio about which nothing is noted,
// because an earlier release recorded it or the timeline was lost, is a source of its own that no other recorder can have heard.
//
// A copy has missed something if another received a source while it did not: for 0.7 s in the middle of speech, for 0.75 s at its
// start or end, or for 2 s of video. The clocks of the two nodes may differ by 3 s.
//
// # Format
//
//	{"sources":{"478dfae7":"<base64>","camera":"<base64>"},"grain":2400}
//
// A source's bytes are unsigned varints in tenths of a second: the start of its first span since 1970, its length, the gap until the next,
// and so on. If a copy had more than 2,048 spans, its gaps of up to "grain" milliseconds were closed.
package coverage

import (
	"encoding/binary"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/record/timeline"
)

const (
	camera, screen = "camera", "screen"
	unknownPrefix  = "?"

	unit     = 100 // milliseconds
	maxSpans = 2048
	maxUnits = 1 << 40
)

// Notes are the time spans in which a copy received each source, in their stored form.
type Notes struct {
	Sources map[string][]byte `json:"sources,omitempty"`
	Grain   int64             `json:"grain,omitempty"`
}

// Copy is the recorded time of one copy of a recording, in total and by source.
type Copy struct {
	recorded Set
	sources  map[string]Set
	grain    int64
}

// NewCopy returns the copy with a tag. Without notes, it may have heard something of its own at any time.
func NewCopy(tag string, recorded Set, notes *Notes) Copy {
	c := Copy{recorded: Union(recorded), sources: make(map[string]Set)}
	if notes == nil {
		c.sources[unknownPrefix+tag] = c.recorded
		return c
	}
	c.grain = notes.Grain
	for source, b := range notes.Sources {
		c.sources[source] = decode(b).intersect(c.recorded)
	}
	return c
}

// Read returns the notes of a part from its timeline. audible returns when the part's file has audio, from a position on.
func Read(tag string, start time.Time, length time.Duration, events []timeline.Event, audible func(from time.Duration) (Set, error)) (*Notes, error) {
	var (
		sources = make(map[string]Set)
		since   = make(map[string]time.Duration)
		noted   time.Duration // until when the notes hold
	)
	add := func(source string, to time.Duration) {
		sources[source] = append(sources[source], Span{start.Add(since[source]).UnixMilli(), start.Add(min(to, length)).UnixMilli()})
		delete(since, source)
	}
	for _, e := range events {
		source := sourceOf(e)
		switch _, open := since[source]; {
		case e.Kind != timeline.Receiving && e.Kind != timeline.Idle:
			continue
		case e.Kind == timeline.Idle && open:
			add(source, e.At)
		case e.Kind == timeline.Receiving && !open:
			since[source] = e.At
		}
		noted = e.At + repeatInterval + audioHold
	}
	for source := range since {
		add(source, noted)
	}
	if noted < length {
		unknown, err := audible(noted)
		if err != nil {
			return nil, err
		}
		sources[unknownPrefix+tag] = unknown
	}
	return newNotes(sources, 0), nil
}

func sourceOf(e timeline.Event) string {
	switch {
	case e.Participant != "":
		return e.Participant
	case e.Screen:
		return screen
	}
	return camera
}

// Join returns the notes of a file that has the time used[i] of each copy.
func Join(copies []Copy, used []Set) *Notes {
	sources, grain := make(map[string]Set), int64(0)
	for i, c := range copies {
		grain = max(grain, c.grain)
		for source, heard := range c.sources {
			sources[source] = append(sources[source], heard.intersect(Union(used[i]))...)
		}
	}
	return newNotes(sources, grain)
}

func newNotes(sources map[string]Set, grain int64) *Notes {
	var gaps []int64
	for source, spans := range sources {
		heard := Union(spans)
		for i := 1; i < len(heard); i++ {
			gaps = append(gaps, heard[i].From-heard[i-1].To)
		}
		sources[source] = heard
	}
	maps.DeleteFunc(sources, func(_ string, heard Set) bool { return len(heard) == 0 })
	var closed int64
	slices.Sort(gaps)
	if len(gaps) > maxSpans {
		closed = gaps[len(gaps)-maxSpans]
	}
	n := &Notes{Sources: make(map[string][]byte), Grain: max(grain, closed)}
	// The longest come first, in case that there are more than a record can hold.
	ranked := rank(Copy{sources: sources})
	for _, source := range ranked[:min(len(ranked), maxSpans)] {
		n.Sources[source] = encode(sources[source].moved(0, closed).moved(0, -closed))
	}
	return n
}

func encode(s Set) (b []byte) {
	var previous int64
	for _, span := range s {
		for _, at := range [...]int64{span.From, span.To} {
			at = max(previous, (at+unit/2)/unit)
			b, previous = binary.AppendUvarint(b, uint64(at-previous)), at
		}
	}
	return b
}

// decode ends at the first malformed number.
func decode(b []byte) Set {
	var (
		s  Set
		at int64
	)
	for starts := true; ; starts = !starts {
		step, n := binary.Uvarint(b)
		if n <= 0 || step > maxUnits || at > maxUnits {
			return Union(s)
		}
		b = b[n:]
		at += int64(step)
		if starts {
			s = append(s, Span{at * unit, at * unit})
		} else {
			s[len(s)-1].To = at * unit
		}
	}
}
