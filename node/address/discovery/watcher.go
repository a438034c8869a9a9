package discovery

import (
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/address/reach"
	"github.com/atoll-mesh/atoll/node/edge"
)

const (
	interfacePollInterval = 2 * time.Second
	// A NAT's public address changes without any local event, so the search is repeated. Its interval doubles from the minimum to the maximum.
	minSearchInterval, maxSearchInterval = 5 * time.Second, time.Minute
)

// Cluster is this node's view of its peers.
type Cluster interface {
	Alive() []member.Member
	Peers() []member.Member
	GossipAddr() netip.AddrPort
	Query(ctx context.Context, at netip.AddrPort) (member.Response, error)
	QuerySeeds(ctx context.Context) (member.Response, error)
}

// Edge is the media port.
type Edge interface {
	Addr() netip.AddrPort
	NewICESession(local edge.Credentials, standby bool) (*edge.ICESession, error)
}

// Prober asks a peer to probe ports of this node, and returns the addresses of the probes that succeeded.
type Prober interface {
	Reached(ctx context.Context, peer member.Member, probes []reach.Probe) ([]netip.AddrPort, error)
}

// WatcherConfig connects a [Watcher] to its node.
type WatcherConfig struct {
	Name identity.Name
	// Domain is resolved to find the public address. It is empty if there is no public domain.
	Domain string
	// Host is that of --node-url, or "". It is resolved for the same purpose.
	Host string
	// ServesDNS says that the domain's records may be this node's own answers, which prove nothing.
	ServesDNS bool
	HasPeers  bool // of [BootstrapResult]

	Addresses *Addresses
	Cluster   Cluster
	Edge      Edge
	Prober    Prober

	// Announce publishes a changed plan, and reports whether the ICE candidates have changed.
	Announce func() (candidatesChanged bool)
	// RecoverMedia runs in its own goroutine after the ICE candidates have changed. The next change cancels it.
	RecoverMedia func(context.Context)
	// ResetConns resets the TCP connections to addresses that the machine has lost.
	ResetConns func(lost []netip.Addr)

	Log *slog.Logger
}

// Watcher keeps [Addresses] up to date.
type Watcher struct {
	cfg    WatcherConfig
	search publicSearch // owned by Run
}

// NewWatcher returns a watcher that does nothing until it is run.
func NewWatcher(cfg WatcherConfig) *Watcher {
	return &Watcher{cfg: cfg, search: publicSearch{hadPeers: cfg.HasPeers, servesDNS: cfg.ServesDNS}}
}

// Run follows the interface addresses and the public addresses until ctx ends. The machine may change its address, or get its first one late.
func (w *Watcher) Run(ctx context.Context) {
	addresses := w.cfg.Addresses
	announcer := announcer{cfg: &w.cfg, cancelRecovery: func() {}}
	defer announcer.recovery.Wait()
	ticker := time.NewTicker(interfacePollInterval)
	defer ticker.Stop()
	searchedAt, searchInterval := time.Now(), minSearchInterval
	var lost []netip.Addr // at the previous poll
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		previous := addresses.Machine()
		machine, err := addresses.readInterfaces()
		if err != nil {
			w.cfg.Log.Debug("cannot read the network interfaces", "error", err)
			machine = previous
		}
		if waiting := addresses.setMachine(time.Now(), machine); waiting {
			continue
		}
		// Connections are reset one poll later, when DNS names already point to the new addresses.
		if stillLost := missing(lost, machine.Assigned()); len(stillLost) > 0 {
			w.cfg.ResetConns(stillLost)
		}
		lost = missing(previous.Assigned(), machine.Assigned())
		moved := !slices.Equal(previous.Usable(), machine.Usable())
		announcer.announce(ctx)
		if !moved && time.Since(searchedAt) < searchInterval {
			continue
		}
		searchedAt, searchInterval = time.Now(), min(2*searchInterval, maxSearchInterval)
		if changed := addresses.setPublic(w.findPublic(ctx)); changed {
			w.cfg.Log.Info("the public address has changed", "addresses", addresses.Public())
			announcer.announce(ctx)
		}
	}
}

func (w *Watcher) findPublic(ctx context.Context) []netip.Addr {
	addresses := w.cfg.Addresses
	if !addresses.needsPublic() {
		return nil
	}
	return w.search.find(ctx, time.Now(), addresses.Machine().Usable(), addresses.Public(), w)
}

// missing returns the previous addresses, except loopback, that are not among the current ones.
func missing(previous, current []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(previous), func(ip netip.Addr) bool { return ip.IsLoopback() || slices.Contains(current, ip) })
}

// announcer publishes each plan once and keeps at most one media recovery running.
type announcer struct {
	cfg            *WatcherConfig
	announced      address.Plan
	recovery       sync.WaitGroup
	cancelRecovery context.CancelFunc
}

func (a *announcer) announce(ctx context.Context) {
	plan := a.cfg.Addresses.Plan()
	if plan.Equal(a.announced) {
		return
	}
	a.announced = plan
	if candidatesChanged := a.cfg.Announce(); candidatesChanged {
		a.cancelRecovery()
		ctx, a.cancelRecovery = context.WithCancel(ctx)
		a.recovery.Go(func() { a.cfg.RecoverMedia(ctx) })
	}
}
