// Package standin surrounds one real node on loopback with more peers than a machine could run as whole nodes.
//
// Stand-ins gossip with the node and with each other. Each has a real link to the node, serves the room directory and
// stores standby records. Their links to each other are a model, which the product's routing table announces. They
// have no clients, carry no media, and answer no requests on the gossip port, so the node tries in vain
// to compare its table.
//
// A region has ten nodes, and the real node is the first of region "r0". Regions lie in a row, 15 ms of RTT apart.
package standin

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/tools/load"
)

// RegionSize is the number of nodes in a region.
const RegionSize = 10

const (
	localRTT     = time.Millisecond
	regionRTT    = 15 * time.Millisecond
	tickInterval = 100 * time.Millisecond
)

// Config configures a Cluster.
type Config struct {
	Secret identity.Secret
	Node   netip.AddrPort // the real node's gossip address, at 127.0.0.1
	Peers  int
	Jitter time.Duration // the largest extra delay in each direction
}

// Cluster is the stand-ins of one node.
type Cluster struct {
	// In and Out count the node's traffic.
	In, Out Traffic

	cfg     Config
	node    member.Response
	peers   []*peer
	stop    chan struct{}
	running sync.WaitGroup

	outagesOfVanished uint64 // from before they vanished
}

// Start starts the stand-ins, and does not wait for their links.
func Start(ctx context.Context, cfg Config) (*Cluster, error) {
	query := member.Query{From: identity.NewKey().Name()}
	node, err := member.SendQuery(ctx, member.Sockets{}, cfg.Secret, cfg.Node, query)
	if err != nil {
		return nil, fmt.Errorf("query the node: %w", err)
	}
	c := &Cluster{cfg: cfg, node: node, stop: make(chan struct{})}
	for i := range cfg.Peers {
		p, err := startPeer(c, (i+1)/RegionSize)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("start stand-in %d: %w", i, err), c.Close())
		}
		c.peers = append(c.peers, p)
		if (i+2)%RegionSize == 0 { // a region's joins share the exchanges of state that follow them
			awaitSpareCPU()
		}
	}
	for _, p := range c.peers {
		p.meet(c.peers)
	}
	c.running.Go(c.run)
	awaitSpareCPU()
	return c, nil
}

// awaitSpareCPU waits for at most 30 s until this process needs under 0.7 cores. All stand-ins spread each join,
// and when they starve, their suspicions of each other keep them starved.
func awaitSpareCPU() {
	const window = 2 * time.Second
	for range 15 {
		before, _ := load.CPU(os.Getpid()) // where that is unknown, the pause is fixed
		time.Sleep(window)
		after, _ := load.CPU(os.Getpid())
		if after-before < window*7/10 {
			return
		}
	}
}

func (c *Cluster) run() {
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-c.stop:
			return
		}
		for _, p := range c.peers {
			p.tick(time.Now())
		}
	}
}

// rtt returns a sample of the RTT between two regions.
func (c *Cluster) rtt(a, b int) time.Duration {
	return localRTT + (time.Duration(a-b) * regionRTT).Abs() + rand.N(c.cfg.Jitter+1) + rand.N(c.cfg.Jitter+1)
}

// Vanish silences the n farthest stand-ins.
func (c *Cluster) Vanish(n int) {
	for _, p := range c.peers[len(c.peers)-n:] {
		if !p.network.vanished.Swap(true) {
			c.outagesOfVanished += p.links.Peers()[0].Outages
		}
	}
}

// Outages returns how often stand-ins have missed the node's heartbeats, other than by vanishing. It never falls.
func (c *Cluster) Outages() uint64 {
	sum := c.outagesOfVanished
	for _, p := range c.peers {
		if !p.network.vanished.Load() {
			sum += p.links.Peers()[0].Outages
		}
	}
	return sum
}

// Close stops the stand-ins.
func (c *Cluster) Close() error {
	close(c.stop)
	c.running.Wait()
	errs := make([]error, len(c.peers))
	for i, p := range c.peers {
		c.running.Go(func() { errs[i] = errors.Join(p.list.Close(), p.links.Close()) })
	}
	c.running.Wait()
	return errors.Join(errs...)
}
