// Package recorded holds meetings of actors at real nodes, records them as a stock client would, and measures what that costs.
//
// Its tests have the build tag load and need ffmpeg; tools/README.md lists them.
package recorded

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/actor"
)

const (
	nsJibri   = "http://jitsi.org/protocol/jibri"
	nsJitmeet = "http://jitsi.org/jitmeet"

	stepTimeout = 30 * time.Second
	poll        = 20 * time.Millisecond
)

// Seat is where an actor joins, and how it plays. The meeting sets the room, the role and the script.
type Seat struct {
	Node *load.Node
	actor.Config
}

// Meeting is actors in one room. The first is its moderator.
type Meeting struct {
	Actors []*actor.Actor
	Script actor.Script

	mu       sync.Mutex
	statuses [actor.People][]Status
	token    string
	key      string // for encoders
}

// Status is a change of the recording's status as an actor saw it.
type Status struct {
	At             time.Time
	Value, Failure string
}

// Meet returns once all actors have media.
func Meet(ctx context.Context, room string, turn time.Duration, seats ...Seat) (*Meeting, error) {
	// A speaker can be elected only after the node has heard its noise floor.
	return Follow(ctx, room, actor.Script{Origin: time.Now().Add(time.Second), Turn: turn, People: len(seats)}, seats...)
}

// Follow is [Meet] with a script of the caller's, which may have turns for people who are no actors.
func Follow(ctx context.Context, room string, script actor.Script, seats ...Seat) (*Meeting, error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	m := &Meeting{Script: script}
	for role, seat := range seats {
		seat.Room, seat.Role, seat.Script = room, role, m.Script
		seat.OnStanza = func(st *stanza.Element) { m.note(role, st) }
		a, err := actor.Join(ctx, seat.Node, seat.Config)
		if err != nil {
			m.End()
			return nil, err
		}
		m.Actors = append(m.Actors, a)
	}
	if len(seats) == 1 {
		return m, nil // whoever is alone gets no media session
	}
	for _, a := range m.Actors {
		if err := a.AwaitMedia(ctx); err != nil {
			m.End()
			return nil, err
		}
	}
	return m, nil
}

// End drops all actors.
func (m *Meeting) End() {
	for _, a := range m.Actors {
		a.Abort()
	}
}

func (m *Meeting) note(role int, st *stanza.Element) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if e := st.Child(nsJibri, "jibri-recording-status"); e != nil {
		seen := m.statuses[role]
		if len(seen) == 0 || seen[len(seen)-1].Value != e.Attr("status") {
			m.statuses[role] = append(seen, Status{time.Now(), e.Attr("status"), e.Attr("failure_reason")})
		}
	}
	var message struct {
		Recording struct{ Token string }
		StreamKey string
	}
	if e := st.Child(nsJitmeet, "json-message"); e != nil && json.Unmarshal([]byte(e.Text), &message) == nil {
		m.token, m.key = cmp.Or(message.Recording.Token, m.token), cmp.Or(message.StreamKey, m.key)
	}
}

// Statuses returns the changes of status that an actor has seen.
func (m *Meeting) Statuses(role int) []Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	return append([]Status(nil), m.statuses[role]...)
}

// Told waits until every actor's status has a value, and returns that of the last to learn it.
func (m *Meeting) Told(ctx context.Context, value string) (last Status, err error) {
	err = Await(ctx, stepTimeout, func() error {
		for role := range m.Actors {
			seen := m.Statuses(role)
			if len(seen) == 0 || seen[len(seen)-1].Value != value {
				return fmt.Errorf("%s was told %v, and not %q", actor.Roles[role].Name, seen, value)
			}
			if s := seen[len(seen)-1]; s.At.After(last.At) {
				last = s
			}
		}
		return nil
	})
	return last, err
}

// ErrRefused says that the node answered a request with an error.
var ErrRefused = errors.New("refused")

// Request sends the moderator's Jibri request with the given attributes.
func (m *Meeting) Request(ctx context.Context, attributes string) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	host := m.Actors[0]
	answer, err := host.Stream().Request(ctx, host.RoomJID()+"/focus", "set", `<jibri xmlns="`+nsJibri+`" `+attributes+`/>`)
	if err == nil && answer.Attr("type") != "result" {
		err = fmt.Errorf("%w: %s", ErrRefused, answer.Raw)
	}
	return err
}

// Record starts a recording, and returns its link's token and the time at which everybody knew that it was on.
func (m *Meeting) Record(ctx context.Context) (token string, on time.Time, err error) {
	if err := m.Request(ctx, `action="start" recording_mode="file"`); err != nil {
		return "", on, fmt.Errorf("start recording: %w", err)
	}
	status, err := m.Told(ctx, "on")
	if err != nil {
		return "", on, err
	}
	err = Await(ctx, stepTimeout, func() error {
		m.mu.Lock()
		defer m.mu.Unlock()
		if token = m.token; token == "" {
			return errors.New("the moderator got no link")
		}
		return nil
	})
	return token, status.At, err
}

// StreamKey has the moderator make the key with which an encoder enters.
func (m *Meeting) StreamKey(ctx context.Context, domain string) (key string, err error) {
	if _, err := m.Actors[0].Stream().Request(ctx, "broadcast."+domain, "set", `<broadcast xmlns="urn:atoll:broadcast" action="create-keys"/>`); err != nil {
		return "", fmt.Errorf("create keys: %w", err)
	}
	err = Await(ctx, stepTimeout, func() error {
		m.mu.Lock()
		defer m.mu.Unlock()
		if key = m.key; key == "" {
			return errors.New("the moderator got no stream key")
		}
		return nil
	})
	return key, err
}

// Stop stops the recording.
func (m *Meeting) Stop(ctx context.Context) error {
	return m.Request(ctx, `action="stop" recording_mode="file"`)
}

// Await polls until check returns nil. It returns the last error if that takes longer than the limit.
func Await(ctx context.Context, limit time.Duration, check func() error) error {
	for began := time.Now(); ; {
		err := check()
		if err == nil {
			return nil
		}
		waited := time.Since(began)
		if waited > limit || rest(ctx, poll+waited/50) != nil {
			return fmt.Errorf("after %v: %w", waited.Round(time.Second), err)
		}
	}
}

func rest(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
