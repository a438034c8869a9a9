package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// maxHandoverGap is how far the places of a stream at two nodes may be apart to be one stream without a hole that cannot be
// filled.
const maxHandoverGap = 512

// Depart makes a Remote of a participant that was exported: another node serves it from now on. Its sources stay, and whoever
// gets them goes on with what comes by the Remote. Layers say where the sources stand; they belong into what was exported.
// The effects say among others what is wanted of the sources here.
func (r *Room) Depart(now time.Time, id room.EndpointID, up Upstream) (*Remote, []session.Layer, []Effect) {
	p := r.participants[id]
	if p == nil || p.isRemote() {
		return nil, nil, r.flushEffects(now, nil)
	}
	for _, s := range r.sources {
		if sl := p.slot(s.name); sl != nil {
			r.disableSlot(s, sl)
		}
	}
	r.opening = slices.DeleteFunc(r.opening, func(o opening) bool { return o.p == p })
	p.release()
	p.constrained, p.plain = false, false

	var layers []session.Layer
	withLock(&p.up.mu, func() {
		for _, s := range p.sources {
			best := s.layerSet.Load().selectLayer(s.maxHeight)
			for _, enc := range s.encodings {
				if !enc.stats.Started() {
					continue
				}
				layers = append(layers, session.Layer{
					SSRC: enc.ssrc, Extended: enc.extendedSeq, Height: uint16(min(enc.height, 1<<16-1)), Current: enc.index == best,
				})
				enc.stats.Rebase(enc.extendedSeq)
			}
		}
		p.up.ingest, p.up.offset = &remoteIngest{p, up}, clockOffset{}
		p.remote.Store(true)
	})

	for _, s := range p.sources {
		s.upstreamHeights = nil
	}
	fx := r.assign(now, nil)
	return &Remote{p}, layers, r.flushEffects(now, fx)
}

// makeLocal makes a participant of this node of one that is a Remote, or makes a new one.
func (r *Room) makeLocal(now time.Time, id room.EndpointID, out Egress, plain bool) *Participant {
	p := r.participants[id]
	if p == nil || !p.isRemote() {
		return r.add(now, id, out, plain)
	}
	p.plain, p.plainSlots = plain, map[room.SourceName]*slot{}
	if p.audioReportSSRC == 0 {
		p.audioReportSSRC = p.newSSRC()
	}
	p.up.mu.Lock()
	defer p.up.mu.Unlock()
	withLock(&p.down.mu, func() {
		p.out = out
		p.down.connected, p.down.frozen, p.down.bySSRC = false, false, map[uint32]*slot{}
		p.down.estimator, p.down.audioCache = bwe.Estimator{}, nil // of an earlier stay here
	})
	for _, s := range p.sources {
		s.singleEncoding, s.signaledHeight, s.notice = false, none, receivedNotice{}
		for _, enc := range s.encodings {
			if enc.stats.Started() {
				enc.extendedSeq = enc.stats.Extended()
			}
		}
	}
	p.up.ingest = newLocalIngest(&p.up)
	p.remote.Store(false)
	return p
}

// resumeSource lets a source of a participant who arrived go on where it stood.
func (p *Participant) resumeSource(s *source, now time.Time) {
	if len(p.importedLayers) == 0 {
		return
	}
	p.up.mu.Lock()
	defer p.up.mu.Unlock()
	for _, enc := range s.encodings {
		i := slices.IndexFunc(p.importedLayers, func(a session.Layer) bool { return a.SSRC == enc.ssrc })
		if i < 0 {
			continue
		}
		a := p.importedLayers[i]
		if !enc.stats.Started() || (a.Extended-enc.stats.Extended()+maxHandoverGap)&(1<<40-1) > 2*maxHandoverGap {
			enc.stats.Resume(a.Extended, now)
			enc.missing.Reset()
			enc.extendedSeq, enc.lastPacket = enc.stats.Extended(), now
		}
		if enc.height == 0 {
			enc.height = int(a.Height)
		}
		if s.kind == room.Video && s.activity[enc.index].lastPacket.IsZero() {
			s.activity[enc.index] = layerActivity{lastPacket: now, height: enc.height}
		}
	}
	if s.kind == room.Video {
		s.updateLayerSet(now)
	}
}

// addPrefetchers counts participants who are on their way here and get s: what they missed is kept for them.
func (s *source) addPrefetchers(n int) {
	s.owner.up.mu.Lock()
	defer s.owner.up.mu.Unlock()
	s.prefetchers += n
}

// Subscription is a source and how high it is wanted, 1 for audio.
type Subscription struct {
	Source room.SourceName
	Height int
}

// Subscriptions returns what a participant is sent, or will be in a moment.
func (r *Room) Subscriptions(id room.EndpointID) []Subscription {
	p := r.participants[id]
	if p == nil || p.isRemote() {
		return nil
	}
	var all []Subscription
	for _, w := range p.wanted {
		if w.height > 0 {
			all = append(all, Subscription{w.source.name, int(w.height)})
		}
	}
	for _, s := range r.audioSources {
		if sl := p.slot(s.name); sl != nil && sl.enabled {
			all = append(all, Subscription{s.name, 1})
		}
	}
	return all
}

// Prefetch pulls and keeps what a participant gets who is about to arrive, until it is called with nothing.
func (r *Room) Prefetch(now time.Time, id room.EndpointID, wants []Subscription) []Effect {
	name := "expected: " + string(id)
	if len(wants) == 0 {
		if r.relays[name] == nil {
			return r.flushEffects(now, nil)
		}
		return r.LeaveRelay(now, name)
	}
	r.JoinRelay(now, name, nil)
	var fx []Effect
	for _, w := range wants {
		fx = append(fx, r.Subscribe(now, name, w.Source, []int{w.Height})...)
	}
	return fx
}

// replayCache sends what the cache has of the source in s behind the last packet that was sent at another node.
func (d *downlink) replayCache(s *slot, now time.Time) {
	from, _ := s.stream.Running()
	last, running := s.stream.LastSourceSeq()
	if !running || from.encoding == nil {
		return
	}
	enc := from.encoding
	var b []byte
	for n := range uint16(maxHandoverGap) {
		var in inbound
		var meta uint64
		var found bool
		withLock(&enc.mu, func() {
			var stored []byte
			stored, meta, found = enc.cache.Get(last + 1 + n)
			if found = found && enc.cacheGeneration == from.generation; found {
				b = append(b[:0], stored...)
			}
		})
		if !found || packet.Parse(b, d.p.settings.extensions, &in.header) != nil {
			continue
		}
		in.mark, in.marked = packet.RelayExtension(meta&^markInPacket), meta&markInPacket != 0
		if f := d.p.settings.formats[in.header.PayloadType]; f.codec != Opus && !in.header.PaddingOnly() &&
			in.video.parse(f.codec, b, &in.header, in.header.Payload, enc.structure.Load()) != nil {
			in.video = videoInfo{}
		}
		in.layers = s.source.layerSet.Load().layersNeeding(enc, &in.header, &in.video)
		in.rtp = in.video.rewriteInput(&in.header)
		in.bytes, in.at, in.origin = b, now, from
		if b := d.rewritePacket(s, &in); b != nil {
			d.stampExtensions(b, in.header.TransportSeq, in.header.SendTime, packet.SendTime(now))
			d.sendOne(b)
		}
	}
}
