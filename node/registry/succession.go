package registry

import (
	"cmp"
	"errors"
	"iter"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/naming"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

// Succession says whose rooms pass to whom.
type Succession struct {
	From string // a key, which stands for the last person who has left it
	// Current includes the rooms of whoever has that key now.
	Current bool
	// To is the zero value for the operator. The rooms of a leaver can then be passed on later.
	To rights.Ref
}

// Pass gives rooms to a successor with new keys, whatever the quota, and returns them. It writes back the rooms that
// the leaver co-hosted too. After an error it can be repeated. The caller audits it.
func (g *Registry) Pass(now time.Time, s Succession) (passed []stored.Room, err error) {
	if !g.IsComplete() {
		return nil, ErrIncomplete
	}
	var ids []string
	handles := []string{naming.Name(s.From).Handle()}
	for _, term := range append(termsOf(s.From, handles), termFormer+rights.Fold(s.From)) {
		for id := range g.index.Find(term, "") {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	for batch := range slices.Chunk(slices.Compact(ids), batchSize) {
		rooms, failure := g.pass(now, s, batch)
		passed = append(passed, rooms...)
		if !IsInEffect(failure) {
			return passed, failure
		}
		err = cmp.Or(err, failure)
	}
	return passed, err
}

// pass puts unchanged rooms too, which an earlier attempt may have left unsaved.
func (g *Registry) pass(now time.Time, s Succession, ids []string) (passed []stored.Room, err error) {
	g.writing.Lock()
	defer g.writing.Unlock()
	rooms, _ := g.writeBack(nil, ids...) // the write below covers them
	changes := map[string]stored.Room{}
	standing := g.people.Standing(s.From)
	for _, r := range rooms {
		isMeant := r.Owner != "" && s.Current || r.Owner == "" && standing.IsLastDeparture(r.Departure)
		isPassed := isMeant && rights.Fold(cmp.Or(r.Owner, r.Former.Key)) == rights.Fold(s.From)
		if isPassed && r.Owner != s.To.Key {
			settings := r.Settings
			settings.SetOwner(s.To)
			r = r.Edit(now, settings).Expel(now, stored.Owner).Succeed(r, g.writer)
		}
		if isPassed {
			passed = append(passed, r)
		}
		changes[r.ID] = r
	}
	err = g.rooms.With(table.Operator).PutAll(changes)
	if !IsInEffect(err) {
		return nil, err
	}
	return passed, errors.Join(err, g.bequeath(table.Operator, passed...))
}

// Cause says why a room has no owner in good standing.
type Cause string

// The causes.
const (
	OwnerLeft      Cause = "left"      // see [stored.Ownership].Former
	OwnerSuspended Cause = "suspended" // nobody can log in with the key at present
	OwnerDenied    Cause = "denied"    // the rules do not let the owner moderate the room
	MakerDenied    Cause = "guest"     // somebody without a key stored it, and could not do so now
	NeverOwned     Cause = "never"     // its host link owns it, although the site has a login
)

// Orphans yields the rooms without an owner in good standing, the newest first. It reads all rooms.
func (g *Registry) Orphans(login permit.Login) iter.Seq2[stored.Room, Cause] {
	return func(yield func(stored.Room, Cause) bool) {
		for id, r := range g.index.Find(termAll, "") {
			r = g.settled(id, r)
			cause := CauseOf(login, r)
			if cause != "" && !yield(r, cause) {
				return
			}
		}
	}
}

// CauseOf returns "" for a room that is no orphan.
func CauseOf(login permit.Login, r stored.Room) Cause {
	switch {
	case r.Owner == "" && r.Former.Key != "":
		return OwnerLeft
	case permit.Decide(login, permit.Caller{Operator: true}, permit.Stored(r)).KeysCount:
		if r.Owner == "" && login.Active() {
			return NeverOwned
		}
		return ""
	case r.Owner == "":
		return MakerDenied
	case login.Standing(r.Owner).Status == rights.Active:
		return OwnerDenied
	}
	return OwnerSuspended
}
