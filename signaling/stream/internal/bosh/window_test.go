package bosh

import (
	"bytes"
	"errors"
	"testing"
	"time"
)

func TestWindow(t *testing.T) {
	now, w := time.Unix(1000, 0), NewWindow(10, 25*time.Second)
	var queue [][]byte
	admit := func(h Header, want error) Request {
		t.Helper()
		r, acknowledged, err := w.Admit(now, h, false)
		if !errors.Is(err, want) {
			t.Fatalf("rid %d: %v, want %v", h.RID, err, want)
		}
		queue = queue[acknowledged:]
		return r
	}
	expect := func(r Request, action Action, payload string) {
		t.Helper()
		step := w.Next(now, r, queue)
		if got := string(bytes.Join(step.Elements, nil)); step.Action != action || got != payload {
			t.Fatalf("rid %d: action %d with %q, want %d with %q", r.rid, step.Action, got, action, payload)
		}
		if action == Read {
			w.Complete(r.rid)
		}
	}
	admit(Header{RID: 12}, ErrAhead)
	second := admit(Header{RID: 11}, nil)
	expect(second, Hold, "") // it has overtaken the first
	first := admit(Header{RID: 10}, nil)
	expect(first, Read, "")
	expect(first, Hold, "")
	queue = append(queue, []byte("a"))
	expect(first, Respond, "a")
	expect(second, Read, "")
	queue = append(queue, []byte("b"))
	expect(second, Hold, "")
	now = now.Add(spacing)
	expect(second, Respond, "b")
	expect(admit(Header{RID: 10}, nil), Respond, "a")

	third := admit(Header{RID: 12}, nil)
	admit(Header{RID: 10}, ErrForgotten)
	expect(admit(Header{RID: 11}, nil), Respond, "b")
	expect(third, Read, "")
	now = now.Add(24 * time.Second)
	expect(third, Hold, "")
	now = now.Add(time.Second)
	expect(third, Respond, "")

	late, beacon := admit(Header{RID: 14}, nil), admit(Header{RID: 15, Terminate: true}, nil)
	expect(beacon, Hold, "")
	now = now.Add(gapTimeout)
	expect(late, Retry, "")
	expect(beacon, Read, "")
}
