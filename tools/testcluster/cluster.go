// Package testcluster runs whole nodes on a simulated network, in the virtual time of testing/synctest.
//
//	testcluster.Run(t, 20*time.Millisecond, node.StartOn, func(t *testing.T, c *testcluster.Cluster[*node.Node]) {
//		a := c.Add().Start()
//		b := c.Add("--join", a.Addr()).Start()
//		b.Kill()
//	})
//
// The node is a type parameter, so that the tests of package node can import this package. All hosts have loopback
// addresses: a socket that bypassed the simulation could reach no other machine.
package testcluster

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testseed"
)

// Node is a running node.
type Node interface{ Stop(context.Context) error }

// StartFunc is node.StartOn.
type StartFunc[N Node] func(member.Network, config.Config, *slog.Logger) (N, error)

// Cluster is machines that share a secret.
type Cluster[N Node] struct {
	T        *testing.T
	Network  *simnet.Network
	Outside  *simnet.Host // of clients and the operator
	Secret   string
	Machines []*Machine[N]

	start StartFunc[N]
	seed  testseed.Seed
}

// Run runs a test in a bubble, on a cluster without machines. Every link has the given one-way delay.
func Run[N Node](t *testing.T, delay time.Duration, start StartFunc[N], test func(*testing.T, *Cluster[N])) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := New(t, 1, delay, start)
		defer c.Close()
		test(t, c)
	})
}

// New is for a test that makes its own bubble. The seed fixes the network's losses, the secret and the nodes' names.
func New[N Node](t *testing.T, seed uint64, delay time.Duration, start StartFunc[N]) *Cluster[N] {
	network := simnet.New(seed)
	network.SetDefault(simnet.Link{Delay: delay})
	c := &Cluster[N]{T: t, Network: network, Outside: network.Host("127.0.9.1"), start: start, seed: testseed.New(t, seed)}
	c.Secret = c.seed.Secret().Reveal()
	return c
}

// Close stops the nodes that still run, one after the other, and waits for their goroutines.
func (c *Cluster[N]) Close() {
	for _, m := range c.Machines {
		m.Stop()
	}
	c.Network.Close()
	time.Sleep(time.Minute) // libraries end their goroutines by timers
}

// JoinFlags returns the flags by which a machine joins all others.
func (c *Cluster[N]) JoinFlags(m *Machine[N]) (flags []string) {
	for _, other := range c.Machines {
		if other != m {
			flags = append(flags, "--join", fmt.Sprintf("%s:7946", other.Addr()))
		}
	}
	return flags
}

// Together calls do for all machines at once, and waits.
func Together[M any](machines []M, do func(M)) {
	var all sync.WaitGroup
	for _, m := range machines {
		all.Go(func() { do(m) })
	}
	all.Wait()
}

// Fetch sends an HTTP request from a host and returns the response with its body. It follows no redirect.
// Headers are pairs of name and value.
func Fetch(from *simnet.Host, method, url, body string, headers ...string) (*http.Response, string, error) {
	r, err := http.NewRequestWithContext(context.Background(), method, url, strings.NewReader(body))
	if err != nil {
		return nil, "", err
	}
	for ; len(headers) >= 2; headers = headers[2:] {
		r.Header.Add(headers[0], headers[1])
	}
	r.Host = r.Header.Get("Host")
	response, err := (&http.Transport{DialContext: from.DialContext, DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		return nil, "", err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	return response, string(text), err
}

// Fetch is the function [Fetch] from outside. An error ends the test.
func (c *Cluster[N]) Fetch(method, url, body string, headers ...string) (*http.Response, string) {
	c.T.Helper()
	response, text, err := Fetch(c.Outside, method, url, body, headers...)
	if err != nil {
		c.T.Fatal(err)
	}
	return response, text
}

// ClientNetwork is a host as a participant.Network.
type ClientNetwork struct{ *simnet.Host }

// Dial opens a stream.
func (n ClientNetwork) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return n.DialContext(ctx, network, address)
}

// ListenPacket opens a UDP socket.
func (n ClientNetwork) ListenPacket(address string) (net.PacketConn, error) {
	return simnet.Sockets{Host: n.Host}.ListenPacket("udp", address)
}
