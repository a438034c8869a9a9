package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/allocate"
)

// A large room is reassigned as a whole at most once per assignInterval. Otherwise 200 simultaneous joins or leaves
// would cost 200 full passes. Tick performs a deferred pass.
const (
	largeRoom      = 50 // participants
	assignInterval = 100 * time.Millisecond
)

// assign updates the slots to match what receivers want. It handles one receiver, or all if only is nil.
func (r *Room) assign(now time.Time, only *Participant) []Effect {
	var fx []Effect
	r.settings.activity.note(now)
	r.sortSources()
	if only == nil {
		r.assignmentDeferred = len(r.list) > largeRoom && now.Sub(r.assignedAt) < assignInterval
		if r.assignmentDeferred {
			r.publish() // stop sending to those who left
			return nil
		}
		r.assignedAt = now
	}
	for _, p := range r.list {
		if !p.isRemote() && (only == nil || p == only) {
			fx = r.assignVideo(fx, p)
			fx = r.assignAudio(fx, p)
		}
	}
	if !r.assignmentDeferred { // it visits every slot of the room, and the deferred assignment does it for all
		fx = r.updateWantedHeights(fx, now)
	}
	r.publish()
	return fx
}

// sortSources orders the sources for assignment, those of the latest dominant speakers first.
func (r *Room) sortSources() {
	ranked := slices.Clone(r.list)
	slices.SortStableFunc(ranked, func(a, b *Participant) int { return b.dominantAt.Compare(a.dominantAt) })
	r.videoCandidates, r.videoSources, r.audioSources = r.videoCandidates[:0], r.videoSources[:0], r.audioSources[:0]
	for _, p := range ranked {
		for _, s := range p.sources {
			if s.kind == room.Audio {
				r.audioSources = append(r.audioSources, s)
				continue
			}
			r.videoCandidates = append(r.videoCandidates, allocate.Source{Name: s.name, Muted: s.muted})
			r.videoSources = append(r.videoSources, s)
		}
	}
	if len(r.audioSources) > maxSlots {
		slices.SortStableFunc(r.audioSources, func(a, b *source) int { return b.lastVoice.Compare(a.lastVoice) })
	}
	r.asideMicrophones = 0
	for i, s := range r.audioSources {
		if s.isAside() { // whoever asks for it has a slot for it
			copy(r.audioSources[1:], r.audioSources[:i])
			r.audioSources[0] = s
			r.asideMicrophones++
		}
	}
}

func (r *Room) assignVideo(fx []Effect, p *Participant) []Effect {
	limit := maxSlots
	if p.plain {
		limit = len(r.videoSources)
	}
	r.wants = r.wants[:0]
	if p.constrained {
		r.wants = allocate.Subscriptions(r.wants, r.videoCandidates, p.id, &p.constraints, limit)
	}
	p.wanted = p.wanted[:0]
	for _, w := range r.wants {
		p.wanted = append(p.wanted, wantedSource{
			source: r.videoSources[w.Index], height: int16(w.Height), maxFrameRate: int16(min(w.FrameRate, 1000)), forward: w.Forward,
		})
	}
	r.shedVideo(p)
	names := r.names[:0]
	for _, w := range p.wanted {
		if w.forward {
			names = append(names, w.source.name)
		}
	}
	if p.constraints.LastN >= 0 {
		limit = min(limit, p.constraints.LastN)
	}
	fx = r.assignSlots(fx, p, room.Video, names, limit)
	r.names = names
	return r.updateForwarded(fx, p)
}

func (r *Room) assignAudio(fx []Effect, p *Participant) []Effect {
	names := r.names[:0]
	for _, s := range r.audioSources {
		if s.owner != p && len(names) < maxSlots && p.audioSubscription.wants(s) {
			names = append(names, s.name)
		}
	}
	r.names = names
	return r.assignSlots(fx, p, room.Audio, names, maxSlots)
}

// assignSlots gives the named sources slots at p, enables those slots and disables the others of that kind.
func (r *Room) assignSlots(fx []Effect, p *Participant, k room.Kind, names []room.SourceName, limit int) []Effect {
	if p.plain {
		fx = r.assignPlainSlots(fx, p, k)
	} else {
		b := p.slotTable(k)
		changed := b.assignment.Assign(names, limit, nil)
		for len(b.slots) < b.assignment.Len() {
			b.slots = append(b.slots, p.newSlot(k))
		}
		for _, i := range changed {
			r.setSlotSource(p, b.slots[i], r.sources[b.assignment.Source(i)])
		}
		if len(changed) > 0 || b.dirty {
			b.dirty = false
			fx = append(fx, r.mapEffect(p, k))
		}
	}
	r.round++
	for _, n := range names {
		if s := p.slot(n); s != nil && s.source != nil {
			s.assignedRound = r.round
			r.enableSlot(p, s)
		}
	}
	for _, s := range p.down.slots { // needs no lock: only the control side modifies the list
		if s.kind == k && s.enabled && s.assignedRound != r.round {
			r.disableSlot(s.source, s)
		}
	}
	return fx
}

// assignPlainSlots gives every source of the other participants its own slot.
func (r *Room) assignPlainSlots(fx []Effect, p *Participant, k room.Kind) []Effect {
	list := r.videoSources
	if k == room.Audio {
		list = r.audioSources
	}
	for _, src := range list {
		if src.owner == p || p.plainSlots[src.name] != nil {
			continue
		}
		s := p.newSlot(k)
		p.plainSlots[src.name] = s
		r.setSlotSource(p, s, src)
		fx = append(fx, Announce{p.id, withoutEncodings(src.desc), s.ssrc, s.rtx})
	}
	return fx
}

func withoutEncodings(d room.Source) room.Source {
	d.Encodings = nil
	return d
}

// setSlotSource puts src into s, which stays closed until it is enabled.
func (r *Room) setSlotSource(p *Participant, s *slot, src *source) {
	if s.source != nil {
		r.disableSlot(s.source, s)
	}
	s.enabled = false
	if s.restored != nil {
		p.resumeSlot(s, src, false)
		return
	}
	p.down.setSlotSource(s, src)
}

// enableSlot schedules s for the next Open.
func (r *Room) enableSlot(p *Participant, s *slot) {
	if s.enabled {
		return
	}
	s.enabled = true
	s.source.listeners++
	if !s.opening {
		s.opening = true
		r.opening = append(r.opening, opening{p, s})
	}
}

// disableSlot stops forwarding src through s.
func (r *Room) disableSlot(src *source, s *slot) {
	if s.enabled && s.source != nil {
		s.source.listeners--
	}
	s.enabled = false
	if src == nil {
		return
	}
	src.removeTarget(s)
	r.markUnpublished(src)
	s.down.closeSlot(s)
}

// removeSource removes a source from the room.
func (r *Room) removeSource(fx []Effect, src *source) []Effect {
	for _, p := range r.list {
		s := p.slot(src.name)
		if s == nil {
			continue
		}
		if p.plain {
			fx = r.withdraw(fx, p, src.name)
			continue
		}
		r.disableSlot(src, s)
		p.down.setSlotSource(s, nil)
		b := p.slotTable(src.kind)
		b.assignment.Free(src.name)
		b.dirty = true
	}
	for _, p := range slices.Clone(src.subscriptions) {
		r.detach(p)
	}
	delete(r.sources, src.name)
	for _, enc := range src.encodings {
		enc.releaseCache()
	}
	return fx
}

// withdraw removes the slot that a participant in plain mode has for a source.
func (r *Room) withdraw(fx []Effect, p *Participant, name room.SourceName) []Effect {
	s, desc := p.plainSlots[name], room.Source{Name: name}
	if s.source != nil {
		desc = withoutEncodings(s.source.desc)
	}
	r.disableSlot(s.source, s)
	p.down.setSlotSource(s, nil)
	p.down.removeSlot(s)
	delete(p.plainSlots, name)
	return append(fx, Withdraw{p.id, desc, s.ssrc, s.rtx})
}

// updateDescription stores a source's new description. Receivers get a new map if its video type changed.
func (r *Room) updateDescription(now time.Time, s *source, d room.Source) {
	if s.desc.VideoType != d.VideoType {
		for _, p := range r.list {
			if !p.plain && p.slot(s.name) != nil {
				p.video.dirty = true
			}
		}
		withLock(&s.owner.up.mu, func() {
			s.desktop = d.VideoType == room.Desktop
			s.updateLayerSet(now)
		})
	}
	s.desc = d
}

// markUnpublished schedules the forwarding table of s for the next publish.
func (r *Room) markUnpublished(s *source) { r.unpublished = append(r.unpublished, s) }

func (r *Room) publish() {
	for _, s := range r.unpublished {
		s.publish()
	}
	r.unpublished = r.unpublished[:0]
}

// setStreams gives the packet side the mapping from the participant's SSRCs to encodings.
func (p *Participant) setStreams() {
	streams := map[uint32]incomingStream{}
	for _, s := range p.sources {
		for _, enc := range s.encodings {
			if _, duplicate := streams[enc.ssrc]; duplicate || enc.ssrc == 0 {
				continue
			}
			streams[enc.ssrc] = incomingStream{encoding: enc}
			if _, duplicate := streams[enc.rtx]; enc.rtx != 0 && !duplicate {
				streams[enc.rtx] = incomingStream{encoding: enc, rtx: true}
			}
		}
	}
	named := map[room.SourceName]*source{}
	for _, s := range p.sources {
		named[s.name] = s
	}
	p.up.mu.Lock()
	defer p.up.mu.Unlock()
	p.up.streams, p.up.byName, p.up.sources = streams, named, slices.Clone(p.sources)
}
