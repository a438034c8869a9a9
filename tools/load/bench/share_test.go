//go:build load

package bench

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

// screen simulates a shared text window: small delta frames, and a large keyframe on request, in the bursts of WebRTC's
// pacer (63 KB, 40 ms apart).
type screen struct {
	camera
	to             writer
	keyframeWanted atomic.Bool
	whole          atomic.Int64 // full frames
}

const (
	linesOfScreen = 1080
	changes       = 10 // a second
	ofChange      = 4  // packets
	ofWhole       = 200
	ofBurst       = 57
	betweenBursts = 40 * time.Millisecond
)

func (s *screen) feedback(compound []byte) {
	packets, err := rtcp.Unmarshal(compound)
	if err != nil {
		return
	}
	for _, p := range packets {
		switch p.(type) {
		case *rtcp.PictureLossIndication, *rtcp.FullIntraRequest:
			s.keyframeWanted.Store(true)
		}
	}
}

// run sends until ctx ends.
func (s *screen) run(ctx context.Context) error {
	s.keyframeWanted.Store(true)
	begun := time.Now()
	var transport uint16
	var buf []byte
	for ctx.Err() == nil {
		now := time.Now()
		key, n := s.keyframeWanted.Swap(false), ofChange
		if key {
			n = ofWhole
			s.whole.Add(1)
		}
		for i := range n {
			if i > 0 && i%ofBurst == 0 && sleep(ctx, betweenBursts) != nil {
				return nil
			}
			transport++
			buf = s.packet(buf[:0], plannedPacket{size: equalSize, start: i == 0, end: i == n-1, key: key}, transport, now.Sub(begun), time.Now())
			if err := s.to.WriteRTP(buf); err != nil {
				return err
			}
		}
		_ = sleep(ctx, time.Second/changes-time.Since(now))
	}
	return nil
}

// listener counts audio packets, and notes whether the screen arrives.
type listener struct {
	*subscriber
	mu        sync.Mutex
	nextAudio map[uint32]*sequence
	sees      bool
}

type sequence struct {
	first, last uint16
	came        int
}

func (l *listener) take(h *rtp.Header, packet []byte, arrived time.Time) {
	l.subscriber.RTP(h, packet, arrived)
	l.mu.Lock()
	defer l.mu.Unlock()
	if h.PayloadType != payloadOpus {
		if !l.sees && h.PayloadType == payloadVP8 {
			_, height := video(packet)
			l.sees = height == linesOfScreen
		}
		return
	}
	s := l.nextAudio[h.SSRC]
	if s == nil {
		s = &sequence{first: h.SequenceNumber, last: h.SequenceNumber}
		l.nextAudio[h.SSRC] = s
	}
	if int16(h.SequenceNumber-s.last) > 0 {
		s.last = h.SequenceNumber
	}
	s.came++
}

// lost returns the audio loss since the last call.
func (l *listener) lost() float64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	came, sent := 0, 0
	for _, s := range l.nextAudio {
		came += s.came
		sent += int(s.last-s.first) + 1
	}
	l.nextAudio = map[uint32]*sequence{}
	if sent == 0 {
		return 1
	}
	return 1 - float64(came)/float64(sent)
}

// TestAScreenShareStarts starts a share before a hundred listeners. Its start costs little more than its steady state, and no audio is lost.
func TestAScreenShareStarts(t *testing.T) {
	const (
		receivers = 100
		window    = 3 * time.Second
		most      = 1.5   // times the CPU time of the share as it goes on
		maxLoss   = 0.005 // of any listener's audio
	)
	n, err := load.StartNode(t.Context(), program)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.Stop(); err != nil {
			t.Error(err)
		}
	})
	pool, err := udppool.NewPool()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(pool.Close)
	join := func(cfg participant.Config) *participant.Participant {
		cfg.URL, cfg.Domain, cfg.Room, cfg.Network = n.URL, n.Domain, "share", pool
		p, err := participant.Join(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Leave)
		return p
	}
	microphone := newPublisher(0, 1, equalPlan(1), payloadVP8, 100, []uint32{101})
	speaker := join(participant.Config{Name: "speaker", OnRTCP: microphone.feedback, SSRCs: participant.SSRCs{Audio: 100, Video: []uint32{101}, RTX: []uint32{102}}})
	shared := &screen{camera: camera{ssrc: 201, codec: payloadVP8, payload: payloadVP8, seq: 1, height: linesOfScreen}}
	presenter := join(participant.Config{Name: "presenter", OnRTCP: shared.feedback})
	r := &room{pool: pool}
	var all []*listener
	for i := range receivers {
		l := &listener{subscriber: newSubscriber(true), nextAudio: map[uint32]*sequence{}}
		p := join(participant.Config{Name: fmt.Sprintf("listener %d", i), OnRTP: l.take})
		if err := p.AwaitMedia(t.Context()); err != nil {
			t.Fatal(err)
		}
		l.to = p.Transport()
		all, r.subscribers = append(all, l), append(r.subscribers, l.subscriber)
	}
	microphone.to, shared.to = speaker.Transport(), presenter.Transport()

	pool.Gather(true)
	ctx, stop := context.WithCancel(t.Context())
	var playing sync.WaitGroup
	play := func(f func(context.Context) error) {
		playing.Go(func() {
			if err := f(ctx); err != nil {
				t.Error(err)
			}
		})
	}
	defer playing.Wait()
	defer stop()
	play((&generator{publishers: []*publisher{microphone}}).run)
	play(func(ctx context.Context) error { r.sendFeedback(ctx); return nil })
	// spent returns the node's CPU time in a window, and the highest audio loss in it.
	spent := func(what string) (time.Duration, float64) {
		before, err := load.CPU(n.PID)
		if err != nil {
			t.Fatal(err)
		}
		for _, l := range all {
			l.lost()
		}
		time.Sleep(window)
		after, err := load.CPU(n.PID)
		if err != nil {
			t.Fatal(err)
		}
		worst := 0.0
		for _, l := range all {
			worst = max(worst, l.lost())
		}
		t.Logf("%s: %.0f ms of CPU a second, at most %.2f %% of the sound lost, %d large pictures", what, 1000*(after-before).Seconds()/window.Seconds(), 100*worst, shared.whole.Swap(0))
		return after - before, worst
	}
	time.Sleep(window)
	spent("before")
	share := func(ctx context.Context) error {
		if err := presenter.Share(ctx, 201, 202); err != nil {
			return err
		}
		return shared.run(ctx)
	}
	play(share)
	start, lost := spent("the share starts")
	sampleMemory, _ := spent("it goes on")
	for i, l := range all {
		l.mu.Lock()
		if !l.sees {
			t.Errorf("listener %d does not see the screen", i)
		}
		l.mu.Unlock()
	}
	if ratio := start.Seconds() / sampleMemory.Seconds(); ratio > most {
		t.Errorf("the node spends %.2f times as much when a share starts, want at most %.1f", ratio, most)
	}
	if lost > maxLoss {
		t.Errorf("somebody lost %.2f %% of the audio, want at most %.1f", 100*lost, 100*maxLoss)
	}
}

const program = "../../../bin/atoll"
