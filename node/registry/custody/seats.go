package custody

import (
	"time"

	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/outputs"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

const (
	maxSeats = 4000
	// maxGrantees is small, because every ticket carries them.
	maxGrantees = 32
)

// seats ends what a seat has with the login of its user.
type seats struct {
	*part.Room
	part.Base
	cfg Config

	users     map[taggedSeat]user
	occupants part.OccupantsVersion
	state     uint64
	mayWrite  bool
	isDue     bool // logins have changed
}

type taggedSeat struct {
	muc.Seat
	tag string
}

// user is who was logged in on a seat. It is also a value of [outputs.FieldGrantee].
type user struct {
	Seat  muc.Seat     `json:"seat"`
	Key   string       `json:"key"`
	Epoch rights.Epoch `json:"epoch"`
}

var userCodec = module.JSONCodec[user]()

func (s *seats) Phase() part.Phase { return part.Joining }

// RefreshRights implements [part.RightsObserver].
func (s *seats) RefreshRights() { s.isDue = true }

func (s *seats) Tick(now time.Time) {
	if !s.cfg.Login.Active() || !s.Gate.IsOpen() || !s.cfg.Registry.IsComplete() {
		return
	}
	mayWrite := s.Replica.MayWrite() && s.MUC.HasMedia()
	if !s.isDue && s.occupants == s.OccupantsVersion() && s.state == s.StateVersion && s.mayWrite == mayWrite {
		return
	}
	s.occupants = s.OccupantsVersion()
	s.state = s.StateVersion
	s.mayWrite = mayWrite
	if s.isDue {
		s.isDue = false
		s.judgeUsers(now)
	}
	granted := s.survey()
	if mayWrite {
		s.judgeGrantees(now)
		s.noteGrantees(now, granted)
	}
}

// survey remembers the present users, and returns the seats among theirs that have been given a role.
func (s *seats) survey() (granted []taggedSeat) {
	for o := range s.MUC.View().Roles {
		if o.Tag == "" {
			continue
		}
		seat := taggedSeat{muc.Seat{ID: o.ID, Person: o.Person}, o.Tag}
		if _, isKnown := s.users[seat]; !isKnown && len(s.users) < maxSeats {
			s.users[seat] = s.userOf(seat)
		}
		if s.MUC.HasGrant(seat.Seat) {
			granted = append(granted, seat)
		}
	}
	return granted
}

func (s *seats) userOf(seat taggedSeat) user {
	key := s.cfg.Login.ReadTag(seat.tag, nameOf(s.Room)).ID
	return user{seat.Seat, key, s.cfg.Login.Epoch(key)}
}

// judgeUsers runs at every node, so that the next sequencer does not take away what a seat has been given since.
func (s *seats) judgeUsers(now time.Time) {
	for seat, u := range s.users {
		current := s.cfg.Login.Epoch(u.Key)
		if s.mayWrite {
			s.enforce(now, u, current)
		}
		if u.Epoch.HasLeft(current) {
			delete(s.users, seat)
		} else {
			s.users[seat] = user{u.Seat, u.Key, current}
		}
	}
}

func (s *seats) judgeGrantees(now time.Time) {
	for _, id := range outputs.FieldGrantee.Subjects(s.MUC.View().State) {
		field := outputs.FieldGrantee.Of(id)
		u, ok := userCodec.Decode(field.Get(s.Replica))
		if !ok || !s.MUC.HasGrant(u.Seat) || s.enforce(now, u, s.cfg.Login.Epoch(u.Key)) {
			s.Effects.ApplyMUC(now, s.MUC.Write(now, field.Set("")))
		}
	}
}

func (s *seats) noteGrantees(now time.Time, granted []taggedSeat) {
	free := maxGrantees - len(outputs.FieldGrantee.Subjects(s.MUC.View().State))
	for _, seat := range granted {
		field := outputs.FieldGrantee.Of(seat.ID)
		if free > 0 && field.Get(s.Replica) == "" && s.MUC.HasGrant(seat.Seat) {
			free--
			s.Effects.ApplyMUC(now, s.MUC.Write(now, field.Set(userCodec.Encode(s.userOf(seat)))))
		}
	}
}

// enforce reports whether the user's login has ended.
func (s *seats) enforce(now time.Time, u user, current rights.Epoch) bool {
	switch {
	case u.Epoch.HasLeft(current):
		s.Effects.ApplyMUC(now, s.MUC.KickSeat(now, u.Seat))
	case u.Epoch.HasLoggedOut(current):
		s.Effects.ApplyMUC(now, s.MUC.DemoteSeat(now, u.Seat))
	default:
		return false
	}
	return true
}
