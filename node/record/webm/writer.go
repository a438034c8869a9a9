package webm

import (
	"time"

	"github.com/atoll-mesh/atoll/node/media/opus"
	"github.com/atoll-mesh/atoll/node/record/bitstream"
)

const (
	// AudioFrame is the duration of every Opus packet.
	AudioFrame = 20 * time.Millisecond
	// MaxFrameSize is the size of the largest frame that a file takes.
	MaxFrameSize = 2 << 20
	// Silence is an Opus packet with one silent frame.
	Silence = opus.Silence
)

// Writer produces the bytes of a growing file. Audio is its clock: the caller writes a video frame after the audio
// packets that start before it, and before the others.
type Writer struct {
	ready     []byte
	cluster   []byte // empty if none is open
	clusterAt time.Duration
	audioEnd  time.Duration
	nextVideo time.Duration // the earliest timestamp for the next frame
}

// NewWriter returns a Writer for a file whose timestamp 0 is start.
func NewWriter(start time.Time) *Writer {
	w := &Writer{ready: head(Info{Start: start}, growingFormat, 0)}
	w.open(growingFormat.Size)
	return w
}

func (w *Writer) open(size bitstream.Size) {
	w.ready = appendOpening(w.ready, size)
	w.nextVideo = openingFrames * time.Millisecond
}

// Duration returns the time at which the next audio packet starts.
func (w *Writer) Duration() time.Duration { return w.audioEnd }

// Audio appends an Opus packet of the duration [AudioFrame].
func (w *Writer) Audio(packet []byte) {
	w.write(block{track: audioTrack, at: w.audioEnd, keyframe: true, data: packet})
	w.audioEnd += AudioFrame
	if w.audioEnd-w.clusterAt >= clusterDuration {
		w.Flush()
	}
}

// Video appends a VP8 frame of at most [MaxFrameSize] bytes. A frame that is out of order is moved to the earliest time
// that is left, and silence is added if the audio is more than a packet behind.
func (w *Writer) Video(at time.Duration, frame []byte, keyframe bool) {
	at = w.Place(at)
	w.silenceUntil(at - AudioFrame)
	if keyframe {
		w.Flush()
	}
	w.write(block{track: videoTrack, at: at, keyframe: keyframe, data: frame})
	w.nextVideo = at + time.Millisecond
}

// Place returns the timestamp that [Writer.Video] would give a frame.
func (w *Writer) Place(at time.Duration) time.Duration {
	return max(at.Truncate(time.Millisecond), w.nextVideo, w.audioEnd-AudioFrame)
}

func (w *Writer) silenceUntil(at time.Duration) {
	for w.audioEnd < at {
		w.Audio([]byte(Silence))
	}
}

func (w *Writer) write(k block) {
	if len(w.cluster) == 0 {
		w.clusterAt = max(w.clusterAt, k.at)
		w.cluster = appendClusterHeader(w.cluster, w.clusterAt)
	}
	w.cluster = appendBlock(w.cluster, w.clusterAt, k)
	if len(w.cluster) >= fullCluster {
		w.Flush()
	}
}

// Flush ends the open cluster.
func (w *Writer) Flush() {
	if len(w.cluster) > 0 {
		w.cluster = sealCluster(w.cluster)
		w.ready = append(w.ready, w.cluster...)
		w.cluster = w.cluster[:0]
	}
}

// Take returns what is complete and was not taken yet: first the head, then whole clusters. The caller owns the bytes.
func (w *Writer) Take() []byte {
	b := w.ready
	w.ready = nil
	return b
}
