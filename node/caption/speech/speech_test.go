package speech

import (
	"io"
	"log/slog"
	"mime"
	"mime/multipart"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestForm(t *testing.T) {
	body, contentType := encodeForm([]int16{1, -2}, "tiny", "nb-NO")
	_, parameters, _ := mime.ParseMediaType(contentType)
	form, got := multipart.NewReader(body, parameters["boundary"]), map[string]string{}
	for part, err := form.NextPart(); err == nil; part, err = form.NextPart() {
		contents, _ := io.ReadAll(part)
		got[part.FormName()+part.FileName()] = string(contents)
	}
	want := map[string]string{
		"model": "tiny", "language": "no", "response_format": "json",
		"filespeech.wav": "RIFF\x28\x00\x00\x00WAVEfmt \x10\x00\x00\x00\x01\x00\x01\x00\x80\x3e\x00\x00\x00\x7d\x00\x00\x02\x00\x10\x00data\x04\x00\x00\x00\x01\x00\xfe\xff",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestInventionsAreDropped(t *testing.T) {
	for text, want := range map[string]string{
		" Good\n morning.\n":             "Good morning.",
		" [BLANK_AUDIO]\n":               "",
		"Yes [ Silence ] no":             "Yes no",
		" (music) *laughs*\n":            "",
		"Two (or three) of them":         "Two (or three) of them",
		"♪ ♪":                            "",
		"42":                             "42",
		" ...":                           "",
		"<b>はい</b>\x1b\u202e":            "<b>はい</b>",
		strings.Repeat("é", 80):          strings.Repeat("é", 80),
		strings.Repeat("Thank you. ", 8): "",
	} {
		if got := spoken(text, tone()); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}

func TestOnlyAnIdleServerGetsInterimRequests(t *testing.T) {
	s, now := New(Config{Log: slog.New(slog.DiscardHandler)}), time.Now()
	defer s.Close()
	s.Set(Server{URL: "http://127.0.0.1/", Requests: 2, Interim: true})
	c := s.Client()
	if !c.ReserveInterim(now) || c.ReserveInterim(now) || !c.Reserve(now, "a") || c.Reserve(now, "b") {
		t.Fatal("the limits do not hold")
	}
	if c.Release(); c.Reserve(now, "a") || !c.Reserve(now, "b") {
		t.Fatal("the callers are not served in turn")
	}
	c.Release()
	if c.Release(); c.ReserveInterim(now.Add(waiterTimeout / 2)) {
		t.Error("an interim request passes a final one that waits")
	}
	now = now.Add(waiterTimeout)
	if c.note(io.EOF, false); c.IsFailing() {
		t.Error("one failure is enough")
	}
	if c.note(io.EOF, false); !c.IsFailing() || c.ReserveInterim(now) {
		t.Error("a failing server counts as idle")
	}
	if c.note(nil, false); !c.ReserveInterim(now) {
		t.Error("a server that has recovered does not count as idle")
	}
	if s.Set(Server{URL: "http://127.0.0.1/", Requests: 2}); s.Client().ReserveInterim(now) {
		t.Error("interim requests cannot be turned off")
	}
}
