package stream

import "time"

// AfterAck calls f once the client has acknowledged every stanza that matches and was sent before. If the client has already, or does not
// acknowledge stanzas, f is not called. Calls that overlap share the last f, which then waits for the stanzas of all. Neither function may
// block or call the session.
func (s *Session) AfterAck(matches func(xml []byte) bool, f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over || s.ending != 0 || !s.ledger.await(matches) {
		return
	}
	s.afterAck = f
	if s.poller == nil && s.socket != nil && s.ledger.rest() { // a resumption asks by itself
		s.put(s.socket, ackRequest)
	}
}

// advanceAck takes the client's counter, with mu held.
func (s *Session) advanceAck(h uint32) error {
	s.contact.AckedAt = time.Now()
	err := s.ledger.acknowledge(h)
	if f := s.afterAck; f != nil && s.ledger.awaited == 0 {
		s.afterAck = nil
		f()
	}
	return err
}
