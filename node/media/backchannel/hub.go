package backchannel

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/module/questions"
)

// Codes of refusals, besides those of [questions.Refusal].
const (
	codeInvalid     = "invalid"
	codeTooLong     = "too-long"
	codeTooFast     = "too-fast"
	codeClosed      = "closed"
	codeFull        = "full"
	codeUnavailable = "unavailable"
)

// Hub is where the viewers of a room at this node meet its loop. It is safe for concurrent use.
type Hub struct {
	view atomic.Pointer[view]

	mu     sync.Mutex
	ledger ledger
	inbox  inbox
}

// inbox is what viewers have done since the loop last looked.
type inbox struct {
	since     time.Time // zero while it is empty
	ballots   map[ballotKey]ballot
	questions []question
	declined  []string
}

type ballotKey struct {
	poll   string
	viewer uint64
}

// question is on its way into the room state.
type question struct {
	questions.Question
	at time.Time
	// refuse tells the viewer, and does not block.
	refuse func(code string)
}

func newHub() *Hub {
	h := &Hub{ledger: ledger{}}
	h.view.Store(&view{replaced: make(chan struct{})})
	return h
}

func (h *Hub) publish(next *view) {
	if old := h.view.Load(); next.succeed(old) {
		h.view.Store(next)
		close(old.replaced)
	}
}

func (in *inbox) touch(now time.Time) {
	if in.since.IsZero() {
		in.since = now
	}
}

// vote returns the ballot that counts afterwards, or the code of a refusal.
func (h *Hub) vote(now time.Time, key ballotKey, b ballot) (ballot, string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch box := h.ledger[key.poll]; {
	case box == nil, !box.closedAt.IsZero():
		return b, codeClosed
	case !box.isValid(b.choices):
		return b, codeInvalid
	case !box.hasSpaceFor(key.viewer, MaxBallots):
		return b, codeFull
	case !box.put(key.viewer, b):
		return box.ballots[key.viewer], ""
	}
	h.inbox.touch(now)
	if h.inbox.ballots == nil {
		h.inbox.ballots = make(map[ballotKey]ballot)
	}
	h.inbox.ballots[key] = b
	h.ledger[key.poll].local[key.viewer] = b
	return b, ""
}

func (h *Hub) ballotOf(key ballotKey) (b ballot, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if box := h.ledger[key.poll]; box != nil {
		b, ok = box.ballots[key.viewer]
	}
	return b, ok
}

// ask returns the code of a refusal, or "".
func (h *Hub) ask(q question) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	others := 0
	for _, other := range h.inbox.questions {
		if other.Viewer == q.Viewer && other.Ref != q.Ref {
			others++
		}
	}
	switch {
	case others >= questions.MaxPendingEach:
		return string(questions.TooMany)
	case len(h.inbox.questions) >= questions.MaxStored:
		return codeFull
	}
	h.inbox.touch(q.at)
	h.inbox.questions = append(h.inbox.questions, q)
	return ""
}

func (h *Hub) decline(now time.Time, viewer uint64) {
	id, ok := h.view.Load().invited[viewer]
	h.mu.Lock()
	defer h.mu.Unlock()
	if ok && !slices.Contains(h.inbox.declined, id) && len(h.inbox.declined) < wire.MaxViewerQuestions {
		h.inbox.touch(now)
		h.inbox.declined = append(h.inbox.declined, id)
	}
}

// waitingSince returns when the oldest input in the inbox came, or the zero time.
func (h *Hub) waitingSince() time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.inbox.since
}

func (h *Hub) drain() (in inbox) {
	h.mu.Lock()
	defer h.mu.Unlock()
	in = h.inbox
	h.inbox = inbox{}
	return in
}

// withLedger runs f while no viewer votes.
func (h *Hub) withLedger(f func(ledger)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f(h.ledger)
}

// forget drops the view of a room without viewers, so that the next one does not get it.
func (h *Hub) forget() {
	if old := h.view.Load(); len(old.public) > 0 {
		h.view.Store(&view{version: old.version + 1, replaced: make(chan struct{})})
		close(old.replaced)
	}
}
