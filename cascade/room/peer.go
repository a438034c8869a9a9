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
	gracePeriod      = time.Minute             // how long occupants of a node that cannot be reached stay: their clients may come back for as long
	peerExpiry       = 90 * time.Second        // how long a node counts that is neither listed nor heard from: longer than its occupants stay
	sequencerTimeout = 1500 * time.Millisecond // how long the sequencer may be out of reach before another takes its place
	digestInterval   = 2 * time.Second         // to each node that can be reached
	silenceTimeout   = 6 * time.Second         // how long a node that can be reached may say nothing: three digests
	minReplyInterval = 200 * time.Millisecond  // to one node
	resendDelay      = time.Second             // how long nothing is told again
)

// peer is another node that holds the room, and the copy of its part.
type peer struct {
	name             identity.Name
	listed           bool      // listed by the directory
	lastContact      time.Time // when it was last listed or heard from
	unreachableSince time.Time // since when it can not be reached; zero while it can
	outageStart      time.Time // when it was lost last, until it turns out whether it has restarted
	lastReceived     time.Time // when a message came last, or when it could be reached again
	everReceived     bool      // a message came
	silent           bool      // it can be reached and says nothing: it may have started again without the room
	timedOut         bool      // it is lost for longer than a stall takes
	shard            shard
	endVersion       ShardVersion // it left the room with this version
	ended            bool

	snapshot snapshotParts
	state    stateParts

	// What it said that it has, and what it was told last of what it lacks, which may be on its way.
	acked, sentVersion                  ShardVersion
	context, sentContext                Context
	sum                                 uint64 // of the context that it has; 0: it is to be told the whole own one
	sentAt                              time.Time
	needsShard, needsState, needsDigest bool // to be told at the next answer
	repliedAt                           time.Time
}

func (p *peer) needsReply() bool { return p.needsShard || p.needsState || p.needsDigest }

// shardExpiry returns when the copy of the peer's part is to be forgotten if nothing happens, the zero time when it is not to be.
func (p *peer) shardExpiry() time.Time {
	switch {
	case p.shard.version == (ShardVersion{}):
		return time.Time{}
	case p.unreachableSince.IsZero():
		return p.lastReceived.Add(silenceTimeout + gracePeriod)
	}
	return p.unreachableSince.Add(gracePeriod)
}

// SetPeers says which nodes hold the room, as far as the directory knows. A node that is no longer listed counts until it
// has been silent for a minute and a half.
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
	for _, name := range r.order {
		p := r.peers[name]
		if p.listed && !listed[name] {
			p.lastContact = now
		}
		p.listed = listed[name]
	}
	for _, name := range slices.Sorted(maps.Keys(listed)) {
		if r.peers[name] == nil {
			r.addPeer(now, name)
		}
		p := r.peers[name]
		p.listed, p.lastContact = true, now
	}
	return r.flush(now)
}

// addPeer meets a node for the first time.
func (r *Replica) addPeer(now time.Time, name identity.Name) *peer {
	p := &peer{name: name, lastContact: now, lastReceived: now, shard: newShard(ShardVersion{})}
	if !r.reachable[name] {
		p.unreachableSince = now
	}
	r.peers[name] = p
	at, _ := slices.BinarySearch(r.order, name)
	r.order = slices.Insert(r.order, at, name)
	if r.digestAt.IsZero() {
		r.digestAt = now.Add(digestInterval)
	}
	r.sendDigest(p)
	return p
}

func (r *Replica) removePeer(name identity.Name) {
	delete(r.peers, name)
	if at, ok := slices.BinarySearch(r.order, name); ok {
		r.order = slices.Delete(r.order, at, at+1)
	}
}

// SetReachable says which nodes can be reached, directly or over one relay.
func (r *Replica) SetReachable(now time.Time, names []identity.Name) []Effect {
	if r.left {
		return nil
	}
	r.reachable = make(map[identity.Name]bool, len(names))
	for _, name := range names {
		r.reachable[name] = true
	}
	for _, name := range r.order {
		p := r.peers[name]
		switch {
		case r.reachable[name] && !p.unreachableSince.IsZero():
			p.unreachableSince, p.lastReceived, p.silent, p.timedOut = time.Time{}, now, false, false
		case r.reachable[name]:
		case p.unreachableSince.IsZero():
			p.unreachableSince, p.outageStart = now, now
		}
	}
	return r.flush(now)
}

// LinkUp says that there is a way to a node again that may have lost what was sent before.
func (r *Replica) LinkUp(now time.Time, name identity.Name) []Effect {
	p := r.peers[name]
	if r.left || p == nil {
		return nil
	}
	p.sentAt, p.sum = time.Time{}, 0 // it may have been started again, in another version
	if !p.ended {
		r.sendDigest(p)
	}
	return r.flush(now)
}

// dropShard drops the copy of a peer's part. Who was in it vanishes, unless another node has it.
func (r *Replica) dropShard(p *peer) {
	touched := p.shard.sorted()
	for _, m := range p.shard.moving {
		touched = append(touched, m.Occupant)
	}
	p.shard, p.snapshot, p.state = newShard(ShardVersion{}), snapshotParts{}, stateParts{}
	r.resolveAll(touched, Removal{})
}

// advance notes how far the copy of a peer's part has come.
func (r *Replica) advance(p *peer, v ShardVersion) {
	p.shard.version = v
	previous, ok := r.knownVersions[p.name]
	if previous.Incarnation == v.Incarnation && previous.Seq > v.Seq {
		return // a copy that was forgotten had come further
	}
	if !ok && len(r.knownVersions) >= maxPeers {
		for _, name := range r.knownVersions.names() {
			if r.peers[name] == nil {
				delete(r.knownVersions, name)
				break
			}
		}
	}
	r.knownVersions[p.name] = v
}

// newer reports whether a version is after another.
func newer(a, b ShardVersion) bool {
	return b.Before(a)
}

func (r *Replica) broadcast(m Message) {
	for _, name := range r.order {
		if !r.peers[name].ended {
			r.emit(Send{name, m})
		}
	}
}

func (r *Replica) sendDigest(p *peer) {
	p.needsDigest = false
	yours := p.shard.version
	if p.ended {
		yours = p.endVersion // whoever came back with a lower clock has to go beyond it
	}
	d := Digest{Mine: r.local.version, Yours: yours, Sum: r.store.context.sum()}
	if d.Sum != p.sum {
		d.Context = r.store.context
	}
	r.emit(Send{p.name, d})
}

// reply tells a peer what it lacks, at most once in a while.
func (r *Replica) reply(now time.Time, p *peer) {
	if !p.needsReply() || now.Sub(p.repliedAt) < minReplyInterval {
		return
	}
	p.repliedAt = now
	if p.needsShard {
		r.sendShard(p)
		p.sentVersion, p.sentAt = r.local.version, now
	}
	if p.needsState {
		r.sendState(p)
		p.sentContext, p.sentAt = r.store.context, now
	}
	if p.needsDigest {
		r.sendDigest(p)
	}
}

// sendShard tells a peer the steps that it lacks, or else the whole own part.
func (r *Replica) sendShard(p *peer) {
	p.needsShard = false
	if p.acked.Incarnation == r.local.version.Incarnation {
		if ops, ok := r.log.since(p.acked.Seq); ok {
			seq := p.acked.Seq + 1
			for _, chunk := range chunks(ops, Op.size) {
				r.emit(Send{p.name, Ops{r.local.version.Incarnation, seq, chunk}})
				seq += uint64(len(chunk))
			}
			return
		}
	}
	parts := chunks(r.local.sorted(), Occupant.size)
	if len(parts) == 0 {
		parts = append(parts, nil)
	}
	for i, chunk := range parts {
		r.emit(Send{p.name, Snapshot{r.local.version, uint16(i), uint16(len(parts)), chunk}})
	}
}

func (r *Replica) sendState(p *peer) {
	p.needsState = false
	whole := r.store.state()
	parts := chunks(whole.Registers, Register.size)
	if len(parts) == 0 {
		parts = append(parts, nil)
	}
	for i, chunk := range parts {
		r.emit(Send{p.name, State{whole.Context, uint16(i), uint16(len(parts)), chunk}})
	}
}

// chunks divides items so that each part keeps to the size of a message.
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

// senderPeer returns the peer that a message came from. A node that is not listed yet counts from when it speaks of the room.
func (r *Replica) senderPeer(now time.Time, name identity.Name) (*peer, error) {
	if name == r.config.Self || name == "" {
		return nil, errors.New("this node has the same name")
	}
	p := r.peers[name]
	if p == nil {
		if len(r.order) >= maxPeers {
			return nil, fmt.Errorf("one more node: %d hold the room", len(r.order))
		}
		p = r.addPeer(now, name)
	}
	p.lastContact, p.lastReceived, p.everReceived, p.silent = now, now, true, false
	if !p.unreachableSince.IsZero() {
		p.unreachableSince, p.timedOut = now, false
	}
	return p, nil
}
