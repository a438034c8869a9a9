package login

import (
	"strings"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// Standing implements [rights.People].
func (s *Service) Standing(key string) rights.Standing {
	m := s.active.Load()
	name, isAccount := strings.CutPrefix(key, "account:")
	switch {
	case m == nil, isAccount && m.accounts == nil:
		return rights.Standing{}
	case !isAccount:
		return rights.Standing{Status: rights.Unseen}
	}
	if p := m.accounts.Find(name); p != nil {
		return rights.Standing{Status: rights.Active, Person: p}
	}
	return rights.Standing{}
}
