package turn

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/atoll-mesh/atoll/turn/credential"
)

func TestRelayedCallOutlastsItsKey(t *testing.T) {
	old, next := credential.NewKey([]byte("old")), credential.NewKey([]byte("next"))
	for transport := range transports {
		var keys atomic.Pointer[[]credential.Key]
		keys.Store(&[]credential.Key{next, old})
		withServer(t, func(c *Config) { c.Keys = func() []credential.Key { return *keys.Load() } }, func(w *fixture) {
			host, issued := w.newHost(), time.Now()
			allocates := func(key credential.Key, user string) bool {
				username, password := key.Issue(issued, user)
				r := w.newRawClient(host, transport, username, password)
				defer r.conn.Close()
				return errorCode(r.roundTrip(r.request(stun.MethodAllocate, true))) == 0
			}
			username, password := old.Issue(issued, "ann")
			conn := w.dial(host, transport)
			client := w.clientAs(conn, transport, username, password)
			relay := w.allocate(client)
			keys.Store(&[]credential.Key{next})
			for minute := range 25 {
				if !w.echoes(relay, w.media.LocalAddr(), "media") {
					t.Errorf("%s: no media in minute %d", transport, minute)
				}
				time.Sleep(time.Minute)
			}
			if restart, removed, fresh := allocates(old, "ann"), allocates(old, "ben"), allocates(next, "ben"); !restart || removed || !fresh {
				t.Errorf("%s: allocates in the call: %t; with the removed key: %t; with the new one: %t", transport, restart, removed, fresh)
			}
			closeClient(client, conn, relay)
			time.Sleep(11 * time.Minute)
			if allocates(old, "ann") {
				t.Errorf("%s: the credential outlasts its allocations", transport)
			}
		})
	}
}
