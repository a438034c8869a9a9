package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/atoll-mesh/atoll/node/record/webm"
)

const (
	// lingerTime is how long a caption outlasts its speech.
	lingerTime = 300 * time.Millisecond
	// Typed text has no length of speech, and stays for the time that it takes to read.
	minReadingTime, readingTimePerRune = 2 * time.Second, 60 * time.Millisecond
	// maxTypingTime ends the cue of a line that its typist has left open.
	maxTypingTime = 30 * time.Second
	// maxCueRunes keeps a long caption from covering the video.
	maxCueRunes = 200
)

// Speech is the caption in an event of the kind [Said].
type Speech struct {
	ID             string // the same in every part
	Text, Language string
	Typed          bool
	Start          time.Time // by the recorder's clock
	Length         time.Duration
}

// Cue is a caption as it is shown. Its texts are single lines without control characters.
type Cue struct {
	From, To   time.Duration
	Name, Text string
	Language   string
	// NewSpeaker says that the name is to be shown.
	NewSpeaker bool
}

// captionSet holds each caption once.
type captionSet struct {
	events []Event
	index  map[string]int // by ID
}

// add keeps the longer of two versions: a recorder that has missed the final one has noted an interim result.
func (s *captionSet) add(e Event) {
	if s.index == nil {
		s.index = map[string]int{}
	}
	if i, known := s.index[e.Speech.ID]; !known {
		s.index[e.Speech.ID] = len(s.events)
		s.events = append(s.events, e)
	} else if e.Speech.Length > s.events[i].Speech.Length {
		s.events[i] = e
	}
}

func byTime(a, b Event) int { return cmp.Compare(a.At, b.At) }

// joinCaptions takes the captions of all parts, and not only of the spans: a node may have died between the speech and its text.
func joinCaptions(parts [][]Event, spans []webm.Span) []Event {
	var set captionSet
	for _, onlyOwn := range []bool{true, false} { // the clocks of two parts may differ
		for part, events := range parts {
			for _, e := range events {
				if e.Kind != Said {
					continue
				}
				i := slices.IndexFunc(spans, func(s webm.Span) bool {
					offset := e.Speech.Start.Sub(s.Start)
					isOwn := s.Part == part && offset >= 0
					overlaps := offset+e.Speech.Length >= 0 && offset < s.To-s.From
					return overlaps && (isOwn || !onlyOwn)
				})
				if i >= 0 {
					e.At = spans[i].At + max(e.Speech.Start.Sub(spans[i].Start), 0)
					set.add(e)
				}
			}
		}
	}
	return set.events
}

// Cues returns the captions of a video of the given length, in the order of their beginnings. Those of several speakers may overlap.
func Cues(events []Event, length time.Duration) (cues []Cue) {
	var set captionSet
	for _, e := range events {
		if e.Kind == Said {
			set.add(e)
		}
	}
	slices.SortStableFunc(set.events, byTime)
	speaker := ""
	for i, e := range set.events {
		c := Cue{From: e.At, To: e.At + e.Speech.Length, Text: oneLine(e.Speech.Text), Language: e.Speech.Language}
		until := c.To + lingerTime
		if e.Speech.Typed { // and the name is the typist's, who has not said it
			c.To = min(c.To, c.From+maxTypingTime)
			until = c.To + max(minReadingTime, time.Duration(utf8.RuneCountInString(c.Text))*readingTimePerRune)
		} else {
			c.Name = oneLine(e.Name)
		}
		if i+1 < len(set.events) {
			until = min(until, max(set.events[i+1].At, c.From+lingerTime))
		}
		c.To = min(max(c.To, until), length)
		if c.Text == "" || c.To-c.From < time.Millisecond {
			continue
		}
		c.NewSpeaker = c.Name != "" && e.Participant+c.Name != speaker
		speaker = e.Participant + c.Name
		cues = c.appendSplit(cues)
	}
	slices.SortStableFunc(cues, func(a, b Cue) int { return cmp.Compare(a.From, b.From) })
	return cues
}

// appendSplit divides a long cue at spaces, and its time by the number of characters.
func (c Cue) appendSplit(cues []Cue) []Cue {
	for rest := []rune(c.Text); len(rest) > maxCueRunes; c.Text = string(rest) {
		n := maxCueRunes * 3 / 4
		if space := slices.Index(rest[n:maxCueRunes], ' '); space >= 0 {
			n += space
		}
		first := c
		first.Text = strings.TrimSpace(string(rest[:n]))
		first.To = c.From + (c.To-c.From)*time.Duration(n)/time.Duration(len(rest))
		cues, rest = append(cues, first), []rune(strings.TrimSpace(string(rest[n:])))
		c.From = first.To
		c.NewSpeaker = false
	}
	return append(cues, c)
}

// Captions returns the [Cues] as WebVTT. A speaker's cues are voice spans, and the first of a turn shows the name in a span of the class "name".
func Captions(events []Event, length time.Duration) []byte {
	b := []byte("WEBVTT\n")
	for _, c := range Cues(events, length) {
		b = fmt.Appendf(b, "\n%s --> %s\n", timestamp(c.From), timestamp(c.To))
		name := markup.Replace(c.Name)
		if name != "" {
			b = fmt.Appendf(b, "<v %s>", name)
		}
		if c.NewSpeaker {
			b = fmt.Appendf(b, "<c.name>%s: </c>", name)
		}
		b = append(append(b, markup.Replace(c.Text)...), '\n')
	}
	return b
}
