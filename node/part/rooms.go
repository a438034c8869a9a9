package part

import (
	"context"
	"errors"
	"time"
)

// ErrNoRoom says that this node does not hold a room, and has not opened it.
var ErrNoRoom = errors.New("no such room")

// Rooms lets a feature's goroutines run functions on the loop of a room, which is given by its bare JID. A panic in
// such a function ends only the room, so the function must release its locks by defer.
type Rooms interface {
	// Names returns the main rooms that this node holds.
	Names() []string
	// Call runs f in a room that this node holds, and returns its result. f never runs after Call has returned.
	Call(ctx context.Context, jid string, f func(time.Time, *Room) error) error
	// Await is Call for an entrance: it opens a missing room, and waits for the cluster's answer.
	Await(ctx context.Context, jid string, f func(time.Time, *Room) error) error
	// Post queues f, unless the room is overloaded. With open, it opens a missing room.
	Post(jid string, open bool, f func(time.Time, *Room)) error
	// Enter opens a room for a new occupant, under the limits and in the queue of joins. It calls admit when the
	// occupant's turn has come.
	Enter(jid string, cfg OccupantConfig, admit func(time.Time, *Room, Occupant)) (Occupant, error)
}
