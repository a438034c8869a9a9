package conference

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"
)

// pendingCall is work for a room's loop that has one verdict. Either the loop runs it and the caller gets its result, or the caller
// withdraws it and it never runs. The loop therefore uses no argument after the caller has returned.
type pendingCall struct {
	claimed atomic.Bool // by the loop or by the caller, whichever is first
	result  chan error
}

func newPendingCall() *pendingCall { return &pendingCall{result: make(chan error, 1)} }

// event returns an event that runs f, unless the call has been withdrawn.
func (p *pendingCall) event(f func(*Conference, time.Time) error) event {
	return func(c *Conference, now time.Time) {
		if p.claimed.Swap(true) {
			return
		}
		err := errAborted // if f panics
		defer func() { p.result <- err }()
		err = f(c, now)
	}
}

// withdraw fails the call, or waits for its result if the loop has begun it.
func (p *pendingCall) withdraw(reason error) error {
	if p.claimed.Swap(true) {
		return <-p.result
	}
	return fmt.Errorf("call room: %w", reason)
}

// call runs f on the loop of an existing room and returns its result.
func (r *Rooms) call(ctx context.Context, jid string, f func(*Conference, time.Time) error) error {
	p := newPendingCall()
	return r.wait(ctx, jid, false, p, p.event(f))
}

// await is call for an entrance: it creates a missing room, and runs f once the room is open.
func (r *Rooms) await(ctx context.Context, jid string, f func(*Conference, time.Time) error) error {
	p := newPendingCall()
	return r.wait(ctx, jid, true, p, whenOpen(p.event(f)))
}

// wait posts e, which leads to the event of p, and returns the verdict.
func (r *Rooms) wait(ctx context.Context, jid string, open bool, p *pendingCall, e event) error {
	aborted, err := r.request(jid, open, e)
	if err != nil {
		return fmt.Errorf("call room: %w", err)
	}
	select {
	case err := <-p.result:
		return err
	case <-aborted:
		return p.withdraw(errAborted)
	case <-ctx.Done():
		return p.withdraw(ctx.Err())
	}
}
