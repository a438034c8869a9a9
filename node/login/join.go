package login

import (
	"context"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// CheckJoin implements node/conference's Login. A user whose login has been ended is a guest, and is not refused.
func (s *Service) CheckJoin(person string) *module.Refusal {
	m := s.active.Load()
	if m == nil {
		return nil
	}
	err := s.recheck(m, s.person(m, person))
	if err == nil {
		return nil
	}
	return muc.Decide(muc.Rights{Why: err.Error(), Code: tokenCode(err)}, muc.Meeting{})
}

// recheck returns why the token with which a user has connected would not be accepted now, or nil.
func (s *Service) recheck(m *methods, p *rights.Person) error {
	now := time.Now()
	switch {
	case p == nil:
		return nil
	case hasSession(p):
		return s.sessions.Recheck(now, expiryOf(now, p), p.Proof)
	}
	cachedOnly, cancel := context.WithCancel(context.Background())
	cancel()
	var err error = errWithdrawn
	for _, i := range m.issuers {
		if err != nil && i.HasName(p.Issuer) {
			keys, _ := i.keys.Keys(cachedOnly, p.Proof.KeyID) // without keys the token is refused
			err = i.Recheck(now, p, keys)
		}
	}
	return err
}

func expiryOf(now time.Time, p *rights.Person) time.Time {
	return time.Unix(min(p.Since, now.Unix()), 0).Add(sessionTTL)
}
