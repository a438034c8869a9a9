// Package timeline says who was in a recording, who spoke, what they said and who was shown. It is an engine.
//
// A timeline is a kept format. Each line is a JSON object, and all lines but captions are in the order of their times:
//
//	{"at":12.34,"kind":"joined","participant":"478dfae7","name":"Ada"}
//
// "at" is the position in the video in seconds. The kinds are
//
//	joined   the participant is in the room from here on, under "name"
//	left     the participant has left
//	renamed  the participant is called "name" from here on
//	spoke    the participant is the dominant speaker from here on; without a participant, nobody is
//	shown    the video shows the participant's camera or, with "screen":true, screen; without a participant, nobody
//
// A caption is written when its text is known, which is seconds after the speech:
//
//	{"at":14.2,"kind":"said","participant":"478dfae7","name":"Ada","id":"…","text":"Good morning.","language":"en","time":1798332074200,"seconds":1.1}
//
// "at" is where the speech begins, "time" is that moment in Unix milliseconds, and "seconds" is its length. With "typed":true, these are the times of
// the typing, and the participant is the typist, if there is one. Of two lines with one "id", the longer counts.
//
// Two more kinds are notes for package coverage, which a joined timeline leaves out:
//
//	receiving  the participant's audio reaches the recorder; without a participant, a camera's or, with "screen":true, a screen's video
//	idle       it no longer does
//
// Readers skip kinds and fields that they do not know. Names are what users typed, cut to 256 bytes, and a caption is cut to 4 KB.
package timeline

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"time"
)

const (
	maxText    = 256
	maxCaption = 4 << 10
	maxLine    = 32 << 10 // JSON takes up to six bytes for one
	maxSeconds = 1e9
)

// Kind is what happened.
type Kind string

// The kinds of events.
const (
	Joined  Kind = "joined"
	Left    Kind = "left"
	Renamed Kind = "renamed"
	Spoke   Kind = "spoke"
	Shown   Kind = "shown"
	Said    Kind = "said"

	Receiving Kind = "receiving"
	Idle      Kind = "idle"
)

// Event is one line of a timeline.
type Event struct {
	At          time.Duration
	Kind        Kind
	Participant string
	Name        string
	Screen      bool
	Speech      Speech
}

type line struct {
	At          float64 `json:"at"`
	Kind        Kind    `json:"kind"`
	Participant string  `json:"participant,omitempty"`
	Name        string  `json:"name,omitempty"`
	Screen      bool    `json:"screen,omitempty"`

	ID       string  `json:"id,omitempty"`
	Text     string  `json:"text,omitempty"`
	Language string  `json:"language,omitempty"`
	Typed    bool    `json:"typed,omitempty"`
	Time     int64   `json:"time,omitempty"`
	Seconds  float64 `json:"seconds,omitempty"`
}

// Append appends the line for e to b.
func Append(b []byte, e Event) []byte {
	l := line{At: seconds(e.At), Kind: e.Kind, Participant: clip(e.Participant), Name: clip(e.Name), Screen: e.Screen}
	if s := e.Speech; e.Kind == Said {
		l.ID = clip(s.ID)
		l.Text = cut(s.Text, maxCaption)
		l.Language = clip(s.Language)
		l.Typed = s.Typed
		l.Time = s.Start.UnixMilli()
		l.Seconds = seconds(s.Length)
	}
	text, _ := json.Marshal(l) // cannot fail
	return append(append(b, text...), '\n')
}

func clip(s string) string          { return cut(s, maxText) }
func cut(s string, size int) string { return strings.ToValidUTF8(s[:min(len(s), size)], "") }

func seconds(d time.Duration) float64 { return float64(d.Milliseconds()) / 1000 }
func duration(seconds float64) time.Duration {
	return time.Duration(math.Round(seconds*1000)) * time.Millisecond
}

// event reports false for a line that means nothing, such as a caption whose text an earlier release has dropped in a join.
func (l line) event() (Event, bool) {
	e := Event{At: duration(l.At), Kind: l.Kind, Participant: l.Participant, Name: l.Name, Screen: l.Screen}
	if l.Kind == Said {
		e.Speech = Speech{ID: l.ID, Text: l.Text, Language: l.Language, Typed: l.Typed, Start: time.UnixMilli(l.Time), Length: duration(l.Seconds)}
	}
	inRange := min(l.At, l.Seconds) >= 0 && max(l.At, l.Seconds) < maxSeconds
	lacksText := l.Kind == Said && l.Text == ""
	return e, l.Kind != "" && inRange && !lacksText
}

// Parse reads a timeline. It skips damaged lines, such as a crash leaves at the end, and fails only if r does.
func Parse(r io.Reader) ([]Event, error) {
	var events []Event
	for lines := bufio.NewReaderSize(r, maxLine); ; {
		text, err := lines.ReadSlice('\n')
		var l line
		if json.Unmarshal(text, &l) == nil {
			if e, ok := l.event(); ok {
				events = append(events, e)
			}
		}
		switch {
		case errors.Is(err, io.EOF):
			return events, nil
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return nil, fmt.Errorf("read timeline: %w", err)
		}
	}
}
