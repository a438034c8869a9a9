package part

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// FrameReceiver is a part that receives frames from other nodes. Frames is called once.
type FrameReceiver interface{ Frames() []FrameHandler }

// FrameHandler handles the frames of one kind.
type FrameHandler struct {
	// Handle ignores all other frames. An error means that the sender broke the protocol.
	Handle func(now time.Time, from identity.Name, f wire.Frame) error
	// AcceptsRivals admits the frames of a node that holds another meeting of the room. Its occupants have not passed
	// this meeting's restrictions.
	AcceptsRivals bool
}

// OnFrame returns the handler for a frame type of cascade/wire.
func OnFrame[F wire.Frame](handle func(now time.Time, from identity.Name, f F)) FrameHandler {
	return FrameHandler{Handle: func(now time.Time, from identity.Name, f wire.Frame) error {
		if f, ok := f.(F); ok {
			handle(now, from, f)
		}
		return nil
	}}
}

// Topic names a feature's own frame, which carries a T as JSON and needs no type in cascade/wire. Delivery is best effort.
type Topic[T any] string

// Broadcast sends a value to the other nodes that hold the room.
func (t Topic[T]) Broadcast(r *Room, value T) error {
	payload, err := json.Marshal(value)
	if err != nil {
		return fmt.Errorf("encode frame %s: %w", t, err)
	}
	f := wire.Feature{Room: r.JID, Name: string(t), Payload: payload}
	if err := wire.Valid(f); err != nil {
		return fmt.Errorf("encode frame %s: %w", t, err)
	}
	r.Peers.Broadcast(f)
	return nil
}

// OnFrame returns the handler for the topic's frames.
func (t Topic[T]) OnFrame(handle func(now time.Time, from identity.Name, value T)) FrameHandler {
	return FrameHandler{Handle: func(now time.Time, from identity.Name, frame wire.Frame) error {
		f, ok := frame.(wire.Feature)
		if !ok || f.Name != string(t) {
			return nil
		}
		var value T
		if err := json.Unmarshal(f.Payload, &value); err != nil {
			return fmt.Errorf("decode frame %s: %w", t, err)
		}
		handle(now, from, value)
		return nil
	}}
}
