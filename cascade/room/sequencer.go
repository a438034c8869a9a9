package room

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// ErrNotSequencer is returned for a write at a node that is not the sequencer; see [Replica.Sequencer].
var ErrNotSequencer = errors.New("this node is not the room's sequencer")

// Sequencer returns the node that writes the room state. That is the node of the last term, while it holds the room and
// is reachable. Otherwise it is the first such node in an order that all nodes compute alike. It is "" while the room
// state is unknown.
func (r *Replica) Sequencer() identity.Name { return r.elect() }

// isSequencer reports whether this node writes the room state, in a term that this replica began.
func (r *Replica) isSequencer() bool {
	return r.term.Node == r.config.Self && r.elect() == r.config.Self && r.term == r.store.context.last()
}

// MayWrite reports whether [Replica.Write] accepts writes. A node that was just elected may not have begun its term.
func (r *Replica) MayWrite() bool { return !r.left && r.isSequencer() }

func (r *Replica) elect() identity.Name {
	if len(r.store.context) == 0 {
		return ""
	}
	last := r.store.context.last().Node
	if last == r.config.Self || r.peers.isAvailable(last) || r.peers.isBrieflyUnreachable(last) {
		return last
	}
	first, minWeight := r.config.Self, r.config.weight(r.config.Self)
	for _, name := range r.peers.order {
		if w := r.config.weight(name); r.peers.isAvailable(name) && (w < minWeight || w == minWeight && name < first) {
			first, minWeight = name, w
		}
	}
	return first
}

// isAvailable reports whether another node holds the room, is reachable and is not silent.
func (ps *peerSet) isAvailable(name identity.Name) bool {
	p := ps.byName[name]
	return p != nil && !p.ended && !p.silent && p.unreachableSince.IsZero()
}

// isBrieflyUnreachable reports whether a peer has been unreachable for less than sequencerTimeout. Media is rerouted at
// once, but the election waits, because every new term stays in the context for a long time.
func (ps *peerSet) isBrieflyUnreachable(name identity.Name) bool {
	p := ps.byName[name]
	return p != nil && !p.ended && !p.unreachableSince.IsZero() && !p.timedOut
}

// weight orders the nodes for the election, by rendezvous hashing: FNV-1a over the room and node names, mixed.
func (c *Config) weight(name identity.Name) uint64 {
	return mix(fnv(c.Room, "\x00", string(name)))
}

// fnv is FNV-1a with 64 bits.
func fnv(text ...string) uint64 {
	h := uint64(14695981039346656037)
	for _, s := range text {
		for i := range len(s) {
			h = (h ^ uint64(s[i])) * 1099511628211
		}
	}
	return h
}

// mix is the finalizer of MurmurHash3: each bit of h affects all bits of the result.
func mix(h uint64) uint64 {
	h = (h ^ h>>33) * 0xff51afd7ed558ccd
	h = (h ^ h>>33) * 0xc4ceb9fe1a85ec53
	return h ^ h>>33
}

// updateSequencer begins a term if this node has become the sequencer, and reports a change of sequencer.
func (r *Replica) updateSequencer(now time.Time) {
	s := r.elect()
	if s == r.config.Self && r.term != r.store.context.last() && r.peers.hasSynced() {
		r.beginTerm(now)
		r.write([]Write{FieldSequencer.Set(string(s))})
	}
	if s != r.sequencer {
		r.sequencer = s
		r.out.emit(SequencerChanged{s})
		r.expireKicks(now)
	}
}

// TakeOver makes this node the sequencer although the present one is alive. All nodes follow the highest
// term, so the other steps down. It does nothing before the room state is known.
func (r *Replica) TakeOver(now time.Time) []Effect {
	if r.left || len(r.store.context) == 0 || r.isSequencer() || !r.peers.hasSynced() {
		return nil
	}
	r.beginTerm(now)
	r.write([]Write{FieldSequencer.Set(string(r.config.Self))})
	return r.flush(now)
}

// hasSynced reports whether a message has arrived from an available peer, or there is no such peer. A node that has
// just opened the room may not know the last term yet.
func (ps *peerSet) hasSynced() bool {
	alone := true
	for _, name := range ps.order {
		if ps.isAvailable(name) {
			if ps.byName[name].everReceived {
				return true
			}
			alone = false
		}
	}
	return alone
}

// beginTerm starts a term of this node, above every term that it knows. The counter of the start time is derived from
// the incarnation, because an earlier replica of this node may have begun a term in the same millisecond that no peer
// received.
func (r *Replica) beginTerm(now time.Time) {
	since := max(r.Stamp(now), r.store.context.last().Since)
	since = (since>>16+1)<<16 | Time(mix(r.config.Incarnation)>>48)
	r.observeTime(since)
	r.term = Term{since, r.config.Self}
}

// compactTerms merges old terms into one, if this node is the sequencer. Peers learn of it as they learn of a commit.
func (r *Replica) compactTerms(now time.Time) {
	if len(r.store.context) <= compactThreshold || !r.isSequencer() {
		return
	}
	if t, ok := r.store.context.compactionPoint(At(now.Add(-termRetention))); ok {
		r.store.context = r.store.context.union(Context{t: Whole})
	}
}

// Create creates the room state of a new room, which is idle until its first participant joins. It does nothing if the
// room already has state.
func (r *Replica) Create(now time.Time, meeting string) []Effect {
	if r.left || len(r.store.context) > 0 {
		return nil
	}
	r.beginTerm(now)
	r.openingUntil = now.Add(openingWindow)
	r.write([]Write{FieldIdle.Set(true), FieldMeeting.Set(meeting), FieldSequencer.Set(string(r.config.Self))})
	r.view.resolveEveryone()
	return r.flush(now)
}

// Adopt merges the copies of the room state that the directory keeps, and skips invalid ones. Call SetPeers and
// SetReachable first: a node that knows of no other node becomes the sequencer.
func (r *Replica) Adopt(now time.Time, states []State) []Effect {
	if r.left {
		return nil
	}
	for _, s := range states {
		if s.check(now) == nil && r.store.fits(s.Registers) {
			r.merge(now, s)
		}
	}
	return r.flush(now)
}

// Write sets fields of the room state. An empty value removes a field. A node that is not the sequencer gets
// [ErrNotSequencer].
func (r *Replica) Write(now time.Time, writes []Write) ([]Effect, error) {
	if r.left || !r.isSequencer() {
		return nil, ErrNotSequencer
	}
	added, size := 0, 0
	for _, w := range writes {
		if err := w.check(now.Add(Drift)); err != nil {
			return nil, fmt.Errorf("write %.64q: %w", w.Key, err)
		}
		if w.Value != "" {
			added, size = added+1, size+len(w.Key)+len(w.Value)+64
		}
	}
	writes = sortedWrites(writes)
	switch {
	case len(writes) == 0 || len(writes) > maxWrites:
		return nil, fmt.Errorf("write %d fields: want 1 to %d", len(writes), maxWrites)
	case hasDuplicateKey(writes):
		return nil, errors.New("write fields: duplicate key")
	case added > 0 && (r.store.count+added > maxRegisters || r.store.bytes+size > maxStateBytes):
		return nil, fmt.Errorf("write %d fields: the room state is full", len(writes))
	}
	r.write(writes)
	return r.flush(now), nil
}

func sortedWrites(writes []Write) []Write {
	return slices.SortedFunc(slices.Values(writes), func(a, b Write) int { return cmp.Compare(a.Key, b.Key) })
}

func hasDuplicateKey(writes []Write) bool {
	keys := make(map[string]bool, len(writes))
	for _, w := range writes {
		keys[w.Key] = true
	}
	return len(keys) < len(writes)
}

// write commits to the room state in this node's term.
func (r *Replica) write(writes []Write) {
	c := Commit{
		Dot:    Dot{r.term, r.store.context[r.term] + 1},
		Seen:   r.store.context,
		Shards: r.readmitter.admissionVector(writes),
		Writes: writes,
	}
	before := r.store.valuesOf(writes)
	r.stateChanged(r.store.commit(c), before, r.store.valuesOf(writes))
	r.sender.broadcast(c)
}

// handleCommit applies a commit from the sequencer of a term.
func (r *Replica) handleCommit(p *peer, m Commit) error {
	switch {
	case r.store.context.Has(m.Dot):
		return nil
	case r.store.lacksDependencies(m), len(m.Seen) == 0 && len(r.store.context) > 0: // the latter creates another meeting
		p.needsDigest = true
		return nil
	case r.store.count+len(m.Writes) > 2*maxRegisters:
		return errors.New("commit: the room state is full")
	}
	for t := range r.store.context {
		if t.Node == m.Dot.Term.Node && t.Compare(m.Dot.Term) > 0 {
			p.needsDigest = true // the node has ended that term since
			return nil
		}
	}
	r.observeTime(m.Dot.Term.Since)
	before := r.store.valuesOf(m.Writes)
	r.stateChanged(r.store.commit(m), before, r.store.valuesOf(m.Writes))
	if len(m.Seen) == 0 {
		r.view.resolveEveryone()
	}
	if slices.ContainsFunc(m.Writes, func(w Write) bool { return r.store.schema.Rule(w.Key).Confirmed }) {
		p.needsDigest = true
	}
	return nil
}

// Context returns the commits that the room state contains.
func (r *Replica) Context() Context { return r.store.context }

// Confirmed reports whether a peer's digest has shown that it has the commits of c. If none has, possible reports
// whether there is a peer that still could.
func (r *Replica) Confirmed(c Context) (confirmed, possible bool) {
	for name, p := range r.peers.byName {
		if r.peers.isAvailable(name) {
			confirmed, possible = confirmed || p.context.Covers(c), true
		}
	}
	return confirmed, possible
}

// fits reports whether the room state stays within its bounds when the registers are merged.
func (h *store) fits(registers []Register) bool {
	count, bytes := h.count, h.bytes
	for _, g := range registers {
		if !h.context.Has(g.Dot) {
			count, bytes = count+1, bytes+g.size()
		}
	}
	return count <= 2*maxRegisters && bytes <= 2*maxStateBytes
}

// adopt merges another room state into the local one.
func (r *Replica) adopt(context Context, registers []Register) {
	for t := range context {
		r.observeTime(t.Since)
	}
	before := r.store.values()
	added := r.store.join(context, registers)
	r.stateChanged(added, before, r.store.values())
	// The meeting decides whose occupants are shown, and the first state names it.
	if slices.ContainsFunc(added, func(g Register) bool { return g.Key == FieldMeeting.Key }) {
		r.view.resolveEveryone()
	}
}

func (h *store) valuesOf(writes []Write) map[string]string {
	values := make(map[string]string, len(writes))
	for _, w := range writes {
		if v := h.value(w.Key); v != "" {
			values[w.Key] = v
		}
	}
	return values
}

// stateChanged emits the effects of a change of the room state, given the new registers and the values before and
// after.
func (r *Replica) stateChanged(added []Register, before, after map[string]string) {
	changed := make(map[string]bool)
	for key, v := range before {
		if after[key] != v {
			changed[key] = true
		}
	}
	for key, v := range after {
		if before[key] != v {
			changed[key] = true
		}
	}
	if len(changed) > 0 {
		r.out.emit(StateChanged{slices.Sorted(maps.Keys(changed))})
	}
	for _, g := range added {
		changed[g.Key] = true
	}
	r.applyKicks(slices.Sorted(maps.Keys(changed)))
	r.readmitter.readmit(added)
}
