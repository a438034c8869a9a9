package timeline

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/record/webm"
)

// initialRosterTime is the time at the start of a part in which it lists those who were there already.
const initialRosterTime = time.Second

// scene is the state that events lead to.
type scene struct {
	names          map[string]string // of those who are present
	speaker, shown Event             // without time and name
}

func newScene() scene {
	return scene{names: map[string]string{}, speaker: Event{Kind: Spoke}, shown: Event{Kind: Shown}}
}

// apply updates the scene, and reports false for a redundant event.
func (s *scene) apply(e Event) bool {
	name, present := s.names[e.Participant]
	bare := Event{Kind: e.Kind, Participant: e.Participant, Screen: e.Screen}
	news := true
	switch e.Kind {
	case Joined, Renamed:
		news, s.names[e.Participant] = !present || name != e.Name, e.Name
	case Left:
		news = present
		delete(s.names, e.Participant)
		if s.speaker.Participant == e.Participant {
			s.speaker.Participant = ""
		}
	case Spoke:
		news = s.speaker != bare
		s.speaker = bare
	case Shown:
		news = s.shown != bare
		s.shown = bare
	case Receiving, Idle, Said:
		news = false
	}
	return news
}

// Join returns the timeline of a file that [webm.Join] made of the spans. What changed in a gap between two spans
// happens at the start of the second.
func Join(parts [][]Event, spans []webm.Span) []Event {
	var joined []Event
	current := newScene()
	add := func(at time.Duration, e Event) {
		e.At = at
		if current.apply(e) {
			joined = append(joined, e)
		}
	}
	for _, span := range spans {
		if span.Part >= len(parts) || len(parts[span.Part]) == 0 {
			continue // the part's timeline is lost, which does not mean that everybody left
		}
		opening := newScene()
		for _, e := range parts[span.Part] {
			if e.At < span.From || e.Kind == Joined && e.At < initialRosterTime {
				opening.apply(e)
			}
		}
		for _, id := range slices.Sorted(maps.Keys(current.names)) {
			if _, present := opening.names[id]; !present {
				add(span.At, Event{Kind: Left, Participant: id})
			}
		}
		for _, id := range slices.Sorted(maps.Keys(opening.names)) {
			kind := Joined
			if _, present := current.names[id]; present {
				kind = Renamed
			}
			add(span.At, Event{Kind: kind, Participant: id, Name: opening.names[id]})
		}
		if opening.speaker.Participant != "" {
			add(span.At, opening.speaker)
		}
		add(span.At, opening.shown)
		for _, e := range parts[span.Part] {
			if e.At >= span.From && e.At < span.To {
				add(e.At-span.From+span.At, e)
			}
		}
	}
	joined = append(joined, joinCaptions(parts, spans)...)
	slices.SortStableFunc(joined, byTime)
	return joined
}
