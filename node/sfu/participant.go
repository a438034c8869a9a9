package sfu

import (
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/sfu/allocate"
)

// Egress sends packets to a participant. It is called from several goroutines at once and must neither block nor call
// back into the participant. One that belongs to a [Shard] returns that from a method Shard.
type Egress interface {
	// Buffer returns an empty buffer that can hold a packet of the path MTU.
	Buffer() []byte
	// SendRTP sends packets, each built in its own Buffer, and takes ownership of them. It does not retain the list. An
	// error applies to at least one packet; the others are still sent.
	SendRTP(packets ...[]byte) error
	// Repeat sends one packet like SendRTP, and a duplicate after each of the given delays. It does not retain the
	// delays. If keep is not nil, the SRTP-protected packet is appended to it.
	Repeat(now time.Time, packet []byte, after []time.Duration, keep *[]byte) error
	// Resend retransmits a protected packet that Repeat kept. It does not retain the packet.
	Resend(protected []byte) error
	// SendRTCP sends a compound packet. It does not retain it.
	SendRTCP(compound []byte) error
	// WakeAt asks for one call of [Participant.Pace] at about the given time, with a granularity of 5 ms, so the call may
	// come slightly early. Only the earliest pending request counts. It does not allocate.
	WakeAt(at time.Time)
}

// defaultRTT is assumed until the round-trip time has been measured.
const defaultRTT = 100 * time.Millisecond

// Participant is the packet side of one participant. Its transport delivers RTP and RTCP here.
type Participant struct {
	// The fields that every tick reads come first, so that they share a CPU cache line: they are cold when a tick
	// starts.
	uplinkIdle, downlinkIdle idleTimer
	resting                  atomic.Bool

	id              room.EndpointID
	ssrc            uint32 // sender SSRC of the RTCP about the participant's streams
	audioReportSSRC uint32 // signaled for audio, because one SSRC cannot be signaled for both kinds
	out             Egress // nil for a Remote
	settings        *settings
	inProcess       bool // a recorder or the like, which is not paced and from which an overload takes nothing
	rtt             atomic.Int64
	remote          atomic.Bool // another node serves the participant
	// allocationChanged tells the control side that the layers available to this receiver have changed.
	allocationChanged atomic.Bool

	up    uplink
	down  downlink
	batch frameBatch

	// The remaining fields belong to the control side.
	plain             bool
	constrained       bool
	isShed            bool // an overload lowers or pauses some of its video
	constraints       allocate.Constraints
	audioSubscription AudioSubscription
	sources           []*source
	usedSSRCs         map[uint32]bool // every SSRC that the participant sends or has ever been sent
	video, audio      slotTable
	plainSlots        map[room.SourceName]*slot
	wanted            []wantedSource
	forwarded         []room.SourceName
	status            statusState
	dominantAt        time.Time       // when it last became the dominant speaker
	spokeAt           time.Time       // of its last packet with speech
	dominant          atomic.Bool     // read by the packet side
	aside             atomic.Bool     // likewise
	importedAt        time.Time       // set while slots may wait for their sources
	importedLayers    []session.Layer // positions of its encodings at the previous node, until its sources are set
}

// wantedSource is what a receiver wants of one video source.
type wantedSource struct {
	source       *source
	height       int16 // 0 if an overload pauses the video
	requested    int16 // the height without an overload
	maxFrameRate int16
	rank         uint8 // among the forwarded videos
	forward      bool
}

// isRemote reports whether another node serves the participant.
func (p *Participant) isRemote() bool { return p.remote.Load() }

// release stops all sending to the participant and drops its slots. Other receivers' streams keep a reference to a
// packet's origin, and thus to this participant, for a while. Through its slots they would keep every past participant
// in memory.
func (p *Participant) release() {
	p.video, p.audio, p.plainSlots, p.wanted, p.forwarded = slotTable{}, slotTable{}, nil, nil, nil
	p.up.mu.Lock()
	defer p.up.mu.Unlock()
	p.down.mu.Lock()
	defer p.down.mu.Unlock()
	p.down.frozen, p.down.slots, p.down.bySSRC = true, nil, nil
	p.out = discardEgress{}
}

// discardEgress is the Egress of a participant that has left.
type discardEgress struct{}

func (discardEgress) Buffer() []byte          { return nil }
func (discardEgress) SendRTP(...[]byte) error { return nil }
func (discardEgress) SendRTCP([]byte) error   { return nil }
func (discardEgress) WakeAt(time.Time)        {}

func (discardEgress) Repeat(time.Time, []byte, []time.Duration, *[]byte) error { return nil }
func (discardEgress) Resend([]byte) error                                      { return nil }

// ID returns the participant's endpoint ID.
func (p *Participant) ID() room.EndpointID { return p.id }

// ReportSSRCs returns the node's own SSRCs for RTCP, one per media kind, which must be signaled to the participant. No
// media is sent on them.
func (p *Participant) ReportSSRCs() (audio, video uint32) { return p.audioReportSSRC, p.ssrc }

// RTP handles a packet from the participant. b is only used during the call and may be modified. The result reports
// whether packets are batched until the rest of their frame arrives, without which no receiver can use them. They are
// forwarded with the frame's last packet, or by Flush.
func (p *Participant) RTP(b []byte, arrived time.Time) (more bool) {
	var in inbound
	if !p.up.receive(b, arrived, &in) {
		return p.batch.hasPending()
	}
	return p.batch.add(&in)
}

// Flush forwards the batched packets.
func (p *Participant) Flush() {
	p.batch.mu.Lock()
	defer p.batch.mu.Unlock()
	p.batch.flush()
}

// Connected reports that the participant's transport is up, which starts media to it.
func (p *Participant) Connected(now time.Time) { p.down.connect(now) }

// Tick runs the participant's timers. It is called about every 20 ms while the transport is up, and returns at once if
// both uplink and downlink are idle.
func (p *Participant) Tick(now time.Time) {
	isQuiet := p.settings.quiet.Load()
	maxIdle := allocationInterval
	if isQuiet {
		maxIdle = time.Second
	}
	if p.downlinkIdle.due(now, maxIdle) {
		p.down.connect(now)
		if p.down.tick(now) {
			p.downlinkIdle.wake()
		}
	}
	if p.uplinkIdle.due(now, time.Second) && p.up.tick(now) {
		p.uplinkIdle.wake()
	}
	if isQuiet {
		p.rest()
	}
}

// Pace sends the queued packets that are due. It is called between ticks, as requested with [Egress].WakeAt.
func (p *Participant) Pace(now time.Time) {
	p.down.mu.Lock()
	defer p.down.mu.Unlock()
	if !p.down.frozen {
		p.down.updatePacer(now)
		p.down.drainPacer(now)
	}
}

// RTT returns the round-trip time to the participant, or 0 if it is not known yet.
func (p *Participant) RTT() time.Duration { return time.Duration(p.rtt.Load()) }

func (p *Participant) rttOrDefault() time.Duration {
	if d := time.Duration(p.rtt.Load()); d > 0 {
		return d
	}
	return defaultRTT
}

// Counters holds a participant's packet statistics.
type Counters struct {
	Packets, Octets    uint64 // RTP received
	Malformed          uint64 // RTP that could not be parsed
	Unknown            uint64 // RTP with an unsignaled SSRC or an unexpected payload type
	Duplicates         uint64 // RTP that was already received, or is too old
	Recovered          uint64 // RTP received by retransmission
	Expected           uint64 // RTP that the sender has numbered, without retransmissions
	Lost               uint64 // of those, whose original never arrived; it falls again when one was only overtaken
	NACKsSent          uint64 // sequence numbers requested
	PLIsSent           uint64 // keyframe requests sent to the participant
	MalformedRTCP      uint64
	Feedback           uint64 // TWCC and REMB packets received
	ForwardedPackets   uint64 // RTP sent to the participant
	ForwardedOctets    uint64
	Reported           uint64 // RTP sent whose fate the participant has reported
	ReportedLost       uint64 // of those, lost on the downlink
	Retransmitted      uint64 // retransmissions and redundant copies
	RetransmitsRefused uint64 // NACKed packets not retransmitted: too frequent, over budget or too old
	SendErrors         uint64
}

// Counters returns the current statistics.
func (p *Participant) Counters() Counters {
	var c Counters
	withLock(&p.up.mu, func() { c = p.up.counters })
	p.down.mu.Lock()
	defer p.down.mu.Unlock()
	d := &p.down.counters
	c.MalformedRTCP, c.Feedback = d.MalformedRTCP, d.Feedback
	c.ForwardedPackets, c.ForwardedOctets, c.Retransmitted, c.RetransmitsRefused = p.down.packets, p.down.octets, d.Retransmitted, d.RetransmitsRefused
	c.Reported, c.ReportedLost = p.down.estimator.Delivery()
	c.Reported, c.ReportedLost = c.Reported+d.Reported, c.ReportedLost+d.ReportedLost
	c.SendErrors += d.SendErrors
	return c
}

// newSSRC returns an SSRC that the participant has never seen.
func (p *Participant) newSSRC() uint32 {
	for {
		if n := p.settings.rand(); n != 0 && !p.usedSSRCs[n] {
			p.usedSSRCs[n] = true
			return n
		}
	}
}
