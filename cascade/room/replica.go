package room

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Config configures a [Replica].
type Config struct {
	Self identity.Name
	Room string
	// Incarnation must grow with every Replica that the node creates for the room. It is meant to be uint64(At(now)):
	// peers reject a value that is more than twice Drift ahead of their clock.
	Incarnation uint64
	// Schema declares the fields of the room state. Nil: the core fields.
	Schema *Schema
	// Vacant reports whether nobody attends the meeting, which then yields to any other. Nil means never.
	Vacant func() bool
}

// Replica is one node's copy of a room: the local shard, copies of the peers' shards, and the room state.
type Replica struct {
	config Config
	left   bool
	isCopy bool // of a [Follower]: it never becomes the sequencer

	local      shard
	log        opLog
	admissions map[EndpointID]*admission
	peers      peerSet
	followers  followerSet
	reachable  []identity.Name
	digestAt   time.Time
	raisedAt   time.Time

	view       view
	sender     sender
	readmitter readmitter

	store          store
	term           Term // the last term that this replica began
	sequencer      identity.Name
	nextKickExpiry time.Time // zero when no kick is waiting to expire

	lastStamp Time
	out       outbox

	openingUntil time.Time // the end of the openingWindow, if this node has created the room
}

// NewReplica returns an empty replica that knows nothing of the room yet.
func NewReplica(c Config) *Replica {
	r := &Replica{
		config:     c,
		store:      store{schema: c.Schema},
		local:      newShard(ShardVersion{Incarnation: c.Incarnation}),
		admissions: make(map[EndpointID]*admission),
		peers:      peerSet{byName: make(map[identity.Name]*peer), knownVersions: make(Vector)},
	}
	r.view = view{&r.config, &r.store, &r.local, &r.peers, &r.out, r.admissions, make(map[EndpointID]*viewEntry), nil}
	r.sender = sender{&r.config, &r.store, &r.local, &r.peers, &r.out, &r.log, &r.followers}
	r.readmitter = readmitter{&r.config, &r.store, &r.local, &r.peers, &r.out, r.admissions, &r.view}
	return r
}

// outbox holds the effects of the current call.
type outbox []Effect

func (o *outbox) emit(e Effect) { *o = append(*o, e) }

// flush ends a call: it re-evaluates the sequencer and returns the queued effects.
func (r *Replica) flush(now time.Time) []Effect {
	if !r.isCopy {
		r.updateSequencer(now)
	}
	r.sender.scheduleSummary(now)
	out := r.out
	r.out = nil
	return out
}

// Stamp returns a time after every time that the replica has seen. While the clock is behind, the increment depends on
// the incarnation, because an earlier replica of this node may have seen the same times and issued stamps that no peer
// received.
func (r *Replica) Stamp(now time.Time) Time {
	r.lastStamp = max(At(now), r.lastStamp+1+Time(mix(r.config.Incarnation)>>54))
	return r.lastStamp
}

func (r *Replica) observeTime(t Time) { r.lastStamp = max(r.lastStamp, t) }

// Version returns the version of the local shard.
func (r *Replica) Version() ShardVersion { return r.local.version }

// Value returns the resolved value of a field, or "" when it is not set.
func (r *Replica) Value(key string) string { return r.store.value(key) }

// Values returns all fields of the room state that are set.
func (r *Replica) Values() Values { return r.store.values() }

// Has reports whether the room state contains everything that the sender of a digest has.
func (r *Replica) Has(d Digest) bool {
	return d.Sum == r.store.context.sum() || !d.omitsContext() && r.store.context.Covers(d.Context)
}

// Snapshot returns the whole room state, for [Replica.Adopt] at another node.
func (r *Replica) Snapshot() State { return r.store.state() }

// Occupants returns the visible occupants in join order.
func (r *Replica) Occupants() []Member {
	all := make([]Member, 0, len(r.view.entries))
	for _, s := range r.view.entries {
		if s.visible {
			all = append(all, s.Member)
		}
	}
	slices.SortFunc(all, func(a, b Member) int { return byJoining(a.Occupant, b.Occupant) })
	return all
}

// Occupant returns the occupant with the id, if it is in the room.
func (r *Replica) Occupant(id EndpointID) (Member, bool) {
	if s := r.view.entries[id]; s != nil && s.visible {
		return s.Member, true
	}
	return Member{}, false
}

// Leave ends the replica and tells the peers that the node no longer holds the room. Later calls do nothing.
func (r *Replica) Leave(time.Time) []Effect {
	if r.left {
		return nil
	}
	r.sender.broadcast(End{r.local.version})
	r.left = true
	out := r.out
	r.out = nil
	return out
}

// Tick runs the timers that are due; see [Replica.Next].
func (r *Replica) Tick(now time.Time) []Effect {
	if r.left {
		return nil
	}
	r.view.expireMoves(now)
	r.settleOpening(now)
	for _, name := range slices.Clone(r.peers.order) {
		p := r.peers.byName[name]
		if r.view.expire(now, p) {
			continue
		}
		p.silent = p.unreachableSince.IsZero() && now.Sub(p.lastReceived) >= silenceTimeout
		p.timedOut = !p.unreachableSince.IsZero() && now.Sub(p.unreachableSince) >= sequencerTimeout
		r.sender.reply(now, p)
	}
	r.sender.tickFollowers(now)
	if !now.Before(r.digestAt) {
		r.digestAt = now.Add(digestInterval - time.Duration(now.UnixNano())%digestStep)
		r.compactTerms(now)
		r.view.sweepTombstones(now)
		for _, name := range r.peers.order {
			if p := r.peers.byName[name]; !p.ended && p.unreachableSince.IsZero() {
				r.sender.sendDigest(p)
			}
		}
	}
	if !r.nextKickExpiry.IsZero() && !now.Before(r.nextKickExpiry) {
		r.expireKicks(now)
	}
	return r.flush(now)
}

// Next returns when Tick is due, or the zero time for never.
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
	for _, p := range r.peers.byName {
		for _, l := range p.shard.moving {
			at(l.until)
		}
		if !p.listed {
			at(p.lastContact.Add(peerExpiry))
		}
		at(p.shardExpiry())
		if p.rival != nil {
			at(r.openingUntil)
		}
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
	at(r.followers.summaryAt)
	return next
}

// names returns the keys of a vector, sorted.
func (v Vector) names() []identity.Name { return slices.Sorted(maps.Keys(v)) }

// Busiest returns the n shards with the most operations. One without any has never had an occupant.
func (v Vector) Busiest(n int) Vector {
	names := v.names()
	slices.SortStableFunc(names, func(a, b identity.Name) int { return cmp.Compare(v[b].Seq, v[a].Seq) })
	busiest := make(Vector, n)
	for _, name := range names[:min(n, len(names))] {
		busiest[name] = v[name]
	}
	return busiest
}
