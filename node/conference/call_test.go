package conference

import (
	"context"
	"errors"
	"testing"
	"time"
)

// The caller wipes the keys and closes the stream as soon as Adopt returns an error.
func TestAdoptionHasOneVerdict(t *testing.T) {
	const deadline, stall = time.Second, 2 * time.Second
	for name, stallsBefore := range map[string]bool{"the loop stalls before the import": true, "the loop stalls in the import": false} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, r *rig) {
				a, b := r.client(), r.client()
				a.join()
				b.join()
				opened := false
				arrival := Arrival{Participant: b.release(), Session: b, Open: func(to TransportReceiver) (Transport, error) {
					time.Sleep(stall)
					opened = true
					return &fakeTransport{to: to}, nil
				}}
				var want error
				if stallsBefore {
					want = context.DeadlineExceeded
					r.rooms.postToRoom(testRoom, func(*Conference, time.Time) { time.Sleep(stall) })
				}
				ctx, cancel := context.WithTimeout(t.Context(), deadline)
				defer cancel()
				err := r.rooms.Adopt(ctx, testRoom, []Arrival{arrival})
				openedInTime := opened
				wait(2 * stall)
				admitted := r.rooms.Counts().Participants == 2
				if !errors.Is(err, want) || admitted != (err == nil) {
					t.Errorf("Adopt returns %v, want %v; admitted: %t", err, want, admitted)
				}
				if opened != openedInTime {
					t.Error("the loop imports the keys after Adopt has returned")
				}
			})
		})
	}
}

func TestCallThatPanicsFails(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		r.client().join()
		err := r.rooms.call(t.Context(), testRoom, func(*Conference, time.Time) error {
			inject()
			return nil
		})
		if !errors.Is(err, errAborted) {
			t.Errorf("the call returns %v", err)
		}
		wait(0)
		r.expectPanics(1)
	})
}
