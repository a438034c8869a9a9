package webm

import (
	"fmt"
	"io"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
)

// Muxer writes Opus and any video. With H.264 or raw video, the result is Matroska that only ffmpeg is to read.
type Muxer struct {
	writer Writer
	dst    io.Writer
	format bitstream.Format
	index  index // only the clusters that begin with a keyframe, and none for raw video
}

// NewMuxer returns a Muxer for a file whose timestamp 0 is start.
func NewMuxer(dst io.Writer, start time.Time, format bitstream.Format) *Muxer {
	m := &Muxer{dst: dst, format: format, index: index{Info: Info{Start: start}}}
	if format.Codec == bitstream.VP8 {
		m.format.Size = openingSize(format.Size)
	}
	m.writer.ready = head(m.index.Info, m.format, 0)
	if format.Codec == bitstream.VP8 {
		m.index.opening = int64(len(m.writer.ready))
		m.writer.open(m.format.Size)
	}
	return m
}

// Write appends a frame. Audio and video are interleaved as for a [Writer].
func (m *Muxer) Write(f bitstream.Frame) error {
	w := &m.writer
	switch f.Codec {
	case bitstream.Opus:
		if f.At >= w.Duration() {
			w.silenceUntil(f.At)
			w.Audio(f.Data)
		}
		return m.store()
	case bitstream.H264:
		f.Data = bitstream.LengthPrefixed(f.Data)
	default:
	}
	f.At = w.Place(f.At)
	if f.Keyframe && f.Codec != bitstream.Raw {
		w.silenceUntil(f.At - AudioFrame)
		w.Flush()
		m.index.clusters = append(m.index.clusters, cluster{offset: m.index.Size + int64(len(w.ready)), at: f.At, keyframe: true})
	}
	w.Video(f.At, f.Data, f.Keyframe)
	return m.store()
}

// Place is [Writer.Place].
func (m *Muxer) Place(at time.Duration) time.Duration { return m.writer.Place(at) }

func (m *Muxer) store() error {
	if len(m.writer.ready) == 0 {
		return nil
	}
	n, err := m.dst.Write(m.writer.ready)
	m.index.Size += int64(n)
	m.writer.ready = m.writer.ready[:0]
	return err
}

// Flush writes the buffered frames.
func (m *Muxer) Flush() error {
	m.writer.Flush()
	return m.store()
}

// Finish is Flush for a file, which it gives its duration and makes seekable.
func (m *Muxer) Finish(file io.WriterAt) error {
	err := m.Flush()
	cues := m.index.Size
	m.writer.ready = m.index.cues()
	if err == nil {
		err = m.store()
	}
	m.index.Duration = m.writer.Duration()
	if err == nil {
		_, err = file.WriteAt(head(m.index.Info, m.format, cues), 0)
	}
	if err != nil {
		return fmt.Errorf("finish the file: %w", err)
	}
	return nil
}
