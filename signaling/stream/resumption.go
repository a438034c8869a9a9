package stream

import (
	"context"
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
)

// find returns the session of a resume token, nil when there is none.
func (s *Server) find(text string) *Session {
	t, ok := session.ParseToken(text)
	if !ok {
		return nil
	}
	s.mu.Lock()
	found := s.sessions[t.Address]
	s.mu.Unlock()
	if found == nil || !found.token.Equal(t) {
		return nil
	}
	return found
}

// How long a client waits for its session, and how often it is looked for.
const (
	comingTime = 2 * time.Second
	comingLook = 20 * time.Millisecond
)

// await returns the session of a resume token, also one that comes from another server in a moment.
func (s *Server) await(text string) *Session {
	until := time.Now().Add(comingTime)
	for {
		coming := s.config.Coming != nil && s.config.Coming()
		t := s.find(text)
		if _, ok := session.ParseToken(text); t != nil || !ok || !coming || time.Now().After(until) {
			return t
		}
		time.Sleep(comingLook)
	}
}

// exportTimeout is how long a client waits for the export of a session that [Session.Suspend] has cut off.
const exportTimeout = 500 * time.Millisecond

// keeps reports whether the session of a resume token is here to stay. A client that was let in just before the export
// would find no session, and a refusing server cannot fetch it back.
func (s *Server) keeps(token string) bool {
	deadline := time.Now().Add(exportTimeout)
	for {
		t := s.find(token)
		if t == nil || !t.leaving.Load() || time.Now().After(deadline) {
			return t != nil
		}
		time.Sleep(comingLook)
	}
}

// resume gives a session a new socket. Only the owner of the token, proven by the log-in, can.
func (s *Server) resume(k *socket, st step) step {
	wasHere := s.find(st.token) != nil
	if k.previd == st.token && !wasHere {
		// A client that has closed this socket may have resumed at its standby, and the search would take the session from there.
		ctx, cancel := k.untilClosed()
		defer cancel()
		var err error
		if wasHere, err = s.fetch(ctx, st.token); ctx.Err() != nil || isInconclusive(err) && s.find(st.token) == nil {
			return askAgain(k)
		}
	}
	t, me := s.await(st.token), s.find(k.previd)
	if t != nil && me != nil && t.owner == me.owner {
		t.awaitGuard(k.dead)
		ok, detail := t.resume(k, st.h)
		if ok {
			s.log.Debug("session resumed", "endpoint", t.endpoint)
			return st
		}
		if detail != nil {
			return k.engine.fail("undefined-condition", "", detail)
		}
	}
	if wasHere && s.config.Elsewhere != nil && s.find(st.token) == nil { // it may have moved on
		return askAgain(k)
	}
	s.stats.resumeFailed.Add(1)
	k.queue.fill(managementFailure("item-not-found"))
	return st
}

// askAgain ends an attempt to resume without an answer. Clients give their session up when it is denied or the stream ends, but try
// again when the socket breaks.
func askAgain(k *socket) step {
	k.kill()
	return step{kind: failed, condition: "remote-connection-failed"}
}

// fetch has the session of a token brought here when another server has it. The socket waits for it.
func (s *Server) fetch(ctx context.Context, text string) (found bool, err error) {
	t, ok := session.ParseToken(text)
	if !ok || s.config.Elsewhere == nil {
		return false, nil
	}
	s.mu.Lock()
	known := s.sessions[t.Address] != nil
	s.mu.Unlock()
	if known { // and the secret is wrong
		return false, nil
	}
	if err := s.search(ctx, func(ctx context.Context) error { return s.config.Elsewhere.Fetch(ctx, text) }); err != nil {
		s.log.Debug("session not found", "error", err)
		return false, err
	}
	s.stats.fetched.Add(1)
	return true, nil
}

// isInconclusive reports whether a search has ended without an answer.
func isInconclusive(err error) bool {
	return errors.Is(err, errBusy) || errors.Is(err, context.DeadlineExceeded)
}

// search runs a search at other servers within Limits.Fetch and Limits.Fetches.
func (s *Server) search(ctx context.Context, find func(context.Context) error) error {
	select {
	case s.fetches <- struct{}{}:
	default:
		s.stats.fetchesRefused.Add(1)
		return errBusy
	}
	defer func() { <-s.fetches }()
	ctx, cancel := context.WithTimeout(ctx, s.limits.Fetch)
	defer cancel()
	return find(ctx)
}

// Prove returns the session of a resume token when the token is right. known says that there is a session at its address: then a
// token that is not right is a forged one.
func (s *Server) Prove(text string) (proven *Session, known bool) {
	t, ok := session.ParseToken(text)
	if !ok {
		return nil, false
	}
	s.mu.Lock()
	found := s.sessions[t.Address]
	s.mu.Unlock()
	switch {
	case found == nil:
		return nil, false
	case !found.token.Equal(t):
		s.stats.forged.Add(1)
		return nil, true
	}
	return found, true
}

// HasAddress reports whether a session here has a token with this address.
func (s *Server) HasAddress(address string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sessions[address] != nil || s.polled[address] != nil
}
