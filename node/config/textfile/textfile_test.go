package textfile

import (
	"strings"
	"testing"
)

func TestTextDecodesWhatEditorsSave(t *testing.T) {
	for contents, want := range map[string]string{
		"":                             "",
		"\ufeffa\r\nb\rc\n":            "a\nb\nc\n",
		"\xff\xfe\xe4\x00\r\x00\n\x00": "ä\n",
		"\xfe\xff\xd8\x3d\xde\x00":     "\U0001f600",
	} {
		if got, err := Text([]byte(contents)); got != want || err != nil {
			t.Errorf("%q: got %q, %v; want %q", contents, got, err, want)
		}
	}
}

func TestTextNamesOtherFormats(t *testing.T) {
	for contents, want := range map[string]string{
		"\xff\xfe\x00\x00": "UTF-32",
		"\x00\x00\xfe\xff": "UTF-32",
		`{\rtf1`:           "RTF",
		"\x00a":            "without a byte-order mark",
		"\xff\xfea":        "broken UTF-16",
		"\xfe\xff\xd8\x3d": "broken UTF-16",
		"\xfe\xff\x00\x00": "broken UTF-16",
	} {
		if _, err := Text([]byte(contents)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", contents, err, want)
		}
	}
}

func TestValueLosesSpacesAndOnePairOfQuotes(t *testing.T) {
	for text, want := range map[string]string{
		"\u00a0\u200b\u2060a b\ufeff\u00ad\n": "a b",
		` " a " `:                             "a", `"'a'"`: "'a'", "„a“": "a", "«a»": "a", `""`: "", `"`: `"`, `"a'`: `"a'`,
	} {
		if got := Value(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
