package resume

import (
	"net/http"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/xmpptest"
)

// client opens a stream and enables stream management.
func (n *node) client() *xmpptest.Client { return n.dial("").Bind() }

func (n *node) dial(query string) *xmpptest.Client {
	t, network := n.c.t, simnet.New(1)
	t.Helper()
	host := network.Host("127.0.1.1")
	listener, err := host.Listen("tcp", "127.0.1.1:80")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = (&http.Server{Handler: n.streams}).Serve(listener) }()
	t.Cleanup(network.Close)
	return xmpptest.Dial(t, "ws://127.0.1.1/xmpp-websocket"+query, xmpptest.Options{Dial: host.DialContext}).Authenticate()
}
