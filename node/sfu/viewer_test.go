package sfu

import (
	"cmp"
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// viewer models a browser behind a simDownlink. It NACKs missing packets and sends a PLI when that does not help.
type viewer struct {
	*simDownlink
	decoders []*decoder
}

// decoder assembles the frames of one SSRC.
type decoder struct {
	slot        *slot
	packets     map[uint16]receivedPacket // not yet part of a decoded frame
	highest     uint16
	next        uint16 // first packet of the next frame
	missing     map[uint16]*nackState
	shown       int
	keyframes   int // received
	lastFrameAt time.Time
	lastPLI     time.Time
	maxFreeze   time.Duration // longest time without a new frame
	frozen      time.Duration // sum of such times above minFreeze
}

type nackState struct {
	lastNACK time.Time
	count    int
}

const (
	minFreeze       = 200 * time.Millisecond
	maxNACKs        = 10                     // per packet
	keyframeTimeout = 500 * time.Millisecond // freeze after which a PLI is sent
)

func newViewer(l *simDownlink) *viewer { return &viewer{simDownlink: l} }

// process consumes the received packets, decodes what it can and requests what is missing.
func (v *viewer) process(now time.Time) {
	for _, m := range v.got {
		if m.codec != VP8 || len(m.Payload) == 0 {
			continue
		}
		seq := m.SequenceNumber
		if m.isRTX {
			seq = binary.BigEndian.Uint16(m.Payload)
		}
		v.decoderFor(&m, seq, now).insert(seq, m)
	}
	v.got = nil
	for _, s := range v.decoders {
		s.decode(now)
		v.sendFeedback(s, now)
	}
}

// decoderFor returns the decoder for packet m, whose original sequence number is seq.
func (v *viewer) decoderFor(m *receivedPacket, seq uint16, now time.Time) *decoder {
	for _, s := range v.decoders {
		if s.slot.ssrc == m.SSRC || s.slot.rtx == m.SSRC {
			return s
		}
	}
	s := &decoder{slot: v.down.bySSRC[m.SSRC], packets: map[uint16]receivedPacket{}, missing: map[uint16]*nackState{}, highest: seq - 1, next: seq, lastFrameAt: now}
	v.decoders = append(v.decoders, s)
	return s
}

func (s *decoder) insert(seq uint16, m receivedPacket) {
	for ; int16(seq-s.highest) > 0; s.highest++ {
		s.missing[s.highest+1] = &nackState{}
	}
	delete(s.missing, seq)
	if int16(seq-s.next) >= 0 {
		s.packets[seq] = m
		if !m.isRTX && m.vp8.S == 1 && m.body[0]&1 == 0 {
			s.keyframes++
		}
	}
}

// completeFrame returns the sequence number after the frame that starts at seq, if all its packets have arrived.
func (s *decoder) completeFrame(seq uint16) (end uint16, ok bool) {
	for first := seq; ; seq++ {
		m, came := s.packets[seq]
		if !came || len(m.body) == 0 || (seq == first) != (m.vp8.S == 1) {
			return 0, false
		}
		if m.Marker {
			return seq + 1, true
		}
	}
}

// decode shows the next complete frames, or skips to a keyframe that is complete before them.
func (s *decoder) decode(now time.Time) {
	for {
		end, ok := s.completeFrame(s.next)
		for seq := s.next; !ok && int16(s.highest-seq) >= 0; seq++ {
			if m, came := s.packets[seq]; came && m.vp8.S == 1 && len(m.body) > 0 && m.body[0]&1 == 0 {
				end, ok = s.completeFrame(seq)
			}
		}
		if !ok {
			return
		}
		gap := now.Sub(s.lastFrameAt)
		s.maxFreeze = max(s.maxFreeze, gap)
		if gap > minFreeze {
			s.frozen += gap
		}
		for ; s.next != end; s.next++ {
			delete(s.packets, s.next)
			delete(s.missing, s.next)
		}
		s.shown, s.lastFrameAt = s.shown+1, now
	}
}

// sendFeedback sends the NACKs and PLIs that s needs.
func (v *viewer) sendFeedback(s *decoder, now time.Time) {
	var lost []uint16
	for seq, m := range s.missing {
		if m.count < maxNACKs && now.Sub(m.lastNACK) >= max(v.RTT(), 20*time.Millisecond) {
			m.lastNACK = now
			m.count++
			lost = append(lost, seq)
		}
	}
	if len(lost) > 0 {
		slices.SortFunc(lost, func(a, b uint16) int { return int(int16(a - b)) })
		v.sendRTCPToNode(packet.AppendNACK(nil, 1, s.slot.ssrc, lost), now)
	}
	if s.highest+1 != s.next && now.Sub(s.lastFrameAt) > keyframeTimeout && now.Sub(s.lastPLI) > keyframeTimeout {
		s.lastPLI = now
		v.sendRTCPToNode(packet.AppendPLI(nil, 1, s.slot.ssrc), now)
	}
}

// sendPacedFrames sends one frame of each encoding, sized for 150, 500 and 1500 kbit/s at 30 fps. Keyframes are four
// times as large. Every packet ends with its capture time in milliseconds.
func (p *client) sendPacedFrames(first bool) {
	asked := p.egress.takePLIs(p.r.t)
	for l, rate := range []int{cmp.Or(p.lowestBitrate, 150_000), 500_000, 1_500_000} {
		key, size := first || slices.Contains(asked, cameraSSRC(l)), rate/8/30
		p.tid = temporalPattern[p.pictureID[l]%4]
		if p.noTemporalLayers || key {
			p.tid = 0
		}
		switch {
		case key:
			size *= cmp.Or(p.keyframeFactor, 4)
		case p.layeredSizes:
			size = size * [...]int{19, 9, 6}[p.tid] / 10
		}
		p.ts[l] += 3000
		p.pictureID[l]++
		for begins := true; size > 0; begins = false {
			n := min(size, 1100)
			size -= n
			b := append(p.packet(l, begins, key, size == 0), make([]byte, n)...)
			binary.BigEndian.PutUint32(b[len(b)-4:], uint32(p.r.now.Sub(startTime).Milliseconds()))
			p.RTP(b, p.r.now)
		}
	}
}

// The downlink drops from 4 to 1 Mbit/s after 5 of 15 seconds. At most 5 % of the frames that two cameras capture in
// that time are not shown.
func testBandwidthDrop(t *testing.T, where placement) {
	falls := 4
	if testing.Short() {
		falls = 1
	}
	for _, tc := range []struct {
		name          string
		delay, jitter time.Duration
	}{{"near", 0, 0}, {"60 ms", 10 * time.Millisecond, 20 * time.Millisecond}, {"150 ms", 55 * time.Millisecond, 30 * time.Millisecond}} {
		t.Run(tc.name, func(t *testing.T) {
			taken, shown, longest := 0, 0, time.Duration(0)
			for k := range falls {
				r := where.rig(t)
				a, b, c := r.joinSender(1, 3), r.joinSender(2, 3), r.join(3, 1)
				v := newViewer(newSimDownlink(c, 4e6, 100_000))
				v.delay, v.jitter = tc.delay, tc.jitter
				c.rtt.Store(int64(oneWayDelay + 2*tc.delay + tc.jitter/2))
				r.runWithViewer(v, 6*time.Second+time.Duration(k)*235*time.Millisecond, a, b)
				v.takeStats()
				taken += r.runWithViewer(v, 5*time.Second, a, b)
				v.rate, v.queue = 1e6, 25_000
				taken += r.runWithViewer(v, 10*time.Second, a, b)
				some, frozen := v.takeStats()
				shown, longest = shown+some, max(longest, frozen)
			}
			missing := 1 - float64(shown)/float64(taken)
			t.Logf("%.1f %% of %d frames not shown, longest freeze %v", 100*missing, taken, longest)
			if missing > 0.05 {
				t.Error("too many frames are missing")
			}
		})
	}
}

// Two audio streams and one camera's lowest encoding take 305 of 350 kbit/s, which is more than the initial estimate
// allows. The video drops temporal layers if it has any, but never stops.
func testBandwidthForOneVideo(t *testing.T, where placement) {
	for _, flat := range []bool{false, true} {
		r := where.rig(t)
		a, b, c := r.joinSender(1, 3), r.joinSender(2, 3), r.join(3, 1)
		a.noTemporalLayers, b.noTemporalLayers = flat, flat
		v := newViewer(newSimDownlink(c, 5e6, 60_000))
		v.delay = 20 * time.Millisecond
		c.rtt.Store(int64(oneWayDelay + 2*v.delay))
		r.runWithViewer(v, 8*time.Second, a, b)
		v.rate, v.queue = 350_000, 30_000
		r.runWithViewer(v, 2*time.Second, a, b)
		v.takeStats()
		for i := range 9 {
			v.lost, v.maxAudioDelay = 0, 0
			r.runWithViewer(v, 2*time.Second, a, b)
			shown, frozen := v.takeStats()
			t.Logf("%2d s: %d frames, longest freeze %v, %d packets lost, audio delayed by %v", 2*i+4, shown, frozen, v.lost, v.maxAudioDelay)
			if shown < 2*10 || v.lost > 0 || i > 0 && v.maxAudioDelay > 300*time.Millisecond {
				t.Errorf("without temporal layers %v, after %d s", flat, 2*i+4)
			}
		}
	}
}

// Almost all frames arrive, and hardly any needs a second NACK, which takes 0.3 s at 160 ms RTT.
func testVideoOverLossyDownlink(t *testing.T, where placement) {
	for _, loss := range []float64{0.1, 0.2} {
		r := where.rig(t)
		a, b, c := r.joinSender(1, 3), r.joinSender(2, 3), r.join(3, 1)
		v := newViewer(newSimDownlink(c, 20e6, 100_000))
		v.delay = 70 * time.Millisecond
		c.rtt.Store(int64(oneWayDelay + 2*v.delay))
		r.runWithViewer(v, 6*time.Second, a, b)
		v.loss = loss
		r.runWithViewer(v, 2*time.Second, a, b)
		v.takeStats()
		taken, shown, freezes := 0, 0, 0
		for range 20 {
			taken += r.runWithViewer(v, time.Second, a, b)
			some, frozen := v.takeStats()
			shown += some
			if frozen > 300*time.Millisecond {
				freezes++
			}
		}
		t.Logf("%.0f %% lost: %d of %d frames shown, freezes in %d of 20 s", 100*loss, shown, taken, freezes)
		if float64(shown) < 0.97*float64(taken) || float64(freezes) > 50*loss {
			t.Error("too many frames are missing or late")
		}
	}
}

// runWithViewer runs the cameras for d and returns the number of frames captured.
func (r *rig) runWithViewer(v *viewer, d time.Duration, cameras ...*client) (taken int) {
	return r.runViewers([]*viewer{v}, d, cameras...)
}

func (r *rig) runViewers(viewers []*viewer, d time.Duration, cameras ...*client) (taken int) {
	for k := range int(d / simStep) {
		for _, p := range cameras {
			if k%20 == 0 || k%20 == 7 || k%20 == 14 {
				p.sendPacedFrames(len(viewers[0].decoders) == 0 && k == 0)
				taken++
			}
			if k%4 == 0 && !p.silent {
				p.send(append(p.audioPacket(100), make([]byte, 80)...))
			}
		}
		r.step()
		for i := range viewers {
			v := viewers[(i+k)%len(viewers)] // none is always first at a shared queue
			v.advance(r.t, r.now)
			v.process(r.now)
		}
	}
	return taken
}

// simStep is the resolution of simulated networks, and of the pacer's timer.
const simStep = 5 * time.Millisecond

// step advances time by simStep. It ticks participants every 20 ms and the room every 100 ms, as a node does.
func (r *rig) step() {
	r.now = r.now.Add(simStep)
	r.upstream.advance(r.now)
	if r.steps%4 == 0 {
		for _, n := range r.clientNumbers() {
			r.clients[n].Tick(r.now)
		}
	}
	if r.steps%20 == 0 {
		r.apply(r.room.Tick(r.now))
	}
	r.steps++
}

// takeStats returns the number of frames shown and the longest freeze since the last call.
func (v *viewer) takeStats() (shown int, frozen time.Duration) {
	for _, s := range v.decoders {
		shown, frozen = shown+s.shown, max(frozen, s.maxFreeze)
		s.shown, s.maxFreeze = 0, 0
	}
	return shown, frozen
}

// The most important video reaches 10 fps within 2 s of a bandwidth drop, although the earlier queue has not drained
// yet.
func testVideoWhileQueueDrains(t *testing.T, where placement) {
	r := where.rig(t)
	a, b, c := r.joinSender(1, 3), r.joinSender(2, 3), r.join(3, 1)
	v := newViewer(newSimDownlink(c, 5e6, 60_000))
	v.delay = 30 * time.Millisecond
	r.runWithViewer(v, 8*time.Second, a, b)
	v.rate, v.queue = 300_000, 30_000
	r.runWithViewer(v, 1700*time.Millisecond, a, b)
	v.takeStats()
	for k := range 8 {
		r.runWithViewer(v, 500*time.Millisecond, a, b)
		if shown, _ := v.takeStats(); shown < 5 {
			t.Errorf("%d frames in half second %d", shown, k)
		}
	}
}
