// Package queue decides which of one speaker's audio is posted to the speech server when, and makes captions of the
// answers. It is an engine.
//
// A speaker has one request in flight, so its captions are in order. What has waited meanwhile is merged into one request,
// because Whisper takes as long for one second as for thirty. A failed request is repeated after a second. A piece is
// dropped 15 s after its end, or when the server rejects it, and one gap stands for all that is dropped in a row.
//
// While nothing waits, the open piece is offered every 1.5 s for an interim caption. Every interim caption is followed by a
// final one with its ID.
package queue

import (
	"slices"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/caption/segment"
)

const (
	maxAge          = 15 * time.Second
	retryInterval   = time.Second
	interimInterval = 1500 * time.Millisecond
	maxMerged       = 28 * segment.Rate // samples; Whisper's window is 30 s
)

// Context is what pieces must have in common to be merged.
type Context struct {
	Language string
	// Section changes whenever a recording starts, pauses, resumes or stops, which no caption may span.
	Section int
}

// Request is audio for the server.
type Request struct {
	segment.Piece
	Context
}

// Outcome says how a request has ended.
type Outcome int

// The outcomes.
const (
	Answered Outcome = iota
	Failed
	Rejected // the same request would fail again
)

// Queue is that of one speaker. The zero value is ready for use. Its captions lack the speaker, and their IDs are unique only
// among its own.
type Queue struct {
	waiting  []Request
	inFlight *Request
	merged   int // how many of the waiting are in flight; 0 for an interim request

	retryAt   time.Time
	interimAt time.Time // of the last interim request
	shown     string    // the ID of the interim caption that awaits its final one
	isInGap   bool

	// Dropped is the length of the speech that has been dropped so far.
	Dropped time.Duration
}

// Add adds a piece that has ended, also a discarded one.
func (q *Queue) Add(r Request) { q.waiting = append(q.waiting, r) }

// IsEmpty reports whether nothing waits or is in flight.
func (q *Queue) IsEmpty() bool { return q.inFlight == nil && len(q.waiting) == 0 }

// Expire drops what is too old or was discarded. The caller must call it before IsReady.
func (q *Queue) Expire(now time.Time) (captions []caption.Caption) {
	for q.inFlight == nil && len(q.waiting) > 0 {
		switch first := q.waiting[0]; {
		case len(first.Samples) == 0:
			captions = append(captions, q.final(first, "")...)
		case now.Sub(first.End) >= maxAge:
			captions = append(captions, q.drop(first)...)
		default:
			return captions
		}
		q.waiting = slices.Delete(q.waiting, 0, 1)
	}
	return captions
}

// IsReady reports whether Take has a request.
func (q *Queue) IsReady(now time.Time) bool {
	return q.inFlight == nil && len(q.waiting) > 0 && !now.Before(q.retryAt)
}

// Take returns the request for a final caption. The caller must report its end to Done.
func (q *Queue) Take() Request {
	r := q.waiting[0]
	for q.merged = 1; q.merged < len(q.waiting); q.merged++ {
		next := q.waiting[q.merged]
		if next.Context != r.Context || len(r.Samples)+len(next.Samples) > maxMerged {
			break
		}
		if len(next.Samples) > 0 {
			r.Samples = slices.Concat(r.Samples, next.Samples)
			r.End = next.End
		}
	}
	q.inFlight = &r
	return r
}

// WantsInterim reports whether it is time for an interim caption of the piece that has been open since a time.
func (q *Queue) WantsInterim(now, openSince time.Time) bool {
	return q.IsEmpty() && min(now.Sub(openSince), now.Sub(q.interimAt)) >= interimInterval
}

// TakeInterim notes a request for the open piece. The caller must report its end to Done.
func (q *Queue) TakeInterim(now time.Time, r Request) {
	q.inFlight = &r
	q.merged = 0
	q.interimAt = now
}

// Done ends the request in flight.
func (q *Queue) Done(now time.Time, outcome Outcome, text string) []caption.Caption {
	r := *q.inFlight
	q.inFlight = nil
	switch {
	case q.merged == 0 && text == "":
		return nil
	case q.merged == 0:
		c := newCaption(r, text)
		c.Interim = true
		q.shown = c.ID
		return []caption.Caption{c}
	case outcome == Failed:
		q.retryAt = now.Add(retryInterval)
		return nil
	}
	q.waiting = slices.Delete(q.waiting, 0, q.merged)
	if outcome == Rejected {
		return q.drop(r)
	}
	return q.final(r, text)
}

// final returns no caption without text, unless that withdraws an interim one.
func (q *Queue) final(r Request, text string) []caption.Caption {
	c := newCaption(r, text)
	if text == "" && c.ID != q.shown {
		return nil
	}
	q.isInGap = q.isInGap && text == ""
	return []caption.Caption{c}
}

func (q *Queue) drop(r Request) []caption.Caption {
	q.Dropped += r.End.Sub(r.Start)
	if q.isInGap {
		return q.final(r, "")
	}
	c := newCaption(r, caption.GapText)
	c.Gap = true
	q.isInGap = true
	return []caption.Caption{c}
}

func newCaption(r Request, text string) caption.Caption {
	return caption.Caption{ID: strconv.FormatInt(r.Start.UnixMilli(), 36), Language: r.Language, Text: text, Start: r.Start, End: r.End}
}
