package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// modules applies the vetoes of the room modules (signaling/module) to media.
type modules struct {
	*core
	part.Base
	sources *localSources
	jingle  *jingle

	sendersChanged bool
}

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

// Reconfigure gives all rooms, including the open ones, new module settings and what the features now offer.
func (r *Rooms) Reconfigure(settings module.Settings) {
	r.mu.Lock() // rooms are created under it
	r.cfg.Settings = settings
	r.mu.Unlock()
	r.postToAll(func(c *Conference, now time.Time) {
		var config muc.Config
		c.extendMUC(&config)
		c.ApplyMUC(now, c.MUC.Reconfigure(now, settings, config.Recorder))
	})
}
