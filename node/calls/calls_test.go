package calls

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/calls/summary"
)

func TestParseID(t *testing.T) {
	for text, want := range map[string]string{
		"1a2b-3c4d-5e6f":             "1a2b3c4d5e6f",
		" 1A2B 3C4D\u00a05E6F.\n":    "1a2b3c4d5e6f",
		"\u202a1a2b\u20113c4d\u202c": "1a2b3c4d", // as copied from a page
		"lO2b":                       "102b",
		"Ii2b":                       "112b",
		"0123456789abcdef01234567":   "0123456789abcdef01234567",
		"0123456789abcdef012345678":  "",
		"1a2":                        "",
		"1a2g3c":                     "",
		"----":                       "",
	} {
		if got, err := ParseID(text); got != want || (err == nil) != (want != "") {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestFilter(t *testing.T) {
	keys := Record(summary.Summary{ID: "1a2b3c4d", Room: "room", Participant: "0badcafe", User: "Änne@example.org"}).Keys
	for filter, want := range map[Filter]bool{
		{}: true, {ID: "1a2b"}: true, {ID: "3c4d"}: false, {User: "äNNE "}: true, {User: "0BADCAFE"}: true, {User: "0bad"}: false, {ID: "1a2b", User: "bob"}: false,
	} {
		if match := filter.Matcher(); match(keys) != want || match(keys[:1]) {
			t.Errorf("%+v: want %v", filter, want)
		}
	}
	for _, series := range []bool{false, true} {
		var s summary.Summary
		if err := (Filter{Series: series}).Decode([]byte(`{"series":{"rtt_ms":[1]},"id":"a"}`), &s); err != nil || s.ID != "a" || (s.Series.RTT != nil) != series {
			t.Errorf("series %v: got %+v, %v", series, s, err)
		}
	}
}

func TestACallIsOrderedByItsStartAndExpiresByItsEnd(t *testing.T) {
	s := summary.Summary{ID: "id", Room: "room", Participant: "0badcafe", User: "Ann", Start: time.Unix(1, 0), End: time.Unix(2, 0)}
	r := Record(s)
	if diff := cmp.Diff([]any{s.Start, s.End, []string{"room", "id", "0badcafe", "ann"}}, []any{r.Time, r.Until, r.Keys}); diff != "" {
		t.Error(diff)
	}
	if !(Filter{User: "nn"}).Matcher()(append(r.Keys, "later")) {
		t.Error("a call with a key of a later release is not found")
	}
}

func TestShortID(t *testing.T) {
	for id, want := range map[string]string{"0123456789a": "0123456789a", "0123456789ab": "0123-4567-89ab", "0123456789abcdef": "0123-4567-89ab"} {
		if got := ShortID(id); got != want {
			t.Errorf("%q: got %q, want %q", id, got, want)
		}
	}
}
