package sfu

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/pion/rtcp"

	"github.com/atoll-mesh/atoll/node/sfu/twcc"
)

// thinLine is the line to one receiver: what is sent to it waits, is lost when too much does, and is reported when it comes.
type thinLine struct {
	*person
	rate, queue int           // bits a second with all headers; bytes
	delay       time.Duration // that packets take more, each way
	jitter      time.Duration // and at most beside that; none overtakes another
	loss        float64       // at random
	busy        time.Time
	still       time.Time // until when nothing passes
	recorder    *twcc.Recorder
	silent      bool // the receiver sends no transport-wide feedback
	coming      []comes
	answers     []comes // on the way back
	rnd         *rand.Rand
	got         []media
	lost        int
	waited      time.Duration // of sound, the longest
}

type comes struct {
	at time.Time
	b  []byte
}

const oneWay = 20 * time.Millisecond

func newThinLine(p *person, rate, queue int) *thinLine {
	return &thinLine{person: p, rate: rate, queue: queue, recorder: twcc.New(9), rnd: rand.New(rand.NewPCG(1, 2))}
}

// answer sends RTCP from the receiver to the node.
func (l *thinLine) answer(b []byte, now time.Time) {
	l.answers = append(l.answers, comes{now.Add(l.delay), b})
}

// carry moves what was sent to the receiver at now.
func (l *thinLine) carry(t testing.TB, now time.Time) {
	l.wire.mu.Lock()
	sent := l.wire.rtp
	l.wire.rtp = nil
	l.wire.mu.Unlock()
	for _, b := range sent {
		begins := now // of what waits
		if begins.Before(l.still) {
			begins = l.still
		}
		if l.busy.Before(begins) {
			l.busy = begins
		}
		if int(l.busy.Sub(begins).Seconds()*float64(l.rate)/8) > l.queue || l.loss > 0 && l.rnd.Float64() < l.loss {
			l.lost++
			continue
		}
		l.busy = l.busy.Add(time.Duration(float64(8*(len(b)+packetOverheadBytes)) / float64(l.rate) * 1e9))
		if b[1]&0x7f == payloadType(Opus) {
			l.waited = max(l.waited, l.busy.Sub(now))
		}
		at := l.busy.Add(oneWay + l.delay)
		if l.jitter > 0 {
			at = at.Add(time.Duration(l.rnd.Int64N(int64(l.jitter))))
		}
		if n := len(l.coming); n > 0 && at.Before(l.coming[n-1].at) {
			at = l.coming[n-1].at
		}
		l.coming = append(l.coming, comes{at, b})
	}
	for len(l.coming) > 0 && !l.coming[0].at.After(now) {
		b := l.coming[0].b
		var m media
		if err := m.Unmarshal(b); err != nil {
			t.Fatal(err)
		}
		m.open(t)
		if e := m.GetExtension(5); len(e) == 2 && !l.silent {
			l.recorder.Record(uint16(e[0])<<8|uint16(e[1]), l.coming[0].at)
		}
		l.got = append(l.got, m)
		l.coming = l.coming[1:]
	}
	for l.recorder.Due(now) {
		l.answer(l.recorder.AppendFeedback(nil, 1, now), now)
	}
	for len(l.answers) > 0 && !l.answers[0].at.After(now) {
		l.RTCP(l.answers[0].b, now)
		l.answers = l.answers[1:]
	}
}

// temporal are the layers of pictures that follow each other, as browsers make them of VP8.
var temporal = [4]byte{0, 2, 1, 2}

// shoot sends a picture of every encoding of p, of the sizes that cameras make, and sound.
func (p *person) shoot(k int) {
	asked := p.wire.plis(p.r.t)
	for l, size := range []int{200, 650, 1900} {
		key := slices.Contains(asked, cameraSSRC(l))
		if p.tid = temporal[k%4]; key {
			p.tid = 0
		}
		for _, b := range p.frame(l, key) {
			p.send(append(b, make([]byte, size)...))
		}
	}
	if k%2 == 0 {
		p.send(append(p.sound(50), make([]byte, 120)...))
	}
}

// testAThinLine: the line to one of three falls to 340 kbit/s. Sound goes on, pictures come in a lower encoding, nobody else notices; when the
// line is back, so are the pictures.
func testAThinLine(t *testing.T, where placement) {
	r := where.rig(t)
	a, b, c := r.sender(1, 3), r.sender(2, 3), r.join(3, 1)
	d := r.join(4, 1)
	thin := newThinLine(c, 8e6, 60_000)
	wide := newThinLine(d, 20e6, 200_000)
	play := func(d time.Duration) {
		thin.got, wide.got, thin.lost, thin.waited = nil, nil, 0, 0
		for end, k := r.now.Add(d), 0; r.now.Before(end); k++ {
			a.shoot(k)
			b.shoot(k)
			for range 8 {
				r.wait(5 * time.Millisecond)
				thin.carry(t, r.now)
				wide.carry(t, r.now)
			}
		}
	}
	count := func(got []media) (pictures, sounds int, layers [3]int) {
		for _, m := range got {
			switch {
			case m.codec == Opus:
				sounds++
			case m.again:
			case m.vp8.S == 1:
				pictures++
				layers[m.layer]++
			}
		}
		return pictures, sounds, layers
	}
	play(5 * time.Second)
	if pictures, _, layers := count(thin.got); pictures < 240 || layers[2] < 240 {
		t.Errorf("%d pictures, %v of each encoding, over a line with room", pictures, layers)
	}
	thin.rate, thin.queue = 340_000, 30_000
	play(2 * time.Second)
	for i := range 9 {
		play(2 * time.Second)
		pictures, sounds, layers := count(thin.got)
		t.Logf("%2d s: %d pictures %v, %d sounds, %d lost, sound waited %v", 2*i+4, pictures, layers, sounds, thin.lost, thin.waited)
		if pictures < 2*10 || sounds < 44 || thin.waited > 300*time.Millisecond {
			t.Errorf("after %d s", 2*i+4)
		}
		if pictures, _, layers := count(wide.got); pictures < 95 || layers[2] < 95 {
			t.Errorf("the other has %d pictures, %v of each encoding", pictures, layers)
		}
	}
	thin.rate, thin.queue = 8e6, 60_000
	for i := range 10 {
		play(time.Second)
		limit, known := c.down.estimator.TargetBitrate()
		_, _, layers := count(thin.got)
		t.Logf("back for %d s: %v, limit %d %v, delay %v", i+1, layers, limit, known, thin.waited)
	}
	play(time.Second)
	if pictures, _, layers := count(thin.got); layers[2] < 48 {
		t.Errorf("%d pictures, %v of each encoding, ten seconds after the line is back", pictures, layers)
	}
}

// TestNothingFollowsAnExport: what waited for a thin line is not sent any more, nor is padding.
func TestNothingFollowsAnExport(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, 3), r.join(3, 1)
	thin := newThinLine(c, 300_000, 30_000)
	for k := 0; !c.down.limited; k++ {
		if k > 200 {
			t.Fatal("the line shows no limit")
		}
		a.shoot(k)
		for range 8 {
			r.wait(5 * time.Millisecond)
			thin.carry(t, r.now)
		}
	}
	for len(c.down.pacerQueue) == 0 {
		r.wait(20 * time.Millisecond)
		a.shoot(1000)
	}
	c.Export()
	thin.carry(t, r.now)
	thin.coming, thin.got, thin.lost = nil, nil, 0
	for range 400 {
		r.wait(5 * time.Millisecond)
		thin.carry(t, r.now)
	}
	if n := len(thin.got) + thin.lost; n > 0 {
		t.Errorf("%d packets after the export", n)
	}
}

// TestWhatWaitsForTooLong is dropped, and the picture begins anew.
func TestWhatWaitsForTooLong(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, 3), r.join(3, 1)
	thin := newThinLine(c, 300_000, 30_000)
	play := func(d time.Duration, shoot bool) {
		for end, k := r.now.Add(d), 0; r.now.Before(end); k++ {
			if shoot {
				a.shoot(k)
			}
			for range 8 {
				r.wait(5 * time.Millisecond)
				thin.carry(t, r.now)
			}
		}
	}
	play(4*time.Second, true)
	s := c.slot(a.camera())
	for range 300 {
		c.down.pacerQueue = append(c.down.pacerQueue, pacedPacket{b: make([]byte, 1200), twccOffset: 20, queuedAt: r.now, slot: s})
	}
	play(900*time.Millisecond, false)
	if len(c.down.pacerQueue) == 0 {
		t.Fatal("nothing waits")
	}
	play(300*time.Millisecond, false)
	if len(c.down.pacerQueue) > 0 || s.currentLayer.Load() != none {
		t.Errorf("%d packets wait after %v", len(c.down.pacerQueue), maxQueueDelay)
	}
}

// testAfterAnOutage: a receiver's line is dead for a while, as when a phone changes networks. Pictures begin anew as soon as it is back, what got
// lost is not sent any more, and the line is not taken for a thin one.
func testAfterAnOutage(t *testing.T, where placement) {
	r := where.rig(t)
	a, c := r.sender(1, 3), r.join(3, 1)
	l := newThinLine(c, 20e6, 200_000)
	s := c.slot(a.camera())
	for k := range 180 {
		switch k {
		case 125:
			l.loss = 1
		case 165:
			l.loss, l.got = 0, nil
		}
		a.shoot(k)
		for range 8 {
			r.wait(5 * time.Millisecond)
			if l.carry(t, r.now); k >= 165 && s.currentLayer.Load() == none {
				c.rtcp(&rtcp.TransportLayerNack{MediaSSRC: s.ssrc, Nacks: rtcp.NackPairsFromSequenceNumbers([]uint16{l.got[0].SequenceNumber - 10})})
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
		t.Errorf("%d key frames in the first 0.6 s after an outage, want 1", keys)
	}
	if n := c.Counters(); n.Retransmitted != 0 || n.RetransmitsRefused == 0 {
		t.Errorf("%d packets sent again, %d refused", n.Retransmitted, n.RetransmitsRefused)
	}
	if limit, known := c.down.estimator.TargetBitrate(); known {
		t.Errorf("the line has a limit of %d afterwards", limit)
	}
}

// TestAThinLineForLong: what is lost is sent again, however many packets ago the last key frame was.
func TestAThinLineForLong(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, 3), r.join(3, 1)
	thin := newThinLine(c, 1e6, 30_000)
	s := c.slot(a.camera())
	for k, since := 0, 0; since < 1<<15+5000; k++ {
		a.shoot(k)
		for range 8 {
			r.wait(5 * time.Millisecond)
			thin.carry(t, r.now)
		}
		if k%100 != 99 {
			continue
		}
		var last uint16
		for _, m := range thin.got {
			if m.SSRC != s.ssrc {
				continue
			}
			if last, since = m.SequenceNumber, since+1; m.vp8.S == 1 && m.body[0]&1 == 0 {
				since = 0
			}
		}
		thin.got = nil
		before := c.Counters().RetransmitsRefused
		c.rtcp(&rtcp.TransportLayerNack{MediaSSRC: s.ssrc, Nacks: rtcp.NackPairsFromSequenceNumbers([]uint16{last})})
		if c.Counters().RetransmitsRefused != before {
			t.Fatalf("packet %d is not sent again, %d packets after a key frame", last, since)
		}
	}
}
