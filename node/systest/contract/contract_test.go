package contract

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// start runs a node on loopback and returns its public URL. It tells of addresses of both families, which nobody contacts.
func start(t *testing.T) string {
	t.Helper()
	addr := freeport.Get(t)
	_, stop := testcluster.StartOnSockets(t, node.Start, 10*time.Second,
		"--http", addr, "--mesh", "127.0.0.1:0", "--turn", "127.0.0.1:0", "--media", "127.0.0.1:0",
		"--advertise", "192.0.2.1", "--advertise", "2001:db8::1", "--admin", "off", "--data", t.TempDir())
	t.Cleanup(stop)
	return "http://" + addr
}

// TestContract plays everything that an unmodified lib-jitsi-meet was seen to send.
func TestContract(t *testing.T) {
	for _, name := range []string{"contract", "modules"} {
		t.Run(name, func(t *testing.T) {
			script := testfile.Read(t, "testdata/"+name+".txt")
			play(t, start(t), string(script))
		})
	}
}
