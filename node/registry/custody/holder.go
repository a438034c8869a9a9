package custody

import (
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// holder is somebody with the rights that they had when they were first seen. One whom a host has promoted has no right
// to moderate that could be lost.
type holder struct {
	rights.Ref      // the zero value for a guest
	Enters     bool `json:"enters,omitempty"`
	Moderates  bool `json:"moderates,omitempty"`
	// ByLink says that they host by the host link of the generation Link.
	ByLink bool  `json:"byLink,omitempty"`
	Link   int64 `json:"link,omitempty"`
	// MayOwn says that the room's owner has nothing but that link, and so cannot be told from them.
	MayOwn bool `json:"mayOwn,omitempty"`
	// ByToken says that they host whatever the stored room says.
	ByToken bool `json:"byToken,omitempty"`
	// Seed is the [stored.Room.SeedStamp] of that time.
	Seed uint32 `json:"seed,omitempty"`
}

// judge asks about the holders in one meeting.
type judge struct {
	login   Login
	subject permit.Subject
	seed    uint32
}

func (j judge) holderOf(s sighting) holder {
	h := holder{Seed: j.seed, ByToken: s.byToken}
	if s.loggedIn {
		h.Key = j.login.ReadTag(s.tag, j.subject.Name).ID
		if h.Key == "" { // a token that names nobody cannot be judged in its absence
			return h
		}
		h.Tenure = j.login.Standing(h.Key).Tenure
	}
	if s.host && !s.byToken && j.subject.Room != nil && !j.rightsOf(h).Host {
		h.ByLink = true
		h.Link = j.subject.Room.Host
		h.MayOwn = j.subject.Room.Owner == "" || !j.login.Active()
	}
	granted := j.rightsOf(h)
	h.Enters = granted.Enter
	h.Moderates = granted.Enter && !granted.Follower && !s.follower
	return h
}

func (j judge) rightsOf(h holder) muc.Rights {
	caller := permit.Caller{Maker: h.Ref}
	if h.ByToken {
		j.subject.Room = nil
	}
	if h.ByLink && j.subject.Room != nil {
		caller.HostKey = j.subject.Room.KeyAt(stored.HostKey, h.Link)
	}
	return permit.Decide(j.login, caller, j.subject).Rights
}

func (j judge) hasLost(h holder) bool {
	if h.Key != "" {
		if s := j.login.Standing(h.Key); h.HasLeft(s) || s.Status == rights.Left {
			return true
		}
	}
	granted := j.rightsOf(h)
	return h.Enters && !granted.Enter || h.Moderates && granted.Follower
}

func (j judge) endsKey(h holder) bool { return h.Seed < j.seed || j.hasLost(h) }

func (j judge) endsStream(h holder) bool {
	if h.MayOwn && h.Seed == j.seed && j.subject.Room != nil { // an owner who replaces the link hosts on
		h.Link = j.subject.Room.Host
	}
	if mayStream := j.rightsOf(h).Stream; h.Enters && mayStream != nil {
		return !*mayStream
	}
	return j.hasLost(h)
}
