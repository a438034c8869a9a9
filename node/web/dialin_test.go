package web

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/atoll-mesh/atoll/node/config"
)

func dialInHandler(t *testing.T, asked *string) http.Handler {
	t.Helper()
	return testHandler(t, Config{Domain: "meet.example.org", DialIn: DialIn{
		Numbers: []config.Number{{Country: "DE", Text: "+49 30 1234567"}},
		PIN:     func(name string) string { *asked = name; return "9876543210" },
	}})
}

func TestDialInForJitsiMeet(t *testing.T) {
	var asked string
	h := dialInHandler(t, &asked)
	script := request(h, "GET", "/team/config.js", nil).Body.String()
	for _, path := range []string{dialInNumbersPath, dialInPINPath} {
		if !strings.Contains(script, "/team"+path) {
			t.Errorf("config.js lacks %s: %s", path, script)
		}
	}
	if got := request(h, "GET", "/team"+dialInNumbersPath+"?conference=a@b", nil).Body.String(); got != `[{"countryCode":"DE","formattedNumber":"+49 30 1234567"}]`+"\n" {
		t.Errorf("the numbers are %s", got)
	}
	for query, want := range map[string]string{
		"Maths@conference.meet.example.org&url=https://meet.example.org/Maths": "maths",
		"maths@muc.team.meet.example.org":                                      "[team]maths",
		"b%c3%bcro%201%40a%2fb@conference.meet.example.org":                    "b%c3%bcro%201%40a%2fb", // from Jitsi Meet
		"b%25c3%25bcro%25201%40conference.meet.example.org":                    "b%c3%bcro%201",         // from our page
	} {
		w := request(h, "GET", dialInPINPath+"?conference="+query, nil)
		if asked != want || !strings.HasSuffix(w.Body.String(), `meet.example.org","id":9876543210}`+"\n") {
			t.Errorf("%s: the PIN of %q is %s, want that of %q", query, asked, w.Body, want)
		}
	}
}

func TestDialInRefuses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := dialInHandler(t, new(string))
		for _, query := range []string{
			"id=9876543210", "conference=maths", "conference=@conference.meet.example.org", "conference=maths@conference.other.example",
			"conference=3f9a1c2e.maths@breakout.meet.example.org", "conference=" + strings.Repeat("a", 2000) + "@conference.meet.example.org",
		} {
			if w := request(h, "GET", dialInPINPath+"?"+query, nil); w.Code != http.StatusBadRequest {
				t.Errorf("%.60s gets %d", query, w.Code)
			}
		}
		answers := 0
		for range 2 * pinBurst {
			if requestFrom(h, "198.51.100.8:1", "GET", dialInPINPath+"?conference=a@conference.meet.example.org", nil).Code == http.StatusOK {
				answers++
			}
		}
		if answers != pinBurst {
			t.Errorf("one address learns %d PINs at once, want %d", answers, pinBurst)
		}
	})
}

func TestNoDialInWithoutNumbers(t *testing.T) {
	h := testHandler(t, Config{})
	if w := request(h, "GET", dialInNumbersPath, nil); w.Code != http.StatusNotFound || strings.Contains(request(h, "GET", "/config.js", nil).Body.String(), "dialIn") {
		t.Errorf("dial-in is offered; its numbers get %d", w.Code)
	}
}

func TestRoomWithoutCallersHasNoPIN(t *testing.T) {
	h := testHandler(t, Config{DialIn: DialIn{Numbers: make([]config.Number, 1), PIN: func(string) string { return "" }}})
	w := request(h, "GET", dialInPINPath+"?conference=board@conference.meet.example.org", nil)
	if w.Code != http.StatusForbidden {
		t.Errorf("got %d %s", w.Code, w.Body)
	}
}
