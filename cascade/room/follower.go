package room

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// followInterval is how often a follower renews its requests. Changes do not wait for it: the holders send them.
const followInterval = 20 * time.Second

// Follower is a read-only copy of a room at a node that does not hold it. Its only effects are [SendFollow] and
// [Groupchat].
type Follower struct {
	r       *Replica
	renewAt time.Time
	others  map[identity.Name][]identity.Name // the followers that each holder has named
}

// NewFollower returns a follower that knows no holder yet.
func NewFollower(now time.Time, self identity.Name, room string, schema *Schema) *Follower {
	f := &Follower{renewAt: now.Add(followInterval), others: make(map[identity.Name][]identity.Name)}
	f.r = NewReplica(Config{Self: self, Room: room, Schema: schema, Vacant: f.isAbandoned})
	f.r.isCopy = true
	return f
}

// isAbandoned reports whether no reachable holder has participants in the copy's meeting, which then yields to any other.
func (f *Follower) isAbandoned() bool {
	for name, p := range f.r.peers.byName {
		if f.r.peers.isAvailable(name) && len(p.shard.occupants) > 0 && !f.r.IsForeign(p.context) {
			return false
		}
	}
	return true
}

// keep returns the effects that concern a follower. It asks where a replica would send a digest.
func (f *Follower) keep(effects []Effect) (kept []Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case Groupchat:
			kept = append(kept, e)
		case Send:
			if _, asks := e.Message.(Digest); asks {
				kept = append(kept, SendFollow{e.To, Follow{Have: f.r.peers.byName[e.To].shard.version, Context: f.r.store.context}})
			}
		}
	}
	return kept
}

// AddHolders follows nodes that are said to hold the room.
func (f *Follower) AddHolders(now time.Time, names []identity.Name) []Effect {
	for _, name := range names {
		switch p := f.r.peers.byName[name]; {
		case p == nil && name != f.r.config.Self && len(f.r.peers.order) < maxPeers:
			f.r.addPeer(now, name)
		case p != nil:
			p.lastContact = now
			p.needsDigest = p.needsDigest || p.ended
			f.r.sender.reply(now, p)
		}
	}
	return f.keep(f.r.flush(now))
}

// Holders returns the nodes that hold the room as far as the follower knows.
func (f *Follower) Holders() []identity.Name { return f.r.sender.summary().Holders }

// Sources returns the reachable holders that the follower is in sync with.
func (f *Follower) Sources() []identity.Name {
	return slices.DeleteFunc(f.Holders(), func(name identity.Name) bool {
		return !f.r.peers.isAvailable(name) || !f.r.InSync(name) || !f.r.HasShard(name)
	})
}

// Value implements [Reader].
func (f *Follower) Value(key string) string { return f.r.Value(key) }

// Meeting returns the ID of the copy's meeting.
func (f *Follower) Meeting() string { return FieldMeeting.Get(f.r) }

// SetReachable is [Replica.SetReachable]. It asks the holders that are back for what was lost.
func (f *Follower) SetReachable(now time.Time, names []identity.Name) []Effect {
	for _, name := range names {
		if p := f.r.peers.byName[name]; p != nil && !p.ended && !p.unreachableSince.IsZero() {
			f.r.sender.sendDigest(p)
		}
	}
	return f.keep(f.r.SetReachable(now, names))
}

// LinkUp is [Replica.LinkUp].
func (f *Follower) LinkUp(now time.Time, name identity.Name) []Effect {
	return f.keep(f.r.LinkUp(now, name))
}

// ApplyTombstone is [Replica.ApplyTombstone].
func (f *Follower) ApplyTombstone(now time.Time, t Tombstone) { f.r.ApplyTombstone(now, t) }

// Receive is [Replica.Receive] for all messages but a [Digest], whose sender takes this node for a holder.
func (f *Follower) Receive(now time.Time, from identity.Name, m Message) ([]Effect, error) {
	if _, isDigest := m.(Digest); isDigest {
		return nil, nil
	}
	effects, err := f.r.Receive(now, from, m)
	return f.keep(effects), err
}

// HandleSummary takes a holder's summary, and asks for what it shows to be missing.
func (f *Follower) HandleSummary(now time.Time, from identity.Name, s Summary) ([]Effect, error) {
	if err := errors.Join(s.Version.check(now), s.Context.check(now.Add(Drift))); err != nil {
		return nil, fmt.Errorf("summary from %s: %w", from, err)
	}
	p, err := f.r.senderPeer(now, from)
	if err != nil {
		return nil, fmt.Errorf("summary from %s: %w", from, err)
	}
	if s.Version.Incarnation < max(p.shard.version.Incarnation, p.endVersion.Incarnation) { // it has restarted with a slower clock
		f.r.resetShard(now, p, ShardVersion{})
		p.ended = false
		p.endVersion = ShardVersion{}
	}
	delete(f.others, from)
	if len(s.Followers) > 1 {
		f.others[from] = s.Followers
	}
	// A state that was sent and refused is another meeting's, and is not asked for again.
	lacksState := !f.r.store.context.Covers(s.Context) && !maps.Equal(p.context, s.Context)
	p.context = s.Context
	p.needsDigest = p.needsDigest || lacksState || newer(s.Version, p.shard.version)
	return f.AddHolders(now, append(slices.Clip(s.Holders), from)), nil
}

// Next returns when Tick is due.
func (f *Follower) Next() time.Time {
	next := f.renewAt
	for _, p := range f.r.peers.byName {
		if at := p.repliedAt.Add(minReplyInterval); p.needsReply() && at.Before(next) {
			next = at
		}
	}
	return next
}

// Tick sends the requests that are due, and reports whether it was the periodic renewal.
func (f *Follower) Tick(now time.Time) (effects []Effect, renewed bool) {
	r := f.r
	renewed = !now.Before(f.renewAt)
	if renewed {
		f.renewAt = now.Add(followInterval)
		r.view.expireMoves(now)
		r.view.sweepTombstones(now)
	}
	for _, name := range slices.Clone(r.peers.order) {
		if p := r.peers.byName[name]; r.view.expire(now, p) {
			delete(f.others, name)
		} else {
			p.needsDigest = p.needsDigest || renewed && !p.ended
			r.sender.reply(now, p)
		}
	}
	return f.keep(r.flush(now)), renewed
}

// IsUsable reports whether the follower has the room state and an occupant.
func (f *Follower) IsUsable() bool { return len(f.r.store.context) > 0 && len(f.r.Occupants()) > 0 }

// Inherit takes what a follower has, as if the holders had just sent it. The follower must not be used afterwards.
func (r *Replica) Inherit(now time.Time, f *Follower) []Effect {
	if r.left {
		return nil
	}
	for _, t := range f.r.Tombstones(now) {
		r.view.addTombstone(t)
	}
	for _, name := range f.r.peers.order {
		theirs, p := f.r.peers.byName[name], r.peers.byName[name]
		if theirs.ended && len(theirs.shard.moving) == 0 || p != nil && p.everReceived || p == nil && len(r.peers.order) >= maxPeers {
			continue
		}
		if p == nil {
			p = r.insertPeer(now, name)
		}
		p.shard = theirs.shard
		p.context = theirs.context
		p.everReceived = theirs.everReceived
		p.ended = theirs.ended
		p.endVersion = theirs.endVersion
		p.outageStart = theirs.outageStart
		if p.shard.version != (ShardVersion{}) {
			r.peers.advance(p, p.shard.version)
			if len(p.context) == 0 { // a follower that has just become a holder, and need not be waited for
				p.context = f.r.store.context
			}
		}
	}
	for _, names := range f.others {
		for _, name := range names {
			if name != r.config.Self {
				r.followers.add(now, name)
			}
		}
	}
	r.observeTime(f.r.lastStamp)
	r.merge(now, f.r.store.state())
	r.view.resolveEveryone()
	for _, name := range r.peers.order {
		if p := r.peers.byName[name]; !p.ended {
			r.sender.sendDigest(p)
		}
	}
	return r.flush(now)
}
