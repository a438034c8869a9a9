package timeline

import (
	"cmp"
	"fmt"
	"strings"
	"time"
	"unicode"
)

// Chapters returns WebVTT for a video of the given length, with a cue for each turn of a speaker. Its text is the
// speaker's name at the end of the turn, or else the participant's ID.
func Chapters(events []Event, length time.Duration) []byte {
	var (
		b       = []byte("WEBVTT\n")
		names   = map[string]string{}
		speaker string
		since   time.Duration
	)
	endTurn := func(at time.Duration, next string) {
		at = max(since, min(at, length).Truncate(time.Millisecond))
		if speaker != "" && at > since {
			title := cmp.Or(cueText(names[speaker]), cueText(speaker), "?")
			b = fmt.Appendf(b, "\n%s --> %s\n%s\n", timestamp(since), timestamp(at), title)
		}
		speaker, since = next, at
	}
	for _, e := range events {
		switch {
		case e.Kind == Spoke && e.Participant != speaker:
			endTurn(e.At, e.Participant)
		case e.Kind == Left && e.Participant == speaker:
			endTurn(e.At, "")
		}
		carriesName := e.Name != "" && e.Kind != Said
		if e.Kind == Joined || e.Kind == Renamed || carriesName {
			names[e.Participant] = e.Name
		}
	}
	endTurn(length, "")
	return b
}

func timestamp(d time.Duration) string {
	ms := d.Milliseconds()
	return fmt.Sprintf("%02d:%02d:%02d.%03d", ms/3_600_000, ms/60_000%60, ms/1000%60, ms%1000)
}

// markup escapes the text of a cue. With ">" escaped, that cannot hold the arrow of a cue either.
var markup = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

func cueText(name string) string { return markup.Replace(oneLine(clip(name))) }

// oneLine also removes the characters by which a name could turn the text after it around.
func oneLine(s string) string {
	s = strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Bidi_Control, r) {
			return -1
		}
		return r
	}, s)
	return strings.Join(strings.FieldsFunc(s, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }), " ")
}
