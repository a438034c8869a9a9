package queue

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/caption/segment"
)

func at(seconds float64) time.Time { return time.UnixMilli(int64(seconds * 1000)) }

func piece(from, to float64) Request {
	return Request{Piece: segment.Piece{Start: at(from), End: at(to), Samples: make([]int16, int((to-from)*segment.Rate))}}
}

func discarded(from float64) Request {
	return Request{Piece: segment.Piece{Start: at(from), End: at(from)}}
}

func want(t *testing.T, captions []caption.Caption, want ...string) {
	t.Helper()
	var got []string
	for _, c := range captions {
		line := fmt.Sprintf("%d-%d %s", c.Start.Unix(), c.End.Unix(), c.Text)
		if c.Interim {
			line += "..."
		}
		if got = append(got, line); c.Gap != (c.Text == caption.GapText) || c.ID != newCaption(discarded(float64(c.Start.Unix())), "").ID {
			t.Errorf("%+v", c)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWhatWaitsIsMerged(t *testing.T) {
	var q Queue
	q.Add(piece(0, 1))
	q.Take()
	german, recorded := piece(8, 9), piece(10, 11)
	german.Language, recorded.Context = "de", Context{"de", 1}
	for _, r := range []Request{piece(2, 3), discarded(4), piece(5, 7), german, recorded} {
		q.Add(r)
	}
	if q.IsReady(at(11)) {
		t.Error("a second request is ready")
	}
	want(t, q.Done(at(11), Answered, "a"), "0-1 a")
	if r := q.Take(); segment.Duration(r.Samples) != 3*time.Second {
		t.Errorf("the request has %v", segment.Duration(r.Samples))
	}
	want(t, q.Done(at(11), Answered, "b"), "2-7 b")
	q.Take()
	want(t, q.Done(at(11), Answered, ""))
	q.Take()
	if want(t, q.Done(at(11), Answered, "c"), "10-11 c"); !q.IsEmpty() {
		t.Error("something is left")
	}
}

func TestFailures(t *testing.T) {
	var q Queue
	q.Add(piece(0, 1))
	q.Take()
	if want(t, q.Done(at(2), Failed, "")); q.IsReady(at(2.9)) || !q.IsReady(at(3)) {
		t.Error("the request is not repeated after a second")
	}
	q.Add(piece(2, 4))
	want(t, q.Expire(at(15.9)))
	want(t, q.Expire(at(19)), "0-1 […]")
	q.Add(piece(20, 21))
	q.Take()
	want(t, q.Expire(at(40))) // it is in flight
	want(t, q.Done(at(40), Answered, "a"), "20-21 a")
	q.Add(piece(41, 42))
	q.Take()
	if want(t, q.Done(at(43), Rejected, ""), "41-42 […]"); !q.IsEmpty() || q.Dropped != 4*time.Second {
		t.Errorf("%v are dropped, and %d pieces wait", q.Dropped, len(q.waiting))
	}
}

func TestMinutesOfTimeoutsAreBounded(t *testing.T) {
	var q Queue
	gaps := 0
	for second := 6.0; second < 180; second++ {
		if int(second)%6 == 0 {
			q.Add(piece(second-6, second))
		}
		if int(second)%9 == 0 && q.inFlight != nil {
			q.Done(at(second), Failed, "")
		}
		if gaps += len(q.Expire(at(second))); q.IsReady(at(second)) && len(q.Take().Samples) > maxMerged || len(q.waiting) > 5 {
			t.Fatalf("after %v s, %d pieces wait", second, len(q.waiting))
		}
	}
	if gaps != 1 {
		t.Errorf("%d gaps", gaps)
	}
}

func TestEveryInterimCaptionGetsAFinalOne(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(*Queue) []caption.Caption
		want string
	}{
		"answered":  {func(q *Queue) []caption.Caption { q.Add(piece(10, 13)); q.Take(); return q.Done(at(14), Answered, "b") }, "10-13 b"},
		"no text":   {func(q *Queue) []caption.Caption { q.Add(piece(10, 13)); q.Take(); return q.Done(at(14), Answered, "") }, "10-13 "},
		"discarded": {func(q *Queue) []caption.Caption { q.Add(discarded(10)); return q.Expire(at(14)) }, "10-10 "},
		"dropped":   {func(q *Queue) []caption.Caption { q.Add(piece(10, 13)); return q.Expire(at(30)) }, "10-13 […]"},
		"in a gap":  {func(q *Queue) []caption.Caption { q.isInGap = true; q.Add(piece(10, 13)); return q.Expire(at(30)) }, "10-13 "},
	} {
		t.Run(name, func(t *testing.T) {
			var q Queue
			if q.WantsInterim(at(11.4), at(10)) || !q.WantsInterim(at(11.5), at(10)) {
				t.Error("the first is not due after 1.5 s")
			}
			if q.TakeInterim(at(11.5), piece(10, 11)); q.WantsInterim(at(20), at(10)) {
				t.Error("a second is due while the first is in flight")
			}
			if want(t, q.Done(at(12), Answered, "a"), "10-11 a..."); q.WantsInterim(at(12.9), at(10)) || !q.WantsInterim(at(13), at(10)) {
				t.Error("the second is not due 1.5 s after the first")
			}
			want(t, c.end(&q), c.want)
		})
	}
}
