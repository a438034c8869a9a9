package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// maxHandoverGap is the largest distance, in packets, between a stream's positions at two nodes that can still be
// repaired.
const maxHandoverGap = 512

// Depart turns an exported participant into a Remote, because another node serves it from now on. Its sources stay, and
// their receivers continue with the packets that the Remote delivers. The returned layers hold the position of each
// encoding and belong in the exported state. The effects include the upstream subscriptions to its sources.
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
			l := s.layerSet.Load()
			best := l.encodingIndex(l.selectLayer(s.maxHeight))
			for _, enc := range s.encodings {
				if !enc.stats.Started() {
					continue
				}
				current := enc.index == best
				if s.kind == room.Audio {
					current = s.gate.flowing(now)
				}
				layers = append(layers, session.Layer{
					SSRC: enc.ssrc, Extended: enc.extendedSeq, Height: uint16(min(enc.height, 1<<16-1)), Current: current,
				})
				enc.stats.Rebase(enc.extendedSeq)
			}
		}
		p.up.ingest, p.up.offset = &remoteIngest{Remote: Remote{p}, upstream: up}, clockOffset{}
		p.remote.Store(true)
	})

	for _, s := range p.sources {
		s.upstreamHeights = nil
	}
	fx := r.assign(now, nil)
	return &Remote{p}, layers, r.flushEffects(now, fx)
}

// makeLocal turns a Remote into a local participant, or creates the participant if there is no such Remote.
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
		p.down.forgetPath()
	})
	for _, s := range p.sources {
		s.signaledHeight, s.signaledThumbnail, s.notice = none, false, receivedNotice{}
		for _, enc := range s.encodings {
			if enc.stats.Started() {
				enc.extendedSeq = enc.stats.Extended()
			}
		}
		s.forgetIdleAudio(now)
		s.forgetPLIs()
	}
	p.up.ingest = newLocalIngest(&p.up)
	p.remote.Store(false)
	return p
}

// resumeSource continues a source of an imported participant from its exported position.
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
		if s.kind == room.Audio {
			s.gate.resume(a, now)
		}
		if enc.height == 0 {
			enc.height = int(a.Height)
		}
		if s.kind == room.Video && s.spatialLayers == 0 && s.activity[enc.index].lastPacket.IsZero() {
			s.activity[enc.index] = layerActivity{lastPacket: now, height: enc.height}
		}
	}
	if s.kind == room.Video {
		s.updateLayerSet(now)
	}
}

// Subscription names a source and the wanted height, which for audio is as in [Room.Subscribe].
type Subscription struct {
	Source room.SourceName
	Height int
}

// Subscriptions returns the sources that a participant receives or is about to receive.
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
			height := 1
			if s.isAside() {
				height = explicitAudioHeight
			}
			all = append(all, Subscription{s.name, height})
		}
	}
	return all
}

// Prefetch subscribes to and caches the sources of a participant that is about to arrive. A call with an empty list
// ends that.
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

// replayCache sends the cached packets of the slot's source that follow the last packet sent by the previous node.
func (d *downlink) replayCache(s *slot, now time.Time) {
	from, _ := s.stream.Running()
	last, running := s.stream.LastSourceSeq()
	if !running || from.encoding == nil {
		return
	}
	next := last + 1
	if s.kind == room.Audio {
		if _, start, length := from.encoding.cachedTalkspurt(); length > 0 && next-start > maxHandoverGap {
			next = start // a silence lies in between
		}
	}
	d.replay(s, from, next, maxHandoverGap, now, now)
}

// replay sends those of count packets, from the sequence number first on, that are cached. The first one arrived at
// firstAt.
func (d *downlink) replay(s *slot, from origin, first, count uint16, firstAt, now time.Time) {
	d.pacer.refill(now)
	enc := from.encoding
	var b []byte
	for n := range count {
		var in inbound
		var meta uint64
		var found bool
		withLock(&enc.mu, func() {
			var stored []byte
			stored, meta, found = enc.cache.Get(first + n)
			found = found && enc.cacheGeneration == from.generation
			if found {
				b = append(b[:0], stored...)
			}
		})
		if !found || packet.Parse(b, d.p.settings.extensions, &in.header) != nil {
			continue
		}
		in.relayExt, in.hasRelayExt = packet.RelayExtension(meta&^relayExtInPacket), meta&relayExtInPacket != 0
		if f := d.p.settings.formats[in.header.PayloadType]; f.codec != Opus && !in.header.PaddingOnly() &&
			in.video.parse(f.codec, b, &in.header, in.header.Payload, enc.structure.Load()) != nil {
			in.video = videoInfo{}
		}
		in.bytes, in.at, in.origin = b, now, from
		in.keyframe = s.hasRareKeyframes() && in.relayExt.Keyframe()
		if n == 0 {
			in.at = firstAt
		}
		in.layers = s.source.layerSet.Load().layersNeeding(enc, &in.header, &in.video)
		in.rtp = in.video.rewriteInput(&in.header)
		switch b := d.rewritePacket(s, &in); {
		case b == nil:
		case d.mustWait(s, &in.header):
			d.enqueue(s, b, &in.header, now)
		default:
			d.stampExtensions(b, in.header.TransportSeq, in.header.SendTime, packet.SendTime(now), now)
			d.sendOne(b)
		}
	}
}
