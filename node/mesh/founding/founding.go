// Package founding keeps a node in its own cluster, and from serving by rules that this cluster has left behind.
//
// # Admission
//
// A founding is a digest of the settings' lineage. Nodes state it in gossip and with every request and response, and
// refuse any other. A newcomer commits to the first cluster that it meets before data passes, so it bridges none.
// A node that states no founding is admitted if it was a member, holds an edit of this lineage, or waits for settings.
// Members that each founded settings when they were upgraded admit each other, and package revision picks one lineage.
//
// # Changing the cluster
//
// A node yields by restarting: it moves what it had to a folder set-aside-TIME, and is a newcomer that is committed to
// the other cluster. The operator orders that, except in the cases of rules.go.
//
// # Returning
//
// A node serves nobody while it reaches peers but has synced with none since its start, or once its former members
// sign with a secret that it lacks. They prove their names in a TLS handshake, so a stranger at their address counts
// for nothing. Neither do the members that the node has itself left behind in a rotation.
package founding

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/mesh/cluster"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/readiness"
)

const (
	minInterval  = 100 * time.Millisecond
	maxInterval  = 5 * time.Second
	probeTimeout = 3 * time.Second
	maxNames     = 4096
)

// Config connects a [Service] to its node.
type Config struct {
	Self       identity.Name
	Joins      bool // the node has --join
	HasRotated bool // it has had other secrets
	Folder     *data.Folder
	Keyring    *identity.Keyring
	Cluster    *cluster.View
	Gate       *readiness.Gate
	// SetAside moves the accounts to a folder. It must be repeatable.
	SetAside func(folder string, bring bool) error
	// Import copies what comes along from the table that was set aside. It must be repeatable.
	Import   func(from *table.Table) error
	HasRooms func() bool
	// CheckDomain returns why the node cannot serve a domain.
	CheckDomain func(domain string) error
	Restart     func()
	Audit       audit.Func
	Log         *slog.Logger
}

// Service is safe for concurrent use.
type Service struct {
	cfg      Config
	table    *table.Table
	settings *settings.Service
	isNew    bool // the node started without settings
	wake     chan struct{}
	arrived  chan struct{} // a peer was admitted
	yielded  atomic.Bool

	saving sync.Mutex // taken before mu
	saved  []byte

	mu        sync.Mutex // guards the fields below; gossip takes it under its own lock
	state     state
	claimed   bool                              // the node is founding a cluster
	undecided bool                              // it has run alone, and none of its seeds has answered yet
	joining   bool                              // it has run alone, and its seeds may name another cluster
	admitted  map[identity.Name]bool            // with true if that was since the start
	exchanged map[identity.Name]bool            // the peers with which requests have passed
	newcomers map[identity.Name]bool            // those that this node has seen without data
	foreign   map[identity.Name]member.Response // of the strangers that belong to another cluster
	reached   member.Member                     // the peer that answered at the start
	causes    map[string]error
}

// Open completes a change of cluster. It precedes everything that reads the cluster's data.
func Open(cfg Config) (*Service, error) {
	s := &Service{
		cfg: cfg, wake: make(chan struct{}, 1), arrived: make(chan struct{}, 1),
		admitted: map[identity.Name]bool{}, exchanged: map[identity.Name]bool{}, causes: map[string]error{},
		newcomers: map[identity.Name]bool{},
	}
	if err := s.load(); err != nil {
		return nil, err
	}
	if err := s.setAside(); err != nil {
		return nil, err
	}
	if via := s.state.Via; via.IsValid() {
		cfg.Cluster.AddSeed(via)
	}
	for _, m := range s.known() {
		s.admitted[m.Name] = false
	}
	s.followSecret()
	cfg.Cluster.SetAdmission(s)
	return s, nil
}

// Attach completes the service. It precedes all contact with peers.
func (s *Service) Attach(t *table.Table, current *settings.Service) {
	s.table = t
	s.settings = current
	s.isNew = current.Founding() == ""
	s.joining = s.cfg.Joins && s.standing().Solitary
	s.undecided = s.joining && current.Status().Solitary
	if s.undecided {
		s.cfg.Gate.Set(causeSeeds, errSeeds)
		s.causes[causeSeeds] = errSeeds
	}
}

// Meet judges the first answer at the start, or why there is none. It returns the answer if that comes from the node's
// own cluster, and [ErrYielded] if the node must start again.
func (s *Service) Meet(ctx context.Context, a member.Response, failure error) (member.Response, error) {
	if member.IsOtherSecret(failure) {
		s.checkSecret(ctx)
	}
	if a.From == "" {
		return a, nil
	}
	s.noteSeedAnswer()
	if !s.isForeign(ctx, a.Member()) {
		if a.Received.Sub(time.UnixMilli(a.Clock)).Abs() < time.Minute { // gossip would refuse it otherwise
			s.reached = a.Member()
		}
		return a, nil
	}
	if o := s.standing().towardsSeed(a); s.cfg.Joins && o >= yield {
		return member.Response{}, cmp.Or(s.yield(audit.BySystem, a, o), ErrYielded)
	}
	return member.Response{}, nil
}

// Start follows the start of the settings, and precedes all clients.
func (s *Service) Start() {
	if !s.isNew && s.reached.Name != "" && s.reached.Founding != member.Undecided && !s.table.Synced() {
		s.set(causeStale, errStale)
	}
	s.settle()
}

// Run watches the peers until ctx ends.
func (s *Service) Run(ctx context.Context) {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	if s.list() != nil {
		tasks.Go(func() { repeat(ctx, s.arrived, s.catchUp) })
		tasks.Go(func() { repeat(ctx, nil, s.checkSeeds) })
		tasks.Go(func() { repeat(ctx, nil, s.checkSecret) })
	}
	repeat(ctx, s.wake, func(ctx context.Context) {
		s.settle()
		if s.list() != nil {
			s.checkStrangers(ctx)
		}
	})
}

// Refresh tells the service that the settings have changed. It does not block.
func (s *Service) Refresh() { signal(s.wake) }

// repeat runs step at growing intervals, and when it is woken.
func repeat(ctx context.Context, wake <-chan struct{}, step func(context.Context)) {
	for interval := minInterval; ctx.Err() == nil; interval = min(2*interval, maxInterval) {
		step(ctx)
		select {
		case <-ctx.Done():
		case <-wake:
		case <-time.After(interval):
		}
	}
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// list is nil without a mesh.
func (s *Service) list() *member.List {
	if m := s.cfg.Cluster.Mesh(); m != nil {
		return m.List()
	}
	return nil
}

func (s *Service) known() []member.Member {
	if l := s.list(); l != nil {
		return l.Known()
	}
	return member.SeedClient{Folder: s.cfg.Folder, Log: s.cfg.Log}.Known()
}

func (s *Service) livePeers() []member.Member {
	return slices.DeleteFunc(s.cfg.Cluster.Gossiped(), func(m member.Member) bool {
		return m.Self || m.State == member.Dead || m.State == member.Left
	})
}

func (s *Service) query(ctx context.Context, peer member.Member) (member.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	q := member.Query{From: s.cfg.Self, Addr: s.cfg.Cluster.GossipAddr()}
	a, err := member.SendQuery(ctx, s.cfg.Cluster.Seeds().Network, s.cfg.Keyring.Primary(), peer.Addr, q)
	if err == nil && a.From != peer.Name {
		err = fmt.Errorf("found node %s at %v", a.From, peer.Addr)
	}
	return a, err
}
