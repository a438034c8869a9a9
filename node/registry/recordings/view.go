package recordings

import (
	"cmp"
	"context"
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
	Required  bool          `json:"required"`
	MayDelete bool          `json:"may_delete"`

	LinkSeconds    int64 `json:"link_seconds"`
	MaxLinkSeconds int64 `json:"max_link_seconds"`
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

	isRequired     bool
	permit.Verdict // for the caller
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

// judge takes an empty entry for a first opinion, which refuses nobody whom the entry would admit.
func (o *Owners) judge(c api.Caller, r ownership, entry archive.Entry) view {
	v := view{record: r, room: o.roomOf(r), entry: entry}
	isListed := func(name string) bool { return name != "" && o.policy.MustRecord(name) }
	v.isRequired = o.isMarkedRequired(r.ID) || isListed(v.name()) || isListed(localPart(entry.JID))
	subject := o.subjectOf(r, v.room, v.name())
	subject.Recording.Required = v.isRequired
	v.Verdict = c.Decide(subject)
	return v
}

func (o *Owners) mayHaveRole(c api.Caller, r ownership) bool {
	return o.judge(c, r, archive.Entry{}).Role != stored.Guest
}

// views leaves out the recordings in which the caller has no role. It forgets those that a node without their record has deleted.
func (s Routes) views(ctx context.Context, c api.Caller, records ...ownership) (all []view) {
	var ids []string
	for _, r := range records {
		ids = append(ids, r.ID)
	}
	entries := s.Archive.Describe(ctx, ids...)
	for _, r := range records {
		v := s.Owners.judge(c, r, entries[r.ID])
		if v.entry.State == archive.Deleted {
			s.Owners.Forget(r.ID)
		} else if v.Role != stored.Guest && v.InScope {
			all = append(all, v)
		}
	}
	return all
}

func (s Routes) describe(c api.Caller, v view) Recording {
	pass := s.Archive.Sign(s.pass(c, v))
	lifetimes := s.Archive.Lifetimes()
	r := Recording{
		ID: v.record.ID, Room: api.DisplayName(v.name()),
		State: v.entry.State, Started: cmp.Or(v.entry.Started, catalog.Began(v.record.ID)).UTC().Truncate(time.Second),
		Seconds: v.entry.Duration.Truncate(time.Millisecond).Seconds(), Bytes: v.entry.Bytes,
		NeedLogin: v.record.NeedsLogin(v.room), Role: api.RoleName(v.Role), Token: pass.Token, URL: pass.URL,
		Title: s.Owners.Title(v.record.ID), Required: v.isRequired, MayDelete: v.MayDelete,
		LinkSeconds: int64(lifetimes.Default / time.Second), MaxLinkSeconds: int64(lifetimes.Max / time.Second),
	}
	if v.room != nil {
		r.RoomID = v.room.ID
	}
	return r
}

func (s Routes) pass(c api.Caller, v view) sharelink.Grant {
	g := sharelink.Grant{ID: v.record.ID, Expires: v.passExpiry(c.Now), Generation: v.record.Generation, IsPass: true}
	switch {
	case c.Operator:
		g.Holder = operatorsPass
	case c.HostKey != "":
		g.HostKey = hostKeyOf(*v.room)
	default:
		m := maker{Ref: s.Owners.remember(c.User), Needs: rankCoHost, Session: c.User.Mark()}
		g.Holder = s.Owners.newHolder(m, "", g.Expires)
	}
	return g
}
