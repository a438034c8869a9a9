package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// minTakeOverInterval keeps two nodes that hear each other in one direction only from trading the sequencer's role
// at every message.
const minTakeOverInterval = 5 * time.Second

// modules does for the room modules (signaling/module) what the MUC cannot: it applies their vetoes to media, and it
// makes their restrictions hold at nodes that are too old to know them.
type modules struct {
	*core
	part.Base
	sources *localSources
	jingle  *jingle

	sendersChanged bool
	nextTakeOver   time.Time
	warned         bool
}

// Next relies on events: they trigger all the work, and the digests of other nodes repeat it.
func (m *modules) Next(now time.Time) time.Time {
	if m.sendersChanged {
		return now
	}
	return time.Time{}
}

func (m *modules) Tick(now time.Time) {
	if m.sendersChanged {
		m.sendersChanged = false
		m.applyVetoes(now)
	}
	if !m.hasOlderHolder(wire.Version) { // the required version takes a pass over all occupants
		return
	}
	if required := m.MUC.RequiredVersion(); m.hasOlderHolder(required) {
		m.replaceOldSequencer(now, required)
		m.enforceForOldNodes(now, required)
	}
}

// applyVetoes withdraws the local sources that a module now vetoes and asks their clients to mute them. It restores the
// sources that are no longer vetoed.
func (m *modules) applyVetoes(now time.Time) {
	sameName := func(a, b room.Source) bool { return a.Name == b.Name }
	for id, p := range m.roster.local {
		published, _ := m.Replica.Occupant(id)
		before, allowed := p.forwarded, m.MUC.AllowedSources(string(id), p.sources)
		if slices.EqualFunc(before, allowed, sameName) && slices.EqualFunc(published.Sources, allowed, sameName) {
			continue
		}
		m.sources.set(now, p, p.sources)
		for _, s := range before {
			if !s.Muted && !slices.ContainsFunc(allowed, func(a room.Source) bool { return sameName(a, s) }) {
				m.jingle.mute(now, p, s)
			}
		}
	}
}

func (m *modules) hasOlderHolder(version int) bool {
	return slices.ContainsFunc(m.Peers.Holders, func(node identity.Name) bool { return m.isOlder(node, version) })
}

// isOlder reports whether a node is known to have a lower protocol version. That of a dead node is not known.
func (m *modules) isOlder(node identity.Name, required int) bool {
	version := m.Peers.PeerVersion(node)
	return version > 0 && version < required
}

func (m *modules) replaceOldSequencer(now time.Time, required int) {
	sequencer := m.Replica.Sequencer()
	if sequencer == m.Self || len(m.roster.local) == 0 || now.Before(m.nextTakeOver) || !m.isOlder(sequencer, required) {
		return
	}
	if effects := m.Replica.TakeOver(now); len(effects) > 0 {
		m.nextTakeOver = now.Add(minTakeOverInterval)
		m.Effects.ApplyReplica(now, effects)
	}
}

func (m *modules) enforceForOldNodes(now time.Time, required int) {
	if m.Replica.Sequencer() != m.Self {
		return
	}
	unenforced := make(map[identity.Name][]string) // by node
	needed := false
	for _, r := range m.roster.remote {
		if _, seen := unenforced[r.node]; seen {
			continue
		}
		unenforced[r.node] = nil
		if m.isOlder(r.node, required) {
			unenforced[r.node] = m.cfg.Modules.Unenforced(m.Replica, m.Peers.PeerVersion(r.node))
			needed = needed || len(unenforced[r.node]) > 0
		}
	}
	if !needed {
		return
	}
	for _, o := range m.Replica.Occupants() { // in the order of joining, since a kick makes room for the next
		for _, key := range unenforced[o.Node] {
			m.warnOnce(o.Node, key)
			predates := key != module.FieldStoredRoom.Key && m.Replica.Predates(o.Endpoint, key) // a stored room is older than its meeting
			m.Effects.ApplyMUC(now, m.MUC.Enforce(now, muc.Unchecked{Nick: string(o.Endpoint), Key: key, Sources: o.Sources, Predates: predates}))
		}
	}
}

func (m *modules) warnOnce(node identity.Name, key string) {
	if !m.warned {
		m.warned = true
		m.Log.Warn("a node is too old for a restriction of the room: its participants are checked after they join",
			"peer", node, "restriction", key)
	}
}

// Reconfigure gives all rooms, including the open ones, new module settings and the recorder's current offer.
func (r *Rooms) Reconfigure(settings module.Settings) {
	r.mu.Lock() // rooms are created under it
	r.cfg.Settings = settings
	r.mu.Unlock()
	offer := r.cfg.Recorder.Offer()
	r.postToAll(func(c *Conference, now time.Time) { c.ApplyMUC(now, c.MUC.Reconfigure(now, settings, offer)) })
}
