package tracks

import (
	"bytes"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

// maxPrerollBytes is more than 10 s of an encoder.
const maxPrerollBytes = 32 << 20

// Join writes the tracks of a file that [webm.Join] made of the spans. A part without tracks is nil. Where a span begins between two keyframes of
// a track, the frames since the first are all placed at its start.
func Join(dst io.Writer, parts []*io.SectionReader, spans []webm.Span) error {
	if !slices.ContainsFunc(parts, func(part *io.SectionReader) bool { return part != nil && part.Size() > 0 }) {
		return nil
	}
	cursors := make([]cursor, len(parts))
	for i, part := range parts {
		next, stop := iter.Pull2(Read(part, 0))
		defer stop()
		cursors[i] = cursor{next: next, prerolls: make(map[Track]*preroll)}
	}
	j := joiner{dst: dst}
	for _, span := range spans {
		if err := j.copySpan(&cursors[span.Part], span); err != nil {
			return fmt.Errorf("join the tracks of part %d: %w", span.Part, err)
		}
	}
	return nil
}

// OnlyWebM returns the tracks that describe a file with video but without tracks, as the first version of package webm wrote them.
func OnlyWebM() *io.SectionReader {
	var w Writer
	w.Layout(0, Layout{Stage: 1, StageCodec: bitstream.VP8, Grid: []Track{1}})
	return io.NewSectionReader(bytes.NewReader(w.ready), 0, int64(len(w.ready)))
}

type preroll struct {
	frames []bitstream.Frame
	bytes  int
}

// cursor reads a part, and keeps what a span needs that begins at its position.
type cursor struct {
	next     func() (Record, error, bool)
	waiting  *Record
	layout   Layout
	prerolls map[Track]*preroll
}

// advance calls visit for each record, and stops before the first for which beyond is true.
func (c *cursor) advance(beyond func(Record) bool, visit func(Record) error) error {
	for {
		if c.waiting == nil {
			r, err, ok := c.next()
			if err != nil || !ok {
				return err
			}
			r.Data = bytes.Clone(r.Data)
			c.waiting = &r
		}
		r := *c.waiting
		if beyond(r) {
			return nil
		}
		c.waiting = nil
		c.keep(r)
		if err := visit(r); err != nil {
			return err
		}
	}
}

func (c *cursor) keep(r Record) {
	if r.Track == 0 {
		gone := func(track Track) bool { return c.layout.shows(track) && !r.Layout.shows(track) }
		maps.DeleteFunc(c.prerolls, func(track Track, _ *preroll) bool { return track == r.Layout.InWebM() || gone(track) })
		c.layout = r.Layout
		return
	}
	if r.Keyframe && (c.prerolls[r.Track] != nil || len(c.prerolls) < 4*MaxGrid) {
		c.prerolls[r.Track] = new(preroll)
	}
	if p := c.prerolls[r.Track]; p != nil {
		p.frames = append(p.frames, r.Frame)
		p.bytes += len(r.Data)
		if p.bytes > maxPrerollBytes {
			delete(c.prerolls, r.Track)
		}
	}
}

func (l Layout) shows(track Track) bool {
	return track == l.Stage || track == l.Presenter || slices.Contains(l.Grid, track)
}

type joiner struct {
	Writer
	dst     io.Writer
	numbers map[Track]Track // of the current span
	last    Track
}

func (j *joiner) copySpan(c *cursor, span webm.Span) error {
	if err := c.advance(func(r Record) bool { return r.At >= span.From }, func(Record) error { return nil }); err != nil {
		return err
	}
	j.numbers = make(map[Track]Track)
	for _, track := range slices.Sorted(maps.Keys(c.prerolls)) {
		for _, f := range c.prerolls[track].frames {
			f.At = span.At
			j.Frame(j.renumber(track), f)
		}
	}
	write := func(r Record) error {
		r.At += span.At - span.From
		if r.Track != 0 {
			j.Frame(j.renumber(r.Track), r.Frame)
		} else {
			l := Layout{Stage: j.renumber(r.Layout.Stage), StageCodec: r.Layout.StageCodec, Presenter: j.renumber(r.Layout.Presenter)}
			for _, track := range r.Layout.Grid {
				l.Grid = append(l.Grid, j.renumber(track))
			}
			j.Layout(r.At, l)
		}
		_, err := j.dst.Write(j.ready)
		j.ready = j.ready[:0]
		return err
	}
	if err := write(Record{Frame: bitstream.Frame{At: span.From}, Layout: c.layout}); err != nil {
		return err
	}
	return c.advance(func(r Record) bool { return r.At >= span.To }, write)
}

func (j *joiner) renumber(track Track) Track {
	if track != 0 && j.numbers[track] == 0 {
		j.last++
		j.numbers[track] = j.last
	}
	return j.numbers[track]
}
