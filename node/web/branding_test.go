package web

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/config"
)

// hostile is text that would end what it stands in.
const hostile = `</title></script><script>alert("1")</script>` + "\u2028'"

var branded = config.Client{
	Title: hostile, Logo: config.Image{Type: "image/svg+xml", Contents: []byte("<svg/>")}, Accent: "#00aa77", Imprint: "https://example.org/i?a=</script>",
	Extra: map[string]any{"subject": hostile, "resolution": json.Number("360"), "videoQuality": map[string]any{"codecPreferenceOrder": []any{"AV1"}, "more": true}},
}

// told returns the value of config.js as a browser has it.
func told(t *testing.T, h http.Handler, path string) map[string]any {
	t.Helper()
	script := ask(h, "GET", path, nil).Body.String()
	if strings.ContainsAny(script, "<>\u2028") {
		t.Errorf("markup in %s", script)
	}
	var all map[string]any
	if err := json.Unmarshal([]byte(strings.TrimSuffix(strings.TrimPrefix(script, "var config = "), ";\n")), &all); err != nil {
		t.Fatalf("%v: %s", err, script)
	}
	return all
}

func TestClientSectionAddsToConfigJS(t *testing.T) {
	h, plain := face(t, Config{Client: branded}), face(t, Config{})
	got, want := told(t, h, "/config.js"), told(t, plain, "/config.js")
	if _, ok := want["branding"]; ok {
		t.Error("branding of nobody")
	}
	logo := logoPath(branded.Logo)
	want["branding"] = map[string]any{"title": hostile, "logo": logo, "accent": "#00aa77", "imprint": branded.Imprint}
	want["subject"], want["resolution"] = hostile, 360.0
	want["videoQuality"] = map[string]any{"codecPreferenceOrder": []any{"AV1"}, "more": true}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	if again := told(t, h, "/config.js"); cmp.Diff(got, again) != "" {
		t.Error("what one client was told changes what the next is told")
	}
}

func TestTitleAndLogo(t *testing.T) {
	files := fstest.MapFS{"index.html": {Data: []byte("<!doctype html><title>Atoll</title>")}}
	page := newPage(files)
	h := public(Config{Domain: "meet.example.org", Log: quiet, Client: branded}, services, page)
	w := ask(h, "GET", "/demo", nil)
	if body := w.Body.String(); strings.Contains(body, "<script>") || !strings.Contains(body, "<title>&lt;/title&gt;&lt;/script&gt;&lt;script&gt;alert(&#34;1&#34;)") {
		t.Errorf("%s", body)
	}
	if plain := ask(public(Config{Domain: "meet.example.org", Log: quiet}, services, page), "GET", "/demo", nil); plain.Header().Get("ETag") == w.Header().Get("ETag") {
		t.Error("browsers keep the page of before")
	}
	for name, values := range w.Header() {
		if strings.Contains(strings.Join(values, " "), "alert") {
			t.Errorf("%s: %q", name, values)
		}
	}
	for _, path := range []string{"/", "/tenant/"} {
		w := ask(h, "GET", path+logoPath(branded.Logo), nil)
		if w.Code != 200 || w.Body.String() != "<svg/>" || w.Header().Get("Content-Type") != "image/svg+xml" || !strings.Contains(w.Header().Get("Content-Security-Policy"), "sandbox") {
			t.Errorf("%s: %d %v", path, w.Code, w.Header())
		}
	}
	if w := ask(h, "GET", "/assets/logo-0", nil); w.Code != http.StatusNotFound {
		t.Errorf("another logo: %d", w.Code)
	}
}

// TestTheBuiltPageHasTheTitleThatIsReplaced: another one would stay.
func TestTheBuiltPageHasTheTitleThatIsReplaced(t *testing.T) {
	if page := builtPage().branded(config.Client{Title: "Reef"}); !strings.Contains(string(page.index), "<title>Reef</title>") {
		t.Errorf("%s", page.index)
	}
}

// TestWhatANodeSaysIsNotTheOrganisations: config refuses each key of config.js but those that may well be another one's choice.
func TestWhatANodeSaysIsNotTheOrganisations(t *testing.T) {
	text, err := json.Marshal(configJS{Tenant: "a", Nearest: &Nearest{}, Branding: branding{Title: "a"}})
	if err != nil {
		t.Fatal(err)
	}
	var all map[string]any
	if err := json.Unmarshal(text, &all); err != nil {
		t.Fatal(err)
	}
	for key := range all {
		_, err := config.Load([]string{"--client", `{"` + key + `": {}}`}, []string{"HOME=/home/op"})
		if theirs := key == "videoQuality" || key == "useTurnUdp" || key == "xmppPing"; (err == nil) != theirs {
			t.Errorf("%s: %v; list it in config.said, or here if an organisation may choose it", key, err)
		}
	}
}
