package sfu

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"time"
)

// simPath is a bottleneck with a tail-drop queue, which several flows may share.
type simPath struct {
	rate, queue  int // bits per second including headers; bytes
	stalledUntil time.Time
	// policerBurst is the depth of a token bucket in bytes. If it is set, the path drops what exceeds its rate and
	// queues nothing.
	policerBurst int
	// trace replaces the rate. It lists the times since startTime at which traceMTU bytes can pass.
	trace []time.Duration

	waiting     []departure
	queuedBytes int
	busyUntil   time.Time
	tokens      float64
	traceIndex  int
	traceUsed   int // bytes of the current opportunity
}

type departure struct {
	at   time.Time
	size int
}

const traceMTU = 1500

// transit returns when a packet that arrives now leaves the bottleneck, or false if it is dropped.
func (p *simPath) transit(size int, now time.Time) (time.Time, bool) {
	if p.policerBurst > 0 {
		return now, p.police(size, now)
	}
	for len(p.waiting) > 0 && !p.waiting[0].at.After(now) {
		p.queuedBytes -= p.waiting[0].size
		p.waiting = p.waiting[1:]
	}
	if p.queuedBytes > p.queue {
		return now, false
	}
	p.busyUntil = later(p.busyUntil, later(now, p.stalledUntil))
	if p.trace != nil {
		p.busyUntil = p.nextOpportunity(size)
	} else {
		p.busyUntil = p.busyUntil.Add(time.Duration(float64(8*size) / float64(p.rate) * 1e9))
	}
	p.waiting, p.queuedBytes = append(p.waiting, departure{p.busyUntil, size}), p.queuedBytes+size
	return p.busyUntil, true
}

func (p *simPath) police(size int, now time.Time) bool {
	now = later(now, p.busyUntil)
	p.tokens = min(p.tokens+now.Sub(p.busyUntil).Seconds()*float64(p.rate)/8, float64(p.policerBurst))
	p.busyUntil = now
	if p.tokens < float64(size) {
		return false
	}
	p.tokens -= float64(size)
	return true
}

// nextOpportunity spends the trace's delivery opportunities on a packet. Those that found the queue empty are lost.
func (p *simPath) nextOpportunity(size int) time.Time {
	for p.traceIndex < len(p.trace) {
		at := startTime.Add(p.trace[p.traceIndex])
		if !at.Before(p.busyUntil) {
			if p.traceUsed+size <= traceMTU {
				p.traceUsed += size
				return at
			}
			size -= traceMTU - p.traceUsed
		}
		p.traceIndex, p.traceUsed = p.traceIndex+1, 0
	}
	return p.busyUntil.Add(time.Hour)
}

// readTrace reads the first d of a trace in the format of Mahimahi: one delivery opportunity per line, in milliseconds.
func readTrace(path string, d time.Duration) (trace []time.Duration, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read trace: %w", err)
	}
	for field := range bytes.FieldsSeq(text) {
		ms, err := strconv.Atoi(string(field))
		if err != nil {
			return nil, fmt.Errorf("parse trace %s: %w", path, err)
		}
		if at := time.Duration(ms) * time.Millisecond; at < d {
			trace = append(trace, at)
		}
	}
	return trace, nil
}

// fadingTrace returns a cellular trace whose capacity takes a random walk around 2 Mbit/s, and fails for a few seconds
// about once a minute.
func fadingTrace(seed uint64, d time.Duration) (trace []time.Duration) {
	const step = 100 * time.Millisecond
	rnd, fading := rand.New(rand.NewPCG(seed, 3)), 0.0
	for at := time.Duration(0); at < d; at += step {
		fading = 0.98*fading + 0.1*rnd.NormFloat64()
		if rnd.IntN(600) == 0 {
			at += time.Duration(10+rnd.IntN(30)) * step
		}
		n := int(2e6*math.Exp(fading)*step.Seconds()/8/traceMTU + rnd.Float64())
		for i := range n {
			trace = append(trace, at+step*time.Duration(i)/time.Duration(n))
		}
	}
	return trace
}

// cubicFlow is a closed-loop TCP download with CUBIC congestion control (RFC 9438).
type cubicFlow struct {
	path      *simPath
	rtt       time.Duration // without queuing
	remaining int           // segments to send

	window, threshold float64 // segments
	maxWindow, reno   float64
	reducedAt         time.Time
	inFlight          []segment
	delivered         int // bytes
}

// segment is acknowledged, or found lost, at ackAt.
type segment struct {
	sentAt, ackAt time.Time
	lost          bool
}

const segmentSize = 1500

func newCubicFlow(path *simPath, rtt time.Duration, bytes int) *cubicFlow {
	return &cubicFlow{path: path, rtt: rtt, remaining: bytes / segmentSize, window: 10, threshold: math.Inf(1)}
}

func (f *cubicFlow) advance(now time.Time) {
	for len(f.inFlight) > 0 && !f.inFlight[0].ackAt.After(now) {
		s := f.inFlight[0]
		f.inFlight = f.inFlight[1:]
		f.acknowledge(s)
		f.fillWindow(s.ackAt)
	}
	f.fillWindow(now)
}

func (f *cubicFlow) fillWindow(now time.Time) {
	for ; f.remaining > 0 && len(f.inFlight) < int(f.window); f.remaining-- {
		_, ok := f.path.transit(segmentSize, now)
		f.inFlight = append(f.inFlight, segment{now, later(f.path.busyUntil, now).Add(f.rtt), !ok})
	}
}

func (f *cubicFlow) acknowledge(s segment) {
	const c, beta = 0.4, 0.7
	if s.lost {
		f.remaining++
	} else {
		f.delivered += segmentSize
	}
	switch {
	case !s.sentAt.After(f.reducedAt): // still in recovery
	case s.lost:
		f.maxWindow, f.window, f.reducedAt = f.window, max(beta*f.window, 2), s.ackAt
		f.threshold, f.reno = f.window, f.window
	case f.window < f.threshold:
		f.window++
	default:
		t := s.ackAt.Sub(f.reducedAt).Seconds() + s.ackAt.Sub(s.sentAt).Seconds() - math.Cbrt(f.maxWindow*(1-beta)/c)
		target := min(max(c*t*t*t+f.maxWindow, f.window), 1.5*f.window)
		f.reno += 3 * (1 - beta) / (1 + beta) / f.window
		f.window = max(f.window+(target-f.window)/f.window, f.reno)
	}
}
