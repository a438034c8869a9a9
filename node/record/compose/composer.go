// Package compose turns what the SFU sends to one receiver into a recording: the bytes of a WebM file, of its tracks and of its timeline. For a
// live stream it hands out the frames of the stage and the audio instead. It is an engine.
//
// The file is written 3 s behind the clock, which leaves time for retransmissions and sender reports. Media stands at
// its time of capture (package jitter), so each sender keeps its own lip sync. The audio is a mix of all microphones
// (package mix).
//
// The video is that of the source on stage, untouched (package video). When the stage changes, the former source stays
// until the first keyframe of the new one. Nothing is shown
//
//   - from the start until the first keyframe, and while nobody is on stage;
//   - when the new source has had no keyframe for 3 s after the former one was given up;
//   - when the source has for 6 s been gone, sent VP9 or nothing that decodes;
//   - when a camera has sent nothing for 6 s. A screen may be quiet for any time.
//
// The WebM file holds only VP8. The H.264 or AV1 of an encoder on stage, and all other cameras, go to the tracks. A browser that changes from
// such a codec to VP8 within 3 s is shown from then on. While the WebM file has nothing to show it gets a dark keyframe, the card, once a
// second. Four frames a second repeat the last one through any pause, because editors fill a pause with the frame that ends it.
//
// Every source has buffers of its own, for 256 KB of audio, or 8 MB each of video packets and frames. What does not
// fit is lost to that source alone.
package compose

import (
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/media/mix"
	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/compose/video"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/node/record/webm"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	delay = 3 * time.Second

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
	// Live asks for [Output].Frames in place of files.
	Live bool
}

// Source is what a slot carries.
type Source struct {
	Name   room.SourceName
	Screen bool
}

// Output is the data to write, and the keyframe requests to send. The caller owns it.
type Output struct {
	// WebM starts with the head of the file. After that it holds whole clusters.
	WebM []byte
	// Tracks holds whole records.
	Tracks []byte
	// Frames are audio and video in the order of their times. Video without a codec says that nothing is shown from then on.
	Frames []bitstream.Frame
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
	start time.Time

	slots   map[uint32]*slot
	mixer   mix.Mixer
	videos  []*videoSource
	stage   stage
	events  []timeline.Event // that wait for their turn
	speaker room.EndpointID  // at the position
	header  packet.Header
	ended   bool // its media

	captions captions

	position time.Duration // up to which audio is written
	sink     sink
	timeline []byte
}

// sink takes the media of a file or a live stream.
type sink interface {
	// video takes every frame. onStage is false for a source that is not shown.
	video(p *videoSource, f bitstream.Frame, onStage bool)
	// audio ends the step at its time, after which the sink is to show s.
	audio(f bitstream.Frame, s scene)
	close()
	take() Output
}

// scene is the video sources and the speaker at one instant.
type scene struct {
	shown   *videoSource // or nil
	videos  []*videoSource
	speaker room.EndpointID
}

// New returns a Composer with nobody on stage.
func New(config Config) (*Composer, error) {
	if config.Start.IsZero() {
		return nil, errors.New("compose a recording: no start time")
	}
	var s sink = new(live)
	if !config.Live {
		s = newFile(config.Start)
	}
	return &Composer{
		start: config.Start,
		slots: map[uint32]*slot{},
		stage: stage{changes: []stageChange{{}}},
		sink:  s,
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
		if slices.Contains(c.stage.received, p.Name) {
			p.neededUntil = math.MaxInt64
		}
		s.stream = p
		c.videos = append(c.videos, p)
	}
}

func (s *slot) retire(now time.Duration) {
	if s.stream == nil {
		return
	}
	s.stream.Close(now)
	s.former = slices.DeleteFunc(append(s.former, s.stream), stream.Done)
	s.stream = nil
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

// SetReceived names the video sources that the stage still needs. A former one stays in the video for as long as it is among them.
func (c *Composer) SetReceived(now time.Time, names []room.SourceName) {
	for _, p := range c.videos {
		if slices.Contains(names, p.Name) {
			p.neededUntil = math.MaxInt64
		} else {
			p.neededUntil = min(p.neededUntil, now.Sub(c.start))
		}
	}
	c.stage.received = names
}

// RTP takes a packet that arrived at now, and does not retain it.
func (c *Composer) RTP(now time.Time, b []byte) {
	h := &c.header
	if packet.Parse(b, packet.Extensions{AudioLevel: extensionAudioLevel}, h) != nil {
		return
	}
	s := c.slots[h.SSRC]
	if s == nil || s.stream == nil {
		return
	}
	if s.name.Kind() == room.Video || h.PayloadType == payloadTypeOpus {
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
	e.At = now.Sub(c.start)
	if len(c.events) < maxEvents {
		c.events = append(c.events, e)
	}
}

// Tick returns what has become ready. It should be called about every 100 ms.
func (c *Composer) Tick(now time.Time) Output {
	if c.ended {
		return c.take()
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

// Close returns the rest of the recording, up to now.
func (c *Composer) Close(now time.Time) Output {
	c.End(now)
	for _, e := range c.captions.interim {
		c.writeCaption(e)
	}
	c.captions.interim = nil
	return c.take()
}

// End ends the audio and the video. Only captions are added afterwards.
func (c *Composer) End(now time.Time) {
	if c.ended {
		return
	}
	t := now.Sub(c.start)
	for _, p := range c.videos {
		p.Expire(t + delay)
	}
	c.writeUntil(max(t, webm.AudioFrame))
	c.writeEvents(t)
	c.sink.close()
	c.ended = true
}

func (c *Composer) writeUntil(end time.Duration) {
	for ; c.position < end; c.position += webm.AudioFrame {
		c.writeEvents(c.position)
		c.writeVideo(c.position)
		c.sink.audio(bitstream.Frame{At: c.position, Codec: bitstream.Opus, Keyframe: true, Data: c.mixer.Next()}, scene{c.stage.shown, c.videos, c.speaker})
	}
	c.videos = slices.DeleteFunc(c.videos, (*videoSource).Done)
}

func (c *Composer) writeEvents(until time.Duration) {
	for ; len(c.events) > 0 && c.events[0].At <= until; c.events = c.events[1:] {
		e := c.events[0]
		e.At = max(e.At, c.position-webm.AudioFrame, 0) // keeps the lines in order
		if e.Kind == timeline.Spoke {
			c.speaker = room.EndpointID(e.Participant)
		}
		c.timeline = timeline.Append(c.timeline, e)
	}
}

func (c *Composer) take() Output {
	out := c.sink.take()
	out.Timeline = c.timeline
	c.timeline = nil
	return out
}
