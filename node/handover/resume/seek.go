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
	"github.com/atoll-mesh/atoll/signaling/stream"
)

type flightKey struct {
	token   string
	locates bool // the session is to stay where it is
}

// flight is one search in progress, shared by all WebSockets or requests that presented its token.
type flight struct {
	key    flightKey
	token  session.Token
	search *standby.Search
	answer chan struct{} // signalled when an answer arrives
	done   chan struct{} // closed when the search ends
	holder identity.Name // when it has ended without an error
	err    error

	// The service's lock guards these fields and search.
	parts map[uint64][][]byte // of multi-part answers, by request ID
	value [][]byte            // of the answer that ended the search
	code  wire.SessionCode
}

var (
	// ErrUnknown means that no node has the session.
	ErrUnknown = errors.New("find session: no node has it")
	errForged  = errors.New("find session: wrong resume token")
	errClosed  = errors.New("find session: the node is stopping")
)

// searchTimeout bounds a search. It allows for asking two nodes after the holder has been found dead.
const searchTimeout = 4 * time.Second

// transferGrace is how long to wait for a session to leave after a failed transfer, and how often a transfer checks
// that its target is alive.
const transferGrace = 300 * time.Millisecond

// retryInterval is how often a request that found no link is resent, and how often a session in transit is polled for.
const retryInterval = 50 * time.Millisecond

// Fetch implements stream.Elsewhere.
func (s *Service) Fetch(ctx context.Context, token string) error {
	_, err := s.join(ctx, flightKey{token: token})
	return err
}

// join waits for a search, which it starts if necessary, and returns the node that has the session then.
func (s *Service) join(ctx context.Context, key flightKey) (identity.Name, error) {
	t, ok := session.ParseToken(key.token)
	if !ok {
		return "", ErrUnknown
	}
	newSearch := standby.NewSearch
	if key.locates {
		newSearch = standby.NewLocator
	}
	s.mu.Lock()
	f := s.flights[key]
	first := f == nil
	if first {
		s.stats.Searches++
		f = &flight{
			key: key, token: t, search: newSearch(s.cfg.Self, t), holder: s.cfg.Self,
			answer: make(chan struct{}, 1), done: make(chan struct{}), parts: make(map[uint64][][]byte),
		}
		s.flights[key] = f
	}
	s.mu.Unlock()
	if first {
		// The search outlives the WebSocket that started it, because the client will reconnect.
		if !s.spawn(func() { s.runSearch(f) }) {
			return "", errClosed
		}
	}
	select {
	case <-f.done:
		return f.holder, f.err
	case <-ctx.Done():
		return "", fmt.Errorf("find session: %w", ctx.Err())
	}
}

func (s *Service) runSearch(f *flight) {
	ctx, cancel := context.WithTimeout(s.ctx, searchTimeout)
	defer cancel()
	s.awaitTransfer(ctx, f.key.token)
	f.err = s.find(ctx, f)
	s.mu.Lock()
	delete(s.flights, f.key)
	for id, other := range s.requests {
		if other == f {
			delete(s.requests, id)
		}
	}
	if f.err == nil {
		s.stats.Found++
	}
	if f.err == nil && f.holder == s.cfg.Self {
		s.trail.Clear(f.token.Address)
	}
	for _, parts := range f.parts {
		for _, part := range parts {
			clear(part)
		}
	}
	s.mu.Unlock()
	close(f.done)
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

// cancelIfDead cancels a transfer as soon as its target is unreachable, since the client is trying other nodes by then.
func (s *Service) cancelIfDead(ctx context.Context, cancel context.CancelFunc, to identity.Name) {
	ticker := time.NewTicker(transferGrace)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			if alive, _ := s.cfg.Mesh.Alive(); !slices.Contains(alive, to) {
				cancel()
			}
		}
	}
}

// find queries nodes until the session is here.
func (s *Service) find(ctx context.Context, f *flight) error {
	var ask wire.SessionQuery
	var to identity.Name // the node that has not been reached yet
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		if s.isLocal(f.token) { // checked directly, because an answer may be lost
			return nil
		}
		now := time.Now()
		var view standby.View
		view.Alive, view.Standbys = s.cfg.Mesh.Alive()
		view.Regions = s.cfg.Mesh.Policy().Groups(s.cfg.Self, view.Standbys)
		s.mu.Lock()
		next, until := f.search.Next(now, view)
		state, without := f.search.State(), f.search.Excluded()
		if state == standby.Located {
			f.holder = f.search.Holder()
		}
		if next != "" {
			s.lastID++
			ask, to = wire.SessionQuery{ID: s.lastID, Token: f.token.String(), Exclude: without, Locate: f.key.locates}, next
			s.requests[ask.ID] = f
		}
		s.mu.Unlock()
		if next != "" && next != s.cfg.Self {
			s.cfg.Mesh.Suspect(next)
		}
		switch state {
		case standby.Local:
			until = now.Add(retryInterval) // the session is in transit
		case standby.Found:
			return s.importSession(ctx, f)
		case standby.Located:
			return nil
		case standby.Refused:
			return errForged
		case standby.Unknown:
			return ErrUnknown
		case standby.Searching:
		}
		switch {
		case next == s.cfg.Self:
			to = ""
			s.answerSelf(f, ask)
			continue
		case next != "" || to != "":
			if s.cfg.Mesh.RequestLink(to) && s.cfg.Mesh.SendDirect(to, ask) {
				to = ""
			} else if next == "" || until.After(now.Add(retryInterval)) {
				until = now.Add(retryInterval)
			}
		}
		if soon := now.Add(retryInterval); soon.Before(until) {
			until = soon // the awaited node may be known to be dead by then
		}
		timer.Reset(time.Until(until))
		select {
		case <-f.answer:
		case <-timer.C:
		case <-ctx.Done():
			return fmt.Errorf("find session: %w", ctx.Err())
		}
	}
}

func (s *Service) isLocal(t session.Token) bool {
	found, _ := s.cfg.Streams.Prove(t.String())
	return found != nil
}

func (s *Service) answerSelf(f *flight, ask wire.SessionQuery) {
	code, at, value := s.lookup(s.cfg.Self, f.token, ask)
	s.mu.Lock()
	defer s.mu.Unlock()
	if value != nil {
		f.parts[ask.ID] = [][]byte{value}
		f.value, f.code = f.parts[ask.ID], code
	}
	f.search.HandleReply(s.cfg.Self, code, at)
}

// lookup returns what this node knows of a session that it does not hold.
func (s *Service) lookup(asker identity.Name, t session.Token, ask wire.SessionQuery) (wire.SessionCode, identity.Name, []byte) {
	alive, _ := s.cfg.Mesh.Alive()
	s.mu.Lock()
	defer s.mu.Unlock()
	if to := s.trail.Lookup(t.Address); to != "" && !slices.Contains(ask.Exclude, to) {
		return wire.SessionRedirect, to, nil
	}
	holder, known, proven := s.keeper.Find(t)
	switch {
	case !known:
		return wire.SessionUnknown, "", nil
	case !proven:
		s.stats.Refused++
		return wire.SessionRefused, "", nil
	case holder == asker && ask.Locate: // it has just handed the session over
		return wire.SessionUnknown, "", nil
	case holder != asker && slices.Contains(alive, holder) && !slices.Contains(ask.Exclude, holder):
		return wire.SessionRedirect, holder, nil
	case !s.mayRestore(asker, s.keeper.Peek(t)):
		return wire.SessionFailed, "", nil
	}
	value := s.keeper.Take(t)
	if asker != s.cfg.Self {
		s.trail.Set(t.Address, asker)
	}
	return wire.SessionRecord, "", value
}

// handleSessionReply handles the answer to a SessionQuery.
func (s *Service) handleSessionReply(from identity.Name, f wire.SessionReply) {
	s.mu.Lock()
	defer s.mu.Unlock()
	flight := s.requests[f.ID]
	if flight == nil {
		clear(f.Value)
		return // too late
	}
	if f.Code == wire.SessionRecord || f.Code == wire.SessionReleased {
		if int(f.Part) != len(flight.parts[f.ID]) {
			clear(f.Value)
			return
		}
		flight.parts[f.ID] = append(flight.parts[f.ID], f.Value)
		if f.Part+1 < f.Parts {
			return
		}
		if flight.value == nil {
			flight.value, flight.code = flight.parts[f.ID], f.Code
		}
	}
	flight.search.HandleReply(from, f.Code, f.At)
	delete(s.requests, f.ID)
	select {
	case flight.answer <- struct{}{}:
	default:
	}
}

// IsExpected reports whether a client has presented this token here and waits for its session.
func (s *Service) IsExpected(token string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.flights[flightKey{token: token}] != nil
}

// importSession imports a session that arrived as serialized state.
func (s *Service) importSession(ctx context.Context, f *flight) error {
	s.mu.Lock()
	value := slices.Concat(f.value...)
	code := f.code
	s.mu.Unlock()
	defer clear(value)
	p, err := session.Decode(value)
	if err != nil {
		return fmt.Errorf("take over a session: %w", err)
	}
	defer p.Wipe()
	if t, ok := session.ParseToken(p.Stream.ResumeToken); !ok || !t.Equal(f.token) {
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

// handleSeek answers a node that a client has reconnected to.
func (s *Service) handleSeek(from identity.Name, f wire.SessionQuery) {
	if f.Locate && s.claim(from, f) {
		return
	}
	proven, known := s.cfg.Streams.Prove(f.Token)
	s.mu.Lock()
	inProgress := s.transferring[f.Token] // during a transfer the session is gone, and its new holder is not recorded yet
	s.mu.Unlock()
	switch {
	case proven != nil && f.Locate: // it has just arrived
		s.handleSeek(from, f)
		return
	case proven != nil && (s.cfg.PinSessions || len(s.allowedNodes(proven.JID(), from)) == 0):
		s.cfg.Mesh.SendDirect(from, wire.SessionReply{ID: f.ID, Code: wire.SessionFailed, Parts: 1})
		return
	case proven != nil || inProgress != nil:
		if !s.queueTransfer(from, f, proven) {
			s.cfg.Mesh.SendDirect(from, wire.SessionReply{ID: f.ID, Code: wire.SessionFailed, Parts: 1})
		}
		return
	case known:
		s.mu.Lock()
		s.stats.Refused++
		s.mu.Unlock()
		s.cfg.Mesh.SendDirect(from, wire.SessionReply{ID: f.ID, Code: wire.SessionRefused, Parts: 1})
		return
	}
	t, ok := session.ParseToken(f.Token)
	if !ok {
		s.cfg.Mesh.SendDirect(from, wire.SessionReply{ID: f.ID, Code: wire.SessionUnknown, Parts: 1})
		return
	}
	code, at, value := s.lookup(from, t, f)
	if value == nil {
		s.cfg.Mesh.SendDirect(from, wire.SessionReply{ID: f.ID, Code: code, At: at, Parts: 1})
		return
	}
	s.sendParts(from, f.ID, code, value)
	clear(value)
}

// queueTransfer transfers a session to a node or, if a transfer is already in progress, answers the node after it. It
// reports false if it can do neither.
func (s *Service) queueTransfer(to identity.Name, f wire.SessionQuery, sess *stream.Session) bool {
	s.mu.Lock()
	inProgress, busy := s.transferring[f.Token], s.transfers >= maxTransfers
	done := make(chan struct{})
	if !busy {
		s.transfers++
		if inProgress == nil {
			s.transferring[f.Token] = done
		}
	}
	s.mu.Unlock()
	return !busy && s.spawn(func() {
		defer s.transferDone()
		if inProgress != nil {
			select {
			case <-inProgress:
				s.handleSeek(to, f)
			case <-s.ctx.Done():
			}
			return
		}
		if sess != nil {
			s.transfer(to, f, sess)
		}
		s.mu.Lock()
		delete(s.transferring, f.Token)
		s.mu.Unlock()
		close(done)
		if sess == nil { // the transfer that it was to wait for has already ended
			s.handleSeek(to, f)
		}
	})
}

// sendParts sends serialized state in parts.
func (s *Service) sendParts(to identity.Name, id uint64, code wire.SessionCode, value []byte) bool {
	parts := slices.Collect(slices.Chunk(value, wire.MaxPartSize))
	for i, part := range parts {
		if !s.cfg.Mesh.SendDirect(to, wire.SessionReply{ID: id, Code: code, Part: uint16(i), Parts: uint16(len(parts)), Value: part}) {
			return false
		}
	}
	return true
}

func (s *Service) transferDone() {
	s.mu.Lock()
	s.transfers--
	s.mu.Unlock()
}

// transfer hands a local session to the node that its client has reconnected to.
func (s *Service) transfer(to identity.Name, f wire.SessionQuery, sess *stream.Session) {
	ctx, cancel := context.WithTimeout(s.ctx, transferTimeout)
	defer cancel()
	t, _ := session.ParseToken(f.Token)
	err := sess.AwaitSettled(ctx) // before that, no room knows the session
	switch rooms := s.cfg.Rooms.RoomsOf(sess.JID()); {
	case err != nil:
	case len(rooms) == 0:
		value := &session.Participant{Endpoint: sess.Endpoint(), Stream: sess.Export()}
		if value.Stream.ResumeToken == "" {
			err = errors.New("the session has just ended")
			break
		}
		b := session.Encode(value)
		if !s.sendParts(to, f.ID, wire.SessionReleased, b) {
			_, err = s.cfg.Streams.Import(value.Stream)
			s.cfg.Log.Info("cannot transfer a session", "peer", string(to), "error", err)
			return
		}
		clear(b)
		s.noteTransfer(t.Address, sess, to)
		return
	case len(rooms) == 1:
		s.spawn(func() { s.cancelIfDead(ctx, cancel, to) })
		err = s.cfg.Mover.Transfer(ctx, rooms[0], sess.Endpoint(), to)
	default:
		err = errors.New("the client is in several rooms")
	}
	if err != nil {
		s.cfg.Log.Info("cannot transfer a session", "participant", sess.Endpoint(), "peer", string(to), "error", err)
		if s.isLocal(t) { // it may be moving elsewhere; if so, redirect the peer
			select {
			case <-time.After(transferGrace):
			case <-s.ctx.Done():
			}
		}
		if at := s.movedTo(t); at != "" {
			s.cfg.Mesh.SendDirect(to, wire.SessionReply{ID: f.ID, Code: wire.SessionRedirect, At: at, Parts: 1})
			return
		}
		s.cfg.Mesh.SendDirect(to, wire.SessionReply{ID: f.ID, Code: wire.SessionFailed, Parts: 1})
		return
	}
	s.noteTransfer(t.Address, sess, to)
	s.cfg.Mesh.SendDirect(to, wire.SessionReply{ID: f.ID, Code: wire.SessionSent, Parts: 1})
}

// movedTo returns the node that a formerly local session has moved to.
func (s *Service) movedTo(t session.Token) identity.Name {
	if s.isLocal(t) {
		return ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.trail.Lookup(t.Address)
}

// noteTransfer records that a session was transferred to a node.
func (s *Service) noteTransfer(address string, sess *stream.Session, to identity.Name) {
	s.mu.Lock()
	s.stats.Given++
	s.trail.Set(address, to)
	s.moved.Set(string(sess.Endpoint()), to)
	s.mu.Unlock()
	s.SessionEnded(sess.JID())
}

// NoteDeparture records that a local session is about to move to a node. It must precede the export: in between, this
// node would deny the session, and the node that asked would revive the standby record or turn the client away.
func (s *Service) NoteDeparture(jid string, to identity.Name) {
	sess := s.cfg.Streams.Session(jid)
	if sess == nil {
		return
	}
	s.mu.Lock()
	s.trail.Set(sess.TokenAddress(), to)
	s.moved.Set(string(sess.Endpoint()), to)
	s.mu.Unlock()
	s.SessionEnded(jid)
}
