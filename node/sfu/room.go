package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/allocate"
	"github.com/atoll-mesh/atoll/node/sfu/speaker"
)

// maxSources bounds the sources of a participant.
const maxSources = 32

// Constraints describe the video that a receiver wants.
type Constraints = allocate.Constraints

// Room is the control side of one room. It is not safe for concurrent use.
type Room struct {
	settings           *settings
	participants       map[room.EndpointID]*Participant
	list               []*Participant // in join order
	sources            map[room.SourceName]*source
	videoCandidates    []allocate.Source // parallel to videoSources; latest dominant speaker first
	videoSources       []*source
	audioSources       []*source // by voice activity if there are more than maxSlots; those that are aside come first
	unpublished        []*source // sources whose forwarding table is out of date
	opening            []opening
	relays             map[string]*Relay
	relayList          []*Relay // the values of relays, in join order
	aside              []room.EndpointID
	asideMicrophones   int
	detector           speaker.Detector[room.EndpointID]
	detectedSpeaker    room.EndpointID
	sequencerSpeaker   room.EndpointID // set by SetDominant
	dominant           room.EndpointID
	previous           []room.EndpointID // previous dominant speakers, latest first
	levels             []participantLevel
	speech             map[room.EndpointID]time.Duration
	contenders         []contender             // scratch space for rankSpeakers
	names              []room.SourceName       // scratch space for slot assignment
	wants              []allocate.Subscription // scratch space for slot assignment
	round              uint64                  // counts calls of assignSlots
	pending            []Effect                // from calls that return no effects
	assignedAt         time.Time               // last assignment for the whole room
	assignmentDeferred bool                    // the next Tick has to assign
	effectsUnsent      bool                    // effects were returned since the last Open
}

// opening is a slot that waits for Open.
type opening struct {
	p    *Participant
	slot *slot
}

type participantLevel struct {
	levelSample
	p *Participant
}

// NewRoom returns an empty room.
func NewRoom(c Config) *Room {
	return &Room{
		settings:     c.settings(),
		participants: map[room.EndpointID]*Participant{},
		sources:      map[room.SourceName]*source{},
		relays:       map[string]*Relay{},
	}
}

// Join adds a participant in rewriting mode, which is sent packets through out. An existing participant with the same
// ID leaves first; the next call returns the resulting effects.
func (r *Room) Join(now time.Time, id room.EndpointID, out Egress) *Participant {
	return r.join(now, id, out, false)
}

// JoinPlain adds a participant in plain mode, in which every source has its own SSRCs.
func (r *Room) JoinPlain(now time.Time, id room.EndpointID, out Egress) *Participant {
	return r.join(now, id, out, true)
}

// JoinLocal is Join for a receiver in this process, such as a recorder. It is connected at once and never paced.
func (r *Room) JoinLocal(now time.Time, id room.EndpointID, out Egress) *Participant {
	p := r.add(now, id, out, false)
	p.inProcess, p.down.connected = true, true
	p.down.updatePacer(now)
	r.pending = append(r.pending, r.assign(now, p)...)
	return p
}

// JoinSignaled is Join for a receiver that has been told the SSRCs of its first audio and video slot beforehand, as in
// an SDP answer. Those that are 0 are drawn.
func (r *Room) JoinSignaled(now time.Time, id room.EndpointID, out Egress, audio, video room.Encoding) *Participant {
	p := r.add(now, id, out, false)
	p.usedSSRCs[audio.SSRC], p.usedSSRCs[video.SSRC], p.usedSSRCs[video.RTX] = true, true, true
	p.audio.assignment.Add("")
	p.video.assignment.Add("")
	p.audio.slots, p.video.slots = []*slot{p.newSlotOn(room.Audio, audio)}, []*slot{p.newSlotOn(room.Video, video)}
	r.pending = append(r.pending, r.assign(now, p)...)
	return p
}

func (r *Room) join(now time.Time, id room.EndpointID, out Egress, plain bool) *Participant {
	p := r.add(now, id, out, plain)
	r.pending = append(r.pending, r.assign(now, p)...)
	return p
}

// add creates a local participant that has no slots yet.
func (r *Room) add(now time.Time, id room.EndpointID, out Egress, plain bool) *Participant {
	p := r.register(now, id)
	p.out, p.plain, p.plainSlots = out, plain, map[room.SourceName]*slot{}
	p.audioReportSSRC = p.newSSRC()
	p.up = uplink{p: p}
	p.up.ingest = newLocalIngest(&p.up)
	p.down = downlink{p: p, bySSRC: map[uint32]*slot{}, nextTWCCSeq: uint16(r.settings.rand())}
	return p
}

// register creates a participant, replacing any with the same ID.
func (r *Room) register(now time.Time, id room.EndpointID) *Participant {
	if r.participants[id] != nil {
		r.pending = r.Leave(now, id)
		r.effectsUnsent = true
	}
	p := &Participant{id: id, settings: r.settings, usedSSRCs: map[uint32]bool{}}
	p.uplinkIdle.resting = &p.resting
	p.downlinkIdle.resting = &p.resting
	p.ssrc = p.newSSRC()
	p.aside.Store(r.IsAside(id))
	if id == r.sequencerSpeaker {
		r.dominant, p.dominantAt = id, now
		p.dominant.Store(true)
	}
	r.participants[id] = p
	r.list = append(r.list, p)
	return p
}

// Leave removes a participant and its sources.
func (r *Room) Leave(now time.Time, id room.EndpointID) []Effect {
	p := r.participants[id]
	if p == nil {
		return r.flushEffects(now, nil)
	}
	var fx []Effect
	for _, s := range p.sources {
		fx = r.removeSource(fx, s)
	}
	p.sources = nil
	p.setStreams()
	for _, s := range r.sources {
		if sl := p.slot(s.name); sl != nil {
			r.disableSlot(s, sl)
		}
	}
	p.release()
	delete(r.participants, id)
	r.list = slices.DeleteFunc(r.list, func(q *Participant) bool { return q == p })
	r.opening = slices.DeleteFunc(r.opening, func(o opening) bool { return o.p == p })
	r.detector.Remove(id)
	r.previous = slices.DeleteFunc(r.previous, func(e room.EndpointID) bool { return e == id })
	if r.dominant == id {
		r.dominant = ""
	}
	if r.detectedSpeaker == id {
		r.detectedSpeaker = ""
	}
	return r.flushEffects(now, append(fx, r.assign(now, nil)...))
}

// SetSources replaces the list of a participant's sources, including muted ones. Sources whose name belongs to another
// endpoint are ignored.
func (r *Room) SetSources(now time.Time, id room.EndpointID, descs []room.Source) []Effect {
	p := r.participants[id]
	if p == nil {
		return r.flushEffects(now, nil)
	}
	var fx []Effect
	var kept []*source
	seen := map[room.SourceName]bool{}
	var fresh []*source
	for _, d := range descs {
		if len(kept) == maxSources {
			break
		}
		if _, err := room.ParseSourceName(string(d.Name)); err != nil || d.Name.Endpoint() != id || seen[d.Name] || len(d.Encodings) == 0 {
			continue
		}
		seen[d.Name] = true
		if len(d.Encodings) > maxEncodings {
			d.Encodings = d.Encodings[:maxEncodings]
		}
		if s := r.sources[d.Name]; s != nil && slices.Equal(s.desc.Encodings, d.Encodings) {
			s.muted = d.Muted
			r.updateDescription(now, s, d)
			kept = append(kept, s)
			continue
		}
		s := newSource(p, d, now)
		fresh = append(fresh, s)
		kept = append(kept, s)
	}
	for _, s := range p.sources {
		if !slices.Contains(kept, s) {
			fx = r.removeSource(fx, s)
		}
	}
	p.sources = kept
	for _, s := range fresh {
		r.sources[s.name] = s
		for _, e := range s.desc.Encodings {
			p.usedSSRCs[e.SSRC], p.usedSSRCs[e.RTX] = true, true
		}
	}
	for _, s := range fresh {
		p.resumeSource(s, now)
	}
	p.importedLayers = nil
	p.setStreams()
	for _, s := range fresh {
		r.bindRestoredSlots(s)
		r.attachAll(s)
	}
	return r.flushEffects(now, append(fx, r.assign(now, nil)...))
}

// SetVideoType sets a video source's type and whether it is muted. Muted sources are not forwarded and do not count
// towards last-N.
func (r *Room) SetVideoType(now time.Time, name room.SourceName, t room.VideoType, muted bool) []Effect {
	s := r.sources[name]
	if s == nil || s.kind != room.Video || s.muted == muted && s.desc.VideoType == t {
		return r.flushEffects(now, nil)
	}
	s.muted = muted
	d := s.desc
	d.VideoType = t
	r.updateDescription(now, s, d)
	return r.flushEffects(now, r.assign(now, nil))
}

// Open starts media on the slots announced by the effects returned so far. The caller calls it after sending those
// effects.
func (r *Room) Open(now time.Time) {
	r.effectsUnsent = false
	var opened []opening
	for _, o := range r.opening {
		o.slot.opening = false
		if o.slot.enabled {
			o.slot.source.addTarget(o.slot)
			r.markUnpublished(o.slot.source)
			opened = append(opened, o)
		}
	}
	r.opening = r.opening[:0]
	r.publish()
	for _, o := range opened {
		// Packets routed by the old table must reach the cache first, where a resumed slot looks for them.
		o.slot.source.owner.up.barrier()
		continues := o.p.down.openSlot(o.slot, now)
		if !continues && o.slot.kind == room.Video && o.p.down.canSend() {
			if enc := o.slot.currentEncoding(); enc != nil {
				enc.requestKeyframe(now, now, false)
			}
		}
	}
}

// Tick calls [Room.Open] and runs the room's timers. It is called about every 100 ms, unless [Room.IsQuiet].
func (r *Room) Tick(now time.Time) []Effect {
	r.Open(now)
	fx := r.announceSpeaking(r.detectSpeaker(now), now)
	r.followActivity(now)
	r.rankSpeakers(now)
	fx = append(fx, r.followGovernor(now)...)
	if r.assignmentDeferred {
		fx = append(fx, r.assign(now, nil)...)
	}
	fx = append(fx, r.applyAllocations(now)...)
	fx = r.sendDownlinkStatuses(fx, now)
	fx = r.withdrawOrphans(fx, now)
	for _, s := range r.videoSources {
		s.updateForwardMasks(now)
		fx = s.checkOrder(fx, now)
		if s.signaledHeight == none && s.maxHeight == 0 && !s.owner.isRemote() && now.Sub(s.createdAt) >= newSourceGrace {
			s.signaledHeight = 0
			fx = append(fx, SenderConstraints{Source: s.name})
		}
	}
	return r.flushEffects(now, fx)
}

// flushEffects returns the pending effects followed by fx. If no effects are waiting to be sent, it opens the slots at
// once.
func (r *Room) flushEffects(now time.Time, fx []Effect) []Effect {
	fx = append(r.pending, fx...)
	r.pending = nil
	if len(fx) > 0 {
		r.effectsUnsent = true
	} else if !r.effectsUnsent {
		r.Open(now)
	}
	return fx
}
