package bosh

import (
	"errors"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
)

const (
	requests = 2 // that a client may have open

	// maxResponse bounds the payload of a response, unless that is one element. The client's next request acknowledges it.
	maxResponse = 256 << 10
	spacing     = 100 * time.Millisecond // between responses with payloads
	// gapTimeout is how long a request waits for its predecessor, whose third attempt comes after 8 s.
	gapTimeout = 20 * time.Second
	// skipTimeout is how long a request waits for a predecessor that may never come.
	skipTimeout = time.Second
)

// The errors of [Window.Admit].
var (
	ErrAhead     = errors.New("the rid is beyond the window")
	ErrForgotten = errors.New("the response is no longer kept")
)

// Window is the state of a session's requests. The elements for the client are in a queue that the caller owns: it
// begins with those of the responses that are kept, and ends with those that have not been sent.
type Window struct {
	wait     time.Duration
	received uint64   // all requests up to this one have been read
	partial  uint32   // elements of the next one that have been read
	answered uint64   // all requests up to this one have a response
	kept     []uint32 // how many elements the last responses carry, oldest first

	lastPayload time.Time
	// A stale window is a copy from a server that went on and then failed. That server had the first recorded elements of
	// the queue, and may have answered the requests before skipUntil.
	stale     bool
	recorded  int
	skipUntil uint64
}

// NewWindow returns the window of a session whose first request has this rid.
func NewWindow(rid uint64, wait time.Duration) *Window {
	return &Window{wait: wait, received: rid - 1, answered: rid - 1}
}

// Export returns what another server needs to go on.
func (w *Window) Export() *session.BOSH {
	return &session.BOSH{Wait: uint32(w.wait / time.Second), Received: w.received, Partial: w.partial, Answered: w.answered, Kept: slices.Clone(w.kept)}
}

// Import returns the window of a session that comes from another server.
func Import(s session.Stream) (*Window, error) {
	b := s.BOSH
	w := &Window{
		wait: time.Duration(b.Wait) * time.Second, received: b.Received, partial: b.Partial, answered: b.Answered, kept: slices.Clone(b.Kept),
		stale: s.Revived, recorded: min(int(s.Recorded), len(s.Unacked)),
	}
	if w.received > maxRID || w.answered > w.received || w.received-w.answered > 1 || uint64(len(w.kept)) > w.answered || sum(w.kept) > len(s.Unacked) {
		return nil, errors.New("the BOSH window is inconsistent")
	}
	return w, nil
}

// Request is one attempt at a request.
type Request struct {
	rid              uint64
	empty, terminate bool
	repeated         bool
	arrived          time.Time
}

// Admit takes a request that has just arrived. empty says that it carries nothing. The caller must remove the first
// acknowledged elements from the queue.
func (w *Window) Admit(now time.Time, h Header, empty bool) (r Request, acknowledged int, err error) {
	r = Request{rid: h.RID, empty: empty && !h.Terminate, terminate: h.Terminate, arrived: now}
	open := uint64(requests)
	if r.terminate {
		open++
	}
	delivered := r.rid - min(r.rid, open) // the client has the responses up to this one
	switch {
	case r.rid <= w.answered-uint64(len(w.kept)):
		return r, 0, ErrForgotten
	case w.stale:
		if r.empty { // clients poll only when no request is open
			delivered = r.rid - 1
		}
		w.stale = false
		w.skipUntil = r.rid + requests
		if delivered > w.answered {
			acknowledged = w.recorded
			w.kept = nil
			w.answered = delivered
			w.Complete(delivered)
		}
	case delivered > w.received:
		return r, 0, ErrAhead
	}
	r.repeated = r.rid <= w.received
	w.answerEmpty(delivered)
	for len(w.kept) > 0 && w.answered-uint64(len(w.kept)) < delivered {
		acknowledged += int(w.kept[0])
		w.kept = w.kept[1:]
	}
	return r, acknowledged, nil
}

// Action is what to do with a request.
type Action int

// The actions.
const (
	Hold    Action = iota // ask again at Step.Until, or when something has changed
	Read                  // handle its elements from Step.Skip on, call Advance for each and then Complete
	Respond               // with Step.Elements
	Retry                 // its predecessor has not come: fail it, so that the client repeats it
)

// Step is the next thing to do with a request.
type Step struct {
	Action   Action
	Until    time.Time
	Skip     int
	Elements [][]byte // part of the queue
}

// Next returns what to do with an admitted request now.
func (w *Window) Next(now time.Time, r Request, queue [][]byte) Step {
	if r.rid > w.received+1 {
		skips := r.terminate || r.rid <= w.skipUntil
		until := r.arrived.Add(gapTimeout)
		if skips {
			until = r.arrived.Add(skipTimeout)
		}
		switch {
		case now.Before(until):
			return Step{Action: Hold, Until: until}
		case !skips:
			return Step{Action: Retry}
		}
		w.Complete(r.rid - 1)
	}
	if r.rid > w.received {
		return Step{Action: Read, Skip: int(w.partial)}
	}
	if r.rid > w.answered {
		unsent := queue[sum(w.kept):]
		until := r.arrived.Add(w.wait)
		switch {
		case len(unsent) > 0 && !r.empty:
			until = w.lastPayload.Add(spacing)
		case len(unsent) > 0 || r.repeated:
			until = now
		}
		if now.Before(until) {
			return Step{Action: Hold, Until: until}
		}
		w.answered = r.rid
		w.kept = append(w.kept, fit(unsent))
		if len(unsent) > 0 {
			w.lastPayload = now
		}
	}
	i := len(w.kept) - 1 - int(w.answered-r.rid)
	if i < 0 { // the client has had the response from another attempt
		return Step{Action: Respond}
	}
	return Step{Action: Respond, Elements: queue[sum(w.kept[:i]):sum(w.kept[:i+1])]}
}

// Advance notes that one more element of the current request has been read.
func (w *Window) Advance() { w.partial++ }

// Complete notes that a request has been read. It releases the request before it, with an empty response: nobody may be
// waiting for that one any more.
func (w *Window) Complete(rid uint64) {
	if rid > w.received {
		w.received = rid
		w.partial = 0
		w.answerEmpty(rid - 1)
	}
}

// Flushed reports whether a request can be told that the session is over without the client missing an element.
func (w *Window) Flushed(r Request, queue [][]byte) bool {
	return r.rid > w.answered && sum(w.kept) == len(queue)
}

func (w *Window) answerEmpty(rid uint64) {
	for ; w.answered < rid; w.answered++ {
		w.kept = append(w.kept, 0)
	}
}

// fit returns how many elements go into one response.
func fit(elements [][]byte) (n uint32) {
	size := 0
	for _, xml := range elements {
		size += len(xml)
		if size > maxResponse && n > 0 {
			break
		}
		n++
	}
	return n
}

func sum(counts []uint32) (n int) {
	for _, c := range counts {
		n += int(c)
	}
	return n
}
