package ticket_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestWhomLoginRefusesRestoresNothing(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(tokenSecret), 0o600); err != nil {
		t.Fatal(err)
	}
	// The second rule lets guests connect.
	login := fmt.Sprintf(`{"tokens": {"issuer": "app", "secret-file": %q}, "rooms": [{"name": "reef", "enter": "users"}, {"enter": "everybody"}]}`, secret)
	for name, want := range map[string]string{"user": "not-authorized", "guest": "moderator"} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 1, func(t *testing.T, c *cluster) {
				holder := c.user().join(0)
				holder.lock("coral")
				c.restart()
				c.want("moderator", c.user().join(0)) // an empty room would drop what was restored
				if name == "guest" {
					holder.jwt = ""
				}
				if holder.join(0).inside() != (name == "user") {
					t.Errorf("the ticket's holder is %s", holder.state)
				}
				c.want(want, c.user().join(0))
			}, "--login", login)
		})
	}
}
