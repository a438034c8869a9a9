package sfu

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/node/sfu/rewrite"
	"github.com/atoll-mesh/atoll/node/sfu/twcc"
)

// Export stops all sending to the participant and returns where everything stands, for [Room.Import] at another node. It
// belongs to the control side.
func (p *Participant) Export() session.Forwarding {
	p.freeze()
	return p.Snapshot()
}

// Snapshot returns where everything stands while it goes on. It belongs to the control side.
func (p *Participant) Snapshot() session.Forwarding {
	f := session.Forwarding{Constraints: slices.Clone(p.constraints.Raw)}
	var st twcc.State
	withLock(&p.up.mu, func() {
		if from, ok := p.up.from.(*local); ok {
			st, _ = from.recorder.State()
		}
	})
	f.NextTransportSeq, f.FeedbackCount, f.FeedbackMoves = st.Next, st.Count, st.Moves
	p.down.mu.Lock()
	defer p.down.mu.Unlock()
	f.SentTransportSeq = p.down.transport
	for _, k := range []room.Kind{room.Audio, room.Video} {
		b := p.board(k)
		for i, s := range b.slots {
			f.Slots = append(f.Slots, s.export(b.places.Source(i)))
		}
		for name, s := range p.fixed {
			if s.kind == k {
				f.Slots = append(f.Slots, s.export(name))
			}
		}
	}
	return f
}

// export returns where s stands.
func (s *slot) export(name room.SourceName) session.Slot {
	out := session.Slot{Kind: s.kind, SSRC: s.ssrc, RTX: s.rtx, RTXSeq: s.rtxSeq, Source: name}
	if s.restored != nil {
		out.Rewrite = *s.restored
		return out
	}
	out.Rewrite = s.stream.State()
	if from, running := s.stream.Running(); running {
		out.Rewrite.InSSRC = from.layer.ssrc
		if s.kind == room.Video && s.source != nil && s.source.ladder.Load().scalable {
			out.Rewrite.Layer = uint8(from.rung + 1)
		}
	}
	return out
}

// freeze ends all sending to the participant.
func (p *Participant) freeze() {
	p.down.mu.Lock()
	defer p.down.mu.Unlock()
	p.down.frozen = true
	clear(p.down.queue)
	p.down.queue = p.down.queue[:0]
}

// Import adds a participant who comes from another node, with what [Participant.Export] returned there. Its streams go on
// where they stood, with what the caches have that came since ([Room.Prefetch]); its sources and constraints are set as for
// anybody. Who was a Remote stays in place: its sources go on, for those who get them too. The reference time of its
// feedback jumps.
func (r *Room) Import(now time.Time, id room.EndpointID, out Egress, plain bool, f *session.Forwarding) *Participant {
	p := r.arrive(now, id, out, plain)
	p.arriving = f.Layers
	if plain {
		p.imported = now
	}
	for _, s := range p.sources {
		p.goOn(s, now)
	}
	p.constraints.Raw = slices.Clone(f.Constraints)
	if f.NextTransportSeq != 0 || f.FeedbackCount != 0 || f.FeedbackMoves != 0 {
		withLock(&p.up.mu, func() {
			from := newLocal(&p.up)
			from.recorder = twcc.Resume(p.ssrc, twcc.State{Next: f.NextTransportSeq, Count: f.FeedbackCount, Moves: f.FeedbackMoves})
			p.up.from = from
		})
	}
	withLock(&p.down.mu, func() { p.down.transport = f.SentTransportSeq })
	for i := range f.Slots {
		p.restore(&f.Slots[i])
	}
	for _, s := range r.sources {
		r.bindTo(p, s)
	}
	r.pending = append(r.pending, r.settle(now, p)...)
	return p
}

// MarkJumped says that the participant was imported after [session.Participant.Jump]. When its transport is up, every stream sends one
// packet of padding. A stream that stayed idle over two jumps would be half the sequence space ahead of its receiver, which would then
// guess the wrong rollover counter for good (RFC 3711 3.3.1).
func (p *Participant) MarkJumped() {
	p.down.mu.Lock()
	defer p.down.mu.Unlock()
	p.down.jumped = true
}

// Reannounce withdraws all SSRCs of a participant in plain mode and announces new ones. It is for one who was imported from a record
// that may be out of date: any of its SSRCs may have been withdrawn since.
func (r *Room) Reannounce(now time.Time, id room.EndpointID) []Effect {
	p := r.participants[id]
	if p == nil || !p.plain {
		return r.take(now, nil)
	}
	var fx []Effect
	for _, name := range slices.Sorted(maps.Keys(p.fixed)) {
		fx = r.withdraw(fx, p, name)
	}
	return r.take(now, append(fx, r.settle(now, p)...))
}

// orphanTimeout is how long an imported slot in plain mode waits for its source, which this node may not know of yet.
const orphanTimeout = 2 * time.Second

// withdrawOrphans withdraws the SSRCs of sources that ended while their receiver moved.
func (r *Room) withdrawOrphans(fx []Effect, now time.Time) []Effect {
	for _, p := range r.list {
		if p.imported.IsZero() || now.Sub(p.imported) < orphanTimeout {
			continue
		}
		p.imported = time.Time{}
		for name, s := range p.fixed {
			if s.source == nil {
				fx = r.withdraw(fx, p, name)
			}
		}
	}
	return fx
}

// announceJump sends the padding that [Participant.MarkJumped] promises.
func (d *downlink) announceJump() {
	set := d.p.set
	for _, s := range d.slots {
		st := s.stream.State()
		if !st.Started {
			continue
		}
		if s.kind == room.Audio {
			d.sendOne(packet.AppendMinimalPadding(d.p.out.Buffer(), set.audio, st.LastSeq, st.LastTS, s.ssrc))
		} else if set.padding != 0 {
			d.sendOne(packet.AppendMinimalPadding(d.p.out.Buffer(), set.formats[set.padding].original, st.LastSeq, st.LastTS, s.ssrc))
			d.sendOne(packet.AppendMinimalPadding(d.p.out.Buffer(), set.padding, s.rtxSeq, st.LastTS, s.rtx))
			s.rtxSeq++
		}
	}
}

// restore makes a slot that the participant knows from another node.
func (p *Participant) restore(in *session.Slot) {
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
	p.used[in.SSRC], p.used[in.RTX] = true, true
	st := in.Rewrite
	s := &slot{
		down: &p.down, kind: in.Kind, ssrc: in.SSRC, rtx: in.RTX, rtxSeq: in.RTXSeq, most: mostLayer, restored: &st,
		stream: *rewrite.Resume(clockRate(in.Kind), &st, origin{}, false),
	}
	s.cap.Store(mostEncodings)
	if p.plain {
		p.fixed[name] = s
	} else {
		b := p.board(in.Kind)
		b.slots = append(b.slots, s)
		b.places.Add(name)
	}
	p.down.add(s)
}

// bind gives a new source to the restored slots that wait for it.
func (r *Room) bind(src *source) {
	for _, p := range r.list {
		r.bindTo(p, src)
	}
}

func (r *Room) bindTo(p *Participant, src *source) {
	if s := p.slot(src.name); s != nil && s.restored != nil {
		r.resume(p, s, src, true)
	}
}

// resume lets the restored slot s go on with src: within the segment that it was in, when src is the same as there and
// has the encoding, else with the next packet that may start one.
func (r *Room) resume(p *Participant, s *slot, src *source, same bool) {
	st := s.restored
	s.restored = nil
	var from origin
	if same && st.Started && st.InSSRC != 0 {
		u := &src.owner.up
		withLock(&u.mu, func() {
			for _, l := range src.layers {
				if l.ssrc == st.InSSRC {
					from = origin{l, l.run, int32(l.index)}
					if st.Layer > 0 {
						from.rung = int32(st.Layer - 1)
					}
				}
			}
		})
	}
	stream := rewrite.Resume(clockRate(s.kind), st, from, from.layer != nil)
	p.down.mu.Lock()
	defer p.down.mu.Unlock()
	s.source, s.stream, s.open, s.behind = src, *stream, false, from.layer != nil
	if s.at.Store(none); from.layer != nil {
		s.at.Store(from.rung) // what the sender sends there needs no key frame
	}
}
