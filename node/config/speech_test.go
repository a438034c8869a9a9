package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

const speechURL = "https://speech.example/v1/audio/transcriptions"

func TestSpeechServerOfARegion(t *testing.T) {
	file := write(t, "atoll.yaml", "speech-url:\n- "+speechURL+"?a=b\n- CH = https://ch.example/t\n- lab=http://10.0.0.1/t\nspeech-key: sk-hidden", 0o600)
	c, err := load([]string{"--config", file}, home, false)
	if err != nil || len(c.Warnings) > 0 || string(c.Speech.Key) != "sk-hidden" {
		t.Fatal(err, c.Warnings)
	}
	resolved, _, err := Resolve(c.Source().Values, portable.Overrides{}, func(string) string { return write(t, "key", "sk-hidden\n", 0o600) })
	if err != nil || string(resolved.Speech.Key) != "sk-hidden" {
		t.Fatal(err)
	}
	for region, want := range map[string]string{"ch": "https://ch.example/t true", "us": speechURL + "?a=b false", "": speechURL + "?a=b false"} {
		if s, _ := resolved.Speech.ServerOf(region); fmt.Sprint(s.URL, s.IsInRegion()) != want {
			t.Errorf("%q has %v, want %s", region, s, want)
		}
	}
	var shown strings.Builder
	if err := c.Print(&shown); err != nil {
		t.Fatal(err)
	}
	if fmt.Fprintf(&shown, "%+v %v", c.Speech, Document(c.Source().Values, func(ref string) string { return ref })); strings.Contains(shown.String(), "sk-hidden") {
		t.Errorf("the key is shown:\n%s", &shown)
	}
	if s, _ := parseSpeechServer("http://localhost:8178/t"); !s.IsInRegion() {
		t.Error("a server on the node's machine may be in another region")
	}
	if c, err := load([]string{"--config", file, "--speech-url", "off"}, home, false); err != nil || len(c.Speech.Servers) > 0 {
		t.Errorf("off leaves %v: %v", c.Speech.Servers, err)
	}
}

func TestSpeechProblemsAndWarnings(t *testing.T) {
	for want, args := range map[string][]string{
		"not an HTTP URL":       {"--speech-url", "speech.example/hidden"},
		"has no path":           {"--speech-url", "http://127.0.0.1:8178/"},
		"user name or password": {"--speech-url", "https://ann:hidden@speech.example/t"},
		"two servers":           {"--speech-url", "eu=" + speechURL, "--speech-url", "EU=" + speechURL},
		"travels unencrypted":   {"--speech-url", "http://speech.example/t"},
		"1 to 256":              {"--speech-requests", "0"},
		"not an API key":        {"--speech-key-file", write(t, "key", "hidden\nhidden", 0o600)},
		"is also set":           {"--speech-key-file", write(t, "key", "hidden", 0o600), "--speech-key", "hidden"},
		"process list":          {"--speech-key", "hidden"},
	} {
		c, err := load(args, home, false)
		if got := fmt.Sprint(err, c.Warnings); !strings.Contains(got, want) || strings.Contains(got, "hidden") {
			t.Errorf("%q: %s, want %q", args, got, want)
		}
	}
}
