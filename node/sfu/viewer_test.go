package sfu

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// viewer shows the cameras that come over a line as browsers do: it asks again for packets that are missing, and for a key frame when that is
// of no use.
type viewer struct {
	*thinLine
	screens []*screen
}

// screen is what one SSRC shows.
type screen struct {
	slot    *slot
	packets map[uint16]media // that no picture was made of yet
	highest uint16
	next    uint16 // first packet of the next picture
	missing map[uint16]*missed
	shown   int
	since   time.Time     // when the last picture was
	asked   time.Time     // for a key frame
	frozen  time.Duration // the longest time without a new one
}

type missed struct {
	asked time.Time
	times int
}

const (
	mostAsked = 10                     // times that a packet is
	patience  = 500 * time.Millisecond // before a key frame is asked for
)

func newViewer(l *thinLine) *viewer { return &viewer{thinLine: l} }

// watch takes what came since the last time, shows what it can, and asks for what is missing.
func (v *viewer) watch(now time.Time) {
	for _, m := range v.got {
		if m.codec != VP8 || len(m.Payload) == 0 {
			continue
		}
		seq := m.SequenceNumber
		if m.again {
			seq = binary.BigEndian.Uint16(m.Payload)
		}
		v.screen(&m, seq, now).take(seq, m)
	}
	v.got = nil
	for _, s := range v.screens {
		s.show(now)
		v.ask(s, now)
	}
}

// screen returns what shows the packet m with the number seq.
func (v *viewer) screen(m *media, seq uint16, now time.Time) *screen {
	for _, s := range v.screens {
		if s.slot.ssrc == m.SSRC || s.slot.rtx == m.SSRC {
			return s
		}
	}
	s := &screen{slot: v.down.bySSRC[m.SSRC], packets: map[uint16]media{}, missing: map[uint16]*missed{}, highest: seq - 1, next: seq, since: now}
	v.screens = append(v.screens, s)
	return s
}

func (s *screen) take(seq uint16, m media) {
	for ; int16(seq-s.highest) > 0; s.highest++ {
		s.missing[s.highest+1] = &missed{}
	}
	delete(s.missing, seq)
	if int16(seq-s.next) >= 0 {
		s.packets[seq] = m
	}
}

// whole returns the number behind the picture that begins with seq, when all of it came.
func (s *screen) whole(seq uint16) (end uint16, ok bool) {
	for first := seq; ; seq++ {
		m, came := s.packets[seq]
		if !came || (seq == first) != (m.vp8.S == 1) {
			return 0, false
		}
		if m.Marker {
			return seq + 1, true
		}
	}
}

// show shows the next pictures, or the next key frame when that is there before them.
func (s *screen) show(now time.Time) {
	for {
		end, ok := s.whole(s.next)
		for seq := s.next; !ok && int16(s.highest-seq) >= 0; seq++ {
			if m, came := s.packets[seq]; came && m.vp8.S == 1 && len(m.body) > 0 && m.body[0]&1 == 0 {
				end, ok = s.whole(seq)
			}
		}
		if !ok {
			return
		}
		s.frozen = max(s.frozen, now.Sub(s.since))
		for ; s.next != end; s.next++ {
			delete(s.packets, s.next)
			delete(s.missing, s.next)
		}
		s.shown, s.since = s.shown+1, now
	}
}

// ask sends what s needs to the node.
func (v *viewer) ask(s *screen, now time.Time) {
	var lost []uint16
	for seq, m := range s.missing {
		if m.times < mostAsked && now.Sub(m.asked) >= max(v.RTT(), 20*time.Millisecond) {
			m.asked = now
			m.times++
			lost = append(lost, seq)
		}
	}
	if len(lost) > 0 {
		slices.SortFunc(lost, func(a, b uint16) int { return int(int16(a - b)) })
		v.answer(packet.AppendNACK(nil, 1, s.slot.ssrc, lost), now)
	}
	if s.highest+1 != s.next && now.Sub(s.since) > patience && now.Sub(s.asked) > patience {
		s.asked = now
		v.answer(packet.AppendPLI(nil, 1, s.slot.ssrc), now)
	}
}

// record sends a picture of each encoding of p, in 150, 500 and 1500 kbit/s at 30 a second. Key frames are four times as large.
func (p *person) record(first bool) {
	asked := p.wire.plis(p.r.t)
	for l, rate := range []int{150_000, 500_000, 1_500_000} {
		key, size := first || slices.Contains(asked, cameraSSRC(l)), rate/8/30
		if p.tid = temporal[p.pic[l]%4]; p.flat || key {
			p.tid = 0
		}
		if key {
			size *= 4
		}
		p.ts[l] += 3000
		p.pic[l]++
		for begins := true; size > 0; begins = false {
			n := min(size, 1100)
			size -= n
			p.send(append(p.packet(l, begins, key, size == 0), make([]byte, n)...))
		}
	}
}

// testALineThatFalls from 4 to 1 Mbit/s after 5 of 15 seconds: of the pictures that two cameras take meanwhile at most a twentieth is not
// shown.
func testALineThatFalls(t *testing.T, where placement) {
	falls := 4
	if testing.Short() {
		falls = 1
	}
	for _, way := range []struct {
		name          string
		delay, jitter time.Duration
	}{{"near", 0, 0}, {"60 ms", 10 * time.Millisecond, 20 * time.Millisecond}, {"150 ms", 55 * time.Millisecond, 30 * time.Millisecond}} {
		t.Run(way.name, func(t *testing.T) {
			taken, shown, longest := 0, 0, time.Duration(0)
			for k := range falls {
				r := where.rig(t)
				a, b, c := r.sender(1, 3), r.sender(2, 3), r.join(3, 1)
				v := newViewer(newThinLine(c, 4e6, 100_000))
				v.delay, v.jitter = way.delay, way.jitter
				c.rtt.Store(int64(oneWay + 2*way.delay + way.jitter/2))
				r.film(v, 6*time.Second+time.Duration(k)*235*time.Millisecond, a, b)
				v.look()
				taken += r.film(v, 5*time.Second, a, b)
				v.rate, v.queue = 1e6, 25_000
				taken += r.film(v, 10*time.Second, a, b)
				some, frozen := v.look()
				shown, longest = shown+some, max(longest, frozen)
			}
			missing := 1 - float64(shown)/float64(taken)
			t.Logf("%.1f %% of %d pictures not shown, none for %v at most", 100*missing, taken, longest)
			if missing > 0.05 {
				t.Error("too many")
			}
		})
	}
}

// testALineForOnePicture at most: two sounds and the lowest encoding of a camera take 305 of 350 kbit/s, which is more than is dared at first. So
// it has fewer pictures a second when it can, but always some.
func testALineForOnePicture(t *testing.T, where placement) {
	for _, flat := range []bool{false, true} {
		r := where.rig(t)
		a, b, c := r.sender(1, 3), r.sender(2, 3), r.join(3, 1)
		a.flat, b.flat = flat, flat
		v := newViewer(newThinLine(c, 5e6, 60_000))
		v.delay = 20 * time.Millisecond
		c.rtt.Store(int64(oneWay + 2*v.delay))
		r.film(v, 8*time.Second, a, b)
		v.rate, v.queue = 350_000, 30_000
		r.film(v, 2*time.Second, a, b)
		v.look()
		for i := range 9 {
			v.lost, v.waited = 0, 0
			r.film(v, 2*time.Second, a, b)
			shown, frozen := v.look()
			t.Logf("%2d s: %d pictures, none for %v, %d packets lost, sound waited %v", 2*i+4, shown, frozen, v.lost, v.waited)
			if shown < 2*10 || v.lost > 0 || i > 0 && v.waited > 300*time.Millisecond {
				t.Errorf("without temporal layers %v, after %d s", flat, 2*i+4)
			}
		}
	}
}

// testPicturesOverALossyLine come nearly all, and hardly any has to be asked for twice: 160 ms away that takes 0.3 s.
func testPicturesOverALossyLine(t *testing.T, where placement) {
	for _, loss := range []float64{0.1, 0.2} {
		r := where.rig(t)
		a, b, c := r.sender(1, 3), r.sender(2, 3), r.join(3, 1)
		v := newViewer(newThinLine(c, 20e6, 100_000))
		v.delay = 70 * time.Millisecond
		c.rtt.Store(int64(oneWay + 2*v.delay))
		r.film(v, 6*time.Second, a, b)
		v.loss = loss
		r.film(v, 2*time.Second, a, b)
		v.look()
		taken, shown, stands := 0, 0, 0
		for range 20 {
			taken += r.film(v, time.Second, a, b)
			some, frozen := v.look()
			if shown += some; frozen > 300*time.Millisecond {
				stands++
			}
		}
		t.Logf("%.0f %% lost: %d of %d pictures shown, stood still in %d of 20 s", 100*loss, shown, taken, stands)
		if float64(shown) < 0.97*float64(taken) || float64(stands) > 50*loss {
			t.Error("too many are missing, or late")
		}
	}
}

// film has cameras send for d, in the time that nodes and browsers take, and returns how many pictures they took.
func (r *rig) film(v *viewer, d time.Duration, cameras ...*person) (taken int) {
	const step = 5 * time.Millisecond
	for k := range int(d / step) {
		for _, p := range cameras {
			if k%20 == 0 || k%20 == 7 || k%20 == 14 {
				p.record(len(v.screens) == 0)
				taken++
			}
			if k%4 == 0 {
				p.send(append(p.sound(100), make([]byte, 80)...))
			}
		}
		r.now = r.now.Add(step)
		r.upstream.advance(r.now)
		if k%4 == 0 {
			for _, n := range r.order() {
				r.people[n].Tick(r.now)
			}
		}
		if k%20 == 0 {
			r.do(r.room.Tick(r.now))
		}
		v.carry(r.t, r.now)
		v.watch(r.now)
	}
	return taken
}

// look returns how many pictures were shown since the last time, and the longest time without a new one.
func (v *viewer) look() (shown int, frozen time.Duration) {
	for _, s := range v.screens {
		shown, frozen = shown+s.shown, max(frozen, s.frozen)
		s.shown, s.frozen = 0, 0
	}
	return shown, frozen
}

// testAPictureWhileAQueueDrains: the most important one has ten a second within 2 s of a fall, although the queue of before still stands.
func testAPictureWhileAQueueDrains(t *testing.T, where placement) {
	r := where.rig(t)
	a, b, c := r.sender(1, 3), r.sender(2, 3), r.join(3, 1)
	v := newViewer(newThinLine(c, 5e6, 60_000))
	v.delay = 30 * time.Millisecond
	r.film(v, 8*time.Second, a, b)
	v.rate, v.queue = 300_000, 30_000
	r.film(v, 1700*time.Millisecond, a, b)
	v.look()
	for k := range 8 {
		r.film(v, 500*time.Millisecond, a, b)
		if shown, _ := v.look(); shown < 5 {
			t.Errorf("%d pictures in half second %d", shown, k)
		}
	}
}
