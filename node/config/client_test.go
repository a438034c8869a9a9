package config

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const svg = `<?xml version="1.0"?><svg xmlns="http://www.w3.org/2000/svg"/>`

func client(t *testing.T, section string) (Config, error) {
	t.Helper()
	return load([]string{"--config", write(t, "a.yaml", section, 0o600)}, home, false)
}

func TestClientSection(t *testing.T) {
	logo := write(t, "Logo.PNG", svg, 0o600)
	c, err := client(t, `client:
  title: "Meetings of <b>Reef & Co</b>"
  logo: `+logo+`
  colours: {accent: '#0A7', background: "eef2F2"}
  imprint: https://example.org/imprint
  privacy: http://example.org/a?b=c&d=<e>
  startWithAudioMuted: true
  resolution: 360
  toolbarButtons: [camera, chat]
  videoQuality:
    codecPreferenceOrder: [AV1]
    scale: 1.50
`)
	if err != nil {
		t.Fatal(err)
	}
	got := c.Client
	if got.Title != "Meetings of <b>Reef & Co</b>" || got.Accent != "#00aa77" || got.Background != "#eef2f2" || got.Imprint != "https://example.org/imprint" ||
		got.Privacy != "http://example.org/a?b=c&d=%3Ce%3E" && got.Privacy != "http://example.org/a?b=c&d=<e>" || got.Logo.Type != "image/svg+xml" || string(got.Logo.Contents) != svg {
		t.Errorf("%+v", got)
	}
	want := map[string]any{
		"startWithAudioMuted": true, "resolution": "360", "toolbarButtons": []any{"camera", "chat"},
		"videoQuality": map[string]any{"codecPreferenceOrder": []any{"AV1"}, "scale": "1.50"},
	}
	if d := cmp.Diff(want, plainNumbers(got.Extra)); d != "" {
		t.Error(d)
	}

	// The output of check --print is a valid settings file, and the environment accepts the same JSON.
	var printed strings.Builder
	if err := c.Print(&printed); err != nil {
		t.Fatal(err)
	}
	again, err := client(t, printed.String())
	if err != nil || again.Client.text != got.text {
		t.Errorf("%v: %s", err, printed.String())
	}
	environ, err := load(nil, append([]string{"ATOLL_CLIENT=" + got.text}, home...), false)
	if err != nil || environ.Client.Title != got.Title || len(c.Source().Values.Replacing(again.Source().Values)) > 0 {
		t.Errorf("%v, %+v, changed %q", err, environ.Client, c.Source().Values.Replacing(again.Source().Values).Keys())
	}
}

// plainNumbers converts numbers to the text that they were written as.
func plainNumbers(value map[string]any) map[string]any {
	all := map[string]any{}
	for k, v := range value {
		switch v := v.(type) {
		case map[string]any:
			all[k] = plainNumbers(v)
		case interface{ Float64() (float64, error) }:
			all[k] = v.(interface{ String() string }).String()
		default:
			all[k] = v
		}
	}
	return all
}

func TestClientSectionVariants(t *testing.T) {
	for section, title := range map[string]string{
		"client:\n  title: 2026\n":           "2026",
		"client:\n  title: '  Reef  '\n":     "Reef",
		"client:\r\n  title: Réunion 会議\r\n": "Réunion 会議",
		"client:\n":                                  "",
		"client: {}\n":                               "",
		"client: '{\"title\": \"Reef\"}'\n":          "Reef",
		"client:\n  title: No\n":                     "No",
		"client:\n  title: >-\n    Two\n    lines\n": "Two lines",
	} {
		if c, err := client(t, section); err != nil || c.Client.Title != title {
			t.Errorf("%q: %v, %q", section, err, c.Client.Title)
		}
	}
}

func TestClientSectionErrors(t *testing.T) {
	text, large := write(t, "logo.svg", "no image", 0o600), write(t, "large.png", strings.Repeat("a", maxImageBytes+1), 0o600)
	for section, want := range map[string]string{
		"client: Reef": "a.yaml:1: client: not a section; want lines such as title: Our meetings",
		"client: [a]":  "a.yaml:1: client: a list",
		"client:\n  colours:\n    accent: #0a7\n":                   "colours: accent: the value is empty; want text, in quotes if it begins with #",
		"client:\n  colours: {accent: teal}\n":                      `colours: accent: "teal" is not a valid colour; want '#rrggbb'`,
		"client:\n  colours: {text: '#000'}\n":                      `unknown colour "text"; want accent or background`,
		"client:\n  colours: '#0a7'\n":                              "colours: not a section; want accent and background below it",
		"client:\n  imprint: javascript:alert(1)":                   "imprint: \"javascript:alert(1)\" is not a valid page URL",
		"client:\n  privacy: example.org/privacy":                   "privacy: \"example.org/privacy\" is not a valid page URL",
		"client:\n  title: \"a\\nb\"":                               "is not a valid title; want one line",
		"client:\n  title: " + strings.Repeat("a", maxTitleRunes+1): "is not a valid title; want one line of at most 100 characters",
		"client:\n  title: {a: b}":                                  "title: not text",
		"client:\n  titel: Reef":                                    "titel: unknown key; want title",
		"client:\n  Logo: a.svg":                                    "Logo: unknown key; want logo",
		"client:\n  websocket: wss://example.org/":                  "websocket: the node sets this key itself",
		"client:\n  logo: /nowhere/logo.svg":                        "logo: stat /nowhere/logo.svg",
		"client:\n  logo: " + text:                                  "logo: " + text + " is not an image format that browsers support; want an image in SVG",
		"client:\n  logo: " + large:                                 "at most 512 KB",
		"client:\n  a: &x {b: c}\n  d: *x\n":                        "a.yaml:2: not a plain value",
		"client:\n  a: " + strings.Repeat("x", maxSectionBytes):     "the section is too large; want at most 65536 bytes",
	} {
		if _, err := client(t, section); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%.80q: %v; want %s", section, err, want)
		}
	}
}

func TestDTXIsOffForMusicAndOnRequest(t *testing.T) {
	for _, c := range []struct {
		key         string
		value, want bool
	}{{"stereo", false, true}, {"stereo", true, false}, {"enableOpusDtx", true, true}, {"enableOpusDtx", false, false}} {
		client, errs := readClient(map[string]any{"audioQuality": map[string]any{c.key: c.value}}, "")
		if len(errs) > 0 || client.UsesDTX() != c.want {
			t.Errorf("%+v: %v", c, errs)
		}
	}
}
