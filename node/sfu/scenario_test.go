package sfu

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// The wire bitrates of what sendPacedFrames and runViewers send.
var cameraBitrates = map[int16]int{360: 541_000, 720: 1_625_000}

const microphoneBitrate = 63_000

// scenario is a row of the congestion control table. Simulcast cameras, each with a microphone that never pauses, are
// forwarded to viewers that share one path.
type scenario struct {
	name            string
	cameras         int // default 2
	viewers         int // default 1
	height          int // that the viewers want; default 720
	path            simPath
	rtt             time.Duration // default 40 ms
	warmUp, seconds int           // the figures leave out the first warmUp of the seconds
	// runs is the number of seeds, for an outcome that varies widely. The run with the median video bitrate counts.
	runs int
	// script is called at the start of every second.
	script func(s *scenarioRun, second int)
	bars
}

// bars bound the figures of a scenario. A zero sets no bound.
type bars struct {
	utilization float64
	delay       time.Duration
	freeze      time.Duration
	loss        float64
	video       int // bits per second, of the viewer who gets least
}

// scenarioRun is a scenario in progress.
type scenarioRun struct {
	*rig
	path    *simPath
	senders []*client
	viewers []*viewer
	rnd     *rand.Rand
	samples []sample // per second
}

// sample is what happened in one second. A packet belongs to the second in which it leaves the bottleneck.
type sample struct {
	capacity, demand int             // bits
	media            int             // bits delivered, without padding and retransmissions
	video            []int           // bits per viewer
	delays           []time.Duration // at the bottleneck
	videoDelays      []time.Duration // from capture, so including the pacer
	sent, lost       int
	keyframes        float64
	frozen, freeze   time.Duration // in all and the longest, of the freezes that ended in this second
}

// A second is left out if the path carries less than usableBitrate in it or in one of the two seconds before.
const usableBitrate = 300_000

// figures is the outcome of a scenario.
type figures struct {
	bars
	frozen     time.Duration
	videoDelay time.Duration
	keyframes  float64 // per minute and video
}

func (f figures) String() string {
	return fmt.Sprintf("utilization %3.0f %%, video %4d kbit/s, p95 queuing delay %4d ms (%4d with the pacer), loss %4.1f %%, frozen %4.1f s, longest freeze %3.1f s, %2.0f keyframes/min",
		100*f.utilization, f.video/1000, f.delay.Milliseconds(), f.videoDelay.Milliseconds(), 100*f.loss, f.frozen.Seconds(), f.freeze.Seconds(), f.keyframes)
}

func (c scenario) check(t *testing.T, where placement) {
	var all []figures
	for seed := range max(c.runs, 1) {
		all = append(all, c.run(t, where, uint64(seed)))
	}
	slices.SortFunc(all, func(a, b figures) int { return a.video - b.video })
	f := all[len(all)/2]
	t.Logf("%-44s %v", c.name, f)
	if !f.meets(c.bars) {
		t.Errorf("want %+v", c.bars)
	}
}

func (f figures) meets(b bars) bool {
	return f.utilization >= b.utilization && f.video >= b.video && f.loss <= cmp.Or(b.loss, 1) &&
		f.delay <= cmp.Or(b.delay, time.Hour) && f.freeze <= cmp.Or(b.freeze, time.Hour)
}

func (c scenario) run(t *testing.T, where placement, seed uint64) figures {
	s := &scenarioRun{rig: where.rig(t), path: &c.path, rnd: rand.New(rand.NewPCG(seed, 5)), samples: make([]sample, c.seconds)}
	s.room.settings.slowStart = true
	for n := range byte(cmp.Or(c.cameras, 2)) {
		p := s.joinSender(1+n, 3)
		p.pictureID[0] += uint16(n) // the cameras' temporal layers are out of step
		s.senders = append(s.senders, p)
		if where == sameNode {
			s.apply(s.room.SetConstraints(s.now, p.id, Constraints{}))
		}
	}
	for n := range cmp.Or(c.viewers, 1) {
		s.addViewer(n, cmp.Or(c.height, 720), cmp.Or(c.rtt, 2*oneWayDelay), seed)
	}
	for i := range s.samples {
		s.samples[i].video = make([]int, len(s.viewers))
	}
	for _, at := range s.path.trace {
		if i := int(at / time.Second); i < c.seconds {
			s.samples[i].capacity += 8 * traceMTU
		}
	}
	for second := range c.seconds {
		if c.script != nil {
			c.script(s, second)
		}
		s.runSecond(&s.samples[second])
	}
	return s.figures(c.warmUp)
}

func (s *scenarioRun) addViewer(n, height int, rtt time.Duration, seed uint64) {
	p := s.newClient(byte(100 + n))
	p.Participant = s.room.Join(s.now, p.id, p.egress)
	p.Connected(s.now)
	p.setConstraints(-1, height)
	v := newViewer(newSimDownlink(p, 0, 0))
	v.simPath, v.rnd = s.path, rand.New(rand.NewPCG(seed, uint64(n)))
	v.setRTT(rtt)
	var lastAudio [12]byte
	v.observe = func(b []byte, departed time.Time, ok bool) {
		i := int(departed.Sub(startTime) / time.Second)
		if i >= len(s.samples) {
			return
		}
		m, bits := &s.samples[i], 8*(len(b)+packetOverheadBytes)
		m.sent++
		if !ok {
			m.lost++
			return
		}
		m.delays = append(m.delays, departed.Sub(s.now))
		switch b[1] & 0x7f {
		case payloadType(VP8):
			captured := startTime.Add(time.Duration(binary.BigEndian.Uint32(b[len(b)-4:])) * ms)
			m.videoDelays = append(m.videoDelays, departed.Sub(captured))
			m.video[n] += bits
			m.media += bits
		case payloadType(Opus):
			if header := [12]byte(b); header != lastAudio { // otherwise it is a redundant copy
				m.media, lastAudio = m.media+bits, header
			}
		}
	}
	s.viewers = append(s.viewers, v)
}

func (s *scenarioRun) runSecond(m *sample) {
	m.capacity += s.path.rate
	for _, v := range s.viewers {
		m.demand += len(s.senders) * microphoneBitrate
		for _, w := range v.wanted {
			m.demand += cameraBitrates[w.height]
		}
	}
	s.runViewers(s.viewers, time.Second, s.senders...)
	s.fx = nil
	for _, p := range s.senders {
		p.egress.rtp = nil
	}
	for _, v := range s.viewers {
		v.egress.rtcp = nil
		if n := len(m.delays); n > 0 { // both ends measure the RTT by reports, and smooth it
			v.rtt.Store(int64(v.RTT()+oneWayDelay+2*v.delay+v.feedbackDelay+min(m.delays[n-1], time.Second)) / 2)
		}
		for _, d := range v.decoders {
			m.frozen += d.frozen / time.Duration(len(v.decoders)*len(s.viewers))
			m.keyframes += float64(d.keyframes) / float64(len(v.decoders)*len(s.viewers))
			d.frozen, d.keyframes = 0, 0
		}
		_, freeze := v.takeStats()
		m.freeze = max(m.freeze, freeze)
	}
}

func (s *scenarioRun) figures(warmUp int) (f figures) {
	var delays, videoDelays []time.Duration
	usable, media, sent, lost, seconds, lastUnusable := 0, 0, 0, 0, 0, math.MinInt32
	video := make([]int, len(s.viewers))
	for i, m := range s.samples {
		if m.capacity < usableBitrate {
			lastUnusable = i
		}
		if i < warmUp || i-lastUnusable <= 2 {
			continue
		}
		delays, f.keyframes = append(delays, m.delays...), f.keyframes+m.keyframes
		videoDelays = append(videoDelays, m.videoDelays...)
		usable, media, sent, lost, seconds = usable+min(m.capacity, m.demand), media+m.media, sent+m.sent, lost+m.lost, seconds+1
		for n, bits := range m.video {
			video[n] += bits
		}
		// A freeze counts from the end of the last second that was left out.
		since := time.Duration(min(i-lastUnusable-2, i-warmUp+1)) * time.Second
		f.frozen, f.freeze = f.frozen+min(m.frozen, since), max(f.freeze, min(m.freeze, since))
	}
	for _, v := range s.viewers {
		for _, d := range v.decoders {
			f.freeze = max(f.freeze, s.now.Sub(d.lastFrameAt)) // one that never ended
		}
	}
	f.utilization, f.delay, f.videoDelay = float64(media)/float64(usable), p95(delays), p95(videoDelays)
	f.loss, f.video = float64(lost)/float64(sent), slices.Min(video)/seconds
	f.keyframes *= 60 / float64(seconds)
	return f
}

func p95(all []time.Duration) time.Duration {
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	return all[len(all)*95/100]
}

// queued returns a path whose queue holds the given time.
func queued(rate int, queue time.Duration) simPath {
	return simPath{rate: rate, queue: int(float64(rate) / 8 * queue.Seconds())}
}

// capacities changes the path's rate at the given seconds. Its queue stays 300 ms long.
func capacities(rates map[int]int) func(*scenarioRun, int) {
	return func(s *scenarioRun, second int) {
		if rate, ok := rates[second]; ok {
			s.path.rate, s.path.queue = rate, queued(rate, 300*time.Millisecond).queue
		}
	}
}

// from changes something about every viewer at the given second.
func from(start int, change func(*viewer)) func(*scenarioRun, int) {
	return func(s *scenarioRun, second int) {
		for _, v := range s.viewers {
			if second == start {
				change(v)
			}
		}
	}
}

// download starts an endless TCP download at the given second.
func download(start int, rtt time.Duration) func(*scenarioRun, int) {
	return func(s *scenarioRun, second int) {
		if second == start {
			s.viewers[0].downloads = []*cubicFlow{newCubicFlow(s.path, rtt, math.MaxInt32)}
		}
	}
}

// staggered lets each viewer start the given number of seconds after the one before.
func staggered(gap int) func(*scenarioRun, int) {
	return func(s *scenarioRun, second int) {
		for n, v := range s.viewers {
			switch second {
			case n * gap:
				v.setConstraints(-1, 720)
			case 0:
				v.setConstraints(0, 0)
			}
		}
	}
}

const ms = time.Millisecond

// rfc8867 holds the test cases of RFC 8867 section 5, with shortened phases. The cases of section 6 need priorities, ECN
// or several bottlenecks, none of which the SFU sees.
func rfc8867() []scenario {
	const rtt, queue = 100 * ms, 300 * ms
	return []scenario{
		{
			name: "5.1 variable capacity", rtt: rtt, seconds: 80,
			script: capacities(map[int]int{0: 1e6, 20: 2.5e6, 40: 600e3, 60: 1e6}),
			bars:   bars{utilization: 0.65, delay: 150 * ms, loss: 0.02},
		},
		{
			name: "5.2 variable capacity, two flows", viewers: 2, rtt: rtt, seconds: 75,
			script: capacities(map[int]int{0: 4e6, 15: 2e6, 30: 3.5e6, 45: 1e6, 60: 2e6}),
			bars:   bars{utilization: 0.65, delay: 250 * ms, loss: 0.03},
		},
		{
			name: "5.3 congested feedback path", path: queued(2e6, queue), rtt: rtt, warmUp: 5, seconds: 30,
			script: from(5, func(v *viewer) { v.feedbackDelay, v.feedbackLoss = queue, 0.1 }),
			bars:   bars{video: 1e6, delay: 150 * ms, freeze: time.Second},
		},
		{
			name: "5.4 three competing flows", viewers: 3, path: queued(3.5e6, queue), rtt: rtt, warmUp: 25, seconds: 55,
			script: staggered(10),
			bars:   bars{utilization: 0.7, delay: 250 * ms, video: 300e3},
		},
		{
			name: "5.5 RTTs of 40 to 300 ms", viewers: 5, cameras: 1, path: queued(4e6, queue), warmUp: 25, seconds: 55,
			script: func(s *scenarioRun, second int) {
				staggered(5)(s, second)
				for n, rtt := range []time.Duration{300 * ms, 40 * ms, 100 * ms, 50 * ms, 200 * ms} {
					s.viewers[n].setRTT(rtt)
				}
			},
			bars: bars{utilization: 0.6, delay: 250 * ms, video: 300e3},
		},
		{
			name: "5.6 long TCP flow, 300 ms queue", cameras: 1, path: queued(2e6, queue), rtt: rtt, warmUp: 15, seconds: 60,
			script: download(0, rtt), bars: bars{video: 300e3, freeze: 2 * time.Second},
		},
		{
			name: "5.6 long TCP flow, 1 s queue", cameras: 1, path: queued(2e6, time.Second), rtt: rtt, warmUp: 15, seconds: 60, runs: 9,
			script: func(s *scenarioRun, second int) { download(0, rtt+time.Duration(s.rnd.IntN(10))*ms)(s, second) },
			bars:   bars{video: 150e3},
		},
		{
			name: "5.7 short TCP flows", viewers: 2, cameras: 1, path: queued(2e6, queue), rtt: rtt, warmUp: 5, seconds: 60,
			script: func(s *scenarioRun, _ int) {
				if s.rnd.IntN(10) == 0 { // a web page
					for range 10 {
						s.viewers[0].downloads = append(s.viewers[0].downloads, newCubicFlow(s.path, rtt, 30_000+s.rnd.IntN(20_000)))
					}
				}
			},
			bars: bars{video: 200e3},
		},
		{
			name: "5.8 pause and resume", viewers: 3, path: queued(3.5e6, queue), rtt: rtt, warmUp: 35, seconds: 55,
			script: func(s *scenarioRun, second int) {
				if lastN, ok := map[int]int{15: 0, 30: -1}[second]; ok {
					s.viewers[1].setConstraints(lastN, 720)
				}
			},
			bars: bars{utilization: 0.7, delay: 250 * ms, video: 300e3},
		},
	}
}

// everydayPaths holds the conditions that participants bring.
func everydayPaths() []scenario {
	fast := queued(100e6, 100*ms)
	jitter := from(5, func(v *viewer) { v.jitter = 60 * ms })
	return []scenario{
		{name: "no limit", path: fast, warmUp: 1, seconds: 10, bars: bars{utilization: 0.98, freeze: 100 * ms}},
		{name: "jitter of 0 to 60 ms", cameras: 1, path: fast, warmUp: 5, seconds: 45, script: jitter, bars: bars{utilization: 0.95, freeze: 300 * ms}},
		{name: "jitter on 2 Mbit/s", path: queued(2e6, 300*ms), warmUp: 5, seconds: 35, script: jitter, bars: bars{utilization: 0.6, delay: 200 * ms}},
		{
			name: "5 % reordered by 30 ms", path: fast, warmUp: 2, seconds: 15,
			script: from(0, func(v *viewer) { v.reordered = 0.05 }), bars: bars{utilization: 0.98},
		},
		{
			name: "CUBIC on 20 Mbit/s", path: queued(20e6, 100*ms), warmUp: 5, seconds: 40,
			script: download(5, 40*ms), bars: bars{video: 600e3, freeze: time.Second},
		},
		{
			name: "CUBIC on 5 Mbit/s", path: queued(5e6, 100*ms), warmUp: 5, seconds: 40,
			script: download(5, 40*ms), bars: bars{video: 600e3, freeze: time.Second},
		},
		{
			name: "360p beside CUBIC on 5 Mbit/s", cameras: 1, height: 360, path: queued(5e6, 100*ms), warmUp: 5, seconds: 40,
			script: download(5, 40*ms), bars: bars{utilization: 0.85, freeze: time.Second},
		},
		{name: "policer at 3 Mbit/s", path: simPath{rate: 3e6, policerBurst: 15_000}, warmUp: 5, seconds: 40, bars: bars{utilization: 0.6, loss: 0.03}},
		{name: "policer at 1 Mbit/s", path: simPath{rate: 1e6, policerBurst: 10_000}, warmUp: 5, seconds: 40, bars: bars{utilization: 0.6, loss: 0.03}},
		{name: "policer at 300 kbit/s", path: simPath{rate: 300e3, policerBurst: 8000}, warmUp: 5, seconds: 40, bars: bars{video: 70e3, loss: 0.03}},
		{name: "policer with a large bucket", path: simPath{rate: 1.5e6, policerBurst: 150_000}, warmUp: 5, seconds: 60, bars: bars{utilization: 0.6, loss: 0.03}},
		{name: "5 KB queue on 3 Mbit/s", path: simPath{rate: 3e6, queue: 5000}, warmUp: 5, seconds: 35, bars: bars{utilization: 0.6, loss: 0.03}},
		{name: "joining on 500 kbit/s", path: simPath{rate: 500e3, queue: 30_000}, seconds: 3, bars: bars{loss: 0.03, delay: 600 * ms}},
		{name: "joining behind a 250 KB queue", path: simPath{rate: 500e3, queue: 250_000}, seconds: 3, bars: bars{delay: 600 * ms}},
		{name: "600 ms RTT", cameras: 5, path: queued(4e6, 300*ms), rtt: 600 * ms, warmUp: 8, seconds: 30, bars: bars{utilization: 0.6, loss: 0.03, delay: 250 * ms}},
		{
			name: "10 % random loss", path: fast, rtt: 80 * ms, warmUp: 5, seconds: 25,
			script: from(3, func(v *viewer) { v.loss = 0.1 }), bars: bars{video: 2.6e6, freeze: 500 * ms},
		},
		{
			name: "20 % random loss", path: fast, rtt: 130 * ms, warmUp: 5, seconds: 25,
			script: from(3, func(v *viewer) { v.loss = 0.2 }), bars: bars{video: 2.3e6, freeze: time.Second},
		},
		{name: "fading radio link", path: simPath{trace: fadingTrace(1, 2*time.Minute), queue: 250_000}, seconds: 120, bars: bars{utilization: 0.7, delay: 300 * ms}},
	}
}

// TestCongestionControl prints the scenario table with -v.
func TestCongestionControl(t *testing.T) {
	tier.Sim(t)
	for _, c := range append(everydayPaths(), rfc8867()...) {
		if !testing.Short() || c.seconds <= 15 {
			t.Run(c.name, func(t *testing.T) { c.check(t, sameNode) })
		}
	}
}

// TestCellularTraces replays the first 300 s of every Mahimahi trace (*.down) in the directory that ATOLL_TRACES names.
func TestCellularTraces(t *testing.T) {
	const seconds = 300
	dir := os.Getenv("ATOLL_TRACES")
	paths, _ := filepath.Glob(filepath.Join(dir, "*.down"))
	if dir == "" || len(paths) == 0 {
		t.Skip("ATOLL_TRACES names no directory with traces")
	}
	for _, path := range paths {
		trace, err := readTrace(path, seconds*time.Second)
		if err != nil {
			t.Fatal(err)
		}
		for _, where := range []placement{sameNode, oneLink} {
			c := scenario{name: filepath.Base(path) + ", " + where.name, path: simPath{trace: trace, queue: 250_000}, seconds: seconds}
			c.bars = bars{utilization: 0.7, delay: 300 * ms}
			t.Run(c.name, func(t *testing.T) { c.check(t, where) })
		}
	}
}
