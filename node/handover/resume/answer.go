package resume

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/standby"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

// transferGrace is how long to wait for a session to leave after a failed transfer.
const transferGrace = 300 * time.Millisecond

// lookup returns what this node knows of a session that it does not hold.
func (s *Service) lookup(asker identity.Name, t session.Token, ask wire.SessionQuery) (wire.SessionCode, identity.Name, []byte) {
	members := s.members()
	if ask.Locate {
		overlookPauses(members)
	}
	chosen := s.cfg.WarmPaths != nil && s.cfg.WarmPaths.IsChosen(t.String())
	s.mu.Lock()
	defer s.mu.Unlock()
	to := s.redirects.Lookup(t.Address)
	// A borrower that asks again has not received the record, or could not adopt it in time.
	asksAgain := to == asker && s.store.IsLentTo(t, asker)
	if to != "" && !slices.Contains(ask.Exclude, to) && !asksAgain {
		return wire.SessionRedirect, to, nil
	}
	mayHave := func(n identity.Name) bool {
		return n != asker && isAlive(members, n) && !slices.Contains(ask.Exclude, n)
	}
	if next := s.offsite.Promote(t, s.store, mayHave); next != "" {
		return wire.SessionRedirect, next, nil
	}
	holder, known, proven := s.store.Find(t)
	switch {
	case !known:
		return wire.SessionUnknown, "", nil
	case !proven:
		s.stats.Refused++
		return wire.SessionRefused, "", nil
	case holder == asker && ask.Locate: // it has just handed the session over
		return wire.SessionUnknown, "", nil
	case mayHave(holder):
		return wire.SessionRedirect, holder, nil
	case asker != s.cfg.Self && s.store.IsLentTo(t, s.cfg.Self) && s.isSought(t): // this node is adopting it
		return wire.SessionBusy, "", nil
	case !s.mayRestore(asker, s.store.Peek(t)):
		return wire.SessionFailed, "", nil
	}
	outdated := s.store.IsOutdated(time.Now(), t)
	doubtful := !chosen && standby.MayHaveUnseenSuccessor(holder, members)
	value, earlierLoans := s.store.Lend(t, asker)
	if earlierLoans > 0 || outdated || doubtful {
		value = withoutKeys(value, earlierLoans)
		if value == nil {
			return wire.SessionFailed, "", nil
		}
	}
	if asker != s.cfg.Self {
		s.redirects.Set(t.Address, asker)
	}
	return wire.SessionRecord, "", value
}

// withoutKeys wipes a record, and returns a copy with which the client gets a new media session, or nil. An earlier borrower, a holder
// that has long been cut off, or its successor may have used the SRTP indices that the jump leads to.
func withoutKeys(record []byte, earlierLoans int) []byte {
	defer clear(record)
	p, err := session.Decode(record)
	if err != nil {
		return nil
	}
	defer p.Wipe()
	p.Media.Wipe()
	p.Epoch += room.Epoch(earlierLoans) // outranks the earlier borrowers
	return session.Encode(p)
}

// handleQuery answers a node that a client has reconnected to.
func (s *Service) handleQuery(from identity.Name, f wire.SessionQuery) {
	if f.Locate && s.answerLocate(from, f) {
		return
	}
	proven, known := s.cfg.Streams.Prove(f.Token)
	s.mu.Lock()
	inProgress := s.transferring[f.Token] // during a transfer the session is gone, and its new holder is not recorded yet
	s.mu.Unlock()
	switch {
	case proven != nil && f.Locate: // it has just arrived
		s.handleQuery(from, f)
		return
	case proven != nil && (s.cfg.PinSessions || !s.areasOf(proven.JID()).allow(from)):
		s.cfg.Mesh.SendDirect(from, wire.SessionReply{ID: f.ID, Code: wire.SessionFailed, Parts: 1})
		return
	case proven != nil || inProgress != nil:
		if !s.queueTransfer(from, f, proven) {
			s.sendBusy(from, f.ID)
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
	if f.Locate && s.restoreLocated(from, t, f) {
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

// sendBusy answers that the session stays here for now, so that the client is not told that it is gone.
func (s *Service) sendBusy(to identity.Name, id uint64) {
	s.cfg.Mesh.SendDirect(to, wire.SessionReply{ID: id, Code: wire.SessionBusy, Parts: 1})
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
				s.handleQuery(to, f)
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
			s.handleQuery(to, f)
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
		s.noteTransfer(t, sess, to)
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
		if ctx.Err() != nil {
			s.sendBusy(to, f.ID)
		} else {
			s.cfg.Mesh.SendDirect(to, wire.SessionReply{ID: f.ID, Code: wire.SessionFailed, Parts: 1})
		}
		return
	}
	s.noteTransfer(t, sess, to)
	s.cfg.Mesh.SendDirect(to, wire.SessionReply{ID: f.ID, Code: wire.SessionSent, Parts: 1})
}

// movedTo returns the node that a formerly local session has moved to.
func (s *Service) movedTo(t session.Token) identity.Name {
	if s.isLocal(t) {
		return ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.redirects.Lookup(t.Address)
}

// noteTransfer records that a session was transferred to a node.
func (s *Service) noteTransfer(t session.Token, sess *stream.Session, to identity.Name) {
	s.mu.Lock()
	s.stats.Given++
	if holder, _, _ := s.store.Find(t); holder != to { // or its record has arrived already, and would count as lent
		s.redirects.Set(t.Address, to)
	}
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
	s.redirects.Set(sess.TokenAddress(), to)
	s.moved.Set(string(sess.Endpoint()), to)
	s.mu.Unlock()
	s.SessionEnded(jid)
}

// cancelIfDead cancels a transfer as soon as its target is gone, since the client is trying other nodes by then.
func (s *Service) cancelIfDead(ctx context.Context, cancel context.CancelFunc, to identity.Name) {
	ticker := time.NewTicker(retryInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			if !s.Reachable(to) {
				cancel()
			}
		}
	}
}
