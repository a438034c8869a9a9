package tickets

import (
	"fmt"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestWhomLoginRefusesRestoresNothing(t *testing.T) {
	secret := testfile.Temp(t, "secret", tokenSecret)
	// The second rule lets guests connect.
	login := fmt.Sprintf(`{"tokens": {"issuer": "app", "secret-file": %q}, "rooms": [{"name": "reef", "enter": "users"}, {"enter": "everybody"}]}`, secret)
	inCluster(t, 1, func(t *testing.T, c *cluster) {
		holder := c.user().join(0)
		holder.lock("coral")
		c.restart()
		early := c.user().join(0)
		if holder.copy().join(0).inside() {
			t.Error("a ticket stands in for a login")
		}
		c.want("moderator, moderator", early, c.user().join(0))
		c.want("moderator, not-authorized", holder.join(0), c.user().join(0)) // with a login, the same ticket restores the lock
	}, "--login", login)
}
