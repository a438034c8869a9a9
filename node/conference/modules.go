package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// minTakeOverInterval keeps two nodes that hear each other in one direction only from trading the sequencer's role
// at every message.
const minTakeOverInterval = 5 * time.Second

// modules does for the room modules (signaling/module) what the MUC cannot: it applies their vetoes to media, and it
// makes their restrictions hold at nodes that are too old to know them.
type modules struct {
	*env
	muc     *muc.Room
	replica *room.Replica
	roster  *roster
	effects effectSink
	peers   *peers
	sources interface {
		set(time.Time, *participant, []room.Source)
	}
	jingle interface {
		mute(time.Time, *participant, room.Source)
	}

	sendersChanged bool
	nextTakeOver   time.Time
	warned         bool
}

// Next implements timer. Events trigger all the work, and the digests of other nodes repeat it.
func (m *modules) Next(now time.Time) time.Time {
	if m.sendersChanged {
		return now
	}
	return time.Time{}
}

// Tick implements timer.
func (m *modules) Tick(now time.Time) {
	if m.sendersChanged {
		m.sendersChanged = false
		m.applyVetoes(now)
	}
	if len(m.peers.holders) == 0 {
		return
	}
	required := m.muc.RequiredVersion()
	if slices.ContainsFunc(m.peers.holders, func(node identity.Name) bool { return m.isOlder(node, required) }) {
		m.replaceOldSequencer(now, required)
		m.enforceForOldNodes(now, required)
	}
}

// applyVetoes withdraws the local sources that a module now vetoes and asks their clients to mute them. It restores the
// sources that are no longer vetoed.
func (m *modules) applyVetoes(now time.Time) {
	sameName := func(a, b room.Source) bool { return a.Name == b.Name }
	for id, p := range m.roster.local {
		published, _ := m.replica.Occupant(id)
		before, allowed := p.forwarded, m.muc.AllowedSources(string(id), p.sources)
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

// isOlder reports whether a node is known to have a lower protocol version. That of a dead node is not known.
func (m *modules) isOlder(node identity.Name, required int) bool {
	version := m.peers.version(node)
	return version > 0 && version < required
}

func (m *modules) replaceOldSequencer(now time.Time, required int) {
	sequencer := m.replica.Sequencer()
	if sequencer == m.self || len(m.roster.local) == 0 || now.Before(m.nextTakeOver) || !m.isOlder(sequencer, required) {
		return
	}
	if effects := m.replica.TakeOver(now); len(effects) > 0 {
		m.nextTakeOver = now.Add(minTakeOverInterval)
		m.effects.applyReplica(now, effects)
	}
}

func (m *modules) enforceForOldNodes(now time.Time, required int) {
	if m.replica.Sequencer() != m.self {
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
			unenforced[r.node] = m.cfg.Modules.Unenforced(m.replica, m.peers.version(r.node))
			needed = needed || len(unenforced[r.node]) > 0
		}
	}
	if !needed {
		return
	}
	for _, o := range m.replica.Occupants() { // in the order of joining, since a kick makes room for the next
		for _, key := range unenforced[o.Node] {
			m.warnOnce(o.Node, key)
			m.effects.applyMUC(now, m.muc.Enforce(now, muc.Unchecked{
				Nick: string(o.Endpoint), Key: key, Sources: o.Sources, Predates: m.replica.Predates(o.Endpoint, key),
			}))
		}
	}
}

func (m *modules) warnOnce(node identity.Name, key string) {
	if !m.warned {
		m.warned = true
		m.log.Warn("a node is too old for a restriction of the room: its participants are checked after they join",
			"peer", node, "restriction", key)
	}
}

// Reconfigure gives all rooms, including the open ones, new module settings and the recorder's current offer.
func (r *Rooms) Reconfigure(settings module.Settings) {
	r.mu.Lock() // rooms are created under it
	r.cfg.Settings = settings
	r.mu.Unlock()
	offer := r.cfg.Recorder.Offer()
	r.postToAll(func(c *Conference, now time.Time) { c.applyMUC(now, c.muc.Reconfigure(now, settings, offer)) })
}
