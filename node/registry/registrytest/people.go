// Package registrytest has a login service for the tests of stored rooms.
package registrytest

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// People is a registry.People and a permit.Login. The zero value has only accounts, and has seen nobody.
type People struct {
	Rules      rights.Rules
	MoreRealms []string
	Directory  map[string]*rights.Person // by handle

	mu        sync.Mutex
	standings map[string]rights.Standing
	asked     []string
}

// Active is always true.
func (*People) Active() bool { return true }

// Realms returns that of accounts, and MoreRealms.
func (p *People) Realms() []string { return append([]string{"account:"}, p.MoreRealms...) }

// RightsOf applies the Rules.
func (p *People) RightsOf(user *rights.Person, room string) muc.Rights {
	r := p.Rules.Of(user, room)
	return muc.Rights{Open: r.Open, Enter: r.Enter, Host: r.Host, Follower: r.Follower}
}

// Standing is Unseen until it is set.
func (p *People) Standing(key string) rights.Standing {
	p.mu.Lock()
	defer p.mu.Unlock()
	s, ok := p.standings[key]
	if !ok {
		s.Status = rights.Unseen
	}
	return s
}

// Set replaces a standing.
func (p *People) Set(key string, s rights.Standing) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.standings == nil {
		p.standings = map[string]rights.Standing{}
	}
	p.standings[key] = s
}

// Leave ends a tenure.
func (p *People) Leave(now time.Time, key string) {
	p.Set(key, rights.Standing{Status: rights.Left, Tenure: rights.Tenure(now.UnixMilli())})
}

// Remember makes a user active.
func (p *People) Remember(user *rights.Person) {
	if user.Key() != "" && user.Scope == nil {
		p.Set(user.Key(), rights.Standing{Status: rights.Active, Tenure: p.Standing(user.Key()).Tenure, Person: user})
	}
}

// Known returns the active users with a handle.
func (p *People) Known(handle string) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.standings)), func(key string) bool {
		return !slices.Contains(p.standings[key].Person.Handles(), handle)
	})
}

// Search remembers a user of the Directory.
func (p *People) Search(_ context.Context, handle string) error {
	p.Track(handle)
	p.Remember(p.Directory[handle])
	return nil
}

// Track only notes the key.
func (p *People) Track(key string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.asked = append(p.asked, key)
}

// WasAsked reports whether Search or Track got a text.
func (p *People) WasAsked(text string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Contains(p.asked, text)
}
