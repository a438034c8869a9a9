package timeline

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/record/webm"
)

const second = time.Second

func TestFormat(t *testing.T) {
	const text = `{"at":12.34,"kind":"joined","participant":"a","name":"\u003cb\u003e\"\n"}
{"at":3600.001,"kind":"shown","participant":"a","screen":true}
`
	events := []Event{{12340 * time.Millisecond, Joined, "a", "<b>\"\n", false, Speech{}}, {time.Hour + time.Millisecond, Shown, "a", "", true, Speech{}}}
	if got := Append(Append(nil, events[0]), events[1]); string(got) != text {
		t.Errorf("got %s", got)
	}
	for cut := range len(text) + 1 {
		got, err := Parse(strings.NewReader(text[:cut] + strings.Repeat("\x00", 3*maxLine)))
		if want := events[:strings.Count(text[:cut], "\n")]; err != nil || len(got) != len(want) || len(got) > 0 && !cmp.Equal(got, want) {
			t.Fatalf("cut at %d: %v, %v", cut, got, err)
		}
	}
	if _, err := Parse(iotest.ErrReader(iotest.ErrTimeout)); !errors.Is(err, iotest.ErrTimeout) {
		t.Errorf("a failing reader: %v", err)
	}
}

func TestChapters(t *testing.T) {
	got := Chapters([]Event{
		{Kind: Joined, Participant: "a", Name: "Ada"},
		{Kind: Joined, Participant: "b", Name: "<i>&\n\n00:00.000 --> 00:09.000\r\nx"},
		{Kind: Joined, Participant: "c", Name: " \n"},
		{At: 1 * second, Kind: Spoke, Participant: "a"},
		{At: 2 * second, Kind: Spoke, Participant: "a"},
		{At: 3 * second, Kind: Renamed, Participant: "a", Name: "Ada L."},
		{At: 4 * second, Kind: Spoke, Participant: "c"},
		{At: 4 * second, Kind: Spoke, Participant: "b"},
		{At: 5 * second, Kind: Left, Participant: "b"},
		{At: 6 * second, Kind: Spoke, Participant: "c"},
		{At: 2 * time.Hour, Kind: Spoke, Participant: "a"},
	}, time.Hour+61500*time.Millisecond)
	const want = `WEBVTT

00:00:01.000 --> 00:00:04.000
Ada L.

00:00:04.000 --> 00:00:05.000
&lt;i&gt;&amp; 00:00.000 --&gt; 00:09.000 x

00:00:06.000 --> 01:01:01.500
c
`
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Error(diff)
	}
}

func TestJoin(t *testing.T) {
	const late = 30 * time.Millisecond
	parts := [][]Event{{
		{0, Joined, "a", "Ada", false, Speech{}},
		{0, Joined, "b", "Bo", false, Speech{}},
		{2 * second, Spoke, "a", "", false, Speech{}},
		{2 * second, Shown, "a", "", false, Speech{}},
		{11 * second, Spoke, "b", "", false, Speech{}},
	}, { // overlaps the first from its fifth second on
		{late, Joined, "a", "Ada", false, Speech{}},
		{late, Joined, "b", "Bo", false, Speech{}},
		{late, Spoke, "a", "", false, Speech{}},
		{second, Shown, "a", "", false, Speech{}},
		{6 * second, Spoke, "b", "", false, Speech{}},
	}, { // follows a gap
		{late, Joined, "a", "Ada L.", false, Speech{}},
		{late, Joined, "c", "Cy", false, Speech{}},
		{second, Shown, "c", "", true, Speech{}},
	}, nil}
	got := Join(parts, []webm.Span{
		{Part: 0, To: 10 * second},
		{Part: 1, From: 5 * second, To: 15 * second, At: 10 * second},
		{Part: 2, To: 5 * second, At: 20 * second},
		{Part: 3, To: 5 * second, At: 25 * second},
	})
	want := append(parts[0][:5:5], []Event{
		{20 * second, Left, "b", "", false, Speech{}},
		{20 * second, Renamed, "a", "Ada L.", false, Speech{}},
		{20 * second, Joined, "c", "Cy", false, Speech{}},
		{20 * second, Shown, "", "", false, Speech{}},
		{21 * second, Shown, "c", "", true, Speech{}},
	}...)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func FuzzName(f *testing.F) {
	for _, name := range []string{"Ada", "a\n\nNOTE", "-->", "\xff\x00", "\u2028<v x>", strings.Repeat("€", 9999)} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		events, err := Parse(bytes.NewReader(Append(nil, Event{Kind: Spoke, Participant: "a", Name: name})))
		if err != nil || len(events) != 1 || events[0].Name != clip(name) {
			t.Fatalf("%v, %v", events, err)
		}
		lines := strings.Split(string(Chapters(events, second)), "\n")
		if len(lines) != 5 || lines[3] == "" || strings.ContainsAny(lines[3], "<>\r\x00") {
			t.Errorf("%q", lines)
		}
	})
}
