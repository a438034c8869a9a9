package room

import (
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Reassembly buffers for chunked messages.
type (
	snapshotParts struct {
		version     ShardVersion
		parts, next uint16
		occupants   []Occupant
		bytes       int
	}
	stateParts struct {
		context     Context
		parts, next uint16
		registers   []Register
		bytes       int
	}
)

// Receive handles a message from another node's replica. An invalid message is rejected with an error and changes
// nothing.
func (r *Replica) Receive(now time.Time, from identity.Name, m Message) ([]Effect, error) {
	if r.left {
		return nil, nil
	}
	if err := r.check(now, from, m); err != nil {
		return nil, fmt.Errorf("message from %s: %w", from, err)
	}
	if _, ok := m.(End); ok && r.peers.byName[from] == nil {
		return nil, nil
	}
	p, err := r.senderPeer(now, from)
	if err != nil {
		return nil, fmt.Errorf("message from %s: %w", from, err)
	}
	switch m := m.(type) {
	case Digest:
		r.handleDigest(now, p, m)
	case Ops:
		r.handleOps(now, p, m)
	case Snapshot:
		err = r.handleSnapshot(now, p, m)
	case Commit:
		err = r.handleCommit(p, m)
	case State:
		err = r.handleState(now, p, m)
	case End:
		r.handleEnd(now, p, m)
	}
	if err != nil {
		return r.flush(now), fmt.Errorf("message from %s: %w", from, err)
	}
	r.settleOpening(now)
	r.sender.reply(now, p)
	return r.flush(now), nil
}

// rejectStale reports whether a peer's message predates its End. A later message means that the peer is back and has
// lost everything that it was sent before.
func (p *peer) rejectStale(v ShardVersion) bool {
	if p.ended && !newer(v, p.endVersion) {
		return true
	}
	if p.ended {
		p.ended = false
		p.sentAt = time.Time{}
		p.repliedAt = time.Time{}
	}
	return false
}

func (r *Replica) handleDigest(now time.Time, p *peer, d Digest) {
	if p.rejectStale(d.Mine) {
		p.needsDigest = true
		return
	}
	if d.Mine.Incarnation == p.shard.version.Incarnation && p.unreachableSince.IsZero() {
		p.outageStart = time.Time{}
	}
	for id := range p.shard.occupants {
		r.view.reportStale(p, id)
	}
	if d.Mine.Incarnation != p.announced.Incarnation { // what is in flight was meant for its previous replica
		p.sentAt = time.Time{}
	}
	p.announced = d.Mine
	p.acked = d.Yours
	p.sum = d.Sum
	sameContext := d.Sum == r.store.context.sum()
	switch {
	case sameContext:
		p.context = r.store.context
	case !d.omitsContext():
		p.context = d.Context
	}
	for t := range d.Context {
		r.observeTime(t.Since)
	}
	if r.local.version.Before(d.Yours) {
		r.raiseIncarnation(now, d.Yours)
	}
	inFlight := now.Sub(p.sentAt) < resendDelay
	if inFlight && newer(p.sentVersion, p.acked) && !newer(p.sentVersion, r.local.version) {
		p.acked = p.sentVersion
	}
	p.needsShard = newer(r.local.version, p.acked)
	p.needsState = !sameContext && !d.omitsContext() && !d.Context.Covers(r.store.context) && (!inFlight || !p.sentContext.Covers(r.store.context))
	p.needsState = p.needsState && !r.mayDeferState(p, d)
	p.expected = r.store.context
	p.needsDigest = p.needsDigest || newer(d.Mine, p.shard.version) || !sameContext && (d.omitsContext() || !r.store.context.Covers(d.Context))
}

// manyPeers is the number of peers above which a digest that has crossed a commit is not answered with the room state.
const manyPeers = 16

// mayDeferState reports whether the commits that a digest lacks are so new that they may be on their way. Occupants
// never go ahead of the state.
func (r *Replica) mayDeferState(p *peer, d Digest) bool {
	sendsOccupants := p.needsShard && len(r.local.occupants) > 0
	return len(r.peers.order) > manyPeers && !sendsOccupants && d.Context.Covers(p.expected)
}

func (r *Replica) handleOps(now time.Time, p *peer, m Ops) {
	last := ShardVersion{m.Incarnation, m.First + uint64(len(m.Ops)) - 1}
	if p.rejectStale(last) || !newer(last, p.shard.version) {
		return
	}
	if m.Incarnation != p.shard.version.Incarnation {
		if m.First != 1 {
			p.needsDigest = true
			return
		}
		r.resetShard(now, p, ShardVersion{Incarnation: m.Incarnation})
	}
	if m.First > p.shard.version.Seq+1 {
		p.needsDigest = true
		return
	}
	for i, op := range m.Ops {
		v := ShardVersion{m.Incarnation, m.First + uint64(i)}
		if v.Seq <= p.shard.version.Seq {
			continue
		}
		known := !r.peers.knownVersions[p.name].Before(v)
		r.peers.advance(p, v)
		switch {
		case op.Put != nil:
			r.observeTime(op.Put.Joined)
			p.shard.put(*op.Put, v)
			r.view.resolve(op.Put.Endpoint, Removal{})
		case op.Remove != nil:
			r.view.applyRemoval(now, &p.shard, *op.Remove)
		case !known && r.view.canSpeak(p.shard.occupants[op.Say.From].Occupant):
			r.out.emit(Groupchat{p.name, *op.Say})
		}
	}
}

// resetShard starts a new copy of a peer's shard after the peer has restarted. Its former occupants may resume
// elsewhere.
func (r *Replica) resetShard(now time.Time, p *peer, v ShardVersion) {
	since := now
	if !p.outageStart.IsZero() {
		since = p.outageStart
		p.outageStart = time.Time{}
	}
	for id, c := range p.shard.occupants {
		p.shard.moving[id] = pendingMove{c, since, now.Add(gracePeriod)}
	}
	p.shard = shard{version: v, occupants: make(map[EndpointID]record), moving: p.shard.moving}
	r.peers.advance(p, v)
}

func (r *Replica) handleSnapshot(now time.Time, p *peer, m Snapshot) error {
	if p.rejectStale(m.Version) || !newer(m.Version, p.shard.version) {
		return nil
	}
	if m.Part == 0 {
		p.snapshot = snapshotParts{version: m.Version, parts: m.Parts}
	}
	s := &p.snapshot
	if m.Version != s.version || m.Parts != s.parts || m.Part != s.next {
		p.snapshot = snapshotParts{}
		p.needsDigest = true
		return nil
	}
	s.next++
	s.occupants = append(s.occupants, m.Occupants...)
	for _, o := range m.Occupants {
		s.bytes += o.size()
	}
	if len(s.occupants) > maxOccupants || s.bytes > maxShardBytes {
		p.snapshot = snapshotParts{}
		return fmt.Errorf("snapshot: more than %d occupants at one node", maxOccupants)
	}
	if s.next < s.parts {
		return nil
	}
	occupants := s.occupants
	p.snapshot = snapshotParts{}
	var touched []Occupant
	previous := p.shard.occupants
	if m.Version.Incarnation != p.shard.version.Incarnation {
		r.resetShard(now, p, m.Version)
	} else {
		touched = p.shard.sorted()
		p.shard = shard{occupants: make(map[EndpointID]record), moving: p.shard.moving}
		r.peers.advance(p, m.Version)
	}
	p.shard.sourcesSeq = m.Version.Seq
	for _, o := range occupants {
		r.observeTime(o.Joined)
		p.shard.put(o, m.Version)
		if c := p.shard.occupants[o.Endpoint]; previous[o.Endpoint].Joined == o.Joined && previous[o.Endpoint].Epoch == o.Epoch {
			c.since = append(c.since, previous[o.Endpoint].since...)
			c.since = c.since[:min(len(c.since), 8)]
			p.shard.occupants[o.Endpoint] = c
		}
		touched = append(touched, o)
	}
	r.view.resolveAll(touched, Removal{})
	return nil
}

// handleEnd drops the shard of a peer that left the room. An End without a version means that the peer has restarted
// and does not know the room; its former occupants may resume elsewhere.
func (r *Replica) handleEnd(now time.Time, p *peer, m End) {
	if m.Version != (ShardVersion{}) && (newer(p.shard.version, m.Version) || newer(p.announced, m.Version)) {
		return // its next replica has overtaken it
	}
	p.endVersion = m.Version
	if newer(p.shard.version, p.endVersion) {
		p.endVersion = p.shard.version
		r.resetShard(now, p, ShardVersion{})
	}
	left := p.shard.sorted()
	p.ended = true
	p.shard = shard{occupants: make(map[EndpointID]record), moving: p.shard.moving}
	p.snapshot = snapshotParts{}
	p.state = stateParts{}
	p.needsShard = false
	p.needsState = false
	p.needsDigest = false
	p.sum = 0
	delete(r.peers.knownVersions, p.name)
	r.view.resolveAll(left, Removal{})
}

func (r *Replica) handleState(now time.Time, p *peer, m State) error {
	if m.Part == 0 {
		p.state = stateParts{context: m.Context, parts: m.Parts}
	}
	s := &p.state
	if m.Parts != s.parts || m.Part != s.next || !maps.Equal(m.Context, s.context) {
		p.state = stateParts{}
		p.needsDigest = true
		return nil
	}
	s.next++
	s.registers = append(s.registers, m.Registers...)
	for _, register := range m.Registers {
		s.bytes += register.size()
	}
	if len(s.registers) > 2*maxRegisters || s.bytes > 2*maxStateBytes || !r.store.fits(s.registers) {
		p.state = stateParts{}
		return errors.New("state: the room state is too large")
	}
	if s.next < s.parts {
		return nil
	}
	m.Registers = s.registers
	p.state = stateParts{}
	p.context = m.Context
	p.rival = nil
	if r.IsForeign(m.Context) && now.Before(r.openingUntil) {
		p.rival = &m
	} else {
		r.mergeFrom(now, p, m)
	}
	return nil
}

func (r *Replica) mergeFrom(now time.Time, p *peer, m State) {
	foreign := r.IsForeign(m.Context)
	if !r.merge(now, m) {
		p.needsState = p.needsState || now.Sub(p.sentAt) >= resendDelay
	} else if last := m.Context.last().Node; foreign && last != r.config.Self && r.peers.byName[last] == nil && len(r.peers.order) < maxPeers {
		r.addPeer(now, last) // otherwise this node might take the sequencer's role before it knows the occupants
	}
}
