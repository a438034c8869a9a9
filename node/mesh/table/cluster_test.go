package table

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

var quiet = slog.New(slog.DiscardHandler)

func must(t interface {
	Helper()
	Fatal(...any)
}, err error,
) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// cluster is tables with real RPC endpoints, 200 ms of round trip apart. The test plays the part of gossip.
type cluster struct {
	t       *testing.T
	network *simnet.Network
	secret  identity.Secret

	mu    sync.Mutex // guards nodes and their states
	nodes []*testNode
}

type testNode struct {
	*Table
	cluster  *cluster
	member   member.Member
	host     *simnet.Host
	endpoint *rpc.Endpoint
	disk     *memoryDisk
	words    *Kind[string]
}

func simulate(t *testing.T, test func(*testing.T, *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, network: simnet.New(1), secret: identity.NewSecret()}
		c.network.SetDefault(simnet.Link{Delay: 100 * time.Millisecond})
		t.Cleanup(c.network.Close)
		test(t, c)
	})
}

// add opens a table on a file, which may be nil. The node answers peers, but is passive until run.
func (c *cluster) add(contents []byte) *testNode {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := identity.NewKey()
	n := &testNode{cluster: c, host: c.network.Host(fmt.Sprint("10.0.0.", len(c.nodes)+1)), disk: newMemoryDisk(contents)}
	n.member = member.Member{Name: key.Name(), Addr: netip.AddrPortFrom(n.host.Addr(), 7946), State: member.Alive, Meta: member.Meta{RPC: true}}
	n.endpoint = rpc.New(rpc.Config{Key: key, Keyring: identity.NewKeyring(c.secret), Dial: n.host.DialContext, Log: quiet})
	c.t.Cleanup(n.endpoint.Close)
	listener, err := n.host.Listen("tcp", ":7946")
	must(c.t, err)
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func(conn net.Conn) { _ = n.endpoint.Accept(conn) }(conn)
		}
	}()
	n.Table, err = openOn(Config{Cluster: n, Log: quiet}, n.disk)
	must(c.t, err)
	n.words = Define(n.Table, Spec[string]{Name: "word"})
	c.nodes = append(c.nodes, n)
	return n
}

func (n *testNode) run() *testNode {
	var running sync.WaitGroup
	running.Go(func() { n.Run(n.cluster.t.Context()) })
	n.cluster.t.Cleanup(running.Wait)
	return n
}

func (n *testNode) Members() (all []member.Member) {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	for _, other := range n.cluster.nodes {
		m := other.member
		m.Self = other == n
		all = append(all, m)
	}
	return all
}

func (n *testNode) Handle(pattern string, h http.Handler) { n.endpoint.Handle(pattern, h) }

func (n *testNode) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	return n.endpoint.Do(peer, req)
}

func (n *testNode) setState(state member.State) {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	n.member.State = state
}

func (c *cluster) cut(a, b *testNode) {
	c.network.Partition([]simnet.Site{a.host}, []simnet.Site{b.host})
}

// await waits until a key has a value at all nodes. The value "" stands for none.
func (c *cluster) await(limit time.Duration, key, want string) {
	c.t.Helper()
	start := time.Now()
	for i, n := range c.nodes {
		for got, _ := n.words.Get(key); got != want; got, _ = n.words.Get(key) {
			if time.Since(start) >= limit {
				c.t.Fatalf("after %v, node %d has %s = %.20q, want %.20q", limit, i, key, got, want)
			}
			time.Sleep(10 * time.Millisecond)
			synctest.Wait()
		}
	}
	c.t.Logf("%s reached %d nodes in %v", key, len(c.nodes), time.Since(start))
}
