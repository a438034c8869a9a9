package recordings

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/registry/api"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

// PassLifetime is for how long a viewer may wait and pause. The length of the recording is added to it.
const PassLifetime = 4 * time.Hour

// Recording is a recording as the API shows it to one caller.
type Recording struct {
	ID        string        `json:"id"`
	RoomID    string        `json:"room_id"` // "" outside a stored room, and after that is deleted
	Room      string        `json:"room"`
	Title     string        `json:"title"`
	State     archive.State `json:"state"`
	Started   time.Time     `json:"started"`
	Seconds   float64       `json:"seconds"`
	Bytes     int64         `json:"bytes"`
	NeedLogin bool          `json:"need_login"`
	Role      string        `json:"role"`
	Token     string        `json:"token"` // a pass
	URL       string        `json:"url"`
}

// List is a page of recordings.
type List struct {
	Recordings []Recording `json:"recordings"`
	Next       string      `json:"next,omitempty"`
}

// Link is a link for sharing.
type Link struct {
	URL     string    `json:"url"`
	Token   string    `json:"token"`
	Expires time.Time `json:"expires"`
}

// view is all that is known of a recording.
type view struct {
	record ownership
	room   *stored.Room // nil if there is none
	entry  archive.Entry
	role   stored.Role // the caller's
}

// name returns the local part of the room's JID, or "" if this node cannot or may not know it.
func (v view) name() string {
	if v.room != nil {
		return v.room.Name
	}
	return localPart(v.entry.JID)
}

func (v view) passExpiry(now time.Time) time.Time {
	return now.Add(min(PassLifetime+v.entry.Duration, sharelink.MaxPassLifetime))
}

// views leaves out the recordings in which the caller has no role. It forgets those that a node without their record has deleted.
func (s Routes) views(ctx context.Context, c api.Caller, records ...ownership) (all []view) {
	var ids []string
	for _, r := range records {
		v := view{record: r, room: s.Owners.roomOf(r)}
		if v.room != nil {
			v.role = c.RoleIn(*v.room)
		} else if c.Operator || r.User != "" && r.User == c.User.Key() {
			v.role = stored.Owner
		}
		if v.role != stored.Guest {
			all, ids = append(all, v), append(ids, r.ID)
		}
	}
	entries := s.Archive.Describe(ctx, ids...)
	for i, id := range ids {
		all[i].entry = entries[id]
		if entries[id].State == archive.Deleted {
			s.Owners.Forget(id)
		}
	}
	return slices.DeleteFunc(all, func(v view) bool {
		return v.entry.State == archive.Deleted || !c.Decide(permit.Subject{Name: v.name()}).InScope
	})
}

func (s Routes) describe(c api.Caller, v view) Recording {
	pass := s.Archive.Sign(s.pass(c, v))
	r := Recording{
		ID: v.record.ID, Room: api.DisplayName(v.name()),
		State: v.entry.State, Started: cmp.Or(v.entry.Started, catalog.Began(v.record.ID)).UTC().Truncate(time.Second),
		Seconds: v.entry.Duration.Truncate(time.Millisecond).Seconds(), Bytes: v.entry.Bytes,
		NeedLogin: v.record.NeedsLogin(v.room), Role: api.RoleName(v.role), Token: pass.Token, URL: pass.URL,
	}
	if v.room != nil {
		r.RoomID = v.room.ID
		r.Title = v.room.Title
	}
	return r
}

func (s Routes) pass(c api.Caller, v view) sharelink.Grant {
	g := sharelink.Grant{ID: v.record.ID, Expires: v.passExpiry(c.Now), Generation: v.record.Generation, Holder: s.passHolder(c, v)}
	g.IsPass = true
	if c.HostKey != "" {
		g.HostKey = hostKeyOf(*v.room)
	}
	return g
}
