// Package webhook posts events to the operator's URL, as Standard Webhooks 1.0 describes. It is the driver of three
// engines: lifecycle decides what has happened, outbox what is sent when, and event how it looks.
//
// Rooms hand over their changes without waiting for the network. Delivery is at least once while the node runs and the
// receiver is not down for long; nothing is written to disk. A 2xx status is a success and 410 ends the attempts.
// Everything else, including a redirect, is retried.
//
// Leases and checks travel as tasks at the gossip port (peers.go). A witness is always a node that may carry the room.
// A check holds only digests. It goes to the nodes that the room's directory servers list, and to those at which the
// meeting last had participants. It goes to every peer if the directory's answer is unknown, or this node stops.
package webhook

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/webhook/event"
	"github.com/atoll-mesh/atoll/node/webhook/lifecycle"
	"github.com/atoll-mesh/atoll/node/webhook/outbox"
)

// flushTimeout is how long a stopping node sends its last events.
const flushTimeout = time.Second

// Cluster is this node's view of the cluster.
type Cluster interface {
	rpc.Doer
	Alive() []member.Member
	Policy() *binding.Policy
}

// Config says where events go.
type Config struct {
	URL     *url.URL // nil for off; see [Service.SetReceiver]
	Key     []byte   // signs the events
	Version string
	Dial    func(ctx context.Context, network, address string) (net.Conn, error)
	Cluster Cluster
	// Holders returns the holders of a room whose directory server this node is.
	Holders func(room string) []identity.Name
	Log     *slog.Logger
}

// Stats counts events, except for Failures.
type Stats struct {
	Queued    int
	Delivered uint64
	Failures  uint64 // attempts
	Overflow  uint64 // dropped because the outbox was full
	GivenUp   uint64 // dropped after the last attempt
}

// Service sends the webhooks of one node.
type Service struct {
	cfg      Config
	client   *http.Client
	receiver atomic.Pointer[receiver] // nil while webhooks are off

	eventsReady, leasesReady, attemptEnded signal
	stopPeers, stopDelivery                context.CancelFunc
	peerTasks, deliveries                  sync.WaitGroup
	witnesses                              witnesses // belongs to the goroutine that sends leases

	mu          sync.Mutex
	tracker     *lifecycle.Tracker
	outbox      outbox.Outbox
	stats       Stats
	lastFailure error // of the last attempt, nil after a success
}

type receiver struct {
	url *url.URL
	key []byte
}

// signal wakes one goroutine.
type signal chan struct{}

func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// New returns a service that can answer peers, and sends nothing before [Service.Start].
func New(cfg Config) *Service {
	s := &Service{
		cfg: cfg, client: newClient(cfg), tracker: lifecycle.NewTracker(),
		eventsReady: make(signal, 1), leasesReady: make(signal, 1), attemptEnded: make(signal, 1),
	}
	s.SetReceiver(cfg.URL, cfg.Key)
	return s
}

// SetReceiver replaces the URL and the key, and retries the queued events with them at once. A nil URL turns webhooks off and drops those events.
// The service follows the meetings all the same, so that it can report their end once it is on again.
func (s *Service) SetReceiver(to *url.URL, key []byte) {
	var next *receiver
	if to != nil {
		next = &receiver{to, key}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.receiver.Store(next)
	s.tracker.SetPassive(next == nil)
	s.outbox.Expedite()
	s.eventsReady.raise()
}

// Enabled reports whether there is a receiver.
func (s *Service) Enabled() bool { return s.receiver.Load() != nil }

// Start starts the goroutines, which [Service.Close] ends.
func (s *Service) Start() {
	var peers, delivery context.Context
	peers, s.stopPeers = context.WithCancel(context.Background())
	delivery, s.stopDelivery = context.WithCancel(context.Background())
	s.peerTasks.Go(func() { s.runLeases(peers) })
	s.peerTasks.Go(func() { s.runChecks(peers) })
	s.deliveries.Go(func() { s.runDelivery(delivery) })
	s.deliveries.Go(func() { s.runLog(delivery) })
}

// Observe takes a change in a room. It does not block.
func (s *Service) Observe(c lifecycle.Change) {
	s.mu.Lock()
	events := s.tracker.Apply(time.Now(), c)
	s.mu.Unlock()
	s.Publish(events...)
	s.leasesReady.raise()
}

// Publish queues events. It does not block.
func (s *Service) Publish(events ...event.Event) {
	if !s.Enabled() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range events {
		if !s.outbox.Add(e) {
			s.stats.Overflow++
		}
		s.eventsReady.raise()
	}
}

// Stats returns the current counters.
func (s *Service) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	stats := s.stats
	stats.Queued = s.outbox.Len()
	return stats
}

// Close reports the meetings that have ended with this node, and stops. The rooms must be closed. It takes at most a
// second, and does not wait for a receiver whose last attempt has failed.
func (s *Service) Close(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()
	s.stopPeers()
	s.peerTasks.Wait()
	polling, endPolling := context.WithTimeout(ctx, flushTimeout/2)
	s.runDueChecks(polling, true)
	endPolling()
	for s.isFlushing() && ctx.Err() == nil {
		select {
		case <-s.attemptEnded:
		case <-ctx.Done():
		}
	}
	s.stopDelivery()
	s.deliveries.Wait()
	s.client.CloseIdleConnections()
	if unsent := s.Stats().Queued; unsent > 0 { // the leases stay, so that the witness reports the departures
		s.cfg.Log.Warn("the node stops with webhooks that were not delivered", "events", unsent)
		return
	}
	s.sendLeases(ctx)
}

func (s *Service) isFlushing() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.outbox.Busy() && s.lastFailure == nil
}
