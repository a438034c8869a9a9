package config

import (
	"fmt"
	"strings"
	"testing"
)

const (
	webhookKey    = "twenty-four bytes of key"
	webhookSecret = "whsec_dHdlbnR5LWZvdXIgYnl0ZXMgb2Yga2V5"
	webhookURL    = "https://example.org/hook"
)

func TestWebhookSecretIsReadAndNeverShown(t *testing.T) {
	for _, args := range [][]string{
		{"--webhook-secret", webhookSecret},
		{"--webhook-secret-file", write(t, "plain", webhookSecret+"\n", 0o600)},
		{"--webhook-secret-file", write(t, "windows", "\ufeff\""+webhookSecret+"\"\r\n\r\n", 0o600)},
		{"--config", write(t, "atoll.yaml", "webhook-secret: "+webhookSecret, 0o600)},
	} {
		c, err := load(append(args, "--webhook-url", webhookURL), home, false)
		if err != nil || string(c.Webhook.Key) != webhookKey || c.Webhook.URL.String() != webhookURL {
			t.Fatalf("%q: %+v, %v", args, c.Webhook, err)
		}
		var shown strings.Builder
		if err := c.Print(&shown); err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&shown, "%+v %s", c.Webhook, c.Warnings)
		if strings.Contains(shown.String(), webhookSecret[6:]) || strings.Contains(shown.String(), webhookKey) {
			t.Errorf("%q shows the secret:\n%s", args, &shown)
		}
		if v := c.Source().Values["webhook-secret-file"]; len(v.Files) != 1 {
			t.Errorf("the secret travels as %d files", len(v.Files))
		}
	}
}

func TestWebhookProblemsAndWarnings(t *testing.T) {
	file := write(t, "secret", webhookSecret, 0o600)
	for want, args := range map[string][]string{
		"needs a secret":          {"--webhook-url", webhookURL},
		"not an HTTP URL":         {"--webhook-url", "example.org/hidden", "--webhook-secret-file", file},
		"user name or password":   {"--webhook-url", "https://ann:hidden@example.org", "--webhook-secret-file", file},
		"is also set":             {"--webhook-url", webhookURL, "--webhook-secret-file", file, "--webhook-secret", webhookSecret},
		"not a webhook secret":    {"--webhook-url", webhookURL, "--webhook-secret", "whsec_hiddenAA"},
		"want whsec_":             {"--webhook-url", webhookURL, "--webhook-secret", webhookSecret[6:]},
		"--webhook-url is off":    {"--webhook-url", "off", "--webhook-secret-file", file},
		"travel unencrypted":      {"--webhook-url", "http://example.org", "--webhook-secret-file", file},
		"in the process list":     {"--webhook-url", webhookURL, "--webhook-secret", webhookSecret},
		"this machine can read /": {"--webhook-url", webhookURL, "--config", write(t, "open.yaml", "webhook-secret: "+webhookSecret, 0o644)},
	} {
		c, err := load(args, home, false)
		if got := fmt.Sprint(err, c.Warnings); !strings.Contains(got, want) || strings.Contains(got, "hidden") || strings.Contains(got, "\n") {
			t.Errorf("%q: got %s, want %s", args, got, want)
		}
	}
}
