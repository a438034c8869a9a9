package room

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// readmitter finds the local occupants who joined without knowing of a restriction.
type readmitter struct {
	config     *Config
	store      *store
	local      *shard
	peers      *peerSet
	out        *outbox
	admissions map[EndpointID]*admission
	view       *view
}

// admissionVector returns the shard versions that a commit carries. Occupants who are in those versions were present
// when a restriction was written, and may stay. If the restriction replaces one that a node is not known to have
// received, that node's entry stays at the earlier restriction's version, because the node has not yet checked those
// who joined since.
func (ra *readmitter) admissionVector(writes []Write) Vector {
	if !slices.ContainsFunc(writes, func(w Write) bool { return ra.store.schema.restricts(w.Key, w.Value) }) {
		return nil
	}
	v := maps.Clone(ra.peers.knownVersions)
	for _, w := range writes {
		if !ra.store.schema.restricts(w.Key, w.Value) {
			continue
		}
		for _, g := range ra.store.registers[w.Key] {
			if !ra.store.schema.restricts(g.Key, g.Value) {
				continue
			}
			for _, name := range v.names() {
				if p := ra.peers.byName[name]; p != nil && p.context.Has(g.Dot) {
					continue
				}
				if was := g.Shards[name]; was.Before(v[name]) {
					v[name] = was
				}
			}
		}
	}
	v[ra.config.Self] = ra.local.version
	return v
}

// IsRestricted reports whether the room state has a restriction.
func (r *Replica) IsRestricted() bool { return r.store.isRestricted() }

func (h *store) isRestricted() bool {
	return slices.ContainsFunc(h.schema.Restricting(), func(key string) bool { return h.schema.restricts(key, h.value(key)) })
}

// readmit emits [Readmit] for each local occupant who joined without knowing of a restriction among the added
// registers. It records the current context as passed for the other local occupants.
func (ra *readmitter) readmit(added []Register) {
	restricted := false
	for _, g := range added {
		if !ra.store.schema.restricts(g.Key, g.Value) {
			continue
		}
		restricted = true
		for _, o := range ra.local.sorted() {
			if o.Admitted.Has(g.Dot) || ra.local.occupants[o.Endpoint].predates(g, ra.config.Self) {
				continue
			}
			ra.admissions[o.Endpoint].readmitPending = true
			ra.out.emit(Readmit{o.Endpoint, g.Key})
		}
	}
	if !restricted {
		return
	}
	for id, c := range ra.local.occupants {
		if !ra.admissions[id].readmitPending {
			ra.local.bytes -= c.size()
			c.Admitted = ra.store.context
			ra.local.bytes += c.size()
			ra.local.occupants[id] = c
			if s := ra.view.entries[id]; s != nil && s.Node == ra.config.Self {
				s.Admitted = c.Admitted
			}
		}
	}
}

// predates reports whether an occupant of a node was in the room before a restriction. A writer that has never heard from
// that node, because it got the room state from the directory, is taken to have known those who joined before its term.
func (c record) predates(g Register, node identity.Name) bool {
	if version, known := g.Shards[node]; known {
		return c.presentAt(version)
	}
	return len(g.Shards) > 0 && c.Joined < g.Dot.Term.Since
}

// Admit records that a local occupant has passed a [Readmit], so that the next node to serve it does not check again.
// That node does not know which password the occupant gave.
func (r *Replica) Admit(now time.Time, id EndpointID) []Effect {
	c, ok := r.local.occupants[id]
	if !ok || !r.admissions[id].readmitPending {
		return nil
	}
	c.Admitted = r.store.context
	return r.Put(now, c.Occupant)
}

// PassedRestrictions returns the dots of the restrictions that a local occupant was admitted under. They move with the
// occupant, because the next node may never see this node's shard.
func (r *Replica) PassedRestrictions(id EndpointID) (passed []Dot) {
	for _, key := range r.store.schema.Restricting() {
		for _, g := range r.store.registers[key] {
			if r.store.schema.restricts(g.Key, g.Value) && r.local.occupants[id].Admitted.Has(g.Dot) {
				passed = append(passed, g.Dot)
			}
		}
	}
	return passed
}

// AdmittedUnder returns [Occupant].Admitted for an arriving occupant who has passed the given restrictions, or nil when
// the dots are invalid.
func AdmittedUnder(now time.Time, passed []Dot) Context {
	c := make(Context, len(passed))
	for _, d := range passed {
		c[d.Term] = max(c[d.Term], d.Seq)
	}
	if len(c) == 0 || c.check(now.Add(Drift)) != nil {
		return nil
	}
	return c
}

// checkMovedOccupant returns the admission context of an occupant who arrives from another node. It also returns a
// [Readmit] for each restriction that the occupant neither passed nor predates, as far as the shard copies tell.
func (ra *readmitter) checkMovedOccupant(o Occupant) (Context, []Effect) {
	records := make(map[identity.Name]record)
	if c, ok := ra.local.record(o.Endpoint); ok && c.Joined == o.Joined {
		records[ra.config.Self] = c
	}
	for _, name := range ra.peers.order {
		if c, ok := ra.peers.byName[name].shard.record(o.Endpoint); ok && c.Joined == o.Joined {
			records[name] = c
		}
	}
	passed := func(g Register) bool {
		if o.Admitted.Has(g.Dot) {
			return true
		}
		for name, c := range records {
			if c.Admitted.Has(g.Dot) || c.presentAt(g.Shards[name]) {
				return true
			}
		}
		return false
	}
	var readmits []Effect
	for _, key := range ra.store.schema.Restricting() {
		for _, g := range ra.store.registers[key] {
			if ra.store.schema.restricts(g.Key, g.Value) && !passed(g) {
				readmits = append(readmits, Readmit{o.Endpoint, g.Key})
			}
		}
	}
	if len(readmits) > 0 {
		return o.Admitted.union(Context{ra.store.context.first(): 1}), readmits // the first commit names the meeting
	}
	return ra.store.context.union(o.Admitted), nil
}
