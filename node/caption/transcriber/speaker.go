package transcriber

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/caption/queue"
	"github.com/atoll-mesh/atoll/node/caption/segment"
	"github.com/atoll-mesh/atoll/node/caption/speech"
	"github.com/atoll-mesh/atoll/node/media/mix"
	"github.com/atoll-mesh/atoll/node/media/resample"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	tickInterval = 100 * time.Millisecond
	// jitterDelay is how long a late packet is waited for, and repairDelay one that is known to be missing.
	jitterDelay = 200 * time.Millisecond
	repairDelay = 400 * time.Millisecond
	// maxBurst is how much of a talkspurt the SFU replays at once to a slot that has opened late.
	maxBurst = 600 * time.Millisecond
	// idleTimeout is how long after its last packet a microphone is decoded. It exceeds the pause that ends a piece.
	idleTimeout = 1500 * time.Millisecond
	// maxQueuedPackets is over a second of audio.
	maxQueuedPackets = 64
)

// change is a speaker's context from a time on.
type change struct {
	queue.Context
	at time.Time
}

type answer struct {
	outcome queue.Outcome
	text    string
}

// speaker is the goroutine that captions one microphone. It sleeps while no packets arrive.
type speaker struct {
	client   *speech.Client
	counters *speech.Counters
	publish  func(caption.Caption)

	packets chan arrival
	changed atomic.Pointer[change]
	// finish is closed when no more packets come. The goroutine ends when it has captioned the rest.
	finish chan struct{}

	// The other fields belong to the goroutine.
	context   queue.Context
	playout   *playout // nil while no packets arrive
	segmenter segment.Segmenter
	queue     queue.Queue
	answers   chan answer
}

// playout turns packets into frames by the clock, so that a piece also ends when they stop.
type playout struct {
	origin, next, lastPacket time.Time // next is when the next frame begins

	mixer     mix.Mixer
	voice     *mix.Voice
	decimator *resample.Decimator
	frame     []float32
}

func (s *speaker) run(ctx context.Context) {
	s.counters.Speakers.Add(1)
	defer s.counters.Speakers.Add(-1)
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	for finish, isTicking := s.finish, true; ; {
		packets := s.packets
		if isTicking { // the tick takes them, which saves most wake-ups
			packets = nil
		}
		select {
		case <-ctx.Done():
			return
		case <-finish:
			s.takePackets()
			s.stopPlayout(time.Now())
			finish = nil
		case p := <-packets:
			s.push(p)
		case a := <-s.answers:
			s.emit(func() []caption.Caption { return s.queue.Done(time.Now(), a.outcome, a.text) })
		case <-ticker.C:
			s.takePackets()
			s.tick(ctx, time.Now())
		}
		switch isIdle := s.playout == nil && s.queue.IsEmpty(); {
		case isIdle && finish == nil:
			return
		case isIdle && isTicking:
			ticker.Stop()
			isTicking = false
		case !isIdle && !isTicking:
			ticker.Reset(tickInterval)
			isTicking = true
		}
	}
}

func (s *speaker) takePackets() {
	for range len(s.packets) {
		s.push(<-s.packets)
	}
}

func (s *speaker) push(p arrival) {
	defer recycle(p.bytes)
	var h packet.Header
	if packet.Parse(p.bytes, sfu.DefaultExtensions, &h) != nil {
		return
	}
	if s.playout == nil {
		origin := p.at.Add(-maxBurst)
		s.playout = &playout{origin: origin, next: origin, decimator: resample.NewDecimator(segment.Rate)}
		s.playout.voice = s.playout.mixer.Add()
	}
	s.playout.lastPacket = p.at
	s.playout.voice.Push(p.at.Sub(s.playout.origin), &h, p.bytes)
}

func (s *speaker) tick(ctx context.Context, now time.Time) {
	if s.playout != nil && now.Sub(s.playout.lastPacket) >= idleTimeout {
		s.stopPlayout(now)
	}
	delay := jitterDelay
	if s.playout != nil && s.playout.voice.HasGap() {
		delay = repairDelay
	}
	s.play(now.Add(-delay))
	s.emit(func() []caption.Caption { return s.queue.Expire(now) })
	openSince, isOpen := s.segmenter.OpenSince()
	switch {
	case s.queue.IsReady(now) && s.client.Reserve(now, s):
		go s.post(ctx, s.queue.Take())
	case isOpen && s.queue.WantsInterim(now, openSince) && s.client.ReserveInterim(now):
		r := queue.Request{Piece: s.segmenter.Peek(), Context: s.context}
		if len(r.Samples) == 0 {
			s.client.Release()
			return
		}
		s.queue.TakeInterim(now, r)
		go s.post(ctx, r)
	}
}

// play passes the frames that end by a time to the segmenter.
func (s *speaker) play(until time.Time) {
	for p := s.playout; p != nil && until.Sub(p.next) >= segment.FrameDuration; {
		at := p.next
		p.next = at.Add(segment.FrameDuration)
		pcm, _ := p.mixer.NextPCM()
		p.frame = p.decimator.Append(p.frame[:0], pcm)
		if c := s.changed.Load(); c.Context != s.context && c.at.Before(p.next) { // this frame belongs to neither
			s.enqueue(s.segmenter.Flush())
			s.context = c.Context
			continue
		}
		s.enqueue(s.segmenter.Push(at, p.frame))
	}
}

func (s *speaker) stopPlayout(now time.Time) {
	if s.playout != nil {
		s.play(now)
		s.enqueue(s.segmenter.Flush())
		s.playout = nil
	}
}

func (s *speaker) enqueue(p segment.Piece, ended bool) {
	if ended {
		s.queue.Add(queue.Request{Piece: p, Context: s.context})
	}
}

// emit publishes what a step of the queue returns, and counts what it drops.
func (s *speaker) emit(step func() []caption.Caption) {
	before := s.queue.Dropped
	for _, c := range step() {
		s.publish(c)
	}
	s.counters.Dropped.Add(int64(s.queue.Dropped - before))
}

func (s *speaker) post(ctx context.Context, r queue.Request) {
	switch text, err := s.client.Transcribe(ctx, r.Samples, r.Language); {
	case speech.IsRejection(err):
		s.answers <- answer{outcome: queue.Rejected}
	case err != nil:
		s.answers <- answer{outcome: queue.Failed}
	default:
		s.answers <- answer{queue.Answered, text}
	}
}
