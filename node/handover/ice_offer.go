package handover

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/edge/ice"
	"github.com/atoll-mesh/atoll/node/handover/plan"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

// ErrNotOffered means that an ICE restart did not begin or was withdrawn, so that a later one may succeed.
var ErrNotOffered = errors.New("the offer could not be sent to the client")

// ErrUnanswered means that the client has not answered an ICE restart.
var ErrUnanswered = errors.New("no answer to an ICE restart")

var errWithdrawn = fmt.Errorf("%w: it was withdrawn", ErrNotOffered)

// WarmPath is an ICE session at a participant's standby, which a restart offers beside this node's.
type WarmPath interface {
	// Open creates the session. nomination is the transport's.
	Open(ctx context.Context, local edge.Credentials, nomination uint32) (focus.Standby, []wire.Candidate, error)
	SetRemote(remote edge.Credentials)
	// Valid is closed once the client has answered the standby's checks.
	Valid() <-chan struct{}
}

// Restart offers the client a new ICE session at this node within its existing media session, together with a warm path
// unless that is nil. The previous session keeps receiving for 3 s.
func (m *Mover) Restart(jid string, endpoint room.EndpointID, transport *edge.Transport, path WarmPath) (err error) {
	ctx, cancel := context.WithTimeout(m.ctx, operationTimeout)
	defer cancel()
	pending, err := m.beginOffer(ctx, endpoint, path == nil)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotOffered, err)
	}
	defer pending.settle()
	if path != nil && (m.refusing.Load() || transport.IsClientOffline()) { // it is about to move, or could not be told
		return ErrNotOffered
	}
	r := &restart{
		transport: transport, path: path,
		valid: make(chan struct{}, 1), selected: make(chan struct{}, 1), answers: make(chan conference.Answer, 1),
	}
	if r.session, err = transport.NewICESession(ice.Mode{Answer: true, Check: true, Send: true, SendEarly: true}); err != nil {
		return fmt.Errorf("%w: %w", ErrNotOffered, err)
	}
	defer func() {
		transport.DuplicateTo(nil)
		if err != nil {
			r.session.Close()
		}
	}()
	offer, err := r.prepare(ctx, Candidates(m.cfg.Edge))
	if err == nil {
		err = m.cfg.Rooms.Restart(ctx, jid, endpoint, m.cfg.Self, offer, func(a conference.Answer) { signal(r.answers, a) })
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotOffered, err)
	}
	previous, err := r.complete(m.ctx, pending)
	if previous != nil {
		m.spawn(func() {
			m.sleep(relayDuration)
			previous.Close()
		})
	}
	return err
}

// pendingOffer is the one offer that a client may have to answer at a time.
type pendingOffer struct {
	contended context.Context // ends when an urgent offer waits
	contend   context.CancelFunc
	settled   chan struct{}
	settle    func()
}

// beginOffer waits until no other offer to a client is pending. The caller must settle the result.
func (m *Mover) beginOffer(ctx context.Context, endpoint room.EndpointID, urgent bool) (*pendingOffer, error) {
	m.mu.Lock()
	for earlier := m.offers[endpoint]; earlier != nil; earlier = m.offers[endpoint] {
		m.mu.Unlock()
		if urgent {
			earlier.contend()
		}
		select {
		case <-earlier.settled:
		case <-ctx.Done():
			return nil, fmt.Errorf("wait for an earlier offer: %w", ctx.Err())
		}
		m.mu.Lock()
	}
	defer m.mu.Unlock()
	o := &pendingOffer{settled: make(chan struct{})}
	o.contended, o.contend = context.WithCancel(m.ctx)
	o.settle = func() {
		m.mu.Lock()
		delete(m.offers, endpoint)
		m.mu.Unlock()
		o.contend()
		close(o.settled)
	}
	m.offers[endpoint] = o
	return o, nil
}

// restart is an ICE restart in place.
type restart struct {
	transport *edge.Transport
	session   *edge.ICESession
	path      WarmPath     // may be nil
	ownRelays []netip.Addr // from which a client checks that uses this node's TURN server
	valid     chan struct{}
	selected  chan struct{}
	answers   chan conference.Answer
}

// prepare connects the new session to the transport, and returns the offer.
func (r *restart) prepare(ctx context.Context, candidates []wire.Candidate) (focus.Transport, error) {
	transport, valid, selected := r.transport, r.valid, r.selected // the session outlives r
	r.session.Redirect(func(protected []byte) { transport.Deliver(protected) })
	r.session.OnEvent(func(e edge.ICEEvent) {
		switch e {
		case edge.ICEPairValid:
			signal(valid, struct{}{})
		case edge.ICEPairSelected:
			signal(selected, struct{}{})
		default:
		}
	})
	local, rank := r.session.LocalCredentials(), transport.Nomination()
	offer := focus.Transport{Ufrag: local.Ufrag, Pwd: local.Pwd, Candidates: jingleCandidates(candidates, rank)}
	if r.path == nil {
		r.nominate()
		return offer, nil
	}
	standby, theirs, err := r.path.Open(ctx, local, rank)
	offer.Standby = standby
	r.ownRelays = exclusiveAddrs(candidates, theirs)
	for _, c := range jingleCandidates(theirs, rank+1) {
		c.Foundation = "10" + c.Foundation // pairs with one foundation wait for each other (RFC 8445 6.1.2.6)
		offer.Candidates = append(offer.Candidates, c)
	}
	return offer, err
}

// nominate lets the client switch to the new session.
func (r *restart) nominate() {
	r.transport.DuplicateTo(r.session)
	r.session.SetMode(ice.Mode{Answer: true, Check: true, Nominate: true, Send: true, SendEarly: true})
}

func (r *restart) mediaFlows() bool {
	return r.transport.ICESession() != nil && time.Since(r.transport.LastReceived()) < plan.AnswerTimeout
}

// complete waits for the client, and gives the new session to the transport. It returns the previous one, if any.
func (r *restart) complete(ctx context.Context, pending *pendingOffer) (*edge.ICESession, error) {
	answer, err := conference.Answer{}, context.DeadlineExceeded
	if r.path == nil {
		answer, err = await(ctx, r.answers, plan.AnswerTimeout)
	}
	// A busy client whose media flows may take its time, unless an urgent offer waits.
	if err != nil && (r.path != nil || r.mediaFlows()) {
		answer, err = await(pending.contended, r.answers, operationTimeout)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnanswered, err)
	}
	remote := edge.Credentials{Ufrag: answer.Ufrag, Pwd: answer.Pwd}
	r.session.SetRemote(ice.Credentials(remote))
	if r.path != nil {
		r.path.SetRemote(remote)
		r.awaitWarmPath(pending.contended)
		r.nominate()
	}
	if _, err := await(ctx, r.selected, plan.CheckTimeout); err != nil {
		return nil, fmt.Errorf("wait for the nomination of a candidate pair: %w", err)
	}
	return r.transport.ReplaceICESession(r.session, remote)
}

// awaitWarmPath gives the client time to check the standby's pair, and to check through another relay than this node's, because Firefox
// starts no check after a nomination. That time counts from this node's first valid pair: with each restart of a session, Firefox waits
// longer before it allocates its relays. Without a valid pair the standby still tells the page of a failure.
func (r *restart) awaitWarmPath(ctx context.Context) {
	if _, err := await(ctx, r.valid, plan.CheckTimeout); err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, plan.WarmPathTimeout)
	defer cancel()
	_, err := await(ctx, r.path.Valid(), plan.WarmPathTimeout)
	for err == nil && slices.Contains(r.ownRelays, r.session.RemoteAddr().Addr()) {
		_, err = await(ctx, r.valid, plan.WarmPathTimeout)
	}
}

// exclusiveAddrs returns the IP addresses of some candidates that no other candidate has. Nodes on one machine share theirs.
func exclusiveAddrs(candidates, others []wire.Candidate) (addrs []netip.Addr) {
	for _, c := range candidates {
		if !slices.ContainsFunc(others, func(o wire.Candidate) bool { return o.Addr.Addr() == c.Addr.Addr() }) {
			addrs = append(addrs, c.Addr.Addr())
		}
	}
	return addrs
}

func await[T any](ctx context.Context, c <-chan T, timeout time.Duration) (value T, err error) {
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case value = <-c:
		return value, nil
	case <-timer.C:
		return value, context.DeadlineExceeded
	case <-ctx.Done():
		return value, errWithdrawn
	}
}

func signal[T any](c chan<- T, value T) {
	select {
	case c <- value:
	default:
	}
}
