package conference_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/part"
)

// This package stands for a feature that runs functions on a room's loop and has no part, such as the admin API.
func TestPanicInAFeaturesFunctionEndsOnlyItsRoom(t *testing.T) {
	const jid = "hall@conference.example.org"
	fail := func(time.Time, *part.Room) error { panic("injected") }
	for name, provoke := range map[string]func(context.Context, *conference.Rooms){
		"Call": func(ctx context.Context, r *conference.Rooms) {
			conference.HoldOpen(r, jid)
			_ = r.Call(ctx, jid, fail)
		},
		"Await": func(ctx context.Context, r *conference.Rooms) { _ = r.Await(ctx, jid, fail) },
		"Post": func(_ context.Context, r *conference.Rooms) {
			_ = r.Post(jid, true, func(time.Time, *part.Room) { panic("injected") })
		},
		"Enter": func(_ context.Context, r *conference.Rooms) {
			_, _ = r.Enter(jid, part.OccupantConfig{}, func(time.Time, *part.Room, part.Occupant) { panic("injected") })
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				rooms := conference.NewRooms(conference.Config{Domain: "example.org", Log: slog.New(slog.DiscardHandler)})
				provoke(t.Context(), rooms)
				time.Sleep(time.Minute)
				if err := rooms.Close(t.Context()); rooms.Panics() != 1 || !errors.Is(err, conference.ErrPanicked) {
					t.Errorf("%d panics, want 1: %v", rooms.Panics(), err)
				}
			})
		})
	}
}
