package webhook

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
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

// frame is the envelope of a request or its result.
type frame struct {
	Message message `json:"lifecycle"`
}

// message carries leases, or subjects. The result lists those of the subjects that the peer serves, and those
// for which it only has waiting guests.
type message struct {
	Leases   []lifecycle.Lease `json:"leases,omitempty"`
	Subjects []string          `json:"subjects,omitempty"`
	Awaited  []string          `json:"awaited,omitempty"`
}

func (s *Service) route() rpc.Route[frame, frame] {
	return rpc.Route[frame, frame]{
		Path: "/v1/webhook-leases", Timeout: askTimeout, Peers: s.cfg.Cluster, Handler: s.respond,
	}
}

// Serve answers the requests of peers.
func (s *Service) Serve(mux rpc.Mux) { s.route().Serve(mux) }

func (s *Service) respond(_ context.Context, _ identity.Name, f frame) (frame, error) {
	if !s.Enabled() {
		return frame{}, rpc.ErrNotServed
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
	return frame{result}, nil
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
			if _, err := s.route().Ask(ctx, witness, frame{message{Leases: chunk}}); err != nil {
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
		questions := make([]question, len(subjects))
		for i, subject := range subjects {
			room, company := s.tracker.Whereabouts(subject)
			questions[i] = question{subject, room, company}
		}
		s.mu.Unlock()
		if len(subjects) == 0 {
			return
		}
		var holders listing
		if !final { // a node that stops has time for one round trip
			holders = s.lookUp(ctx, questions)
		}
		p := s.poll(ctx, questions, holders)
		p.Subjects = subjects
		p.Final = final
		if !final && ctx.Err() != nil {
			return
		}
		s.mu.Lock()
		events := s.tracker.Resolve(time.Now(), p)
		s.mu.Unlock()
		s.Publish(events...)
		more = len(subjects) == maxBatch
	}
}

// question is a subject with its whereabouts.
type question struct {
	subject, room string
	company       []identity.Name
}

// poll asks every peer about the subjects of a room that holders lacks.
func (s *Service) poll(ctx context.Context, questions []question, holders listing) lifecycle.Poll {
	peers := s.peers()
	subjects := make(map[identity.Name][]string)
	for _, q := range questions {
		listed, isKnown := holders[q.room]
		for _, m := range peers {
			if !isKnown || slices.Contains(listed, m.Name) || slices.Contains(q.company, m.Name) {
				subjects[m.Name] = append(subjects[m.Name], q.subject)
			}
		}
	}
	peers = slices.DeleteFunc(peers, func(m member.Member) bool { return subjects[m.Name] == nil })
	request := func(m member.Member) frame { return frame{message{Subjects: subjects[m.Name]}} }
	p := lifecycle.Poll{Served: make(map[string]bool), Awaited: make(map[string]bool)}
	for _, r := range s.route().AskEach(ctx, peers, request) {
		if r.Status != rpc.StatusOK {
			p.Failed = p.Failed || r.Status != rpc.StatusUnsupported // such a peer sends no webhooks
			continue
		}
		p.Answered = append(p.Answered, r.Node)
		for _, subject := range r.Answer.Message.Subjects {
			p.Served[subject] = true
		}
		for _, subject := range r.Answer.Message.Awaited {
			p.Awaited[subject] = true
		}
	}
	return p
}
