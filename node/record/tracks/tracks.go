// Package tracks writes, reads and joins the second file of a recording. It holds the video that the WebM file cannot: an encoder's H.264 or AV1,
// and the cameras that are not on stage. It is an engine.
//
// # Format
//
// The format is kept. A file only grows, needs no finishing, and ends for a reader at the first record that is torn or damaged. Integers are
// big-endian, and records are in the order of their times, which are those of the WebM file.
//
//	size      4 bytes, of the content
//	checksum  4 bytes, CRC-32 (IEEE) of what follows
//	time      6 bytes, milliseconds
//	kind      1 byte; readers skip those that they do not know
//	content
//
// A track is one source in one codec, and has a number of 4 bytes, which is never 0. The content of a frame (kind 1) or a keyframe (2) is
//
//	track, codec (1 byte, a bitstream.Codec), data
//
// and that of a layout (3), which holds until the next one,
//
//	the track on stage or 0, its codec, the presenter's track or 0, the tracks of the grid
//
// While a VP8 track is on stage, its frames are those of the WebM file, from the layout's time on. The first of them is a keyframe.
package tracks

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"iter"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
)

// MaxGrid is the number of videos in the largest grid.
const MaxGrid = 9

const (
	headerSize     = 15
	maxContentSize = 4 << 20
	maxMillis      = 1 << 40

	kindFrame, kindKeyframe, kindLayout = 1, 2, 3
)

// Track is the number of a track.
type Track uint32

// Layout says which tracks are shown.
type Layout struct {
	Stage      Track
	StageCodec bitstream.Codec
	// Presenter is the camera that belongs beside a screen on stage.
	Presenter Track
	Grid      []Track
}

// Equal reports whether two layouts are the same.
func (l Layout) Equal(other Layout) bool {
	sameStage := l.Stage == other.Stage && l.StageCodec == other.StageCodec
	return sameStage && l.Presenter == other.Presenter && slices.Equal(l.Grid, other.Grid)
}

// InWebM returns the track whose frames are those of the WebM file, or 0.
func (l Layout) InWebM() Track {
	if l.StageCodec != bitstream.VP8 {
		return 0
	}
	return l.Stage
}

// Writer produces the bytes of a file. The zero value is ready for use.
type Writer struct {
	ready []byte
	at    time.Duration
}

// Time returns the time of the last record. A record that is older is moved to it.
func (w *Writer) Time() time.Duration { return w.at }

// Frame appends a frame.
func (w *Writer) Frame(track Track, f bitstream.Frame) {
	kind := byte(kindFrame)
	if f.Keyframe {
		kind = kindKeyframe
	}
	start := w.begin(f.At, kind, track, f.Codec)
	w.ready = append(w.ready, f.Data...)
	w.seal(start)
}

// Layout appends a layout.
func (w *Writer) Layout(at time.Duration, l Layout) {
	start := w.begin(at, kindLayout, l.Stage, l.StageCodec)
	w.ready = binary.BigEndian.AppendUint32(w.ready, uint32(l.Presenter))
	for _, track := range l.Grid {
		w.ready = binary.BigEndian.AppendUint32(w.ready, uint32(track))
	}
	w.seal(start)
}

func (w *Writer) begin(at time.Duration, kind byte, track Track, id bitstream.Codec) (start int) {
	start = len(w.ready)
	w.at = max(w.at, at.Truncate(time.Millisecond))
	w.ready = binary.BigEndian.AppendUint64(append(w.ready, 0, 0, 0, 0, 0, 0), uint64(w.at.Milliseconds())) // seal overwrites its first two bytes
	w.ready = append(binary.BigEndian.AppendUint32(append(w.ready, kind), uint32(track)), byte(id))
	return start
}

func (w *Writer) seal(start int) {
	b := w.ready[start:]
	binary.BigEndian.PutUint32(b, uint32(len(b)-headerSize))
	binary.BigEndian.PutUint32(b[4:], crc32.ChecksumIEEE(b[8:]))
}

// Take returns the records that were not taken yet. The caller owns the bytes.
func (w *Writer) Take() []byte {
	b := w.ready
	w.ready = nil
	return b
}

// Record is a frame of a track, or else a layout, of which Frame holds the time.
type Record struct {
	bitstream.Frame
	Track  Track // 0 for a layout
	Layout Layout
	Offset int64 // in the file
}

// Read yields the records of a file from an offset on. A frame's data is valid until the next record. A nil file has none.
func Read(file *io.SectionReader, offset int64) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		if file == nil {
			return
		}
		in := bufio.NewReaderSize(io.NewSectionReader(file, offset, file.Size()-offset), 64<<10)
		var b []byte
		var err error
		for offset, previous := offset, time.Duration(0); ; offset += int64(len(b)) {
			if b, err = readRecord(in, b); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
				return
			} else if err != nil {
				yield(Record{}, fmt.Errorf("read tracks at byte %d: %w", offset, err))
				return
			}
			if crc32.ChecksumIEEE(b[8:]) != binary.BigEndian.Uint32(b[4:]) {
				return
			}
			if r, known := parse(b); known && r.At >= previous {
				r.Offset = offset
				previous = r.At
				if !yield(r, nil) {
					return
				}
			}
		}
	}
}

func readRecord(in *bufio.Reader, b []byte) ([]byte, error) {
	header, err := in.Peek(headerSize)
	if err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(header)
	if size > maxContentSize {
		return nil, io.ErrUnexpectedEOF
	}
	b = slices.Grow(b[:0], headerSize+int(size))[:headerSize+size]
	_, err = io.ReadFull(in, b)
	return b, err
}

func parse(b []byte) (r Record, known bool) {
	ms, kind, content := binary.BigEndian.Uint64(b[6:])&(1<<48-1), b[14], b[headerSize:]
	if len(content) < 5 || ms > maxMillis {
		return Record{}, false
	}
	r.At = time.Duration(ms) * time.Millisecond
	track, id, content := Track(binary.BigEndian.Uint32(content)), bitstream.Codec(content[4]), content[5:]
	switch {
	case (kind == kindFrame || kind == kindKeyframe) && track != 0:
		r.Track = track
		r.Codec = id
		r.Keyframe = kind == kindKeyframe
		r.Data = content
	case kind == kindLayout && len(content) >= 4:
		r.Layout = Layout{Stage: track, StageCodec: id, Presenter: Track(binary.BigEndian.Uint32(content))}
		for content = content[4:]; len(content) >= 4 && len(r.Layout.Grid) < MaxGrid; content = content[4:] {
			r.Layout.Grid = append(r.Layout.Grid, Track(binary.BigEndian.Uint32(content)))
		}
	default:
		return Record{}, false
	}
	return r, true
}
