package webm

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"math/bits"
	"strings"
	"time"

	"github.com/at-wat/ebml-go"
)

const (
	idTags      = 0x1254c367
	runsTag     = "ATOLL_RUNS"
	maxTagsSize = 1 << 20
)

// Interval is a stretch of wall-clock time.
type Interval struct{ From, To time.Time }

// run is a stretch of a file that is unbroken in wall-clock time.
type run struct {
	start      time.Time
	at, length time.Duration
}

func (r run) end() time.Time { return r.start.Add(r.length) }

type tags struct {
	Tags struct {
		Tag struct {
			Targets   struct{}
			SimpleTag struct{ TagName, TagString string }
		}
	}
}

// Coverage returns the wall-clock time that a file shows, in order. Of a finished file it reads only the start.
func Coverage(file *io.SectionReader) ([]Interval, error) {
	info, _, err := readHead(file, file.Size())
	if err != nil {
		return nil, err
	}
	x := &index{Info: info}
	if info.Duration == 0 {
		x, err = Scan{}.readIndex(file, file.Size())
	} else {
		x.tagged, _, err = readRuns(file, file.Size())
	}
	if err != nil {
		return nil, err
	}
	var intervals []Interval
	for _, r := range x.runs() {
		if last := len(intervals) - 1; last >= 0 && !r.start.After(intervals[last].To) {
			intervals[last].To = r.end()
		} else {
			intervals = append(intervals, Interval{r.start, r.end()})
		}
	}
	return intervals, nil
}

// runs returns the runs that the file still holds.
func (x *index) runs() (runs []run) {
	if len(x.tagged) == 0 {
		return []run{{start: x.Start, length: x.Duration}}
	}
	for _, r := range x.tagged {
		r.length = min(r.length, x.Duration-r.at)
		if r.length > 0 {
			runs = append(runs, r)
		}
	}
	return runs
}

func appendRuns(b []byte, runs []run) []byte {
	var text strings.Builder
	for _, r := range runs {
		fmt.Fprintln(&text, r.start.UnixNano(), r.length.Milliseconds())
	}
	var t tags
	t.Tags.Tag.SimpleTag.TagName = runsTag
	t.Tags.Tag.SimpleTag.TagString = text.String()
	return marshal(b, &t)
}

// readRuns returns the runs of a joined file, and for any file the offset of its first cluster.
func readRuns(r io.ReaderAt, size int64) ([]run, int64, error) {
	b := make([]byte, 12)
	if size < headSize+int64(len(b)) {
		return nil, 0, ErrEmpty
	}
	if err := readAt(r, b, headSize); err != nil {
		return nil, 0, err
	}
	if binary.BigEndian.Uint32(b) != idTags {
		return nil, headSize, nil
	}
	damaged := fmt.Errorf("%w: its tags are damaged", ErrEmpty)
	width := bits.LeadingZeros8(b[4]|1) + 1 // of the element's size (RFC 8794 4)
	n := int64(4+width) + int64(binary.BigEndian.Uint64(b[4:])<<width>>(64-7*width))
	if n > min(maxTagsSize, size-headSize) {
		return nil, 0, damaged
	}
	b = make([]byte, n)
	if err := readAt(r, b, headSize); err != nil {
		return nil, 0, err
	}
	var t tags
	if !unmarshal(b, &t) || t.Tags.Tag.SimpleTag.TagName != runsTag {
		return nil, 0, damaged
	}
	var (
		runs []run
		at   time.Duration
	)
	for line := range strings.Lines(t.Tags.Tag.SimpleTag.TagString) {
		var start, ms int64
		if _, err := fmt.Sscan(line, &start, &ms); err != nil || ms <= 0 || ms > (maxDuration-at).Milliseconds() {
			return nil, 0, damaged
		}
		length := time.Duration(ms) * time.Millisecond
		runs = append(runs, run{start: time.Unix(0, start).UTC(), at: at, length: length})
		at += length
	}
	return runs, headSize + n, nil
}

// unmarshal allocates no element that is larger than b, and survives a panic of the reflection in ebml.
func unmarshal(b []byte, v any) (ok bool) {
	defer func() { _ = recover() }()
	return ebml.Unmarshal(bytes.NewReader(b), v, ebml.WithMaxLeafElementSize(uint64(len(b)))) == nil
}

// Audible returns the wall-clock time in which the mix of a file had any input, from a position on. It reads all those clusters.
func Audible(file *io.SectionReader, from time.Duration) (audible []Interval, _ error) {
	x, err := Scan{}.readIndex(file, file.Size())
	if err != nil {
		return nil, err
	}
	reader, runs := clusterReader{r: file}, x.runs()
	for _, c := range x.clusters {
		if c.at+clusterDuration < from {
			continue
		}
		blocks, err := reader.read(c)
		if err != nil {
			return nil, err
		}
		for _, k := range blocks {
			isAudible := k.track == audioTrack && string(k.data) != Silence
			if !isAudible || k.at < from || len(runs) == 0 {
				continue
			}
			for len(runs) > 1 && runs[1].at <= k.at {
				runs = runs[1:]
			}
			at := runs[0].start.Add(k.at - runs[0].at)
			if last := len(audible) - 1; last >= 0 && !at.After(audible[last].To) {
				audible[last].To = at.Add(AudioFrame)
			} else {
				audible = append(audible, Interval{at, at.Add(AudioFrame)})
			}
		}
	}
	return audible, nil
}
