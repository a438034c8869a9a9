package webhook

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/webhook/lifecycle"
)

const (
	checkInterval = time.Second
	askTimeout    = 2 * time.Second
	// leasePause collects the leases of a burst of joins into one task.
	leasePause = 100 * time.Millisecond
	// avoidTime is how long a peer that did not take leases is no witness.
	avoidTime = 15 * time.Second
	// maxBatch bounds the leases or subjects of one request, which has to fit into askTimeout.
	maxBatch = 500
)

var errNoWebhooks = errors.New("the peer sends no webhooks")

// frame is a task or its result. A peer without webhooks answers with no message.
type frame struct {
	Message *message `json:"lifecycle"`
}

// message carries leases, or subjects. The result lists those of the subjects that the peer serves, and those
// for which it only has waiting guests.
type message struct {
	Leases   []lifecycle.Lease `json:"leases,omitempty"`
	Subjects []string          `json:"subjects,omitempty"`
	Awaited  []string          `json:"awaited,omitempty"`
}

// Handle answers a peer's task, and reports whether the task is one of this package. A service that is off knows none.
func (s *Service) Handle(request []byte) ([]byte, bool) {
	var f frame
	if !s.Enabled() || json.Unmarshal(request, &f) != nil || f.Message == nil {
		return nil, false
	}
	s.mu.Lock()
	s.tracker.Witness(time.Now(), f.Message.Leases)
	var result message
	for _, subject := range f.Message.Subjects {
		if s.tracker.Serves(subject) {
			result.Subjects = append(result.Subjects, subject)
		} else if s.tracker.IsAwaited(subject) {
			result.Awaited = append(result.Awaited, subject)
		}
	}
	s.mu.Unlock()
	response, err := json.Marshal(frame{&result})
	return response, err == nil
}

func (s *Service) ask(ctx context.Context, peer member.Member, m message) (*message, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	request, _ := json.Marshal(frame{&m}) // cannot fail: only strings
	response, err := s.cfg.Cluster.Ask(ctx, peer, request)
	if err != nil {
		return nil, fmt.Errorf("ask %s: %w", peer.Name, err)
	}
	var f frame
	if json.Unmarshal(response, &f) != nil || f.Message == nil {
		return nil, errNoWebhooks
	}
	return f.Message, nil
}

// peers returns the live peers in the order of their names, beginning after this node, so that nodes have different
// witnesses.
func (s *Service) peers() []member.Member {
	all := s.cfg.Cluster.Alive()
	at := slices.IndexFunc(all, func(m member.Member) bool { return m.Self })
	return slices.Concat(all[at+1:], all[:max(at, 0)])
}

// witnesses are the peers that may take leases. The first one that may carry a room is its witness.
type witnesses struct {
	list    []member.Member
	avoided map[identity.Name]time.Time // until when
}

// update reports whether the list has changed, which includes a restart.
func (w *witnesses) update(now time.Time, peers []member.Member) bool {
	maps.DeleteFunc(w.avoided, func(_ identity.Name, until time.Time) bool { return !now.Before(until) })
	before := w.list
	w.list = slices.DeleteFunc(peers, func(m member.Member) bool { return m.Drain || !w.avoided[m.Name].IsZero() })
	return !slices.EqualFunc(before, w.list, func(a, b member.Member) bool { return a.Name == b.Name && a.Started == b.Started })
}

func (w *witnesses) avoid(now time.Time, peer identity.Name) {
	if w.avoided == nil {
		w.avoided = make(map[identity.Name]time.Time)
	}
	w.avoided[peer] = now.Add(avoidTime)
}

func (s *Service) runLeases(ctx context.Context) {
	for sleep(ctx, leasePause) {
		s.sendLeases(ctx)
		select {
		case <-s.leasesReady:
		case <-time.After(checkInterval):
		case <-ctx.Done():
		}
	}
}

// sendLeases does not repeat what fails: the next witness gets all current leases, and a lease whose end is lost only
// causes a second report of the same event.
func (s *Service) sendLeases(ctx context.Context) {
	changed := s.witnesses.update(time.Now(), s.peers())
	s.mu.Lock()
	leases := s.tracker.Leases(time.Now(), changed)
	s.mu.Unlock()
	policy, batches := s.cfg.Cluster.Policy(), make([][]lifecycle.Lease, len(s.witnesses.list))
	for _, l := range leases {
		area := policy.Area(l.Room)
		if at := slices.IndexFunc(s.witnesses.list, func(m member.Member) bool { return area.Has(m.Name) }); at >= 0 {
			batches[at] = append(batches[at], l)
		}
	}
	for at, batch := range batches {
		witness := s.witnesses.list[at]
		for chunk := range slices.Chunk(batch, maxBatch) {
			if _, err := s.ask(ctx, witness, message{Leases: chunk}); err != nil {
				s.cfg.Log.Debug("a peer did not take the leases for webhooks", "peer", string(witness.Name), "error", err)
				s.witnesses.avoid(time.Now(), witness.Name)
				break
			}
		}
	}
}

func (s *Service) runChecks(ctx context.Context) {
	for sleep(ctx, checkInterval) {
		s.runDueChecks(ctx, false)
	}
}

func (s *Service) runDueChecks(ctx context.Context, final bool) {
	for more := true; more; {
		s.mu.Lock()
		subjects := s.tracker.Due(time.Now(), maxBatch, final)
		s.mu.Unlock()
		if len(subjects) == 0 {
			return
		}
		p := s.poll(ctx, subjects)
		if p.Final = final; !final && ctx.Err() != nil {
			return
		}
		s.mu.Lock()
		events := s.tracker.Resolve(time.Now(), p)
		s.mu.Unlock()
		s.Publish(events...)
		more = len(subjects) == maxBatch
	}
}

func (s *Service) poll(ctx context.Context, subjects []string) lifecycle.Poll {
	p := lifecycle.Poll{Subjects: subjects, Served: make(map[string]bool), Awaited: make(map[string]bool)}
	var mu sync.Mutex
	var all sync.WaitGroup
	for _, peer := range s.peers() {
		all.Go(func() {
			result, err := s.ask(ctx, peer, message{Subjects: subjects})
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				p.Failed = p.Failed || !errors.Is(err, errNoWebhooks)
				return
			}
			p.Answered = append(p.Answered, peer.Name)
			for _, subject := range result.Subjects {
				p.Served[subject] = true
			}
			for _, subject := range result.Awaited {
				p.Awaited[subject] = true
			}
		})
	}
	all.Wait()
	return p
}
