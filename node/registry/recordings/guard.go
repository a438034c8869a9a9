package recordings

import (
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

// rank is what somebody is to a recording. The values are stored.
type rank uint8

const (
	rankNone        rank = iota
	rankUser             // is neither gone nor suspended
	rankParticipant      // may enter the room, by the login rules
	rankModerator        // may moderate it, by the login rules
	rankCoHost
	rankOwner
)

func (o *Owners) rankOf(c permit.Caller, s permit.Subject) rank {
	grantedIn := func(name string) permit.Verdict {
		return permit.Decide(o.policy.Login, c, permit.Subject{Name: name, Recording: s.Recording})
	}
	role, granted := permit.Decide(o.policy.Login, c, s).Role, grantedIn(s.Name).Rights
	switch {
	case role == stored.Owner:
		return rankOwner
	case role == stored.CoHost:
		return rankCoHost
	case granted.Enter && !granted.Follower:
		return rankModerator
	case granted.Enter:
		return rankParticipant
	case grantedIn("").Rights.Enter:
		return rankUser
	}
	return rankNone
}

// subjectOf takes the name under which the recording was made, or "" if this node does not know that.
func (o *Owners) subjectOf(r ownership, room *stored.Room, name string) permit.Subject {
	if room != nil {
		return permit.Subject{Name: room.Name, Room: room, Recording: new(permit.Recording)}
	}
	owner := r.ownerRef(o.policy.Login.Standing(r.User))
	return permit.Subject{Name: name, Recording: &permit.Recording{Owner: owner, IsUnbound: r.Tenure == nil}}
}

// Generation implements node/record/archive's Guard.
func (o *Owners) Generation(id string) int64 {
	if r, ok := o.get(id); ok || r.Deleted {
		return max(r.Generation, firstGeneration)
	}
	return 0
}

// Check implements node/record/archive's Guard.
func (o *Owners) Check(g sharelink.Grant, name string) error {
	if !o.rooms.IsComplete() {
		return registry.ErrIncomplete
	}
	r, known := o.get(g.ID)
	if !known && !r.Deleted && g.Generation >= firstGeneration {
		return errWithoutRecord(g.ID)
	}
	room := o.roomOf(r)
	if began := catalog.Began(g.ID); !known && name != "" {
		if holder, ok := o.rooms.Named(began, name); ok && holder.Claimed/1000 <= began.Unix() {
			room = &holder
		}
	}
	if err := o.checkMaker(g, r, o.subjectOf(r, room, name)); err != nil && !r.Deleted {
		return err
	}
	return r.Check(room, g)
}

// errWithoutRecord refuses a link whose record has not arrived yet, or has gone long after its deletion.
func errWithoutRecord(id string) error {
	if time.Since(catalog.Began(id)) > replica.Horizon {
		return sharelink.ErrDeleted
	}
	return registry.ErrIncomplete
}

func (o *Owners) checkMaker(g sharelink.Grant, r ownership, s permit.Subject) error {
	m, isKnown := o.makerOf(g.Holder)
	if m.Session != "" {
		err := o.policy.Login.CheckMark(m.Key, m.Session)
		if errors.Is(err, login.ErrIncomplete) {
			return registry.ErrIncomplete
		}
		if err != nil {
			return sharelink.ErrRevoked
		}
	}
	if m.Needs == rankUser && o.stillHas(m, g, r, s) {
		g.Holder = m.Source
		m, isKnown = o.makerOf(m.Source)
	}
	switch {
	case g.Holder == sharelink.Operator, g.Holder == operatorsPass, isKnown && o.stillHas(m, g, r, s):
		return nil
	case !isKnown && g.Generation >= r.Generation && o.ownerHasRight(s):
		return nil
	}
	return sharelink.ErrRevoked
}

func (o *Owners) stillHas(m maker, g sharelink.Grant, r ownership, s permit.Subject) bool {
	if m.Room != "" && !o.hostKeyCounts(m, g, r, s) {
		return false
	}
	if r.roomID() == "" { // its meeting may have been kept by the maker
		m.Needs = min(m.Needs, rankModerator)
	}
	return m.Key == "" || o.rankOf(permit.Caller{Maker: m.Ref}, s) >= m.Needs
}

// hostKeyCounts takes a link of a deleted room's last host key for the owner's.
func (o *Owners) hostKeyCounts(m maker, g sharelink.Grant, r ownership, s permit.Subject) bool {
	room, exists := o.rooms.Get(m.Room)
	if exists {
		return m.HostKey >= hostKeyOf(room) && o.ownerHasRight(permit.Stored(room))
	}
	return m.Room == r.roomID() && m.HostKey > r.Host && g.Generation >= r.Generation && o.ownerHasRight(s)
}

func (o *Owners) ownerHasRight(s permit.Subject) bool {
	if s.Room != nil {
		return permit.Decide(o.policy.Login, permit.Caller{}, s).KeysCount
	}
	return s.Recording.Owner.Key == "" || o.rankOf(permit.Caller{Maker: s.Recording.Owner}, s) == rankOwner
}
