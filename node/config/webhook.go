package config

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"strings"

	"github.com/atoll-mesh/atoll/node/config/textfile"
)

// The form of a secret in Standard Webhooks 1.0.
const (
	webhookSecretPrefix = "whsec_"
	minWebhookKeyBytes  = 24
	maxWebhookKeyBytes  = 64
)

// Webhook says where events are sent.
type Webhook struct {
	URL *url.URL // nil: webhooks are off
	Key HMACKey

	secretFile, secretText string
}

// parseWebhookURL does not repeat the text in its error, because a URL may hold a token.
func parseWebhookURL(text string) (*url.URL, error) {
	if strings.EqualFold(text, "off") {
		return nil, nil
	}
	u, err := url.Parse(text)
	switch {
	case err != nil || !isHTTPURL(u):
		return nil, invalid("it is not an HTTP URL", "one such as https://example.org/hooks/atoll, or off")
	case u.User != nil:
		return nil, invalid("the URL has a user name or password", "a URL without them; the signature authenticates the node")
	}
	return u, nil
}

func (c *Config) checkWebhook(bad map[string]bool, report report) {
	w := &c.Webhook
	name, text := "webhook-secret", w.secretText
	w.secretText = ""
	switch inline, inFile := c.Given("webhook-secret"), c.Given("webhook-secret-file"); {
	case inline && inFile:
		report(name, "--webhook-secret-file is also set", "one of them")
		return
	case inFile:
		name = "webhook-secret-file"
		contents, ok := c.readable(name, w.secretFile, report)
		if !ok {
			return
		}
		c.warnIfWorldReadable(c.where(name), w.secretFile)
		text, _ = textfile.Text(contents) // what is not text is not a secret either
	case !inline:
		if w.URL != nil && !c.inherits {
			report("webhook-url", "webhooks are signed, which needs a secret", "--webhook-secret-file FILE as well")
		}
		return
	case c.where(name) == "--webhook-secret":
		c.Warnings = append(c.Warnings, "--webhook-secret: every user of this machine can see it in the process list; use --webhook-secret-file")
	}
	w.Key = parseWebhookSecret(text)
	if w.Key == nil {
		want := fmt.Sprintf("%s and %d to %d random bytes in base64, alone on one line", webhookSecretPrefix, minWebhookKeyBytes, maxWebhookKeyBytes)
		report(name, "it is not a webhook secret", want)
	}
	switch {
	case bad["webhook-url"], w.URL == nil && c.inherits:
	case w.URL == nil:
		c.Warnings = append(c.Warnings, c.where(name)+": not used, --webhook-url is off")
	case w.URL.Scheme == "http" && !(Addr{Host: w.URL.Hostname()}).isLoopback():
		c.Warnings = append(c.Warnings, c.where("webhook-url")+": room names travel unencrypted; use https")
	}
}

// parseWebhookSecret returns the key in a secret, or nil.
func parseWebhookSecret(text string) HMACKey {
	encoded, ok := strings.CutPrefix(textfile.Value(text), webhookSecretPrefix)
	key, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(encoded, "="))
	hasValidSize := len(key) >= minWebhookKeyBytes && len(key) <= maxWebhookKeyBytes
	if !ok || err != nil || !hasValidSize {
		return nil
	}
	return key
}

func isHTTPURL(u *url.URL) bool {
	return u.Hostname() != "" && (u.Scheme == "https" || u.Scheme == "http")
}
