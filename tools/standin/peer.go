package standin

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/standby"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// These follow the slow heartbeats of cascade/link/liveness.
const (
	heartbeatInterval = time.Second
	maxMissed         = 3
	minRTTSamples     = 10
)

// peer is one stand-in. It implements [link.Handler] and [member.Admission].
type peer struct {
	cluster *Cluster
	name    identity.Name
	region  int
	network *network
	links   *link.Endpoint
	list    *member.List

	mu            sync.Mutex
	table         *route.Table
	directory     *directory.Service
	records       *standby.Store
	offsite       standby.OffsiteStore
	models        []linkModel
	nextHeartbeat time.Time
}

// linkModel is the link to another stand-in.
type linkModel struct {
	to      *peer
	rtt     time.Duration
	samples []time.Duration
	missed  int
}

func startPeer(c *Cluster, region int) (*peer, error) {
	key := identity.NewKey()
	p := &peer{
		cluster: c, name: key.Name(), region: region, network: &network{cluster: c, region: region},
		table: route.NewTable(key.Name()), directory: directory.NewService(), records: standby.NewStore(standby.Limits{}),
		offsite: standby.OffsiteStore{Store: standby.NewStore(standby.Limits{})},
	}
	p.directory.SetLive(time.Now(), []identity.Name{c.node.From})
	conn, err := p.network.ListenPacket("udp", anyPort)
	if err != nil {
		return nil, err
	}
	meta := member.Meta{
		Region: fmt.Sprint("r", region), Link: []netip.AddrPort{netip.MustParseAddrPort(conn.LocalAddr().String())},
		Oldest: wire.OldestVersion, Newest: wire.Version, Started: uint64(time.Now().UnixMilli()),
	}
	hello := wire.Hello{Name: p.name, Region: meta.Region, Oldest: meta.Oldest, Newest: meta.Newest, Started: meta.Started}
	keyring := identity.NewKeyring(c.cfg.Secret)
	log := slog.New(slog.DiscardHandler)
	p.links, err = link.Listen(link.Config{Conn: conn, Key: key, Keyring: keyring, Hello: hello, Handler: p, Log: log})
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	nodeLink := netip.AddrPortFrom(c.cfg.Node.Addr(), c.cfg.Node.Port()+1)
	p.links.SetPeers([]link.Peer{{Name: c.node.From, Addrs: []netip.AddrPort{nodeLink}}})
	p.list, err = member.Start(member.Config{
		Network: p.network, Bind: anyPort, Key: key, Keyring: keyring, Self: meta, Join: []string{c.cfg.Node.String()},
		Admission: p, Log: log,
	})
	if err != nil {
		return nil, errors.Join(err, p.links.Close())
	}
	return p, nil
}

func (p *peer) meet(all []*peer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.nextHeartbeat = time.Now().Add(rand.N(heartbeatInterval))
	for _, other := range all {
		if other != p {
			p.table.Linked(other.name, wire.Version)
			p.models = append(p.models, linkModel{to: other, rtt: p.cluster.rtt(p.region, other.region)})
		}
	}
}

func (p *peer) tick(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !now.Before(p.nextHeartbeat) {
		p.nextHeartbeat = p.nextHeartbeat.Add(heartbeatInterval)
		p.measure(now)
	}
	for _, a := range p.table.Announce(now) {
		if slices.Contains(a.To, p.cluster.node.From) {
			p.send(a.Frame)
		}
	}
	p.apply(p.directory.Tick(now))
}

func (p *peer) measure(now time.Time) {
	r := p.links.Peers()[0]
	p.table.Set(now, r.Name, route.Link{RTT: r.RTT, MinRTT: r.MinRTT, Up: r.Alive, Media: r.Media})
	for i := range p.models {
		m := &p.models[i]
		if m.to.network.vanished.Load() {
			m.missed++
		}
		sample := p.cluster.rtt(p.region, m.to.region)
		m.rtt += (sample - m.rtt) / 8
		m.samples = append(m.samples[max(len(m.samples)+1-minRTTSamples, 0):], sample)
		up := m.missed < maxMissed
		p.table.Set(now, m.to.name, route.Link{RTT: m.rtt, MinRTT: slices.Min(m.samples), Up: up, Media: up})
	}
}

func (p *peer) send(f wire.Frame) { p.links.Send(p.cluster.node.From, wire.Lane(f), f) }

func (p *peer) apply(effects []directory.Effect) {
	for _, e := range effects {
		if send, ok := e.(directory.Send); ok {
			p.send(send.Frame)
		}
	}
}

// Frame drops the engines' errors, because the node sees a refusal in the reply or in its absence.
func (p *peer) Frame(from identity.Name, f wire.Frame) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch f := f.(type) {
	case wire.Claim, wire.Lease, wire.Release:
		effects, _ := p.directory.Handle(time.Now(), from, f)
		p.apply(effects)
	case wire.StandbyRecord:
		if ack, due, _ := p.records.Put(time.Now(), from, f); due {
			p.send(ack)
		}
	case wire.Offsite:
		inner, _ := wire.Parse(f.Frame, wire.OffsiteVersion)
		if reply := p.offsite.Handle(time.Now(), from, f.Standby, inner); reply != nil {
			p.send(wire.Offsite{Frame: wire.Append(nil, reply, wire.OffsiteVersion)})
		}
	case wire.StandbyDelta:
		ack, _ := p.records.ApplyDelta(time.Now(), from, f)
		p.send(ack)
	}
}

func (p *peer) LinkUp(node identity.Name, hello wire.Hello) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.table.Linked(node, min(hello.Newest, wire.Version))
}

func (*peer) LinkDown(identity.Name, error)                          {}
func (*peer) Datagram(identity.Name, []byte, time.Time) link.Batcher { return nil }
func (*peer) Liveness(identity.Name, link.State)                     {}
func (p *peer) Founding() member.Founding                            { return p.cluster.node.Founding }
func (*peer) Admits(identity.Name, member.Founding) bool             { return true }
func (*peer) IsJoining() bool                                        { return false }
func (*peer) OnJoin()                                                {}
