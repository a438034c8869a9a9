package stream

import (
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/stream/internal/bosh"
)

// Suspend cuts the socket as if the network had. When the handler is told Suspended, all that the session has counted has been
// handed to the handler, and Export gives a value that neither loses nor repeats a stanza.
func (s *Session) Suspend() {
	s.leaving.Store(true)
	s.mu.Lock()
	k := s.socket
	s.mu.Unlock()
	if k != nil {
		k.kill()
	}
}

// Export ends the session here, without Closed, and returns what another server needs to go on with it. Nothing is handed to the
// handler any more, except a call that has already begun. The socket, if there still is one, is cut: the client then looks for
// its session by the resume token. The value of a session that is over, or that the client cannot resume, has no token.
func (s *Session) Export() session.Stream {
	s.mu.Lock()
	if s.over || s.ending != 0 {
		s.mu.Unlock()
		return session.Stream{}
	}
	s.over = true
	value := session.Stream{JID: s.jid, Received: s.ledger.received, Acked: s.ledger.acked, Unacked: s.ledger.unacked, Rooms: s.names.All(), Person: s.person}
	value.BOSH = s.poller.export()
	s.poller.wake()
	if s.ledger.resumable {
		value.ResumeToken = s.token.String()
	}
	if s.ledger.revived {
		value.Revived = true
		value.Recorded = uint32(s.ledger.known)
	}
	s.ledger.drop()
	k := s.socket
	s.socket = nil
	s.stopExpiry()
	s.mu.Unlock()
	s.server.forget(s)
	if k != nil {
		k.kill()
	}
	return value
}

// Yield ends the session because another server has gone on with it. The client is told nothing, as after Export, but Closed follows.
func (s *Session) Yield() {
	if s.Export().JID == "" {
		return
	}
	s.server.spawn(func() {
		s.turn <- struct{}{}
		defer func() { <-s.turn }()
		s.server.stats.closed(Dropped)
		s.server.config.Handler.Closed(s, Dropped)
	})
}

// Snapshot returns what another server needs to go on with the session when this one is gone, and changes nothing. What it has
// received is what the handler has had. ok is false when there is nothing that the client could resume.
func (s *Session) Snapshot() (value session.Stream, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over || s.ending != 0 || !s.ledger.resumable {
		return session.Stream{}, false
	}
	return session.Stream{
		JID: s.jid, ResumeToken: s.token.String(), Received: s.ledger.handled, Acked: s.ledger.acked, Unacked: slices.Clone(s.ledger.unacked),
		Rooms: s.names.All(), Person: s.person, BOSH: s.poller.export(),
	}, true
}

// Guard says that another server would go on with the session from a snapshot with this counter of received stanzas: the client is
// not told of more, so that it sends again what would be lost. It holds until Unguard.
func (s *Session) Guard(received uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wakeResume()
	if tell := s.ledger.guard(received); tell && s.socket != nil && s.ending == 0 {
		s.put(s.socket, s.ledger.ackFrame())
	}
}

// maxGuardWait covers the second between two snapshots, and the way to whoever keeps them.
const maxGuardWait = 1500 * time.Millisecond

// awaitGuard waits until a snapshot has all that the client sent. <resumed/> cannot acknowledge less than was received, or the client
// would repeat the rest, and what it acknowledges the client forgets.
func (s *Session) awaitGuard(cancel <-chan struct{}) {
	timeout := time.NewTimer(maxGuardWait)
	defer timeout.Stop()
	for {
		s.mu.Lock()
		if s.over || !s.ledger.behind() {
			s.mu.Unlock()
			return
		}
		if s.onGuard == nil {
			s.onGuard = make(chan struct{})
		}
		changed := s.onGuard
		s.ledger.owed = true
		s.mu.Unlock()
		select {
		case <-changed:
		case <-timeout.C:
			return
		case <-cancel:
			return
		}
	}
}

// wakeResume has awaitGuard look again, with mu held.
func (s *Session) wakeResume() {
	if s.onGuard != nil {
		close(s.onGuard)
		s.onGuard = nil
	}
}

// Owes reports whether the client asked for the counter and was told of less than has come, because of Guard.
func (s *Session) Owes() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ledger.owed
}

// Unguard ends Guard.
func (s *Session) Unguard() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ledger.guarded = false
	s.wakeResume()
	if s.ledger.owed && s.socket != nil && s.ending == 0 {
		s.put(s.socket, s.ledger.ackFrame())
	}
}

// restore fills a session that another server exported and lets it wait for its client.
func (s *Session) restore(value session.Stream, revived bool) error {
	l := ledger{
		enabled: true, resumable: true, received: value.Received, handled: value.Received, acked: value.Acked, revived: revived, weight: newWeight(s.server.limits, s.server.reserve),
	}
	l.known = len(value.Unacked)
	if value.Revived {
		l.revived = true
		l.known = min(l.known, int(value.Recorded))
	}
	if value.BOSH != nil {
		value.Revived = l.revived
		value.Recorded = uint32(l.known)
		window, err := bosh.Import(value)
		if err != nil {
			return fmt.Errorf("import session of %s: %w", s.endpoint, err)
		}
		s.poller = newPoller(s, window)
		s.poller.engine.establish(s.jid)
	}
	for _, xml := range value.Unacked {
		l.unacked = append(l.unacked, xml)
		l.weight.add(len(xml))
	}
	if l.over(s.server.limits) {
		defer l.drop()
		return fmt.Errorf("import session of %s: too many unacknowledged stanzas (%d, with %d bytes)", s.endpoint, len(l.unacked), l.weight.bytes)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ledger = l
	s.person = value.Person
	for _, as := range value.Rooms {
		if r, ok, err := (mapper.Mapper{Domain: s.server.config.Domain}).Find(as); ok && err == nil {
			s.names.Learn(r)
		}
	}
	s.await()
	return nil
}
