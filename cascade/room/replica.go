package room

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Config is what a [Replica] is made of.
type Config struct {
	Self identity.Name
	Room string
	// Incarnation has to grow with every Replica that the node makes of the room. It is meant to be uint64(At(now)):
	// what lies further ahead of a peer's clock than twice Drift is refused there.
	Incarnation uint64
	// Schema declares the fields of the room state. Nil: the core fields.
	Schema *Schema
}

// Replica is what a node knows of a room: its own part of it, copies of the parts of others, and the header.
type Replica struct {
	config Config
	left   bool

	local         shard
	log           opLog
	admissions    map[EndpointID]*admission
	peers         map[identity.Name]*peer
	order         []identity.Name // of peers, sorted
	reachable     map[identity.Name]bool
	knownVersions Vector // the last versions of others' parts, also of those forgotten since
	view          map[EndpointID]*viewEntry
	digestAt      time.Time
	raisedAt      time.Time

	tombstones map[EndpointID]Tombstone // of seats that were given up lately

	store          store
	term           Term // the last one that this replica began
	sequencer      identity.Name
	nextKickExpiry time.Time // when a kick is to be written away

	lastStamp Time
	out       []Effect
}

// NewReplica returns the replica of a room that nothing is known of.
func NewReplica(c Config) *Replica {
	return &Replica{
		config:        c,
		store:         store{schema: c.Schema},
		local:         newShard(ShardVersion{Incarnation: c.Incarnation}),
		admissions:    make(map[EndpointID]*admission),
		peers:         make(map[identity.Name]*peer),
		knownVersions: make(Vector),
		view:          make(map[EndpointID]*viewEntry),
	}
}

func (r *Replica) emit(e Effect) { r.out = append(r.out, e) }

// flush ends a call: who is the sequencer is looked at again, and the effects go out.
func (r *Replica) flush(now time.Time) []Effect {
	r.updateSequencer(now)
	out := r.out
	r.out = nil
	return out
}

// Stamp returns a time after all that the replica has seen. While the clock is behind, how far after depends on the
// incarnation: an earlier replica of this node may have seen the same and stamped what nobody heard of.
func (r *Replica) Stamp(now time.Time) Time {
	r.lastStamp = max(At(now), r.lastStamp+1+Time(mix(r.config.Incarnation)>>54))
	return r.lastStamp
}

func (r *Replica) observeTime(t Time) { r.lastStamp = max(r.lastStamp, t) }

// Version returns how far the own part of the room has come.
func (r *Replica) Version() ShardVersion { return r.local.version }

// Value returns what a field of the header says, "" when nothing.
func (r *Replica) Value(key string) string { return r.store.value(key) }

// Values returns all fields of the header that say something.
func (r *Replica) Values() Values { return r.store.values() }

// Has reports whether the header contains all that the sender of a digest has.
func (r *Replica) Has(d Digest) bool {
	return d.Sum == r.store.context.sum() || !d.omitsContext() && r.store.context.Covers(d.Context)
}

// Snapshot returns the whole header, for [Replica.Adopt] elsewhere.
func (r *Replica) Snapshot() State { return r.store.state() }

// Occupants returns who is in the room, in the order of their joining.
func (r *Replica) Occupants() []Member {
	all := make([]Member, 0, len(r.view))
	for _, s := range r.view {
		if s.visible {
			all = append(all, s.Member)
		}
	}
	slices.SortFunc(all, func(a, b Member) int { return byJoining(a.Occupant, b.Occupant) })
	return all
}

// Occupant returns the occupant with the id, if it is in the room.
func (r *Replica) Occupant(id EndpointID) (Member, bool) {
	if s := r.view[id]; s != nil && s.visible {
		return s.Member, true
	}
	return Member{}, false
}

// Leave ends the replica: the peers are told that the node no longer holds the room. Calls after it do nothing.
func (r *Replica) Leave(time.Time) []Effect {
	if r.left {
		return nil
	}
	r.broadcast(End{r.local.version})
	r.left = true
	out := r.out
	r.out = nil
	return out
}

// Tick does what is due; see [Replica.Next].
func (r *Replica) Tick(now time.Time) []Effect {
	if r.left {
		return nil
	}
	r.expireMoves(now)
	for _, name := range slices.Clone(r.order) {
		p := r.peers[name]
		if !p.listed && now.Sub(p.lastContact) >= peerExpiry {
			r.dropShard(p)
			r.removePeer(name)
			continue
		}
		p.silent = p.unreachableSince.IsZero() && now.Sub(p.lastReceived) >= silenceTimeout
		p.timedOut = !p.unreachableSince.IsZero() && now.Sub(p.unreachableSince) >= sequencerTimeout
		if due := p.shardExpiry(); !due.IsZero() && !now.Before(due) {
			r.dropShard(p)
		}
		r.reply(now, p)
	}
	if !now.Before(r.digestAt) {
		r.digestAt = now.Add(digestInterval)
		r.compactTerms(now)
		r.sweepTombstones(now)
		for _, name := range r.order {
			if p := r.peers[name]; !p.ended && p.unreachableSince.IsZero() {
				r.sendDigest(p)
			}
		}
	}
	if !r.nextKickExpiry.IsZero() && !now.Before(r.nextKickExpiry) {
		r.expireKicks(now)
	}
	return r.flush(now)
}

// Next returns when Tick has something to do, the zero time when never.
func (r *Replica) Next() time.Time {
	var next time.Time
	at := func(t time.Time) {
		if !t.IsZero() && (next.IsZero() || t.Before(next)) {
			next = t
		}
	}
	if r.left {
		return next
	}
	for _, l := range r.local.moving {
		at(l.until)
	}
	for _, p := range r.peers {
		for _, l := range p.shard.moving {
			at(l.until)
		}
		if !p.listed {
			at(p.lastContact.Add(peerExpiry))
		}
		at(p.shardExpiry())
		if p.unreachableSince.IsZero() && !p.silent && !p.ended {
			at(p.lastReceived.Add(silenceTimeout))
		}
		if !p.unreachableSince.IsZero() && !p.timedOut {
			at(p.unreachableSince.Add(sequencerTimeout))
		}
		if p.needsReply() {
			at(p.repliedAt.Add(minReplyInterval))
		}
		if !p.ended && p.unreachableSince.IsZero() {
			at(r.digestAt)
		}
	}
	at(r.nextKickExpiry)
	return next
}

// names returns the keys of a vector, sorted.
func (v Vector) names() []identity.Name { return slices.Sorted(maps.Keys(v)) }
