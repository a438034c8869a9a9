package seglog

import (
	"cmp"
	"context"
	"encoding/json"
	"math"
	"os"
	"slices"
	"time"
)

// Position orders the records of a log: by time, and then as they were appended.
type Position struct {
	Micros int64  `json:"micros"` // Unix time
	Seq    uint64 `json:"seq"`
}

// Compare returns a negative number if p is older than o, and a positive one if it is newer.
func (p Position) Compare(o Position) int {
	return cmp.Or(cmp.Compare(p.Micros, o.Micros), cmp.Compare(p.Seq, o.Seq))
}

// Query selects records.
type Query struct {
	From, To time.Time                // a period that the record must touch; a zero time leaves that end open
	Match    func(keys []string) bool // nil matches all; it must not keep the slice
	Before   Position                 // of the last record of the previous page, or zero
	Limit    int
}

// Found is a record that a search returns.
type Found struct {
	Position
	Value json.RawMessage
}

// Page is the result of a search.
type Page struct {
	Records []Found // newest first
	More    bool
	Damaged bool // a record that might have matched is unreadable
}

type search struct {
	Query
	Page
	from, to  int64
	isExpired func(end int64) bool
}

// Search returns the newest records that match. It sees those that are on disk, not those in the queue.
func (l *Log) Search(ctx context.Context, q Query) (Page, error) {
	select {
	case <-l.loaded:
	case <-ctx.Done():
		return Page{}, ctx.Err()
	}
	s := search{Query: q, from: q.From.UnixMicro(), to: q.To.UnixMicro()}
	if q.To.IsZero() {
		s.to = math.MaxInt64
	}
	if q.Before == (Position{}) {
		s.Before.Micros = math.MaxInt64
	}
	type candidate struct {
		*segment
		newest int64
	}
	var candidates []candidate
	l.files.RLock()
	defer l.files.RUnlock()
	l.mu.Lock()
	s.isExpired = l.olderThan(l.stats.Retention)
	for _, seg := range l.segments {
		if s.isExpired(seg.MinEnd) && s.isExpired(seg.MaxEnd) {
			continue
		}
		if l.stats.Retention > 0 && seg.Records+seg.Damaged > 0 && seg.MaxEnd >= s.from && seg.MinTime <= min(s.to, s.Before.Micros) {
			candidates = append(candidates, candidate{seg, seg.MaxTime})
			s.Damaged = s.Damaged || seg.Damaged > 0
		}
	}
	unread := l.stats.Err
	if len(l.segments) > 0 {
		unread = nil // the error is one of deleting
	}
	l.mu.Unlock()

	slices.SortFunc(candidates, func(a, b candidate) int { return cmp.Compare(b.newest, a.newest) })
	for _, c := range candidates {
		if err := ctx.Err(); err != nil {
			return Page{}, err
		}
		if !s.wants(Position{c.newest, math.MaxUint64}) {
			break
		}
		if !l.searchSegment(&s, c.segment) {
			s.Damaged = true
		}
	}
	s.More = len(s.Records) > q.Limit
	if s.More {
		s.Records = s.Records[:q.Limit]
	}
	return s.Page, unread
}

// wants reports whether a record would be on the page, or be the one beyond it which shows that there are more.
func (s *search) wants(p Position) bool {
	return len(s.Records) <= s.Limit || p.Compare(s.Records[s.Limit].Position) > 0
}

// searchSegment adds a segment's matches to the page, and reports whether all could be read.
func (l *Log) searchSegment(s *search, seg *segment) (intact bool) {
	l.mu.Lock()
	x := seg.index
	l.mu.Unlock()
	intact, indexed := true, true
	if x.entries == nil {
		x, indexed = readIndex(indexPath(seg.path))
		if !indexed {
			contents, err := os.ReadFile(seg.path)
			x = buildIndex(contents)
			intact = err == nil && x.Damaged == 0
		}
	}
	var matches []entry
	for e := range x.all() {
		isInPeriod := e.end >= s.from && e.Micros <= s.to && !s.isExpired(e.end)
		if isInPeriod && e.Compare(s.Before) < 0 && s.wants(e.Position) && (s.Match == nil || s.Match(e.keys)) {
			matches = append(matches, e)
		}
	}
	if !s.read(seg.path, matches) {
		intact = false
	}
	if !intact || !indexed {
		l.mu.Lock()
		seg.suspect = true
		l.mu.Unlock()
	}
	return intact
}

func (s *search) read(path string, matches []entry) (intact bool) {
	if len(matches) == 0 {
		return true
	}
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }()
	intact = true
	slices.SortFunc(matches, func(a, b entry) int { return b.Compare(a.Position) })
	for _, e := range matches {
		if !s.wants(e.Position) {
			break
		}
		text := make([]byte, e.size)
		_, _ = file.ReadAt(text, e.offset) // what is missing fails the checksum
		l, ok := decodeLine(text)
		if !ok || l.Seq != e.Seq {
			intact = false
			continue
		}
		at, isRepeat := slices.BinarySearchFunc(s.Records, e.Position, func(f Found, p Position) int { return p.Compare(f.Position) })
		if isRepeat {
			continue
		}
		s.Records = slices.Insert(s.Records, at, Found{e.Position, l.Value})
		s.Records = s.Records[:min(len(s.Records), s.Limit+1)]
	}
	return intact
}
