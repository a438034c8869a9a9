package sfu

import (
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/sfu/allocate"
)

// Egress is where packets to a participant go. It is called from several goroutines at once and must neither block nor
// call back into the participant.
type Egress interface {
	// Buffer returns an empty buffer with room for a packet of the path's MTU.
	Buffer() []byte
	// SendRTP sends packets that were built in a Buffer each, and takes them over. It does not keep the list. An error is
	// about at least one of them; the others are sent.
	SendRTP(packets ...[]byte) error
	// Repeat is SendRTP of one packet, which is sent again after each of the times given. It does not keep the list. Unless keep
	// is nil, the packet is appended to it as it was sealed.
	Repeat(now time.Time, packet []byte, after []time.Duration, keep *[]byte) error
	// Resend sends such a packet once more. It does not keep it.
	Resend(protected []byte) error
	// SendRTCP sends a compound. It does not keep it.
	SendRTCP(compound []byte) error
}

// defaultRTT stands for the round trip time of a participant that nothing is known of yet.
const defaultRTT = 100 * time.Millisecond

// Participant is the packet side of one participant: what its transport delivers goes in here.
type Participant struct {
	// What every tick looks at stands together: it is in no cache when one comes.
	uplinkIdle, downlinkIdle idleTimer // of what it sends, and of what it is sent

	id              room.EndpointID
	ssrc            uint32 // sender of the RTCP that is about what the participant sends
	audioReportSSRC uint32 // stands beside it: one SSRC cannot be announced for both kinds
	out             Egress // nil for a Remote
	settings        *settings
	rtt             atomic.Int64
	remote          atomic.Bool // another node serves it
	// allocationChanged says that the line has room for other pictures than before.
	allocationChanged atomic.Bool

	up   uplink
	down downlink
	// batch is what waits for the rest of its frame.
	batch frameBatch

	// The rest belongs to the control side.
	plain             bool
	constrained       bool
	constraints       allocate.Constraints
	audioSubscription AudioSubscription
	sources           []*source
	usedSSRCs         map[uint32]bool // SSRCs that the participant ever saw or sends
	video, audio      slotTable
	plainSlots        map[room.SourceName]*slot // in plain mode
	wanted            []wantedSource
	forwarded         []room.SourceName
	status            statusState
	dominantAt        time.Time       // when it was last made the dominant speaker
	dominant          atomic.Bool     // read by the packet side
	importedAt        time.Time       // in plain mode, while slots may wait for their sources
	importedLayers    []session.Layer // where its sources stood at another node, until they are set
}

// wantedSource is what a participant wants of a source.
type wantedSource struct {
	source       *source
	height       int16
	maxFrameRate int16
	forward      bool
}

// isRemote reports whether another node serves the participant.
func (p *Participant) isRemote() bool { return p.remote.Load() }

// release ends all sending to the participant and lets go of what it was sent. The streams of others remember a while where their packets
// came from, and so the participant: through its own slots they would hold everybody who was ever there.
func (p *Participant) release() {
	p.video, p.audio, p.plainSlots, p.wanted, p.forwarded = slotTable{}, slotTable{}, nil, nil, nil
	p.up.mu.Lock()
	defer p.up.mu.Unlock()
	p.down.mu.Lock()
	defer p.down.mu.Unlock()
	p.down.frozen, p.down.slots, p.down.bySSRC = true, nil, nil
	p.out = discardEgress{}
}

// discardEgress is the Egress of a participant who is gone.
type discardEgress struct{}

func (discardEgress) Buffer() []byte          { return nil }
func (discardEgress) SendRTP(...[]byte) error { return nil }
func (discardEgress) SendRTCP([]byte) error   { return nil }

func (discardEgress) Repeat(time.Time, []byte, []time.Duration, *[]byte) error { return nil }
func (discardEgress) Resend([]byte) error                                      { return nil }

// ID returns the participant's endpoint id.
func (p *Participant) ID() room.EndpointID { return p.id }

// ReportSSRCs returns the SSRCs that the participant is to be told the node reports from, one for each kind. No media is
// sent on them.
func (p *Participant) ReportSSRCs() (audio, video uint32) { return p.audioReportSSRC, p.ssrc }

// RTP takes a packet that the participant sent. It is valid only during the call, and may be written to. It returns whether
// packets are kept that wait for others of their frame: without them they are of no use to anybody. They go on with the
// last packet of the frame, or with Flush.
func (p *Participant) RTP(b []byte, arrived time.Time) (more bool) {
	var in inbound
	if !p.up.receive(b, arrived, &in) {
		return p.batch.hasPending()
	}
	return p.batch.add(&in)
}

// Flush sends on what is kept.
func (p *Participant) Flush() {
	p.batch.mu.Lock()
	defer p.batch.mu.Unlock()
	p.batch.flush()
}

// Connected says that the participant's transport is up: from now on it is sent media.
func (p *Participant) Connected(now time.Time) { p.down.connect(now) }

// Tick does what is due at now. It is called about every 20 ms while the participant's transport is up, and returns at once
// when neither side has anything to do.
func (p *Participant) Tick(now time.Time) {
	if p.downlinkIdle.due(now, 100*time.Millisecond) {
		p.down.connect(now)
		if p.down.tick(now) {
			p.downlinkIdle.wake()
		}
	}
	if p.uplinkIdle.due(now, time.Second) && p.up.tick(now) {
		p.uplinkIdle.wake()
	}
}

// RTT returns the round trip time to the participant, 0 as long as it is not known.
func (p *Participant) RTT() time.Duration { return time.Duration(p.rtt.Load()) }

// rttOrDefault returns the round trip time to the participant, or what it usually is.
func (p *Participant) rttOrDefault() time.Duration {
	if d := time.Duration(p.rtt.Load()); d > 0 {
		return d
	}
	return defaultRTT
}

// Counters count what a participant sent and was sent.
type Counters struct {
	Packets, Octets    uint64 // RTP received
	Malformed          uint64 // RTP that could not be read
	Unknown            uint64 // RTP of SSRCs that were not announced, or of another payload type
	Duplicates         uint64 // RTP received before, or too old
	Recovered          uint64 // RTP that came by retransmission
	NACKsSent          uint64 // sequence numbers asked for
	PLIsSent           uint64 // picture loss indications sent to the participant
	MalformedRTCP      uint64
	Feedback           uint64 // feedback packets received: transport-cc, REMB
	ForwardedPackets   uint64 // RTP sent to the participant
	ForwardedOctets    uint64
	Retransmitted      uint64 // packets sent again
	RetransmitsRefused uint64 // NACKed packets that were not sent again: too often, too much, too old
	SendErrors         uint64
}

// Counters returns what was counted so far.
func (p *Participant) Counters() Counters {
	var c Counters
	withLock(&p.up.mu, func() { c = p.up.counters })
	p.down.mu.Lock()
	defer p.down.mu.Unlock()
	d := &p.down.counters
	c.MalformedRTCP, c.Feedback = d.MalformedRTCP, d.Feedback
	c.ForwardedPackets, c.ForwardedOctets, c.Retransmitted, c.RetransmitsRefused = p.down.packets, p.down.octets, d.Retransmitted, d.RetransmitsRefused
	c.SendErrors += d.SendErrors
	return c
}

// newSSRC returns an SSRC that the participant never saw.
func (p *Participant) newSSRC() uint32 {
	for {
		if n := p.settings.rand(); n != 0 && !p.usedSSRCs[n] {
			p.usedSSRCs[n] = true
			return n
		}
	}
}
