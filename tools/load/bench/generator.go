package bench

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/pion/rtcp"
)

// maxCatchUp is how much of the plan a late generator sends in one burst. It skips the rest, because a burst is cheaper for the
// server than the traffic that it replaces.
const maxCatchUp = 50 * time.Millisecond

// writer takes unprotected RTP packets.
type writer interface {
	WriteRTP(packet []byte) error
}

// publisher sends one client's audio and video according to a plan.
type publisher struct {
	to         writer
	plan       plan
	cameras    []camera
	microphone microphone
	listeners  int   // receivers of the audio
	viewers    []int // receivers of each encoding
	phase      time.Duration
	skip       time.Duration // of the plan's first round, so that publishers have their keyframes at different times
	begun      bool
	onlyAudio  bool // is expected; guarded by the generator's lock

	mu             sync.Mutex
	keyframeWanted bool
	transport      uint16
	next           int           // index in plan.packets
	round          time.Duration // start of the current repetition of the plan
	since          time.Duration // media time before the plan was restarted
	frame          time.Duration // media time of the current frame
	key            bool          // the current frames are keyframes
	nextAudio      time.Duration
	buf            []byte
}

// newPublisher returns the k-th of n publishers. With an empty plan it sends only audio.
func newPublisher(k, n int, p plan, payload uint8, audio uint32, video []uint32) *publisher {
	f := &publisher{plan: p, viewers: make([]int, p.encodings), phase: time.Duration(k) * 100 * time.Millisecond / time.Duration(max(1, n)), microphone: microphone{ssrc: audio, seq: 1}}
	for i, ssrc := range video {
		f.cameras = append(f.cameras, camera{ssrc: ssrc, codec: p.codec, payload: payload, seq: 1, height: uint16(720 >> (len(video) - 1 - i))})
	}
	f.keyframeWanted = true
	return f
}

// spread gives the k-th of n publishers a phase and a place in the plan of its own.
func (f *publisher) spread(k, n int) {
	f.phase = time.Duration(k) * phaseStep % (100 * time.Millisecond)
	f.skip = f.plan.length * time.Duration(k) / time.Duration(n)
}

// feedback takes RTCP from the server.
func (f *publisher) feedback(compound []byte) {
	if len(f.plan.packets) == 0 {
		return
	}
	packets, err := rtcp.Unmarshal(compound)
	if err != nil {
		return
	}
	for _, p := range packets {
		switch p.(type) {
		case *rtcp.PictureLossIndication, *rtcp.FullIntraRequest:
			f.mu.Lock()
			f.keyframeWanted = true
			f.mu.Unlock()
		}
	}
}

// due returns when the next packet is to be sent.
func (f *publisher) due() time.Duration {
	if len(f.plan.packets) > 0 {
		return min(f.nextAudio, f.round+f.plan.packets[f.next].at)
	}
	return f.nextAudio
}

// send sends what is due at elapsed. It returns how many copies the receivers should get, and how many packets it sent.
func (f *publisher) send(elapsed time.Duration, now time.Time) (expected, sent int64, err error) {
	f.mu.Lock()
	keyframeWanted := f.keyframeWanted
	f.mu.Unlock()
	for ; f.nextAudio <= elapsed; f.nextAudio += audioPeriod {
		f.buf = f.microphone.packet(f.buf[:0], f.transport, now)
		if len(f.buf) == 0 {
			continue
		}
		if err := f.write(); err != nil {
			return expected, sent, err
		}
		sent++
		expected += int64(f.listeners)
	}
	for len(f.plan.packets) > 0 && f.round+f.plan.packets[f.next].at <= elapsed {
		s := f.plan.packets[f.next]
		if s.start {
			f.frame = f.since + f.round + s.at
			if s.encoding == 0 {
				f.key = keyframeWanted
				if keyframeWanted {
					f.mu.Lock()
					f.keyframeWanted = false
					f.mu.Unlock()
					keyframeWanted = false
				}
			}
			s.key = s.key || f.key
		}
		f.buf = f.cameras[s.encoding].packet(f.buf[:0], s, f.transport, f.frame, now)
		if err := f.write(); err != nil {
			return expected, sent, err
		}
		sent++
		if !f.onlyAudio {
			expected += int64(f.viewers[s.encoding])
		}
		if f.next++; f.next == len(f.plan.packets) {
			f.next = 0
			f.round += f.plan.length
		}
	}
	return expected, sent, nil
}

func (f *publisher) write() error {
	f.transport++
	if err := f.to.WriteRTP(f.buf); err != nil {
		return fmt.Errorf("publish: %w", err)
	}
	return nil
}

// generator runs all publishers in real time on one goroutine.
type generator struct {
	publishers []*publisher

	mu       sync.Mutex
	from     time.Time // start of the open window, or zero
	expected int64     // copies that the receivers should get of the window's packets
	sent     int64
	total    int64         // sent in and outside of windows
	slipped  time.Duration // how much of the plan was skipped in the window
}

// run sends until ctx ends or a send fails. It restarts the plan, so that every server gets the same traffic.
func (s *generator) run(ctx context.Context) error {
	start := time.Now()
	for _, f := range s.active() {
		f.begun = false
	}
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-timer.C:
		}
		elapsed := time.Since(start)
		soonest := elapsed + time.Second
		active := s.active()
		for _, f := range active {
			if !f.begun {
				f.begin(elapsed)
			}
			soonest = min(soonest, f.due())
		}
		if behind := elapsed - soonest; behind > maxCatchUp {
			start = start.Add(behind - maxCatchUp)
			elapsed -= behind - maxCatchUp
			s.mu.Lock()
			s.slipped += behind - maxCatchUp
			s.mu.Unlock()
		}
		soonest = elapsed + time.Second
		for _, f := range active {
			if f.due() <= elapsed {
				if err := s.turn(f, elapsed); err != nil {
					return err
				}
			}
			soonest = min(soonest, f.due())
		}
		timer.Reset(min(10*time.Millisecond, max(0, soonest-time.Since(start)))) // a publisher may be added
	}
}

// turn holds the lock, so that a packet with a timestamp in the window is counted in it.
func (s *generator) turn(f *publisher, elapsed time.Duration) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	expected, sent, err := f.send(elapsed, time.Now())
	s.total += sent
	if !s.from.IsZero() {
		s.expected += expected
		s.sent += sent
	}
	return err
}

// open starts a window.
func (s *generator) open() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.from, s.expected, s.sent, s.slipped = time.Now(), 0, 0, 0
	return s.from
}

// close ends the window, whose packets are those sent before to.
func (s *generator) close() (to time.Time, expected, sent int64, slipped time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.from = time.Time{}
	return time.Now(), s.expected, s.sent, s.slipped
}

func (s *generator) countOnlyAudio(yes bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.publishers {
		f.onlyAudio = yes
	}
}

func (s *generator) add(f *publisher) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.publishers = append(s.publishers, f)
}

func (s *generator) active() []*publisher {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.publishers
}

// begin restarts the plan at elapsed. The phase keeps publishers from sending at the same moments.
func (f *publisher) begin(elapsed time.Duration) {
	f.begun, f.next, f.since = true, 0, f.frame
	f.round, f.nextAudio = elapsed+f.phase, elapsed+f.phase
	if i := slices.IndexFunc(f.plan.packets, func(p plannedPacket) bool { return p.at >= f.skip && p.start && p.encoding == 0 }); f.skip > 0 && i > 0 {
		f.next, f.round = i, f.round-f.plan.packets[i].at
	}
}
