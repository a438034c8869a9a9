package sfu

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/sfu/allocate"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/node/sfu/rewrite"
	"github.com/atoll-mesh/atoll/node/sfu/twcc"
)

// Export stops all sending to the participant and returns its forwarding state for [Room.Import] at another node. It
// belongs to the control side.
func (p *Participant) Export() session.Forwarding {
	p.freeze()
	return p.Snapshot()
}

// Snapshot returns the forwarding state without stopping anything. It belongs to the control side.
func (p *Participant) Snapshot() session.Forwarding { return p.SnapshotInto(nil) }

// SnapshotInto is Snapshot with storage for the slots.
func (p *Participant) SnapshotInto(slots []session.Slot) session.Forwarding {
	f := session.Forwarding{Constraints: slices.Clone(p.constraints.Raw), Slots: slots[:0]}
	var st twcc.State
	withLock(&p.up.mu, func() {
		if local, ok := p.up.ingest.(*localIngest); ok {
			st, _ = local.recorder.State()
		}
	})
	f.NextTransportSeq, f.FeedbackCount, f.FeedbackMoves = st.Next, st.Count, st.Moves
	p.down.mu.Lock()
	defer p.down.mu.Unlock()
	f.Slots = slices.Grow(f.Slots, len(p.down.slots))
	plain := slices.Sorted(maps.Keys(p.plainSlots)) // a stable order keeps the changes of a standby record small
	f.SentTransportSeq, f.BandwidthEstimate = p.down.nextTWCCSeq, session.Bitrate(p.down.estimator.Estimate())
	for _, k := range []room.Kind{room.Audio, room.Video} {
		b := p.slotTable(k)
		for i, s := range b.slots {
			f.Slots = append(f.Slots, s.export(b.assignment.Source(i)))
		}
		for _, name := range plain {
			if s := p.plainSlots[name]; s.kind == k {
				f.Slots = append(f.Slots, s.export(name))
			}
		}
	}
	return f
}

func (s *slot) export(name room.SourceName) session.Slot {
	out := session.Slot{Kind: s.kind, SSRC: s.ssrc, RTX: s.rtx, RTXSeq: s.rtxSeq, Source: name}
	if s.restored != nil {
		out.Rewrite = *s.restored
		return out
	}
	out.Rewrite = s.stream.State()
	if from, running := s.stream.Running(); running {
		out.Rewrite.InSSRC = from.encoding.ssrc
		if s.kind == room.Video && s.source != nil && s.source.layerSet.Load().scalable {
			out.Rewrite.Layer = uint8(from.layer + 1)
		}
	}
	return out
}

// freeze stops all sending to the participant.
func (p *Participant) freeze() {
	p.down.mu.Lock()
	defer p.down.mu.Unlock()
	d := &p.down
	if !d.frozen && len(d.pacer.queue) > 0 {
		d.flushPacer()
	}
	d.frozen, d.pacer = true, pacer{}
}

// forgetPath discards what an earlier stay on this node has left behind.
func (d *downlink) forgetPath() {
	d.estimator, d.pacer, d.allocator, d.redundancy, d.audioCache = bwe.Estimator{}, pacer{}, allocate.Allocator{}, redundancy{}, nil
	d.state, d.floor = bwe.Open, pacingFloor{}
}

// Import adds a participant from another node, with the state that [Participant.Export] returned there. Its outgoing
// streams continue where they stopped, starting with the packets cached since then ([Room.Prefetch]). The caller sets
// its sources and constraints as for any participant. A Remote is converted in place, so its sources continue for their
// receivers too. The reference time of its TWCC feedback jumps.
func (r *Room) Import(now time.Time, id room.EndpointID, out Egress, plain bool, f *session.Forwarding) *Participant {
	p := r.makeLocal(now, id, out, plain)
	p.importedLayers, p.importedAt = f.Layers, now
	for _, s := range p.sources {
		p.resumeSource(s, now)
	}
	p.constraints.Raw = slices.Clone(f.Constraints)
	if f.NextTransportSeq != 0 || f.FeedbackCount != 0 || f.FeedbackMoves != 0 {
		withLock(&p.up.mu, func() {
			local := newLocalIngest(&p.up)
			local.recorder = twcc.Resume(p.ssrc, twcc.State{Next: f.NextTransportSeq, Count: f.FeedbackCount, Moves: f.FeedbackMoves})
			p.up.ingest = local
		})
	}
	withLock(&p.down.mu, func() {
		p.down.nextTWCCSeq = f.SentTransportSeq
		if len(f.Slots) > 0 {
			p.down.estimator.Resume(bwe.Bitrate(f.BandwidthEstimate), now)
		}
	})
	for i := range f.Slots {
		p.restoreSlot(&f.Slots[i])
	}
	for _, s := range r.sources {
		p.bindRestoredSlot(s)
	}
	r.pending = append(r.pending, r.assign(now, p)...)
	return p
}

// MarkJumped records that the participant was imported after [session.Participant.Jump]. Once its transport is up,
// every stream sends one padding packet. Otherwise a stream that stayed idle across two jumps would be half the
// sequence space ahead of its receiver, which would then guess the wrong rollover counter permanently (RFC 3711 3.3.1).
func (p *Participant) MarkJumped() {
	p.down.mu.Lock()
	defer p.down.mu.Unlock()
	p.down.jumped = true
}

// Reannounce withdraws all SSRCs of a participant in plain mode and announces new ones. It is for a participant
// imported from a possibly stale record, any of whose SSRCs may have been withdrawn since.
func (r *Room) Reannounce(now time.Time, id room.EndpointID) []Effect {
	p := r.participants[id]
	if p == nil || !p.plain {
		return r.flushEffects(now, nil)
	}
	var fx []Effect
	for _, name := range slices.Sorted(maps.Keys(p.plainSlots)) {
		fx = r.withdraw(fx, p, name)
	}
	return r.flushEffects(now, append(fx, r.assign(now, p)...))
}

// orphanTimeout is how long an imported slot waits for its source, which this node may not know yet.
const orphanTimeout = 2 * time.Second

// withdrawOrphans gives up on the sources that ended during their receiver's hand-over. In plain mode their SSRCs are
// withdrawn. Otherwise a source that returns starts a new segment.
func (r *Room) withdrawOrphans(fx []Effect, now time.Time) []Effect {
	for _, p := range r.list {
		if p.importedAt.IsZero() || now.Sub(p.importedAt) < orphanTimeout {
			continue
		}
		p.importedAt = time.Time{}
		withLock(&p.down.mu, func() {
			for _, s := range p.down.slots {
				if s.restored != nil {
					s.restored.InSSRC = 0
				}
			}
		})
		for name, s := range p.plainSlots {
			if s.source == nil {
				fx = r.withdraw(fx, p, name)
			}
		}
	}
	return fx
}

// sendJumpPadding sends the padding described at [Participant.MarkJumped].
func (d *downlink) sendJumpPadding() {
	set := d.p.settings
	for _, s := range d.slots {
		st := s.stream.State()
		if !st.Started {
			continue
		}
		if s.kind == room.Audio {
			d.sendOne(packet.AppendMinimalPadding(d.p.out.Buffer(), set.audio, st.LastSeq, st.LastTS, s.ssrc))
		} else if set.padding != 0 {
			d.sendOne(packet.AppendMinimalPadding(d.p.out.Buffer(), set.formats[set.padding].originalPT, st.LastSeq, st.LastTS, s.ssrc))
			d.sendOne(packet.AppendMinimalPadding(d.p.out.Buffer(), set.padding, s.rtxSeq, st.LastTS, s.rtx))
			s.rtxSeq++
		}
	}
}

// restoreSlot recreates a slot that the participant knows from another node.
func (p *Participant) restoreSlot(in *session.Slot) {
	if in.Kind != room.Audio && in.Kind != room.Video || in.SSRC == 0 || p.down.bySSRC[in.SSRC] != nil {
		return
	}
	name := in.Source
	if name != "" && p.slot(name) != nil {
		name = ""
	}
	if name == "" && p.plain {
		return
	}
	p.usedSSRCs[in.SSRC], p.usedSSRCs[in.RTX] = true, true
	st := in.Rewrite
	s := &slot{
		down: &p.down, kind: in.Kind, ssrc: in.SSRC, rtx: in.RTX, rtxSeq: in.RTXSeq, maxTemporal: allTemporalLayers, restored: &st,
		stream: *rewrite.Resume(clockRate(in.Kind), &st, origin{}, false),
	}
	s.maxLayer.Store(maxEncodings)
	if p.plain {
		p.plainSlots[name] = s
	} else {
		b := p.slotTable(in.Kind)
		b.slots = append(b.slots, s)
		b.assignment.Add(name)
	}
	p.down.addSlot(s)
}

// bindRestoredSlots attaches a new source to the restored slots that wait for it.
func (r *Room) bindRestoredSlots(src *source) {
	for _, p := range r.list {
		p.bindRestoredSlot(src)
	}
}

func (p *Participant) bindRestoredSlot(src *source) {
	if s := p.slot(src.name); s != nil && s.restored != nil {
		p.resumeSlot(s, src, true)
	}
}

// resumeSlot attaches src to the restored slot s. The slot continues its segment if src is the same source as before
// and still has the encoding. Otherwise it waits for a packet that can start a segment.
func (p *Participant) resumeSlot(s *slot, src *source, same bool) {
	st := s.restored
	s.restored = nil
	var from origin
	if same && st.Started && st.InSSRC != 0 {
		u := &src.owner.up
		withLock(&u.mu, func() {
			for _, enc := range src.encodings {
				if enc.ssrc == st.InSSRC {
					from = origin{enc, enc.generation, int32(enc.index)}
					if st.Layer > 0 {
						from.layer = int32(st.Layer - 1)
					}
				}
			}
		})
	}
	stream := rewrite.Resume(clockRate(s.kind), st, from, from.encoding != nil)
	p.down.mu.Lock()
	defer p.down.mu.Unlock()
	s.source, s.stream, s.open, s.needsReplay = src, *stream, false, from.encoding != nil
	s.currentLayer.Store(none)
	if from.encoding != nil {
		s.currentLayer.Store(from.layer) // continuing the same layer needs no keyframe
	}
}
