package directory

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Storage limits of a service.
const (
	maxRooms      = 100_000
	maxLeases     = 20_000 // per peer
	maxStateBytes = 128 << 20
	maxTTL        = time.Minute
)

// retention is how long a room's state outlives a lease that was not released. A lease outlives its holder by at least leaseTTL -
// renewInterval, and the sum exceeds the 90 s for which a standby keeps that holder's sessions.
const retention = 75 * time.Second

// A room with more than manyHolders gathers the changes of its list for notifyDelay, because each costs holders² names.
const (
	manyHolders = 16
	notifyDelay = 250 * time.Millisecond
)

// ErrFull is returned for a lease that exceeds the service's limits. It is not the sender's fault.
var ErrFull = errors.New("directory is full")

// Service is a node's server side of the directory.
type Service struct {
	live       map[identity.Name]bool
	rooms      map[string]*entry
	leases     map[identity.Name]int // per peer
	stateBytes int
	timers     timerHeap
}

// entry is a room that has holders or retained state.
type entry struct {
	name      string
	leases    map[identity.Name]*lease
	roomState []byte
	retained  timer
	notify    timer
}

type lease struct {
	incarnation uint64
	expiry      timer
}

// NewService returns an empty service.
func NewService() *Service {
	return &Service{rooms: map[string]*entry{}, leases: map[identity.Name]int{}}
}

// SetLive sets the live members.
func (s *Service) SetLive(_ time.Time, names []identity.Name) []Effect {
	s.live = make(map[identity.Name]bool, len(names))
	for _, n := range names {
		s.live[n] = true
	}
	return nil
}

// Handle handles a Claim, Lease or Release. An error is the sender's fault unless it is [ErrFull].
func (s *Service) Handle(now time.Time, from identity.Name, frame wire.Frame) ([]Effect, error) {
	room := wire.RoomOf(frame)
	if room == "" || len(room) > wire.MaxRoom {
		return nil, fmt.Errorf("%T from %s has an invalid room name of %d bytes", frame, from, len(room))
	}
	switch f := frame.(type) {
	case wire.Claim:
		return s.handleClaim(from, f), nil
	case wire.Lease:
		return s.handleLease(now, from, f)
	case wire.Release:
		e := s.rooms[room]
		if e == nil || e.leases[from] == nil || f.Incarnation < e.leases[from].incarnation {
			return nil, nil
		}
		s.removeLease(e, from)
		return s.holdersChanged(now, e, ""), nil
	}
	return nil, fmt.Errorf("unexpected %T from %s for a directory server", frame, from)
}

// Tick expires the leases that were not renewed.
func (s *Service) Tick(now time.Time) []Effect { return s.timers.tick(now) }

// Next returns when to call Tick, or the zero time if no timer is set.
func (s *Service) Next() time.Time { return s.timers.next() }

// Holders returns the nodes that have a lease for a room.
func (s *Service) Holders(room string) []identity.Name {
	if e := s.rooms[room]; e != nil {
		return e.holders()
	}
	return nil
}

// Rooms returns the number of stored rooms.
func (s *Service) Rooms() int { return len(s.rooms) }

func (s *Service) handleClaim(from identity.Name, f wire.Claim) []Effect {
	answer := wire.ClaimAnswer{Room: f.Room, ID: f.ID}
	if e := s.rooms[f.Room]; e != nil {
		answer.Known = true
		answer.Holders = e.holders()
		answer.State = e.roomState
	}
	return []Effect{Send{from, answer}}
}

func (s *Service) handleLease(now time.Time, from identity.Name, f wire.Lease) ([]Effect, error) {
	if f.TTL <= 0 {
		return nil, fmt.Errorf("lease from %s has the invalid TTL %v", from, f.TTL)
	}
	if len(f.State) > wire.MaxRoomState {
		return nil, fmt.Errorf("lease from %s has %d bytes of room state, the limit is %d", from, len(f.State), wire.MaxRoomState)
	}
	e := s.rooms[f.Room]
	if e == nil {
		if len(s.rooms) >= maxRooms {
			return nil, fmt.Errorf("%w: %d rooms", ErrFull, len(s.rooms))
		}
		e = &entry{name: f.Room, leases: map[identity.Name]*lease{}}
	}
	l := e.leases[from]
	if l != nil && f.Incarnation < l.incarnation {
		return nil, nil
	}
	isNew := l == nil
	if isNew {
		switch {
		case len(e.leases) >= wire.MaxHolders:
			return nil, fmt.Errorf("%w: %d nodes hold the room", ErrFull, len(e.leases))
		case s.leases[from] >= maxLeases:
			return nil, fmt.Errorf("%w: %d leases held by %s", ErrFull, s.leases[from], from)
		}
		l = &lease{expiry: timer{
			key: f.Room + "\x00" + string(from),
			fire: func(now time.Time) []Effect {
				s.retain(e, l)
				s.removeLease(e, from)
				return s.holdersChanged(now, e, "")
			},
		}}
		s.rooms[f.Room], e.leases[from] = e, l
		s.leases[from]++
	} else if f.Incarnation > l.incarnation { // the holder has restarted
		s.retain(e, l)
	}
	l.incarnation = f.Incarnation
	s.timers.set(&l.expiry, now.Add(min(f.TTL, maxTTL)))
	var err error
	if f.HasState {
		err = s.storeState(e, f.State)
	}
	if isNew {
		return s.holdersChanged(now, e, from), err
	}
	answer := wire.Holders{Room: e.name, Nodes: e.holders()}
	if f.HasState && err == nil {
		answer.Stored = wire.RoomStateSum(f.State)
	}
	return []Effect{Send{from, answer}}, err
}

func (s *Service) storeState(e *entry, state []byte) error {
	n := s.stateBytes - len(e.roomState) + len(state)
	if n > maxStateBytes {
		return fmt.Errorf("%w: %d bytes of room state", ErrFull, s.stateBytes)
	}
	s.stateBytes = n
	e.roomState = state
	return nil
}

// retain keeps a room's state for the sessions of a holder that has vanished.
func (s *Service) retain(e *entry, l *lease) {
	e.retained.fire = func(time.Time) []Effect {
		s.forgetIfUnused(e)
		return nil
	}
	e.retained.key = e.name
	if until := l.expiry.at.Add(retention); until.After(e.retained.at) {
		s.timers.set(&e.retained, until)
	}
}

func (s *Service) forgetIfUnused(e *entry) {
	if len(e.leases) == 0 && e.retained.index == 0 {
		s.stateBytes -= len(e.roomState)
		delete(s.rooms, e.name)
	}
}

func (s *Service) removeLease(e *entry, holder identity.Name) {
	s.timers.remove(&e.leases[holder].expiry)
	delete(e.leases, holder)
	s.leases[holder]--
	if s.leases[holder] == 0 {
		delete(s.leases, holder)
	}
	s.forgetIfUnused(e)
}

// holdersChanged answers a new holder at once, and notifies the others now or soon.
func (s *Service) holdersChanged(now time.Time, e *entry, added identity.Name) []Effect {
	if len(e.leases) <= manyHolders {
		return s.notifyHolders(e, added)
	}
	if e.notify.index == 0 {
		e.notify = timer{key: e.name, fire: func(time.Time) []Effect { return s.notifyHolders(e, "") }}
		s.timers.set(&e.notify, now.Add(notifyDelay))
	}
	if added == "" {
		return nil
	}
	return []Effect{Send{added, wire.Holders{Room: e.name, Nodes: e.holders()}}}
}

// notifyHolders sends the list of holders to the live holders, and to sender, which has just shown that it is alive.
func (s *Service) notifyHolders(e *entry, sender identity.Name) []Effect {
	holders := e.holders()
	var out []Effect
	for _, n := range holders {
		if s.live[n] || n == sender {
			out = append(out, Send{n, wire.Holders{Room: e.name, Nodes: holders}})
		}
	}
	return out
}

// holders returns a new sorted slice.
func (e *entry) holders() []identity.Name { return slices.Sorted(maps.Keys(e.leases)) }
