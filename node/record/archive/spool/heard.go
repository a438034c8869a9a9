package spool

import (
	"io"
	"os"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/coverage"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

const maxTimelineBytes = 64 << 20

// readNotes finds out what a finished copy has heard, unless the join that made it has said so.
func (s *Spool) readNotes(r *catalog.Record, video *io.SectionReader) error {
	if r.Heard != nil {
		return nil
	}
	var events []timeline.Event
	if r.IsPart() { // the join of an earlier release has copied some notes, and lost others
		lines, err := os.Open(s.path(r.ID, r.Tag, catalog.Timeline))
		if err != nil {
			return err
		}
		defer func() { _ = lines.Close() }()
		if events, err = timeline.Parse(io.LimitReader(lines, maxTimelineBytes)); err != nil {
			return err
		}
	}
	notes, err := coverage.Read(r.Tag, r.Started, r.Duration(), events, func(from time.Duration) (audible coverage.Set, _ error) {
		intervals, err := webm.Audible(video, from)
		for _, i := range intervals {
			audible = append(audible, coverage.Span{From: i.From.UnixMilli(), To: i.To.UnixMilli()})
		}
		return audible, err
	})
	r.Heard = notes
	return err
}

func contents(inputs []Input) (copies []coverage.Copy) {
	for _, in := range inputs {
		copies = append(copies, in.Contents())
	}
	return copies
}

// inferior returns for each input when another has heard more.
func inferior(inputs []Input) [][]webm.Interval {
	copies, all := contents(inputs), make([][]webm.Interval, len(inputs))
	for i := range inputs {
		for _, s := range coverage.Inferior(copies, i) {
			all[i] = append(all[i], webm.Interval{From: time.UnixMilli(s.From), To: time.UnixMilli(s.To)})
		}
	}
	return all
}

// joinNotes returns what a file has heard that was made of the spans.
func joinNotes(inputs []Input, spans []webm.Span) *coverage.Notes {
	used := make([]coverage.Set, len(inputs))
	for _, s := range spans {
		var at time.Duration // of the interval, in its file
		for _, i := range inputs[s.Part].Coverage {
			length := i.To.Sub(i.From)
			from, to := i.From.Add(max(s.From-at, 0)), i.From.Add(min(s.To-at, length))
			used[s.Part], at = append(used[s.Part], coverage.Span{From: from.UnixMilli(), To: to.UnixMilli()}), at+length
		}
	}
	return coverage.Join(contents(inputs), used)
}
