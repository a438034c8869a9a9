package room

import (
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Bounds of the operation log, from which peers get the operations that they missed.
const (
	maxLogOps   = 256
	maxLogBytes = 1 << 20
)

// shard holds the occupants that one node serves.
type shard struct {
	version   ShardVersion
	occupants map[EndpointID]record
	// moving holds the occupants who may be on their way to another node: those removed with the cause Moved and not
	// seen elsewhere yet, and those whom a restarted node no longer has. They stay visible until their deadline.
	moving map[EndpointID]pendingMove
	bytes  int
	// sourcesSeq is the last operation that may have changed the streams of an occupant.
	sourcesSeq uint64
}

// record is a shard's entry for one occupant.
type record struct {
	Occupant
	// since holds the shard version at which the occupant first appeared, one for each incarnation.
	since []ShardVersion
}

type pendingMove struct {
	record
	since, until time.Time
}

// presentAt reports whether the occupant had joined by a version of the shard.
func (c record) presentAt(v ShardVersion) bool {
	return slices.ContainsFunc(c.since, func(in ShardVersion) bool { return in.Incarnation == v.Incarnation && in.Seq <= v.Seq })
}

func newShard(v ShardVersion) shard {
	return shard{version: v, occupants: make(map[EndpointID]record), moving: make(map[EndpointID]pendingMove)}
}

// put adds or updates an occupant as of a version of the shard.
func (s *shard) put(o Occupant, v ShardVersion) {
	c, had := s.occupants[o.Endpoint]
	if had {
		s.bytes -= c.size()
	}
	if had && !slices.EqualFunc(c.Sources, o.Sources, func(a, b Source) bool { return a.Name == b.Name && slices.Equal(a.Encodings, b.Encodings) }) {
		s.sourcesSeq = v.Seq
	}
	if !had || c.Joined != o.Joined || c.Epoch != o.Epoch {
		c.since = []ShardVersion{v}
	}
	c.Occupant = o
	s.bytes += o.size()
	s.occupants[o.Endpoint] = c
	delete(s.moving, o.Endpoint)
}

func (s *shard) remove(id EndpointID) (record, bool) {
	c, ok := s.occupants[id]
	if ok {
		s.bytes -= c.size()
		delete(s.occupants, id)
	}
	return c, ok
}

// record returns the record of an endpoint, even if the endpoint is moving.
func (s *shard) record(id EndpointID) (record, bool) {
	if c, ok := s.occupants[id]; ok {
		return c, true
	}
	m, ok := s.moving[id]
	return m.record, ok
}

// sorted returns the occupants in join order.
func (s *shard) sorted() []Occupant {
	all := make([]Occupant, 0, len(s.occupants))
	for _, c := range s.occupants {
		all = append(all, c.Occupant)
	}
	slices.SortFunc(all, byJoining)
	return all
}

func byJoining(a, b Occupant) int {
	return cmp.Or(cmp.Compare(a.Joined, b.Joined), cmp.Compare(a.Endpoint, b.Endpoint))
}

// opLog holds the latest operations on the local shard.
type opLog struct {
	ops   []Op
	first uint64 // sequence number of ops[0]
	bytes int
}

func (l *opLog) append(seq uint64, op Op) {
	if len(l.ops) == 0 {
		l.first = seq
	}
	l.ops = append(l.ops, op)
	l.bytes += op.size()
	for len(l.ops) > maxLogOps || l.bytes > maxLogBytes {
		l.bytes -= l.ops[0].size()
		l.ops[0] = Op{}
		l.ops = l.ops[1:]
		l.first++
	}
}

// since returns the operations after a sequence number, and whether the log still has all of them.
func (l *opLog) since(seq uint64) ([]Op, bool) {
	if len(l.ops) == 0 || seq+1 < l.first || seq+1 > l.first+uint64(len(l.ops)) {
		return nil, false
	}
	return l.ops[seq+1-l.first:], true
}

// MessagesBetween returns the groupchat messages of local occupants after one version of the local shard and up to
// another, as far as the log still has them.
func (r *Replica) MessagesBetween(since, until ShardVersion) []Utterance {
	if until.Incarnation != r.local.version.Incarnation {
		return nil
	}
	from := uint64(1)
	if since.Incarnation == until.Incarnation {
		from = since.Seq + 1
	}
	var all []Utterance
	for i, op := range r.log.ops {
		if seq := r.log.first + uint64(i); op.Say != nil && seq >= from && seq <= until.Seq {
			all = append(all, *op.Say)
		}
	}
	return all
}

// ShardVersions returns the version of every shard as this node has it, including the local shard.
func (r *Replica) ShardVersions() Vector {
	v := Vector{r.config.Self: r.local.version}
	for name, p := range r.peers.byName {
		if p.shard.version != (ShardVersion{}) {
			v[name] = p.shard.version
		}
	}
	return v
}

// SourcesChanged reports whether an occupant may have added, removed or replaced a source since the shards had some versions.
func (r *Replica) SourcesChanged(since Vector) bool {
	shards := map[identity.Name]*shard{r.config.Self: &r.local}
	for name, p := range r.peers.byName {
		shards[name] = &p.shard
	}
	for name, v := range since {
		if s := shards[name]; s == nil || s.version.Incarnation != v.Incarnation {
			return true
		}
	}
	for name, s := range shards {
		if s.sourcesSeq > since[name].Seq {
			return true
		}
	}
	return len(since) == 0
}

// admission is the state of a local occupant that is not replicated.
type admission struct {
	evicted        bool
	readmitPending bool // a Readmit was emitted and the occupant has not passed it yet
}

// Put adds or updates a local occupant. If Joined, Epoch or Admitted is zero, a new occupant gets a fresh value and an
// existing one keeps its own. An occupant who arrives with Joined set comes from another node: it was admitted there,
// and gets a [Readmit] for each later restriction that it does not predate.
func (r *Replica) Put(now time.Time, o Occupant) []Effect {
	if _, err := ParseEndpointID(string(o.Endpoint)); err != nil || r.left {
		return nil
	}
	old, had := r.local.occupants[o.Endpoint]
	if !had && len(r.local.occupants) >= maxOccupants {
		return nil
	}
	moved := o.Joined != 0 && (!had || o.Joined != old.Joined || o.Epoch > old.Epoch)
	switch {
	case o.Joined != 0 && !isAfter(o.Joined, now.Add(Drift)):
		r.observeTime(o.Joined)
	case had:
		o.Joined = old.Joined
	default:
		o.Joined = r.Stamp(now)
	}
	if o.Epoch == 0 {
		o.Epoch = max(old.Epoch, 1)
	}
	s := r.admissions[o.Endpoint]
	if s == nil || o.Joined != old.Joined || o.Epoch != old.Epoch {
		s = &admission{}
		r.admissions[o.Endpoint] = s
	}
	var readmits []Effect
	switch {
	case moved:
		o.Admitted, readmits = r.readmitter.checkMovedOccupant(o)
		s.readmitPending = len(readmits) > 0
	case o.Admitted != nil:
		s.readmitPending = false
	case had:
		o.Admitted = old.Admitted
	default:
		o.Admitted = r.store.context
	}
	o = o.trimmed()
	if r.local.bytes-old.size()+o.size() > maxShardBytes {
		o.Presence = nil
		o.Sources = nil
	}
	r.sender.appendOp(Op{Put: &o})
	r.local.put(o, r.local.version)
	r.view.resolve(o.Endpoint, Removal{})
	r.out = append(r.out, readmits...)
	return r.flush(now)
}

// Remove ends the occupancy of a local occupant. With the cause Moved it stays visible until another node has it, for
// the grace period at most.
func (r *Replica) Remove(now time.Time, removal Removal) []Effect {
	if _, had := r.local.occupants[removal.Endpoint]; !had || r.left {
		return nil
	}
	removal = removal.trimmed()
	r.sender.appendOp(Op{Remove: &removal})
	delete(r.admissions, removal.Endpoint)
	r.view.applyRemoval(now, &r.local, removal)
	return r.flush(now)
}

// Say broadcasts a local occupant's groupchat message. It drops the message of an occupant who is not visible.
func (r *Replica) Say(now time.Time, u Utterance) []Effect {
	if r.left || u.check() != nil || !r.view.canSpeak(r.local.occupants[u.From].Occupant) {
		return nil
	}
	r.sender.appendOp(Op{Say: &u})
	r.out.emit(Groupchat{r.config.Self, u})
	return r.flush(now)
}

// appendOp logs an operation on the local shard and sends it to the peers.
func (s *sender) appendOp(op Op) {
	s.local.version.Seq++
	s.log.append(s.local.version.Seq, op)
	s.broadcast(Ops{s.local.version.Incarnation, s.local.version.Seq, []Op{op}})
}

// applyRemoval removes an occupant from a shard.
func (v *view) applyRemoval(now time.Time, s *shard, removal Removal) {
	c, had := s.remove(removal.Endpoint)
	if had && removal.Cause == Moved {
		s.moving[removal.Endpoint] = pendingMove{c, now, now.Add(gracePeriod)}
	}
	v.resolve(removal.Endpoint, removal)
}

// shards returns the local shard and the copies of the peers' shards.
func (v *view) shards() []*shard {
	all := []*shard{v.local}
	for _, name := range v.peers.order {
		all = append(all, &v.peers.byName[name].shard)
	}
	return all
}

// expireMoves ends the occupancies of moving occupants who did not appear at another node in time.
func (v *view) expireMoves(now time.Time) {
	for _, s := range v.shards() {
		var expired []Occupant
		for _, m := range s.moving {
			if !m.until.After(now) {
				expired = append(expired, m.Occupant)
			}
		}
		slices.SortFunc(expired, byJoining)
		for _, o := range expired {
			delete(s.moving, o.Endpoint)
			v.resolve(o.Endpoint, Removal{})
		}
	}
}

// raiseIncarnation restarts the local shard above the version that a peer has from an earlier run of this node.
func (r *Replica) raiseIncarnation(now time.Time, above ShardVersion) {
	if now.Sub(r.raisedAt) < minReplyInterval {
		return
	}
	r.raisedAt = now
	r.local.version = ShardVersion{Incarnation: max(above.Incarnation, r.local.version.Incarnation) + 1}
	r.log = opLog{}
	for _, o := range r.local.sorted() {
		r.local.version.Seq++
		r.log.append(r.local.version.Seq, Op{Put: &o})
		c := r.local.occupants[o.Endpoint]
		c.since = append(c.since[max(0, len(c.since)-8):len(c.since):len(c.since)], r.local.version)
		r.local.occupants[o.Endpoint] = c
	}
	for _, name := range r.peers.order {
		if p := r.peers.byName[name]; !p.ended {
			p.acked = ShardVersion{}
			r.sender.sendShard(p)
		}
	}
}
