package stream

import "time"

// Contact is the evidence that a client uses its session at this server. A socket that is open proves nothing: the client may have given it up.
type Contact struct {
	ResumedAt time.Time // zero if the client has never resumed here
	AckedAt   time.Time // of its last acknowledgement or BOSH request; zero while the session is suspended
}

// Probe asks the client for an acknowledgement, and returns the contact so far. A BOSH client is not asked.
func (s *Session) Probe() Contact {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.socket == nil || s.ending != 0 {
		return Contact{ResumedAt: s.contact.ResumedAt}
	}
	if s.poller == nil && s.ledger.enabled {
		s.put(s.socket, ackRequest)
	}
	return s.contact
}
