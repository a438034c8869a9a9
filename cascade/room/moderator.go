package room

import (
	"cmp"
	"time"
)

// moderatorDebounce is how long another candidate must rank first before it replaces a moderator who is still present.
const moderatorDebounce = 2 * time.Second

// Candidate is an occupant who may become the room's automatic moderator.
type Candidate struct {
	Endpoint  EndpointID
	Joined    Time
	Appointed bool // a moderator granted it the role
	Owner     bool // an explicit owner, so the room needs no automatic moderator
}

// Moderator chooses the automatic moderator of a room that has no explicit owner. Nodes that see the same occupants
// choose the same one. The zero value is ready to use.
type Moderator struct {
	current, challenger EndpointID
	since               time.Time // when challenger began to outrank current
}

// Choose returns the moderator, or "" when the room has an owner or no candidates. Appointed candidates rank first,
// then the earliest to join. A moderator who is still present is replaced only after another has ranked first for two
// seconds.
func (m *Moderator) Choose(now time.Time, candidates []Candidate) EndpointID {
	var first, present *Candidate
	for i := range candidates {
		c := &candidates[i]
		if c.Owner {
			*m = Moderator{}
			return ""
		}
		if first == nil || c.before(*first) {
			first = c
		}
		if c.Endpoint == m.current {
			present = c
		}
	}
	switch {
	case first == nil:
		*m = Moderator{}
	case present == nil || first == present:
		*m = Moderator{current: first.Endpoint}
	case first.Endpoint != m.challenger:
		m.challenger, m.since = first.Endpoint, now
	case now.Sub(m.since) >= moderatorDebounce:
		*m = Moderator{current: first.Endpoint}
	}
	return m.current
}

// Next returns when Choose will change its answer for the same candidates, or the zero time for never.
func (m *Moderator) Next() time.Time {
	if m.challenger == "" {
		return time.Time{}
	}
	return m.since.Add(moderatorDebounce)
}

func (c Candidate) before(o Candidate) bool {
	if c.Appointed != o.Appointed {
		return c.Appointed
	}
	return cmp.Or(cmp.Compare(c.Joined, o.Joined), cmp.Compare(c.Endpoint, o.Endpoint)) < 0
}
