package webm

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sort"
	"time"
)

// Span says that From..To of a part stands at At in a joined file.
type Span struct {
	Part         int
	From, To, At time.Duration
	Start        time.Time // the wall-clock time of From
}

// piece is a run of a part, or the stretch of one that is used.
type piece struct {
	run
	part  int
	index *index
	// isRemainder says that the piece follows time that is avoided, so it need not begin with a keyframe.
	isRemainder bool
}

// Join writes one finished file that shows all the wall-clock time of the parts, once and in order. It stays with a part
// as long as it can, and changes to the next at the last keyframe of that which leaves no gap. Time that no part covers
// is left out. Parts may be joined files, and those with nothing to play are skipped. A damaged cluster becomes silence,
// and the video freezes until the next keyframe.
//
// The time avoid[i] is taken from part i only where no other has it.
func Join(dst File, parts []*io.SectionReader, avoid ...[]Interval) (Info, []Span, error) {
	var pieces []piece
	for i, part := range parts {
		x, err := Scan{}.readIndex(part, part.Size())
		if errors.Is(err, ErrEmpty) {
			continue
		} else if err != nil {
			return Info{}, nil, fmt.Errorf("index part %d: %w", i, err)
		}
		for _, r := range x.runs() {
			pieces = append(pieces, piece{run: r, part: i, index: x})
		}
	}
	pieces = choose(avoiding(pieces, avoid))
	if len(pieces) == 0 {
		return Info{}, nil, ErrEmpty
	}
	if err := dst.Truncate(0); err != nil {
		return Info{}, nil, fmt.Errorf("empty the joined file: %w", err)
	}
	runs := make([]run, len(pieces))
	for i, p := range pieces {
		runs[i] = p.run
	}
	j := joiner{Writer: &Writer{ready: appendRuns(head(Info{Start: pieces[0].start}, growingFormat, 0), runs)}, dst: dst}
	j.open(growingFormat.Size)
	var spans []Span
	for _, p := range pieces {
		span := Span{Part: p.part, From: p.at, To: p.at + p.length, At: j.Duration(), Start: p.start}
		if err := j.copySpan(parts[p.part], p.index, span); err != nil {
			return Info{}, nil, fmt.Errorf("copy part %d: %w", p.part, err)
		}
		spans = append(spans, span)
	}
	j.Flush()
	if err := j.store(); err != nil {
		return Info{}, nil, err
	}
	// Finish must not make room by dropping clusters: the caller would delete the parts that still have them.
	info, err := Finish(dst, j.size)
	if err == nil && info.Duration < j.Duration() {
		return Info{}, nil, errors.New("write cues: no room in the joined file")
	}
	return info, spans, err
}

// choose returns the stretches of the pieces that make up the joined file.
func choose(pieces []piece) (chosen []piece) {
	slices.SortStableFunc(pieces, func(a, b piece) int { return a.start.Compare(b.start) })
	var covered time.Time
	for len(pieces) > 0 {
		from := covered
		if pieces[0].start.After(from) {
			from = pieces[0].start
		}
		next := pieces[0]
		for ; len(pieces) > 0 && !pieces[0].start.After(from); pieces = pieces[1:] {
			if pieces[0].end().After(next.end()) {
				next = pieces[0]
			}
		}
		if !next.end().After(covered) {
			continue
		}
		next.startAtKeyframe(from)
		// Rounding to audio packets can leave nothing of the piece before.
		for len(chosen) > 0 && !chosen[len(chosen)-1].start.Before(next.start) {
			chosen = chosen[:len(chosen)-1]
		}
		if len(chosen) > 0 {
			last := &chosen[len(chosen)-1]
			if next.start.Before(last.end()) {
				last.length = (next.start.Sub(last.start) + AudioFrame - 1).Truncate(AudioFrame)
			}
		}
		chosen, covered = append(chosen, next), next.end()
	}
	return chosen
}

// startAtKeyframe drops what precedes the audio packet that holds the last keyframe up to limit.
func (p *piece) startAtKeyframe(limit time.Time) {
	var skip time.Duration
	if p.isRemainder { // without a keyframe, the piece before is the better one
		skip = limit.Sub(p.start).Truncate(AudioFrame)
	}
	for _, c := range p.index.clusters {
		d := c.at.Truncate(AudioFrame) - p.at
		inPiece := d >= 0 && d < p.length
		if c.keyframe && inPiece && d <= limit.Sub(p.start) {
			skip = d
		}
	}
	p.run = run{start: p.start.Add(skip), at: p.at + skip, length: p.length - skip}
}

type joiner struct {
	*Writer
	dst  File
	size int64
}

func (j *joiner) copySpan(part io.ReaderAt, x *index, span Span) error {
	reader, clusters := clusterReader{r: part}, x.clusters
	shift, decodable := span.At-span.From, false
	first := sort.Search(len(clusters), func(i int) bool { return clusters[i].at >= span.From })
	for i := max(first-1, 0); i < len(clusters); i++ {
		c := clusters[i]
		if c.at > span.To {
			break
		}
		blocks, err := reader.read(c)
		if err != nil {
			return err
		}
		decodable = decodable && len(blocks) > 0
		// The card with which a part of the format's first version begins would flash between two frames.
		mayBeCard := i == 0 && x.opening == 0
		flashes := mayBeCard && span.At > 0 && isLoneKeyframe(blocks, clusters[1:])
		for _, k := range blocks {
			startsVideo := k.keyframe && !flashes
			switch {
			case k.at < span.From || k.at >= span.To:
			case k.track == audioTrack && k.at+shift >= j.Duration():
				j.silenceUntil(k.at + shift)
				j.Audio(k.data)
			case k.track == videoTrack && (decodable || startsVideo):
				j.Video(k.at+shift, k.data, k.keyframe)
				decodable = true
			}
		}
		if err := j.store(); err != nil {
			return err
		}
	}
	j.silenceUntil(span.To + shift)
	return nil
}

// isLoneKeyframe reports whether a part's first cluster has one frame, and was cut short by the next keyframe.
func isLoneKeyframe(blocks []block, later []cluster) bool {
	if len(blocks) == 0 || len(later) == 0 {
		return false
	}
	cutShort := later[0].keyframe && later[0].at < clusterDuration
	return cutShort && !slices.ContainsFunc(blocks[1:], func(k block) bool { return k.track == videoTrack })
}

func (j *joiner) store() error {
	n, err := j.dst.WriteAt(j.ready, j.size)
	if err != nil {
		return fmt.Errorf("write the joined file: %w", err)
	}
	j.size += int64(n)
	j.ready = j.ready[:0]
	return nil
}
