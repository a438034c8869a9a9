package tlscert

import (
	"net/url"
	"slices"
	"testing"
)

func TestRequiredNames(t *testing.T) {
	for nodeURL, want := range map[string][]string{
		"":                        {"a.example", "n.a.example"},
		"https://eu.example:8443": {"a.example", "eu.example"},
		"https://a.example:8443":  {"a.example"},
		"http://eu.example":       {"a.example"},
	} {
		cfg := Config{Name: "n", Domain: "a.example"}
		if nodeURL != "" {
			cfg.NodeURL, _ = url.Parse(nodeURL)
		}
		if got := New(cfg).requiredNames(); !slices.Equal(got, want) {
			t.Errorf("--node-url %q: %q, want %q", nodeURL, got, want)
		}
	}
}
