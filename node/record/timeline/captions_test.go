package timeline

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/record/webm"
)

var epoch = time.UnixMilli(1798332060000)

// said returns a caption in a part that has begun some seconds after the epoch. Its text is its ID.
func said(begun, from, to time.Duration, name, text string) Event {
	return Event{
		At: (from - begun) * second, Kind: Said, Participant: name, Name: name,
		Speech: Speech{ID: text, Text: text, Start: epoch.Add(from * second), Length: (to - from) * second},
	}
}

func TestFormatOfACaption(t *testing.T) {
	const text = `{"at":14,"kind":"said","participant":"a","name":"a","id":"Hi","text":"Hi","language":"en","typed":true,"time":1798332074000,"seconds":2}` + "\n"
	const joinedByAnEarlierRelease = `{"at":14,"kind":"said","participant":"a","name":"a"}` + "\n"
	e := said(0, 14, 16, "a", "Hi")
	e.Speech.Language, e.Speech.Typed = "en", true
	if got := Append(nil, e); string(got) != text {
		t.Errorf("got %s", got)
	}
	if got, err := Parse(strings.NewReader(text + joinedByAnEarlierRelease)); err != nil || !cmp.Equal(got, []Event{e}) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestCaptions(t *testing.T) {
	typed := said(0, 20, 20, "Typist", "Typed.")
	typed.Speech.Typed = true
	got := Captions([]Event{
		said(0, 4, 6, "Ada", "<b>&amp;\n\n00:00.000 --> 00:09.000"),
		said(0, 1, 4, "Ada", "Late."),
		said(0, 5, 7, "\u202e<i>Bo", "At once."),
		said(0, 1, 2, "Ada", "Late."),
		typed,
		said(0, 29, 32, "Ada", "Cut."),
		said(0, 31, 32, "Ada", "After the end."),
	}, 30*second)
	const want = `WEBVTT

00:00:01.000 --> 00:00:04.000
<v Ada><c.name>Ada: </c>Late.

00:00:04.000 --> 00:00:06.000
<v Ada>&lt;b&gt;&amp;amp; 00:00.000 --&gt; 00:09.000

00:00:05.000 --> 00:00:07.300
<v &lt;i&gt;Bo><c.name>&lt;i&gt;Bo: </c>At once.

00:00:20.000 --> 00:00:22.000
Typed.

00:00:29.000 --> 00:00:30.000
<v Ada><c.name>Ada: </c>Cut.
`
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Error(diff)
	}
}

func TestLongCaptionIsDivided(t *testing.T) {
	text, at := strings.Repeat("word ", 99)+"end", second
	var pieces []string
	for _, c := range Cues([]Event{said(0, 1, 31, "Ada", text)}, time.Hour) {
		if c.From != at || c.To <= c.From || len(c.Text) > maxCueRunes || c.NewSpeaker != (pieces == nil) {
			t.Errorf("after %v comes %+v", at, c)
		}
		pieces, at = append(pieces, c.Text), c.To
	}
	if strings.Join(pieces, " ") != text || at != 31*second+lingerTime {
		t.Errorf("%q until %v", pieces, at)
	}
}

// The first node dies at 12 s. The second records from 5 s until a pause from 20 s to 60 s.
func TestJoinKeepsEachCaptionOnceAtItsTime(t *testing.T) {
	parts := [][]Event{
		{said(0, 2, 4, "a", "early"), said(0, 6, 7, "a", "both"), said(0, 8, 9, "a", "late")},
		{said(5, 6, 7, "a", "both"), said(5, 8, 11, "a", "late"), said(5, 15, 17, "a", "second"), said(5, 21, 22, "a", "without video")},
		{said(60, 61, 63, "a", "resumed")},
	}
	spans := []webm.Span{
		{Part: 0, To: 10 * second, Start: epoch},
		{Part: 1, From: 5 * second, To: 15 * second, At: 10 * second, Start: epoch.Add(10 * second)},
		{Part: 2, To: 5 * second, At: 20 * second, Start: epoch.Add(60 * second)},
	}
	want := []Event{said(0, 2, 4, "a", "early"), said(0, 6, 7, "a", "both"), said(0, 8, 11, "a", "late"), said(0, 15, 17, "a", "second"), said(40, 61, 63, "a", "resumed")}
	joined := Join(parts, spans)
	if diff := cmp.Diff(want, joined); diff != "" {
		t.Error(diff)
	}
	again := Join([][]Event{joined, parts[0]}, []webm.Span{
		{To: 20 * second, Start: epoch}, {From: 20 * second, To: 25 * second, At: 20 * second, Start: epoch.Add(60 * second)},
	})
	if diff := cmp.Diff(want, again); diff != "" {
		t.Error("joined again:", diff)
	}
}

func FuzzCaption(f *testing.F) {
	for _, text := range []string{"a\n\nNOTE", "-->", "\xff\x00x", "</c></v><00:00.100>", strings.Repeat("<", 9999), strings.Repeat("€ ", 999)} {
		f.Add(text, text)
	}
	f.Fuzz(func(t *testing.T, name, text string) {
		events, err := Parse(bytes.NewReader(Append(nil, said(0, 1, 9, name, "x"+text))))
		if err != nil || len(events) != 1 {
			t.Fatalf("%v, %v", events, err)
		}
		cues, vtt := Cues(events, time.Hour), string(Captions(events, time.Hour))
		tags := strings.Count(vtt, "<v ") + strings.Count(vtt, "<c.name>") + strings.Count(vtt, ": </c>")
		if strings.Count(vtt, "\n") != 1+3*len(cues) || strings.Count(vtt, "<") != tags || tags > len(cues)+2 || strings.ContainsAny(vtt, "\r\x00") {
			t.Errorf("%q", vtt)
		}
	})
}
