package bench

import (
	"context"
	"errors"
	"fmt"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// node is the node under test, or a cluster of them.
type node struct {
	nodes []*load.Node
	end   func() error

	localSender bool
	standbyURL  string // where clients keep an idle socket; "" for none
}

func startNode(ctx context.Context, s Scenario, binary string) (server, error) {
	if s.silent() {
		return startWithStandby(ctx, binary)
	}
	if s.Nodes > 1 {
		c, err := load.StartCluster(ctx, binary, s.Nodes)
		if err != nil {
			return nil, err
		}
		return &node{nodes: c.Nodes, end: c.Stop, localSender: s.localSender}, nil
	}
	n, err := load.StartNode(ctx, binary)
	if err != nil {
		return nil, err
	}
	return &node{nodes: []*load.Node{n}, end: n.Stop}, nil
}

// startWithStandby starts a node that sheds nobody, and a second that takes idle sockets over TLS.
func startWithStandby(ctx context.Context, binary string) (server, error) {
	https, err := load.FreeAddress()
	if err != nil {
		return nil, err
	}
	c, err := load.StartCluster(ctx, binary, 1, "--shedding", "off")
	if err != nil {
		return nil, err
	}
	_, err = c.Add(ctx, binary, "--shedding", "off", "--https", https)
	if err != nil {
		return nil, errors.Join(err, c.Stop())
	}
	return &node{nodes: c.Nodes, end: c.Stop, standbyURL: "wss://" + https}, nil
}

func (n *node) pids() (all []int) {
	for _, one := range n.nodes {
		all = append(all, one.PID)
	}
	return all
}

func (n *node) payload(codec uint8) uint8 { return codec }

func (n *node) feedback() bool { return true }

func (n *node) allocated(ctx context.Context) (uint64, bool, error) {
	sum, err := n.counter(ctx, "go_memstats_mallocs_total")
	return sum, err == nil, err
}

// counter returns the sum of a metric over the nodes.
func (n *node) counter(ctx context.Context, name string) (sum uint64, err error) {
	for _, one := range n.nodes {
		raw, err := one.Get(ctx, "/metrics")
		if err != nil {
			return 0, err
		}
		count, err := load.Metric(raw, name)
		if err != nil {
			return 0, err
		}
		sum += uint64(count)
	}
	return sum, nil
}

func (n *node) join(ctx context.Context, c client) (session, error) {
	at := n.nodes[0]
	if !c.sends() || n.localSender || c.scenario.Split && c.at%2 == 1 {
		at = n.nodes[len(n.nodes)-1]
	}
	cfg := participant.Config{
		URL: at.URL, Domain: at.Domain, Room: "load", Name: fmt.Sprintf("p%d", c.at), Network: c.network, OnRTCP: c.onRTCP,
		Muted: c.muted(),
	}
	if c.first > 0 {
		cfg.Room = fmt.Sprint("load-", c.first)
	}
	if n.standbyURL != "" {
		cfg.StandbyURL, cfg.OnClaimed = n.standbyURL, func(string) {}
	}
	if c.sends() {
		cfg.SSRCs = c.ssrcs
	}
	if c.codec == payloadAV1 {
		cfg.Codecs = "av1"
	}
	if c.receives() {
		cfg.OnRTP = c.onRTP
	}
	p, err := participant.Join(ctx, cfg)
	return &occupant{p, at}, err
}

func (n *node) stop() error { return n.end() }

func (n *node) log() string {
	var all string
	for _, one := range n.nodes {
		all += one.Log()
	}
	return all
}

// occupant is a client of a node.
type occupant struct {
	*participant.Participant
	home *load.Node // where it joined
}

func (o *occupant) atHome() bool {
	t := o.Transport()
	return t != nil && t.Uplink().String() == o.home.Media
}

func (o *occupant) ready(ctx context.Context) (out, in *participant.Transport, err error) {
	if err := o.AwaitMedia(ctx); err != nil {
		return nil, nil, err
	}
	t := o.Transport()
	if t == nil {
		return nil, nil, errors.New("the media session ended")
	}
	return t, t, nil
}

func (o *occupant) leave() { o.Leave() }
