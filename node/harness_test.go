package node

import (
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/calls/callsfeature"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/gateway/phone"
	"github.com/atoll-mesh/atoll/node/record/recordfeature"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

// testTimeout bounds every wait, generously enough for a loaded machine. A passing test does not wait for it.
const testTimeout = 2 * time.Minute

// startNode runs a node on loopback, with further flags, and returns it with the URL of its XMPP WebSocket.
func startNode(t *testing.T, flags ...string) (*Node, string) {
	t.Helper()
	addr := freeport.Get(t)
	return startUnnamedNode(t, append([]string{"--http", addr, "--node-url", "http://" + addr, "--turn", "off"}, flags...)...), "ws://" + addr + "/xmpp-websocket"
}

// startUnnamedNode runs a node on loopback without --node-url.
func startUnnamedNode(t *testing.T, flags ...string) *Node {
	t.Helper()
	flags = append([]string{"--mesh", "127.0.0.1:0", "--media", "127.0.0.1:0", "--admin", "off", "--data", t.TempDir()}, flags...)
	n, stop := testcluster.StartOnSockets(t, func(cfg config.Config, log *slog.Logger) (*Node, error) {
		return start(member.Sockets{}, cfg, log, nearWraparound())
	}, testTimeout, flags...)
	t.Cleanup(stop)
	return n
}

// nearWraparound returns distinct numbers whose lower half, the initial sequence number, is about to wrap.
func nearWraparound() func() uint32 {
	var n atomic.Uint32
	return func() uint32 { return n.Add(1)<<16 | 0xffc0 }
}

func eventually(ctx context.Context, t *testing.T, what string, ok func() bool) {
	t.Helper()
	ticker := time.NewTicker(10 * time.Millisecond)
	defer ticker.Stop()
	for !ok() {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			t.Fatalf("%s: %v", what, ctx.Err())
		}
	}
}

// startTwo runs a cluster of two nodes and waits for their link.
func startTwo(ctx context.Context, t *testing.T) (first, second *Node) {
	t.Helper()
	secret := identity.NewSecret().Reveal()
	first, _ = startNode(t, "--secret", secret)
	second, _ = startNode(t, "--secret", secret, "--join", first.mesh.Addr().String())
	awaitLinked(ctx, t, first, second)
	return first, second
}

func awaitLinked(ctx context.Context, t *testing.T, nodes ...*Node) {
	t.Helper()
	eventually(ctx, t, "the nodes to be linked", func() bool {
		return !slices.ContainsFunc(nodes, func(n *Node) bool { return len(n.cluster.HandoverTargets()) != len(nodes)-1 })
	})
}

func (n *Node) url() string { return "ws://" + n.cfg.HTTP.String() + "/xmpp-websocket" }

func (n *Node) recordings() *recordfeature.Service {
	return feature.Lookup[*recordfeature.Service](n.env)
}

func (n *Node) telephone() *phone.Gateway { return feature.Lookup[*phone.Gateway](n.env) }

func (n *Node) calls() callsfeature.Store { return feature.Lookup[callsfeature.Store](n.env) }

func parseAll(text string) (all []netip.Addr) {
	for _, one := range strings.Fields(text) {
		all = append(all, netip.MustParseAddr(one))
	}
	return all
}
