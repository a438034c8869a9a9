package failover

import "time"

// Watch calls done once: with true when this node claims the session of a resume token, and with false when it is no
// longer the session's standby, or the token is watched again. ok is false if this node is not the standby. done must
// neither block nor call the service.
func (s *Service) Watch(token string, done func(claimed bool)) (cancel func(), ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.paths[token]
	if p == nil {
		return nil, false
	}
	p.notify(false)
	p.watcher = &done
	if p.taken || !p.claimedAt.IsZero() {
		p.notify(true)
	}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if p.watcher == &done {
			p.watcher = nil
			p.unwatchedAt = time.Now()
		}
	}, true
}

// Suspect notes that the client with a resume token has lost its socket at the holder, whose process may have ended.
func (s *Service) Suspect(token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.paths[token]; p != nil {
		p.suspectedUntil = time.Now().Add(suspicionTimeout)
		s.peers[p.holder].suspectedUntil = p.suspectedUntil
		s.checkNow()
	}
}

func (p *path) notify(claimed bool) {
	if done := p.watcher; done != nil {
		p.watcher = nil
		(*done)(claimed)
	}
}
