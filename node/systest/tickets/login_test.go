package tickets

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

var tokenSecret = strings.Repeat("s", 32)

// withLogin runs a test on a node where users open and moderate rooms, and everybody may enter.
func withLogin(t *testing.T, test func(t *testing.T, c *cluster)) {
	dir := t.TempDir()
	secret, settings := filepath.Join(dir, "secret"), filepath.Join(dir, "atoll.yaml")
	for file, text := range map[string]string{
		secret:   tokenSecret,
		settings: "login:\n  tokens: {issuer: app, secret-file: " + secret + "}\n  rooms:\n    - enter: everybody\n",
	} {
		testfile.Write(t, file, text)
	}
	inCluster(t, 1, test, "--config", settings)
}

func (c *cluster) user() *client { return c.withToken(`"room":"*","context":{"user":{"id":"ann"}}`) }

func (c *cluster) withToken(claims string) *client {
	encode := base64.RawURLEncoding.EncodeToString
	text := encode([]byte(`{"alg":"HS256","typ":"JWT"}`)) + "." + encode([]byte(`{"iss":"app",`+claims+`}`))
	mac := hmac.New(sha256.New, []byte(tokenSecret))
	mac.Write([]byte(text))
	cl := c.client("")
	cl.jwt = text + "." + encode(mac.Sum(nil))
	return cl
}

func TestRestartWithLogin(t *testing.T) {
	withLogin(t, func(t *testing.T, c *cluster) {
		host, guest := c.user().join(0), c.client("").join(0)
		host.lock("coral")
		c.restart()
		c.want("not-allowed, participant, not-authorized, moderator", c.client("coral").join(0), guest.join(0), c.user().join(0), host.join(0))
		if guest.wasOwner {
			t.Error("the guest moderated until the host was back")
		}

		c.restart()
		host.jwt = "" // a ticket does not stand in for a log-in
		c.want("participant, participant", host.join(0), guest.join(0))
		c.wait(time.Minute, host, guest)
		c.want("participant, participant", host, guest)
	})
}

func TestGuestDoesNotReopenAnEndedMeeting(t *testing.T) {
	withLogin(t, func(_ *testing.T, c *cluster) {
		host, guest := c.user().join(0), c.client("").join(0)
		host.lock("coral")
		host.leave()
		guest.leave()
		c.want("not-allowed, moderator, participant", guest.join(0), c.user().join(0), c.client("").join(0))
	})
}
