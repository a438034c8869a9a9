package room

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	gracePeriod      = time.Minute             // occupants of an unreachable node stay for as long as their clients may resume
	peerExpiry       = 90 * time.Second        // for a peer that is neither listed nor heard from; longer than gracePeriod
	sequencerTimeout = 1500 * time.Millisecond // how long the sequencer may be unreachable before it is replaced
	digestInterval   = 2 * time.Second         // to each reachable peer
	digestStep       = digestInterval / 4      // at its multiples, the digests of many rooms leave together
	silenceTimeout   = 6 * time.Second         // how long a reachable peer may send nothing: three digests
	minReplyInterval = 200 * time.Millisecond  // per peer
	resendDelay      = time.Second             // how long sent data is assumed to be in flight
)

// peer is another node that holds the room, with this node's copy of its shard.
type peer struct {
	name             identity.Name
	listed           bool      // by the directory
	lastContact      time.Time // when it was last listed or heard from
	unreachableSince time.Time // zero while it is reachable
	outageStart      time.Time // start of its last outage, until it is known whether it restarted
	lastReceived     time.Time // the last message, or when it became reachable again
	everReceived     bool      // at least one message has arrived
	silent           bool      // reachable but sends nothing; it may have restarted without the room
	timedOut         bool      // unreachable for longer than sequencerTimeout
	shard            shard
	announced        ShardVersion // its version in its last digest
	endVersion       ShardVersion // its version when it left the room
	ended            bool

	snapshot snapshotParts
	state    stateParts
	rival    *State // of another meeting, until the opening is settled

	// What the peer reported to have, and what it was last sent, which may still be in flight.
	acked, sentVersion                  ShardVersion
	context, sentContext                Context
	expected                            Context // this node's context at the peer's last digest
	sum                                 uint64  // checksum of its context; 0 makes the next digest carry the full context
	sentAt                              time.Time
	needsShard, needsState, needsDigest bool // to be sent with the next reply
	repliedAt                           time.Time
}

// peerSet holds the other nodes that hold the room.
type peerSet struct {
	byName        map[identity.Name]*peer
	order         []identity.Name // sorted
	knownVersions Vector          // latest versions of their shards, including dropped copies
}

func (p *peer) needsReply() bool { return p.needsShard || p.needsState || p.needsDigest }

// shardExpiry returns when the copy of the peer's shard is dropped unless something happens, or the zero time for
// never.
func (p *peer) shardExpiry() time.Time {
	switch {
	case p.shard.version == (ShardVersion{}):
		return time.Time{}
	case p.unreachableSince.IsZero():
		return p.lastReceived.Add(silenceTimeout + gracePeriod)
	}
	return p.unreachableSince.Add(gracePeriod)
}

// SetPeers sets the nodes that hold the room according to the directory. A node that is no longer listed remains a peer
// until it has been silent for 90 seconds.
func (r *Replica) SetPeers(now time.Time, holders []identity.Name) []Effect {
	if r.left {
		return nil
	}
	listed := make(map[identity.Name]bool, len(holders))
	for _, name := range holders {
		if name != r.config.Self && len(listed) < maxPeers {
			listed[name] = true
		}
	}
	for _, name := range r.peers.order {
		p := r.peers.byName[name]
		if p.listed && !listed[name] {
			p.lastContact = now
		}
		p.listed = listed[name]
	}
	for _, name := range slices.Sorted(maps.Keys(listed)) {
		if r.peers.byName[name] == nil {
			r.addPeer(now, name)
		}
		p := r.peers.byName[name]
		p.listed = true
		p.lastContact = now
	}
	return r.flush(now)
}

// IsIncomplete reports whether a peer holds the room whose occupants this node has never seen.
func (r *Replica) IsIncomplete() bool {
	return slices.ContainsFunc(r.peers.order, func(name identity.Name) bool { return !r.peers.byName[name].everReceived })
}

// HasShard reports whether this node has a whole copy of some version of a peer's shard.
func (r *Replica) HasShard(name identity.Name) bool {
	p := r.peers.byName[name]
	return p != nil && p.shard.version != ShardVersion{}
}

// addPeer registers a new peer and sends it a digest.
func (r *Replica) addPeer(now time.Time, name identity.Name) *peer {
	p := r.insertPeer(now, name)
	r.sender.sendDigest(p)
	return p
}

// expire drops the shard of a peer that has been away for too long, and reports whether it has removed the peer too.
func (v *view) expire(now time.Time, p *peer) (removed bool) {
	removed = !p.listed && now.Sub(p.lastContact) >= peerExpiry
	if due := p.shardExpiry(); removed || !due.IsZero() && !now.Before(due) {
		v.dropShard(p)
	}
	if removed {
		v.peers.remove(p.name)
	}
	return removed
}

func (r *Replica) insertPeer(now time.Time, name identity.Name) *peer {
	p := &peer{name: name, lastContact: now, lastReceived: now, shard: newShard(ShardVersion{})}
	if !slices.Contains(r.reachable, name) {
		p.unreachableSince = now
	}
	r.peers.byName[name] = p
	at, _ := slices.BinarySearch(r.peers.order, name)
	r.peers.order = slices.Insert(r.peers.order, at, name)
	if r.digestAt.IsZero() {
		r.digestAt = now.Add(digestInterval)
	}
	return p
}

func (ps *peerSet) remove(name identity.Name) {
	delete(ps.byName, name)
	if at, ok := slices.BinarySearch(ps.order, name); ok {
		ps.order = slices.Delete(ps.order, at, at+1)
	}
}

// SetReachable sets the nodes that are reachable, directly or over one relay. It keeps the slice.
func (r *Replica) SetReachable(now time.Time, names []identity.Name) []Effect {
	if r.left {
		return nil
	}
	r.reachable = names
	for _, name := range r.peers.order {
		p := r.peers.byName[name]
		isReachable := slices.Contains(names, name)
		switch {
		case isReachable && !p.unreachableSince.IsZero():
			p.unreachableSince = time.Time{}
			p.lastReceived = now
			p.silent = false
			p.timedOut = false
		case isReachable:
		case p.unreachableSince.IsZero():
			p.unreachableSince = now
			p.outageStart = now
		}
	}
	return r.flush(now)
}

// LinkUp reports that a node is reachable again and may have missed earlier messages.
func (r *Replica) LinkUp(now time.Time, name identity.Name) []Effect {
	p := r.peers.byName[name]
	if r.left || p == nil {
		return nil
	}
	// it may have restarted
	p.sentAt = time.Time{}
	p.sum = 0
	if !p.ended {
		r.sender.sendDigest(p)
	}
	return r.flush(now)
}

// dropShard drops the copy of a peer's shard. Its occupants vanish, unless another node has them.
func (v *view) dropShard(p *peer) {
	touched := p.shard.sorted()
	for _, m := range p.shard.moving {
		touched = append(touched, m.Occupant)
	}
	p.shard = newShard(ShardVersion{})
	p.snapshot = snapshotParts{}
	p.state = stateParts{}
	v.resolveAll(touched, Removal{})
}

// advance records the version that the copy of a peer's shard has reached.
func (ps *peerSet) advance(p *peer, v ShardVersion) {
	p.shard.version = v
	previous, ok := ps.knownVersions[p.name]
	if previous.Incarnation == v.Incarnation && previous.Seq > v.Seq {
		return // a copy that was dropped had a later version
	}
	if !ok && len(ps.knownVersions) >= maxPeers {
		for _, name := range ps.knownVersions.names() {
			if ps.byName[name] == nil {
				delete(ps.knownVersions, name)
				break
			}
		}
	}
	ps.knownVersions[p.name] = v
}

// newer reports whether version a is after b.
func newer(a, b ShardVersion) bool {
	return b.Before(a)
}

// sender sends the peers the local shard and the room state.
type sender struct {
	config *Config
	store  *store
	local  *shard
	peers  *peerSet
	out    *outbox
	log    *opLog

	followers *followerSet
}

func (s *sender) broadcast(m Message) {
	for _, name := range s.peers.order {
		if !s.peers.byName[name].ended {
			s.out.emit(Send{name, m})
		}
	}
	if len(s.followers.heardAt) > 0 {
		for _, name := range s.followers.names() {
			if p := s.peers.byName[name]; p == nil || p.ended {
				s.out.emit(Send{name, m})
			}
		}
	}
}

func (s *sender) sendDigest(p *peer) {
	p.needsDigest = false
	yours := p.shard.version
	if p.ended {
		yours = p.endVersion // a node that returns with a slower clock must exceed this version
	}
	d := Digest{Mine: s.local.version, Yours: yours, Sum: s.store.context.sum()}
	if d.Sum != p.sum {
		d.Context = s.store.context
	}
	s.out.emit(Send{p.name, d})
}

// reply sends a peer what it lacks, at most once per minReplyInterval.
func (s *sender) reply(now time.Time, p *peer) {
	if !p.needsReply() || now.Sub(p.repliedAt) < minReplyInterval {
		return
	}
	p.repliedAt = now
	if p.needsState {
		p.sentContext = s.store.context
		p.sentAt = now
	}
	if p.needsState && s.store.isRestricted() { // the peer removes who may not be there before it shows them anybody
		s.sendState(p)
	}
	if p.needsShard {
		s.sendShard(p)
		p.sentVersion = s.local.version
		p.sentAt = now
	}
	if p.needsState {
		s.sendState(p)
	}
	if p.needsDigest {
		s.sendDigest(p)
	}
}

// sendShard sends a peer the operations that it lacks, or else a snapshot of the local shard.
func (s *sender) sendShard(p *peer) {
	p.needsShard = false
	if p.acked.Incarnation == s.local.version.Incarnation {
		if ops, ok := s.log.since(p.acked.Seq); ok {
			seq := p.acked.Seq + 1
			for _, chunk := range chunks(ops, Op.size) {
				s.out.emit(Send{p.name, Ops{s.local.version.Incarnation, seq, chunk}})
				seq += uint64(len(chunk))
			}
			return
		}
	}
	parts := chunks(s.local.sorted(), Occupant.size)
	if len(parts) == 0 {
		parts = append(parts, nil)
	}
	for i, chunk := range parts {
		s.out.emit(Send{p.name, Snapshot{s.local.version, uint16(i), uint16(len(parts)), chunk}})
	}
}

func (s *sender) sendState(p *peer) {
	p.needsState = false
	whole := s.store.state()
	parts := chunks(whole.Registers, Register.size)
	if len(parts) == 0 {
		parts = append(parts, nil)
	}
	for i, chunk := range parts {
		s.out.emit(Send{p.name, State{whole.Context, uint16(i), uint16(len(parts)), chunk, s.config.isVacant()}})
	}
}

// chunks splits items so that each chunk fits into one message.
func chunks[T any](items []T, size func(T) int) [][]T {
	var parts [][]T
	remaining := 0
	for _, item := range items {
		n := size(item)
		if len(parts) == 0 || n > remaining || len(parts[len(parts)-1]) == maxPartItems {
			parts, remaining = append(parts, nil), maxPartBytes
		}
		parts[len(parts)-1] = append(parts[len(parts)-1], item)
		remaining -= n
	}
	return parts
}

// senderPeer returns the peer that sent a message. A node that is not listed yet becomes a peer with its first message.
func (r *Replica) senderPeer(now time.Time, name identity.Name) (*peer, error) {
	if name == r.config.Self || name == "" {
		return nil, errors.New("the sender's name is empty or this node's own")
	}
	p := r.peers.byName[name]
	if p == nil {
		if len(r.peers.order) >= maxPeers {
			return nil, fmt.Errorf("too many peers: %d nodes hold the room", len(r.peers.order))
		}
		p = r.addPeer(now, name)
	}
	p.lastContact = now
	p.lastReceived = now
	p.everReceived = true
	p.silent = false
	if !p.unreachableSince.IsZero() {
		p.unreachableSince = now
		p.timedOut = false
	}
	return p, nil
}
