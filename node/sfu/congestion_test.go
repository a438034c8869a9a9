package sfu

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/pion/rtcp"

	"github.com/atoll-mesh/atoll/node/sfu/twcc"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// simDownlink simulates the network between the node and one receiver, who reports arrivals by TWCC.
type simDownlink struct {
	*client
	*simPath
	delay         time.Duration // extra delay in each direction
	jitter        time.Duration // maximum random delay on top; packets are not reordered
	loss          float64       // random loss rate
	reordered     float64       // share of packets that arrive 30 ms late
	feedbackDelay time.Duration // extra delay of RTCP
	feedbackLoss  float64
	noAudioTWCC   bool // its feedback covers only video
	noTWCC        bool // the receiver sends no TWCC feedback
	// setupTime is how long the receiver discards the packets of a new video SSRC without reporting them.
	setupTime time.Duration
	downloads []*cubicFlow
	observe   func(b []byte, departed time.Time, ok bool)

	recorder      *twcc.Recorder
	firstArrivals map[uint32]time.Time // by SSRC
	inFlight      []timedPacket
	lastArrival   time.Time
	feedback      []timedPacket // RTCP on its way to the node
	rnd           *rand.Rand
	got           []receivedPacket
	lost          int
	maxAudioDelay time.Duration
}

type timedPacket struct {
	at time.Time
	b  []byte
}

const oneWayDelay = 20 * time.Millisecond

func newSimDownlink(p *client, rate, queue int) *simDownlink {
	return &simDownlink{
		client: p, simPath: &simPath{rate: rate, queue: queue},
		recorder: twcc.New(9), firstArrivals: map[uint32]time.Time{}, rnd: rand.New(rand.NewPCG(1, 2)),
	}
}

// setRTT sets the round-trip time of the empty path, and lets the node know it as receiver reports would.
func (l *simDownlink) setRTT(rtt time.Duration) {
	l.delay = (rtt - oneWayDelay) / 2
	l.rtt.Store(int64(rtt))
}

func (l *simDownlink) sendRTCPToNode(b []byte, now time.Time) {
	if l.feedbackLoss == 0 || l.rnd.Float64() >= l.feedbackLoss {
		l.feedback = append(l.feedback, timedPacket{now.Add(l.delay + l.feedbackDelay), b})
	}
}

// advance moves packets along the downlink up to now.
func (l *simDownlink) advance(t testing.TB, now time.Time) {
	for _, f := range l.downloads {
		f.advance(now)
	}
	if !l.egress.wakeAt.IsZero() && l.egress.wakeAt.Sub(now) < simStep/2 {
		l.egress.wakeAt = time.Time{}
		l.Pace(now)
	}
	for _, b := range l.egress.rtp {
		l.transmit(b, now)
	}
	l.egress.rtp = l.egress.rtp[:0]
	for len(l.inFlight) > 0 && !l.inFlight[0].at.After(now) {
		var m receivedPacket
		if err := m.Unmarshal(l.inFlight[0].b); err != nil {
			t.Fatal(err)
		}
		m.parsePayload(t)
		if l.discards(&m, now) {
			l.inFlight = l.inFlight[1:]
			continue
		}
		if e := m.GetExtension(5); len(e) == 2 && !l.noTWCC && (m.codec != Opus || !l.noAudioTWCC) {
			l.recorder.Record(uint16(e[0])<<8|uint16(e[1]), l.inFlight[0].at)
		}
		l.got = append(l.got, m)
		l.inFlight = l.inFlight[1:]
	}
	for l.recorder.Due(now) {
		l.sendRTCPToNode(l.recorder.AppendFeedback(nil, 1, now), now)
	}
	for len(l.feedback) > 0 && !l.feedback[0].at.After(now) {
		l.RTCP(l.feedback[0].b, now)
		l.feedback = l.feedback[1:]
	}
}

// discards reports whether the receiver is still setting up the stream of m.
func (l *simDownlink) discards(m *receivedPacket, now time.Time) bool {
	if l.setupTime == 0 || m.codec == Opus || m.isRTX {
		return false
	}
	if _, known := l.firstArrivals[m.SSRC]; !known {
		l.firstArrivals[m.SSRC] = now
	}
	return now.Sub(l.firstArrivals[m.SSRC]) < l.setupTime
}

func (l *simDownlink) transmit(b []byte, now time.Time) {
	departed, ok := now, l.loss == 0 || l.rnd.Float64() >= l.loss
	if ok {
		departed, ok = l.transit(len(b)+packetOverheadBytes, now)
	}
	if l.observe != nil {
		l.observe(b, departed, ok)
	}
	if !ok {
		l.lost++
		return
	}
	if b[1]&0x7f == payloadType(Opus) {
		l.maxAudioDelay = max(l.maxAudioDelay, departed.Sub(now))
	}
	at := departed.Add(oneWayDelay + l.delay)
	if l.jitter > 0 {
		at = at.Add(time.Duration(l.rnd.Int64N(int64(l.jitter))))
	}
	at = later(at, l.lastArrival)
	l.lastArrival = at
	if l.reordered > 0 && l.rnd.Float64() < l.reordered {
		at = at.Add(30 * time.Millisecond)
	}
	i := len(l.inFlight)
	for i > 0 && l.inFlight[i-1].at.After(at) {
		i--
	}
	l.inFlight = slices.Insert(l.inFlight, i, timedPacket{at, b})
}

// temporalPattern lists the temporal layers of consecutive frames, as browsers encode VP8.
var temporalPattern = [4]byte{0, 2, 1, 2}

// sendCameraFrames sends one frame of realistic size for each encoding, and audio.
func (p *client) sendCameraFrames(k int) {
	asked := p.egress.takePLIs(p.r.t)
	for l, size := range []int{200, 650, 1900} {
		key := slices.Contains(asked, cameraSSRC(l))
		p.tid = temporalPattern[k%4]
		if key {
			p.tid = 0
		}
		for _, b := range p.frame(l, key) {
			p.send(append(b, make([]byte, size)...))
		}
	}
	if k%2 == 0 {
		p.send(append(p.audioPacket(100), make([]byte, 120)...))
	}
}

// One receiver's downlink drops to 340 kbit/s. Its audio continues, its video switches to a lower layer and other
// receivers are unaffected. The video recovers with the downlink.
func testCongestedDownlink(t *testing.T, where placement) {
	r := where.rig(t)
	a, b, c := r.joinSender(1, 3), r.joinSender(2, 3), r.join(3, 1)
	d := r.join(4, 1)
	link := newSimDownlink(c, 8e6, 60_000)
	fast := newSimDownlink(d, 20e6, 200_000)
	play := func(d time.Duration) {
		link.got, fast.got, link.lost, link.maxAudioDelay = nil, nil, 0, 0
		for end, k := r.now.Add(d), 0; r.now.Before(end); k++ {
			a.sendCameraFrames(k)
			b.sendCameraFrames(k)
			for range 8 {
				r.step()
				link.advance(t, r.now)
				fast.advance(t, r.now)
			}
		}
	}
	count := func(got []receivedPacket) (frames, audio int, layers [3]int) {
		for _, m := range got {
			switch {
			case m.codec == Opus:
				audio++
			case m.isRTX:
			case m.vp8.S == 1:
				frames++
				layers[m.layer]++
			}
		}
		return frames, audio, layers
	}
	play(5 * time.Second)
	if frames, _, layers := count(link.got); frames < 240 || layers[2] < 240 {
		t.Errorf("%d frames, %v per encoding, on an uncongested downlink", frames, layers)
	}
	link.rate, link.queue = 340_000, 30_000
	play(2 * time.Second)
	for i := range 9 {
		play(2 * time.Second)
		frames, audio, layers := count(link.got)
		t.Logf("%2d s: %d frames %v, %d audio packets, %d lost, audio delayed by %v", 2*i+4, frames, layers, audio, link.lost, link.maxAudioDelay)
		if frames < 2*10 || audio < 44 || link.maxAudioDelay > 300*time.Millisecond {
			t.Errorf("too few frames or audio packets, or audio too late, after %d s", 2*i+4)
		}
		if frames, _, layers := count(fast.got); frames < 95 || layers[2] < 95 {
			t.Errorf("the other receiver got %d frames, %v per encoding", frames, layers)
		}
	}
	link.rate, link.queue = 8e6, 60_000
	for i := range 10 {
		play(time.Second)
		_, _, layers := count(link.got)
		t.Logf("recovered for %d s: %v, target bitrate %d, delay %v", i+1, layers, c.down.estimator.TargetBitrate(), link.maxAudioDelay)
	}
	play(time.Second)
	if frames, _, layers := count(link.got); layers[2] < 48 {
		t.Errorf("%d frames, %v per encoding, ten seconds after the downlink recovered", frames, layers)
	}
}

// Neither the pacer's queue nor padding is sent after an export.
func TestNothingIsSentAfterExport(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, 3), r.join(3, 1)
	link := newSimDownlink(c, 300_000, 30_000)
	for k := 0; !c.down.limited; k++ {
		if k > 200 {
			t.Fatal("no bandwidth estimate")
		}
		a.sendCameraFrames(k)
		for range 8 {
			r.step()
			link.advance(t, r.now)
		}
	}
	for len(c.down.pacer.queue) == 0 {
		for range 4 {
			r.step()
			link.advance(t, r.now)
		}
		a.sendCameraFrames(1000)
	}
	c.Export()
	link.advance(t, r.now)
	link.inFlight, link.got, link.lost = nil, nil, 0
	for range 400 {
		r.step()
		link.advance(t, r.now)
	}
	if n := len(link.got) + link.lost; n > 0 {
		t.Errorf("%d packets after the export", n)
	}
}

// A receiver's downlink is dead for a while, as when a phone changes networks. Video resyncs as soon as it is back, the
// lost packets are not retransmitted, and the outage is not mistaken for congestion.
func testDownlinkOutage(t *testing.T, where placement) {
	r := where.rig(t)
	a, c := r.joinSender(1, 3), r.join(3, 1)
	l := newSimDownlink(c, 20e6, 200_000)
	s := c.slot(a.camera())
	var lastSent uint16
	for k := range 180 {
		switch k {
		case 125:
			l.loss = 1
		case 165:
			l.loss, l.got, lastSent = 0, nil, s.stream.State().LastSeq
		}
		a.sendCameraFrames(k)
		for range 8 {
			r.step()
			l.advance(t, r.now)
			if k >= 165 && s.currentLayer.Load() == none {
				c.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: s.ssrc, Nacks: rtcp.NackPairsFromSequenceNumbers([]uint16{lastSent})})
			}
		}
	}
	keys := 0
	for _, m := range l.got {
		if m.codec == VP8 && m.vp8.S == 1 && m.body[0]&1 == 0 {
			keys++
		}
	}
	if keys != 1 {
		t.Errorf("%d keyframes in the first 0.6 s after an outage, want 1", keys)
	}
	if n := c.Counters(); n.Retransmitted != 0 || n.RetransmitsRefused == 0 {
		t.Errorf("%d packets retransmitted, %d refused", n.Retransmitted, n.RetransmitsRefused)
	}
	if limit := c.down.estimator.Estimate(); limit > 0 {
		t.Errorf("target bitrate %d after the outage, want no limit", limit)
	}
}

// On a congested downlink, a lost packet is retransmitted however many packets ago the last keyframe was.
func TestRTXLongAfterLastKeyframe(t *testing.T) {
	tier.Sim(t)
	r := newRig(t)
	a, c := r.join(1, 3), r.join(3, 1)
	link := newSimDownlink(c, 1e6, 30_000)
	s := c.slot(a.camera())
	for k, since := 0, 0; since < 1<<15+5000; k++ {
		a.sendCameraFrames(k)
		for range 8 {
			r.step()
			link.advance(t, r.now)
		}
		if k%100 != 99 {
			continue
		}
		var last uint16
		for _, m := range link.got {
			if m.SSRC != s.ssrc {
				continue
			}
			last, since = m.SequenceNumber, since+1
			if m.vp8.S == 1 && m.body[0]&1 == 0 {
				since = 0
			}
		}
		link.got = nil
		before := c.Counters().RetransmitsRefused
		c.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: s.ssrc, Nacks: rtcp.NackPairsFromSequenceNumbers([]uint16{last})})
		if c.Counters().RetransmitsRefused != before {
			t.Fatalf("packet %d is not retransmitted, %d packets after a keyframe", last, since)
		}
	}
}
