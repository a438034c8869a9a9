// Package compose turns what the SFU sends to one receiver into a recording: the bytes of a WebM file, and of its
// timeline. It is an engine.
//
// The file is written 3 s behind the clock, which leaves time for retransmissions and sender reports. Media stands at
// its time of capture (package jitter), so each sender keeps its own lip sync. The audio is a mix of all microphones
// (package mix).
//
// The video is that of the source on stage, untouched (package video). When the stage changes, the former source stays
// until the first keyframe of the new one. A plain dark keyframe, the card, is written once a second
//
//   - from the start until the first keyframe, and while nobody is on stage;
//   - when a new source has had no VP8 keyframe for 2 s;
//   - when the source has for 2 s been gone, sent another codec or nothing that decodes;
//   - when a camera has sent nothing for 2 s. A screen may be quiet for any time.
//
// Every source has buffers of its own, for 256 KB of audio, or 4 MB each of video packets and frames. What does not
// fit is lost to that source alone.
package compose

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/media/mix"
	"github.com/atoll-mesh/atoll/node/record/compose/video"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/node/record/webm"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	delay                   = 3 * time.Second
	defaultKeyframeInterval = 10 * time.Second

	payloadTypeOpus     = 111
	extensionAudioLevel = 1

	maxSlots         = 256 // the SFU has 50 of each kind
	maxFormerSources = 8   // per slot
	maxEvents        = 1 << 14

	// maxClockStep is how far a sender report may be from its arrival before the system clock counts as stepped.
	maxClockStep = time.Second
)

// Config configures a [Composer].
type Config struct {
	// Start is the time of the file's timestamp 0. With a monotonic reading, steps of the system clock do no harm.
	Start time.Time
	// KeyframeInterval is how long the video may go without a keyframe before one is requested. The default is 10 s.
	KeyframeInterval time.Duration
}

// Source is what a slot carries.
type Source struct {
	Name   room.SourceName
	Screen bool
}

// Output is what there is to write and to send. The caller owns it.
type Output struct {
	// WebM starts with the head of the file. After that it holds whole clusters.
	WebM []byte
	// Timeline holds whole lines.
	Timeline []byte
	// Keyframes are the SSRCs that need a picture loss indication.
	Keyframes []uint32
}

// stream is a source in a slot: a *mix.Voice or a *videoSource.
type stream interface {
	Push(now time.Duration, h *packet.Header, b []byte)
	Report(at time.Duration, timestamp uint32)
	Close(now time.Duration)
	Discard()
	Done() bool
}

type slot struct {
	name   room.SourceName
	stream stream   // nil if the slot is empty
	former []stream // that have not played out
}

// Composer composes one recording. It is not safe for concurrent use.
type Composer struct {
	start            time.Time
	keyframeInterval time.Duration

	slots  map[uint32]*slot
	mixer  mix.Mixer
	videos []*videoSource
	stage  stage
	events []timeline.Event // that wait for their turn
	header packet.Header
	closed bool

	file     *webm.Writer
	timeline []byte
}

// New returns a Composer with nobody on stage.
func New(config Config) (*Composer, error) {
	if config.Start.IsZero() || config.KeyframeInterval < 0 {
		return nil, errors.New("compose a recording: no start time, or a negative keyframe interval")
	}
	return &Composer{
		start:            config.Start,
		keyframeInterval: cmp.Or(config.KeyframeInterval, defaultKeyframeInterval),
		slots:            map[uint32]*slot{},
		stage:            stage{changes: []stageChange{{}}},
		file:             webm.NewWriter(config.Start),
	}, nil
}

// SetSource says what the slot ssrc carries from now on. A source without a valid name empties it.
func (c *Composer) SetSource(now time.Time, ssrc uint32, source Source) {
	s := c.slots[ssrc]
	if s == nil {
		if len(c.slots) >= maxSlots {
			maps.DeleteFunc(c.slots, func(_ uint32, s *slot) bool { return s.stream == nil })
		}
		if len(c.slots) >= maxSlots {
			return
		}
		s = new(slot)
		c.slots[ssrc] = s
	}
	if s.name == source.Name {
		if p, ok := s.stream.(*videoSource); ok {
			p.Screen = source.Screen
		}
		return
	}
	s.retire(now.Sub(c.start))
	s.name = source.Name
	switch _, err := room.ParseSourceName(string(source.Name)); {
	case err != nil:
	case source.Name.Kind() == room.Audio:
		s.stream = c.mixer.Add()
	default:
		p := &videoSource{Stream: video.NewStream(), Source: source, ssrc: ssrc}
		s.stream, c.videos = p, append(c.videos, p)
	}
}

func (s *slot) retire(now time.Duration) {
	if s.stream == nil {
		return
	}
	s.stream.Close(now)
	s.stream, s.former = nil, slices.DeleteFunc(append(s.former, s.stream), stream.Done)
	// The newest goes, so that a source that comes and goes without end costs those before it nothing.
	if len(s.former) > maxFormerSources {
		s.former[maxFormerSources].Discard()
		s.former = slices.Delete(s.former, maxFormerSources, len(s.former))
	}
}

// SetStage names the video source to show from now on, or "" for the card.
func (c *Composer) SetStage(now time.Time, name room.SourceName) {
	c.stage.set(now.Sub(c.start), name)
}

// RTP takes a packet that arrived at now, and does not retain it.
func (c *Composer) RTP(now time.Time, b []byte) {
	h := &c.header
	if packet.Parse(b, packet.Extensions{AudioLevel: extensionAudioLevel}, h) != nil {
		return
	}
	if s := c.slots[h.SSRC]; s != nil && s.stream != nil && (s.name.Kind() == room.Video || h.PayloadType == payloadTypeOpus) {
		s.stream.Push(now.Sub(c.start), h, b)
	}
}

// RTCP takes a compound packet for its sender reports, whose NTP time is this node's clock.
func (c *Composer) RTCP(now time.Time, compound []byte) {
	for len(compound) > 0 {
		p, rest, err := packet.NextRTCP(compound)
		if err != nil {
			return
		}
		compound = rest
		ssrc, ntp, timestamp, ok := p.SenderInfo()
		if s := c.slots[ssrc]; ok && s != nil && s.stream != nil {
			at := packet.FromNTP(ntp).Sub(c.start)
			if arrival := now.Sub(c.start); (at - arrival).Abs() > maxClockStep {
				at = arrival
			}
			s.stream.Report(at, timestamp)
		}
	}
}

// Note adds an event to the timeline.
func (c *Composer) Note(now time.Time, e timeline.Event) {
	if e.At = now.Sub(c.start); len(c.events) < maxEvents {
		c.events = append(c.events, e)
	}
}

// Tick returns what has become ready. It should be called about every 100 ms.
func (c *Composer) Tick(now time.Time) Output {
	if c.closed {
		return Output{}
	}
	t := now.Sub(c.start)
	for _, p := range c.videos {
		p.Expire(t)
	}
	c.writeUntil(t - delay)
	out := c.take()
	out.Keyframes = c.keyframeRequests(t)
	return out
}

// Close returns the rest of the recording, up to now. Nothing is returned after it.
func (c *Composer) Close(now time.Time) Output {
	if c.closed {
		return Output{}
	}
	t := now.Sub(c.start)
	for _, p := range c.videos {
		p.Expire(t + delay)
	}
	c.writeUntil(max(t, webm.AudioFrame))
	c.writeEvents(t)
	c.file.Flush()
	c.closed = true
	return c.take()
}

func (c *Composer) writeUntil(end time.Duration) {
	for t := c.file.Duration(); t < end; t = c.file.Duration() {
		c.writeEvents(t)
		c.writeVideo(t)
		c.file.Audio(c.mixer.Next())
	}
	c.videos = slices.DeleteFunc(c.videos, (*videoSource).Done)
}

func (c *Composer) writeEvents(until time.Duration) {
	for ; len(c.events) > 0 && c.events[0].At <= until; c.events = c.events[1:] {
		e := c.events[0]
		e.At = max(e.At, c.file.Duration()-webm.AudioFrame, 0) // keeps the lines in order
		c.timeline = timeline.Append(c.timeline, e)
	}
}

func (c *Composer) take() Output {
	out := Output{WebM: c.file.Take(), Timeline: c.timeline}
	c.timeline = nil
	return out
}
