package webm

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/at-wat/ebml-go/webm"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
)

const (
	// unsyncedTail is how much of the end of a file a power loss may have left with holes.
	unsyncedTail = 30 * time.Second
	// minCueInterval bounds the cues of a sender that sends nothing but keyframes.
	minCueInterval = 500 * time.Millisecond
	maxDuration    = 10 * 365 * 24 * time.Hour
)

// ErrEmpty is returned for a file with nothing to play.
var ErrEmpty = errors.New("recording is empty")

// File is the part of an *os.File that Finish and Join need.
type File interface {
	io.ReaderAt
	io.WriterAt
	Truncate(size int64) error
}

// Info describes a finished file.
type Info struct {
	Start    time.Time
	Duration time.Duration
	Size     int64
}

// Finish gives the file f of size bytes its duration, size and frame rate, and makes it seekable. It drops a torn tail, appends cues and
// rewrites the head and the opening. It reads whole clusters only for the last 30 s, and drops those from the first damaged one on.
//
// Finish can be repeated after it was interrupted at any point, and writes nothing to a finished file. If the file
// cannot grow, the cues replace its last clusters. The caller syncs the file.
func Finish(f File, size int64) (Info, error) { return Scan{}.Finish(f, size) }

// Scan follows the file of a [Writer] as it grows, while each cluster is still in the page cache. Without it, finishing
// takes a disk access for every second of the file. The zero value has seen nothing.
type Scan struct{ clusters []cluster }

// Advance reads the start of each new cluster. After an error, the next call begins anew.
func (s *Scan) Advance(r io.ReaderAt, size int64) (err error) {
	s.clusters, err = scanClusters(r, s.clusters, headSize+int64(len(opening)), size)
	return err
}

// Finish is [Finish] for the file that s has followed, which must only have grown since. It is good for one attempt.
func (s Scan) Finish(f File, size int64) (Info, error) {
	x, err := s.readIndex(f, size)
	if err != nil {
		return Info{}, err
	}
	cues := x.cues()
	if err := update(f, size, cues, x.end()); err != nil {
		// Overwriting needs no new space, whereas space that is freed first could be taken by another file.
		for len(x.clusters) > 0 && x.end()+int64(len(cues)) > size {
			x.clusters = x.clusters[:len(x.clusters)-1]
		}
		if x.dropDamagedTail(f) != nil {
			return Info{}, fmt.Errorf("write cues: %w", err)
		}
		cues = x.cues()
		if err := update(f, size, cues, x.end()); err != nil {
			return Info{}, fmt.Errorf("write cues over the last clusters: %w", err)
		}
		size = -1 // unknown: the first attempt may have added some bytes
	}
	x.Size = x.end() + int64(len(cues))
	if x.Size != size {
		if err := f.Truncate(x.Size); err != nil {
			return Info{}, fmt.Errorf("drop torn tail: %w", err)
		}
	}
	format := firstFormat
	if x.opening != 0 {
		census := x.census()
		format.Size = openingSize(census.Size())
		format.Rate = census.Rate()
		if err := update(f, x.Size, appendOpening(nil, format.Size), x.opening); err != nil {
			return Info{}, fmt.Errorf("write the opening: %w", err)
		}
	}
	if err := update(f, x.Size, head(x.Info, format, x.end()), 0); err != nil {
		return Info{}, fmt.Errorf("write head: %w", err)
	}
	return x.Info, nil
}

// update writes b at offset unless it is there already.
func update(f File, size int64, b []byte, offset int64) error {
	if offset+int64(len(b)) <= size {
		if old := make([]byte, len(b)); readAt(f, old, offset) == nil && bytes.Equal(old, b) {
			return nil
		}
	}
	_, err := f.WriteAt(b, offset)
	return err
}

// index lists the playable clusters of a file.
type index struct {
	Info
	tagged   []run
	opening  int64 // its offset; 0 in the first version of the format
	clusters []cluster
}

func (s Scan) readIndex(r io.ReaderAt, size int64) (*index, error) {
	info, opens, err := readHead(r, size)
	if err != nil {
		return nil, err
	}
	runs, offset, err := readRuns(r, size)
	if err != nil {
		return nil, err
	}
	x := &index{Info: info, tagged: runs}
	if opens {
		x.opening = offset
		offset += int64(len(opening))
	}
	if x.clusters, err = scanClusters(r, s.clusters, offset, size); err != nil {
		return nil, err
	}
	return x, x.dropDamagedTail(r)
}

// census counts the senders' video.
func (x *index) census() (census bitstream.Census) {
	var size bitstream.Size
	for i, c := range x.clusters {
		if c.keyframe {
			size = bitstream.Size{Width: int(c.video.width), Height: int(c.video.height)}
			census.Sample(int(c.video.frames), time.Duration(c.video.spanMillis)*time.Millisecond)
		}
		end := x.Duration
		if i+1 < len(x.clusters) {
			end = x.clusters[i+1].at
		}
		census.Shown(size, end-c.at)
	}
	return census
}

// dropDamagedTail shortens the index until its unsynced tail is intact, and sets the duration.
func (x *index) dropDamagedTail(r io.ReaderAt) error {
	reader := clusterReader{r: r}
	x.Duration = 0
	for i := len(x.clusters) - 1; i >= 0 && x.Duration-x.clusters[i].at <= unsyncedTail; i-- {
		blocks, err := reader.read(x.clusters[i])
		if err != nil {
			return err
		}
		if len(blocks) == 0 {
			x.clusters = x.clusters[:i]
			x.Duration = 0
		}
		for _, k := range blocks {
			x.Duration = max(x.Duration, k.at.Truncate(AudioFrame)+AudioFrame)
		}
	}
	if len(x.clusters) == 0 || len(x.cuePoints()) == 0 {
		return ErrEmpty
	}
	return nil
}

// end returns the offset after the last cluster.
func (x *index) end() int64 { return x.clusters[len(x.clusters)-1].end() }

func (x *index) cuePoints() (points []webm.CuePoint) {
	add := func(at time.Duration, offset int64) {
		points = append(points, webm.CuePoint{
			CueTime:           uint64(at.Milliseconds()),
			CueTrackPositions: []webm.CueTrackPosition{{CueTrack: videoTrack, CueClusterPosition: uint64(offset - segmentOffset)}},
		})
	}
	if x.opening != 0 {
		add(0, x.opening)
	}
	var next time.Duration
	for _, c := range x.clusters {
		if c.keyframe && c.at >= next {
			next = c.at + minCueInterval
			add(c.at, c.offset)
		}
	}
	return points
}

func (x *index) cues() []byte {
	return marshal(nil, &struct{ Cues webm.Cues }{webm.Cues{CuePoint: x.cuePoints()}})
}
