package leavefeature

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/login/accountsync"
	"github.com/atoll-mesh/atoll/node/policy/naming"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/recordings"
)

func (s service) remove(ctx context.Context, r *Report) error {
	handles := s.handlesOf(r.Person) // a departure forgets the address
	err := s.Login.Dismiss(r.Person)
	if err == nil || errors.Is(err, accountsync.ErrNoAccount) { // rooms may name an account that never was
		err = s.passOn(ctx, r)
	}
	heir := cmp.Or(r.Successor, "the operator")
	detail := fmt.Sprintf("to %s: rooms %d, other recordings %d", heir, len(r.Rooms), r.Recordings)
	s.record(ctx, audit.RemoveUser, r.Person, detail, err)
	if err != nil {
		return fmt.Errorf("the removal of %s is unfinished, so repeat it: %w", r.Person, err)
	}
	s.warnOfNamesakes(ctx, r, handles)
	return nil
}

func (s service) passOn(ctx context.Context, r *Report) error {
	succession := registry.Succession{From: r.Person}
	if r.Successor != "" {
		succession.To = rights.Ref{Key: r.Successor, Tenure: s.Login.Standing(r.Successor).Tenure}
		succession.Current = true
	}
	passed, err := s.Registry.Pass(time.Now(), succession)
	var denied sample
	var changes []audit.Entry
	for _, room := range passed {
		r.Rooms = append(r.Rooms, roomOf(room))
		if registry.CauseOf(s.Login, room) == registry.OwnerDenied {
			denied.add(roomOf(room).String())
		}
		if r.Successor != "" {
			changes = append(changes, audit.Entry{
				Actor: audit.ActorOf(ctx), Action: audit.ChangeRoom, Room: room.Name,
				Target: audit.Party{Kind: audit.StoredRoom, ID: room.ID}, Detail: "owner: " + r.Successor,
			})
		}
	}
	audit.Func(s.Trail.Record).Record(changes...)
	if err != nil {
		return fmt.Errorf("pass on the rooms: %w", err)
	}
	if denied.total > 0 {
		r.warnf("the login rules do not let %s host these rooms, so their keys do not work: %s", r.Successor, denied)
	}
	r.Recordings, err = feature.Lookup[*recordings.Owners](s.Env).Transfer(r.Person, succession.To)
	if err != nil {
		return fmt.Errorf("pass on the recordings: %w", err)
	}
	return nil
}

func (s service) logOut(ctx context.Context, r *Report) error {
	err := s.Login.LogOutEverywhere(r.Person)
	s.record(ctx, audit.Logout, r.Person, "everywhere", err)
	if err != nil {
		return fmt.Errorf("log out %s: %w", r.Person, err)
	}
	s.warnOfNamesakes(ctx, r, s.handlesOf(r.Person))
	return nil
}

func (s service) readmit(ctx context.Context, r *Report) error {
	if naming.Realm(r.Person) == "account:" {
		return refusef("%s needs no readmission; use atoll user add", r.Person)
	}
	err := s.Login.Readmit(r.Person)
	s.record(ctx, audit.ReadmitUser, r.Person, "", err)
	if err != nil {
		return fmt.Errorf("readmit %s: %w", r.Person, err)
	}
	return nil
}

func (s service) record(ctx context.Context, action audit.Action, key, detail string, err error) {
	target := audit.Party{Kind: audit.User, ID: key}
	entry := audit.Entry{Actor: audit.ActorOf(ctx), Action: action, Target: target, Detail: detail}
	if err != nil {
		entry.Outcome = audit.Failed
	}
	s.Trail.Record(entry)
}
