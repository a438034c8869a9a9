package resume

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/standby"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

type searchKey struct {
	token   string
	locates bool // the session is to stay where it is
}

// search is one search in progress, shared by all WebSockets or requests that presented its token.
type search struct {
	key     searchKey
	token   session.Token
	engine  *standby.Search
	probeID uint64
	answer  chan struct{} // signalled when an answer arrives
	done    chan struct{} // closed when the search ends
	holder  identity.Name // when it has ended without an error
	err     error

	// The service's lock guards these fields and engine.
	asked    []uint64            // request IDs
	parts    map[uint64][][]byte // of multi-part answers, by request ID
	value    [][]byte            // of the answer that ended the search
	code     wire.SessionCode
	from     identity.Name
	waiters  int
	declined bool // the session was offered while no client waited
}

var (
	// ErrUnknown means that no node has the session.
	ErrUnknown = errors.New("find session: no node has it")
	errBusy    = fmt.Errorf("find session: a node is busy: %w", context.DeadlineExceeded)
	errForged  = errors.New("find session: wrong resume token")
	errClosed  = errors.New("find session: the node is stopping")
)

const (
	// searchTimeout bounds a search, and restoreTimeout the adoption that follows. Both allow for starved nodes. A client does not wait
	// that long, but joins the search with its next attempt.
	searchTimeout  = 15 * time.Second
	restoreTimeout = 20 * time.Second
	// arrivalTimeout is how long to wait for a session that is said to be on its way here. It exceeds transferTimeout.
	arrivalTimeout = 3 * time.Second
	// doubtTime is how long a search waits for a node that has missed its heartbeats.
	doubtTime = 5 * time.Second
)

// retryInterval is how often a request that found no link is resent, and how often a session in transit is polled for.
const retryInterval = 50 * time.Millisecond

// Fetch implements stream.Elsewhere.
func (s *Service) Fetch(ctx context.Context, token string) error {
	_, err := s.join(ctx, searchKey{token: token})
	return err
}

// join waits for a search, which it starts if necessary, and returns the node that has the session then.
func (s *Service) join(ctx context.Context, key searchKey) (identity.Name, error) {
	t, ok := session.ParseToken(key.token)
	if !ok {
		return "", ErrUnknown
	}
	newSearch := standby.NewSearch
	if key.locates {
		newSearch = standby.NewLocator
	}
	s.mu.Lock()
	sr := s.searches[key]
	first := sr == nil
	if first {
		s.stats.Searches++
		sr = &search{
			key: key, token: t, engine: newSearch(s.cfg.Self, t), holder: s.cfg.Self,
			answer: make(chan struct{}, 1), done: make(chan struct{}), parts: make(map[uint64][][]byte),
		}
		sr.probeID = s.newRequest(sr)
		s.searches[key] = sr
	}
	sr.waiters++
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		sr.waiters--
	}()
	if first {
		// The search outlives the WebSocket that started it, because the client will reconnect.
		if !s.spawn(func() { s.runSearch(sr) }) {
			return "", errClosed
		}
	}
	select {
	case <-sr.done:
		return sr.holder, sr.err
	case <-ctx.Done():
		return "", fmt.Errorf("find session: %w", ctx.Err())
	}
}

// newRequest returns the ID under which answers reach a search. The caller holds s.mu.
func (s *Service) newRequest(sr *search) uint64 {
	s.lastID++
	s.requests[s.lastID] = sr
	sr.asked = append(sr.asked, s.lastID)
	return s.lastID
}

func (s *Service) runSearch(sr *search) {
	ctx, cancel := context.WithTimeout(s.ctx, searchTimeout)
	defer cancel()
	s.awaitTransfer(ctx, sr.key.token)
	sr.err = s.find(ctx, sr)
	s.mu.Lock()
	delete(s.searches, sr.key)
	for _, id := range sr.asked {
		delete(s.requests, id)
	}
	if sr.declined && errors.Is(sr.err, ErrUnknown) {
		sr.err = errBusy
	}
	if sr.err == nil {
		s.stats.Found++
	}
	if sr.err == nil && sr.holder == s.cfg.Self {
		s.redirects.Clear(sr.token.Address)
	}
	for _, parts := range sr.parts {
		for _, part := range parts {
			clear(part)
		}
	}
	s.mu.Unlock()
	close(sr.done)
}

// awaitTransfer waits for an outgoing transfer of the session to end. The client is back here, so the transfer may fail
// and leave the session here.
func (s *Service) awaitTransfer(ctx context.Context, token string) {
	s.mu.Lock()
	done := s.transferring[token]
	s.mu.Unlock()
	if done != nil {
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
}

// find queries nodes until the session is here.
func (s *Service) find(ctx context.Context, sr *search) error {
	var ask wire.SessionQuery
	var to identity.Name // the node that has not been reached yet
	var arrivalDeadline time.Time
	probes := prober{s: s, search: sr}
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		if s.isLocal(sr.token) { // checked directly, because an answer may be lost
			return nil
		}
		now := time.Now()
		members, livenessChanged := s.cfg.Mesh.StandbyMembers()
		if sr.key.locates {
			overlookPauses(members)
		}
		view := standby.NewView(s.cfg.Self, sr.token, members)
		s.mu.Lock()
		if s.cfg.Standby {
			view.Doubtful = s.noteAlive(now, members)
		}
		// A client that no longer waits may have resumed elsewhere, and a query would take its session from there.
		next, until := identity.Name(""), now.Add(retryInterval)
		if sr.waiters > 0 {
			next, until = sr.engine.Next(now, view)
		} else {
			to = ""
		}
		state, without, due := sr.engine.State(), sr.engine.Excluded(), sr.engine.Probes()
		if state == standby.Located {
			sr.holder = sr.engine.Holder()
		}
		if next != "" {
			ask, to = wire.SessionQuery{ID: s.newRequest(sr), Token: sr.token.String(), Exclude: without, Locate: sr.key.locates}, next
		}
		s.mu.Unlock()
		if next != "" && next != s.cfg.Self {
			s.cfg.Mesh.Suspect(next)
		}
		switch state {
		case standby.Local:
			if arrivalDeadline.IsZero() {
				arrivalDeadline = now.Add(arrivalTimeout)
			} else if !now.Before(arrivalDeadline) {
				return ErrUnknown
			}
			until = now.Add(retryInterval) // the session is in transit
		case standby.Found:
			return s.adopt(sr)
		case standby.Located:
			return nil
		case standby.Refused:
			return errForged
		case standby.Unknown:
			return ErrUnknown
		case standby.Busy:
			return errBusy
		case standby.Searching:
			probes.send(now, due)
		}
		switch {
		case next == s.cfg.Self:
			to = ""
			s.answerSelf(sr, ask)
			continue
		case next != "" || to != "":
			if s.cfg.Mesh.Linked(to) && s.cfg.Mesh.SendDirect(to, ask) {
				to = ""
			} else if next == "" || until.After(now.Add(retryInterval)) {
				until = now.Add(retryInterval)
			}
		}
		if soon := now.Add(retryInterval); soon.Before(until) {
			until = soon // a link may be up by then, or the session here
		}
		timer.Reset(time.Until(until))
		select {
		case <-sr.answer:
		case <-livenessChanged:
		case <-timer.C:
		case <-ctx.Done():
			return fmt.Errorf("find session: %w", ctx.Err())
		}
	}
}

// isSought reports whether this node is searching for a session, or adopting it. The caller holds s.mu.
func (s *Service) isSought(t session.Token) bool {
	token := t.String()
	return s.searches[searchKey{token: token}] != nil || s.searches[searchKey{token: token, locates: true}] != nil
}

func (s *Service) isLocal(t session.Token) bool {
	found, _ := s.cfg.Streams.Prove(t.String())
	return found != nil
}

func (s *Service) answerSelf(sr *search, ask wire.SessionQuery) {
	code, at, value := s.lookup(s.cfg.Self, sr.token, ask)
	s.mu.Lock()
	defer s.mu.Unlock()
	if value != nil {
		sr.parts[ask.ID] = [][]byte{value}
		sr.value = sr.parts[ask.ID]
		sr.code = code
		sr.from = s.cfg.Self
	}
	sr.engine.HandleReply(s.cfg.Self, code, at)
}

// handleSessionReply handles the answer to a SessionQuery or a SessionProbe.
func (s *Service) handleSessionReply(from identity.Name, f wire.SessionReply) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sr := s.requests[f.ID]
	if sr == nil {
		clear(f.Value)
		select {
		case s.routings[f.ID] <- routingReply{from, f}:
		default: // too late
		}
		return
	}
	if f.ID == sr.probeID {
		clear(f.Value)
		sr.engine.HandleProbeReply(from, f.Code, f.At)
		sr.wake()
		return
	}
	if f.Code == wire.SessionRecord || f.Code == wire.SessionReleased {
		if int(f.Part) != len(sr.parts[f.ID]) {
			clear(f.Value)
			return
		}
		sr.parts[f.ID] = append(sr.parts[f.ID], f.Value)
		if f.Part+1 < f.Parts {
			return
		}
		if sr.value == nil {
			sr.value = sr.parts[f.ID]
			sr.code = f.Code
			sr.from = from
		}
	}
	sr.engine.HandleReply(from, f.Code, f.At)
	delete(s.requests, f.ID)
	sr.wake()
}

func (sr *search) wake() {
	select {
	case sr.answer <- struct{}{}:
	default:
	}
}

// AcceptTransfer accepts the session of a client that has presented this token here and still waits. After it has declined one,
// the holder ends the search with a failure, which a client that has come back must not take for a denial.
func (s *Service) AcceptTransfer(token string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	sr := s.searches[searchKey{token: token}]
	if sr == nil {
		return false
	}
	sr.declined = sr.declined || sr.waiters == 0
	return sr.waiters > 0
}

// adopt imports what a search has found. The standby keeps its record only if the time runs out, so that a refusal is final.
func (s *Service) adopt(sr *search) error {
	ctx, cancel := context.WithTimeout(s.ctx, restoreTimeout)
	defer cancel()
	err := s.importSession(ctx, sr)
	if err != nil && ctx.Err() != nil {
		return errors.Join(err, ctx.Err())
	}
	s.mu.Lock()
	lender, isRecord := sr.from, sr.code == wire.SessionRecord
	s.store.Settle(sr.token, s.cfg.Self)
	s.offsite.Supersede(sr.token, s.cfg.Self)
	s.mu.Unlock()
	if isRecord && lender != s.cfg.Self {
		s.cfg.Mesh.SendDirect(lender, wire.SessionAdopted{Token: sr.token.String()})
	}
	if isRecord {
		s.announceAdoption(sr.token, lender)
	}
	return err
}

// importSession imports a session that arrived as serialized state.
func (s *Service) importSession(ctx context.Context, sr *search) error {
	s.mu.Lock()
	value := slices.Concat(sr.value...)
	code := sr.code
	s.mu.Unlock()
	defer clear(value)
	p, err := session.Decode(value)
	if err != nil {
		return fmt.Errorf("take over a session: %w", err)
	}
	defer p.Wipe()
	if t, ok := session.ParseToken(p.Stream.ResumeToken); !ok || !t.Equal(sr.token) {
		return errForged
	}
	if p.Room == "" {
		_, err := s.cfg.Streams.Import(p.Stream)
		return err
	}
	dead := code == wire.SessionRecord
	if dead {
		p.Jump()
		s.mu.Lock()
		s.stats.Revived++
		s.mu.Unlock()
	}
	if err := s.cfg.Mover.Restore(ctx, p, dead); err != nil {
		return fmt.Errorf("take over a session: %w", err)
	}
	return nil
}
