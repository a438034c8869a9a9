// Package segment cuts one microphone's audio into pieces of speech. It is an engine.
//
// A frame is speech if its level is above -55 dBov, and 10 dB above the noise floor. The floor is the lowest level of the
// last 3 s in which packets arrived: the silence of a muted microphone says nothing about its room. While no piece is open,
// the last 1.3 s are judged again with each frame, because the floor of a microphone that opens with a word is known only
// after that word.
//
// A piece has 300 ms before and after its speech, and ends after 500 ms without any. After 6 s it is cut in the quietest
// 100 ms of the last 2 s. It is discarded if it has less than 160 ms of speech besides clicks, or if its level has stayed
// within 6 dB for a second, as that of a fan which was just switched on.
package segment

import (
	"math"
	"slices"
	"time"
)

// The format of the audio.
const (
	Rate          = 16000
	FrameDuration = 20 * time.Millisecond
	FrameSamples  = Rate / 50
)

// Levels in dB.
const (
	minSpeechLevel = -55
	floorMargin    = 10
	minVariation   = 6 // between the first and the last decile
	silenceLevel   = -127
)

// Durations in frames.
const (
	floorWindow = 150
	lookback    = 65
	padding     = 15
	pause       = 25
	maxLength   = 300
	cutWindow   = 100
	cutLength   = 5
	minSpeech   = 8
	minRun      = 3 // anything shorter is a click, or a packet of comfort noise
	minSteady   = 50
)

// Piece is a stretch of speech.
type Piece struct {
	// Start and End are those of the speech, without the padding. Start identifies the piece, also while it is open.
	Start, End time.Time
	// Samples is empty if the piece is discarded.
	Samples []int16
}

// Duration returns the length of some samples.
func Duration(samples []int16) time.Duration { return time.Duration(len(samples)) * time.Second / Rate }

type frame struct {
	at       time.Time
	level    float64
	isSpeech bool
	samples  [FrameSamples]int16
}

func isSpeech(f *frame) bool { return f.isSpeech }

// Segmenter cuts one stream. The zero value is ready for use.
type Segmenter struct {
	frames []*frame  // of the open piece, or else the last ones
	levels []float64 // of the floor's window
}

// Push adds the frame that begins at a time, and returns the piece that it ends. The caller goes on with frames of zeros
// when packets stop.
func (s *Segmenter) Push(at time.Time, pcm []float32) (_ Piece, ended bool) {
	f := newFrame(at, pcm)
	if pcm[0] != 0 && pcm[len(pcm)-1] != 0 { // packets cover the whole frame
		s.levels = append(lastOf(s.levels, floorWindow-1), f.level)
	}
	judged := 1
	if !slices.ContainsFunc(s.frames, isSpeech) {
		s.frames = lastOf(s.frames, lookback+padding)
		judged = lookback
	}
	s.frames = append(s.frames, f)
	if len(s.levels) > 0 {
		threshold := max(minSpeechLevel, slices.Min(s.levels)+floorMargin)
		for _, f := range lastOf(s.frames, judged) {
			f.isSpeech = f.level > threshold
		}
	}
	switch first, end := span(s.frames); {
	case first == end:
	case len(s.frames)-end >= pause:
		return s.cut(end + padding), true
	case len(s.frames)-first >= maxLength:
		return s.cut(s.quietest()), true
	}
	return Piece{}, false
}

// Flush ends the open piece, if there is one. No later piece has any of the audio so far.
func (s *Segmenter) Flush() (_ Piece, ended bool) {
	if _, isOpen := s.OpenSince(); isOpen {
		return s.cut(len(s.frames)), true
	}
	s.frames = nil
	return Piece{}, false
}

// OpenSince returns the Start of the open piece.
func (s *Segmenter) OpenSince() (_ time.Time, isOpen bool) {
	if i := slices.IndexFunc(s.frames, isSpeech); i >= 0 {
		return s.frames[i].at, true
	}
	return time.Time{}, false
}

// Peek returns the open piece as far as it goes.
func (s *Segmenter) Peek() Piece { return newPiece(s.frames) }

func (s *Segmenter) cut(at int) Piece {
	p := newPiece(s.frames[:at])
	s.frames = slices.Clone(s.frames[at:])
	return p
}

// quietest returns the middle of the best place for a cut.
func (s *Segmenter) quietest() (at int) {
	lowest := math.Inf(1)
	for i := len(s.frames) - cutWindow; i+cutLength <= len(s.frames); i++ {
		power := 0.0
		for _, f := range s.frames[i : i+cutLength] {
			power += math.Pow(10, f.level/10)
		}
		if power <= lowest {
			lowest, at = power, i+cutLength/2
		}
	}
	return at
}

func newFrame(at time.Time, pcm []float32) *frame {
	f, energy := &frame{at: at}, 0.0
	for i, x := range pcm[:FrameSamples] {
		energy += float64(x * x)
		f.samples[i] = int16(min(max(x, -1), 1) * math.MaxInt16)
	}
	f.level = max(10*math.Log10(energy/FrameSamples), silenceLevel)
	return f
}

func newPiece(frames []*frame) Piece {
	first, end := span(frames)
	if first == end {
		return Piece{}
	}
	p := Piece{Start: frames[first].at, End: frames[end-1].at.Add(FrameDuration)}
	if speech := frames[first:end]; countSpeech(speech) < minSpeech || isSteady(speech) {
		return p
	}
	frames = frames[max(first-padding, 0):min(end+padding, len(frames))]
	p.Samples = make([]int16, 0, len(frames)*FrameSamples)
	for _, f := range frames {
		p.Samples = append(p.Samples, f.samples[:]...)
	}
	return p
}

// span returns the index of the first frame of speech, and that after the last. They are equal if there is none.
func span(frames []*frame) (first, end int) {
	for end = len(frames); end > 0 && !frames[end-1].isSpeech; {
		end--
	}
	return max(slices.IndexFunc(frames, isSpeech), 0), end
}

func countSpeech(frames []*frame) (n int) {
	run := 0
	for _, f := range frames {
		run++
		switch {
		case !f.isSpeech:
			run = 0
		case run == minRun:
			n += minRun
		case run > minRun:
			n++
		}
	}
	return n
}

func isSteady(frames []*frame) bool {
	if len(frames) < minSteady {
		return false
	}
	levels := make([]float64, len(frames))
	for i, f := range frames {
		levels[i] = f.level
	}
	slices.Sort(levels)
	return levels[len(levels)*9/10]-levels[len(levels)/10] < minVariation
}

func lastOf[T any](all []T, n int) []T { return all[max(len(all)-n, 0):] }
