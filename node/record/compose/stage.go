package compose

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/compose/video"
	"github.com/atoll-mesh/atoll/node/record/timeline"
)

const (
	// maxFreeze outlasts the time after which package stage replaces a source that has stopped.
	maxFreeze = 6 * time.Second
	// maxTransition is how long a source that is no longer needed waits for its successor.
	maxTransition = 3 * time.Second
	// keyframeInterval is how long the stage may go without a keyframe before one is requested.
	keyframeInterval = 10 * time.Second
	// cameraKeyframeInterval bounds what must be decoded in order to show a camera that is not on stage.
	cameraKeyframeInterval = 30 * time.Second

	// maxTransit is how long before the start a frame may have been captured. The SFU also replays an encoder's older ones, from before people were told.
	maxTransit = 500 * time.Millisecond
	// keyframeSlack is how long before its source is put on stage a keyframe may have arrived.
	keyframeSlack = 250 * time.Millisecond
	// maxKeyframeLead is how long after its arrival a frame may be placed.
	maxKeyframeLead = 500 * time.Millisecond
	// requestInterval is just above the second in which the SFU honors one request.
	requestInterval = 1050 * time.Millisecond

	// maxFramesPerStep keeps the video from running ahead of the audio, since each frame takes a millisecond.
	maxFramesPerStep = 4
	maxStageChanges  = 64
)

// videoSource is a camera or a screen in a slot.
type videoSource struct {
	*video.Stream
	Source
	ssrc        uint32
	nextRequest time.Duration
	neededUntil time.Duration
	trackState
}

type stageChange struct {
	at   time.Duration
	name room.SourceName
}

// stage decides what the video shows.
type stage struct {
	// changes[0] holds at the position that is being written, and the last one now.
	changes  []stageChange
	shown    *videoSource    // or nil
	codec    bitstream.Codec // of its last frame
	noted    timeline.Event
	rightAt  time.Duration // when shown was last on stage, or needed
	received []room.SourceName
}

func (s *stage) latest() stageChange { return s.changes[len(s.changes)-1] }

func (s *stage) set(now time.Duration, name room.SourceName) {
	if s.latest().name != name {
		s.changes = append(s.changes[:min(len(s.changes), maxStageChanges-1)], stageChange{now, name})
	}
}

// indexAt returns the change that holds at t.
func (s *stage) indexAt(t time.Duration) (i int) {
	for i+1 < len(s.changes) && s.changes[i+1].at <= t {
		i++
	}
	return i
}

// admits reports whether the video can switch to p with the keyframe f, and if so moves the stage on to p.
func (s *stage) admits(p *videoSource, f video.Frame) bool {
	for i := s.indexAt(f.Arrival); i <= s.indexAt(f.Arrival+keyframeSlack); i++ {
		if s.changes[i].name == p.Name {
			s.changes = s.changes[i:]
			return true
		}
	}
	return false
}

// writeVideo writes the frames up to t.
func (c *Composer) writeVideo(t time.Duration) {
	s := &c.stage
	s.changes = s.changes[s.indexAt(t):]
	written := 0
	for _, p := range c.videos {
		for p != s.shown || written < maxFramesPerStep {
			f, at, ok := p.Pop(t)
			if !ok {
				break
			}
			if at < -maxTransit {
				continue
			}
			precedesVP8 := f.Codec != bitstream.VP8 && p.Codec() == bitstream.VP8
			continuesStage := p == s.shown && f.Codec == s.codec
			if precedesVP8 && !continuesStage {
				continue // or every recording of a browser would have to be converted for its first second
			}
			if p != s.shown && f.Keyframe && s.admits(p, f) {
				s.shown = p
				s.rightAt = t
			}
			c.sink.video(p, bitstream.Frame{At: at, Codec: f.Codec, Keyframe: f.Keyframe, Data: f.Data}, p == s.shown)
			if p == s.shown {
				c.noteShown(t, string(p.Name.Endpoint()), p.Screen)
				s.codec = f.Codec
				written++
			}
		}
	}
	if s.shown == nil || c.outstayed(t) {
		s.shown = nil
		c.noteShown(t, "", false)
	}
}

// outstayed reports whether what is shown ends at t.
func (c *Composer) outstayed(t time.Duration) bool {
	s := &c.stage
	if since, stalled := s.shown.Stalled(s.shown.Screen); stalled && t-since >= maxFreeze {
		return true
	}
	if s.changes[0].name == s.shown.Name || t < s.shown.neededUntil {
		s.rightAt = t
	}
	return s.changes[0].name == "" || t-s.rightAt >= maxTransition
}

func (c *Composer) noteShown(t time.Duration, participant string, screen bool) {
	if e := (timeline.Event{Kind: timeline.Shown, Participant: participant, Screen: screen}); e != c.stage.noted {
		c.stage.noted = e
		e.At = t
		c.timeline = timeline.Append(c.timeline, e)
	}
}

// keyframeRequests returns the slots that should be asked for a keyframe.
func (c *Composer) keyframeRequests(now time.Duration) (ssrcs []uint32) {
	wanted := c.stage.latest()
	for _, p := range c.videos {
		since := max(wanted.at-keyframeSlack, now-keyframeInterval)
		switch {
		case p.Name != wanted.name && p.Screen:
			continue
		case p.Name != wanted.name:
			since = now - cameraKeyframeInterval
		case p != c.stage.shown:
			since = max(since, c.position-maxKeyframeLead) // an older one has been passed over
		}
		if now >= p.nextRequest && p.WantsKeyframe(now, since, p.Screen) {
			ssrcs = append(ssrcs, p.ssrc)
			p.nextRequest = now + requestInterval
		}
	}
	return ssrcs
}
