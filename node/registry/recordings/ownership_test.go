package recordings

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

var (
	now    = time.Unix(1_800_000_000, 0)
	open   = &stored.Room{}
	closed = &stored.Room{Settings: stored.Settings{RecordingsNeedLogin: true}}
)

func TestCheck(t *testing.T) {
	revoked, rekeyed := ownership{}.RevokeLinks(now), new(open.Revoke(now, stored.HostKey))
	for name, c := range map[string]struct {
		r    ownership
		room *stored.Room
		g    sharelink.Grant
		want error
	}{
		"without a record":            {},
		"by its own rule":             {r: ownership{}.RequireLogin(now, open, true), room: open, want: sharelink.ErrNeedsLogin},
		"by its room's":               {room: closed, want: sharelink.ErrNeedsLogin},
		"by its deleted room's":       {r: ownership{Heir: heirOf(*closed)}, want: sharelink.ErrNeedsLogin},
		"the room has changed":        {r: ownership{Heir: heirOf(*closed)}, room: open},
		"by a later release's":        {r: ownership{Login: "co-hosts"}, want: sharelink.ErrNeedsLogin},
		"exempt":                      {r: ownership{}.RequireLogin(now, closed, false), room: closed},
		"not exempt from a later one": {r: ownership{}.RequireLogin(now, open, false), room: closed, want: sharelink.ErrNeedsLogin},
		"a pass":                      {room: closed, g: sharelink.Grant{IsPass: true}},
		"a revoked link":              {r: revoked, want: sharelink.ErrRevoked},
		"a revoked pass":              {r: revoked, g: sharelink.Grant{IsPass: true}, want: sharelink.ErrRevoked},
		"revoked twice at once":       {r: revoked.RevokeLinks(now), g: sharelink.Grant{Generation: revoked.Generation}, want: sharelink.ErrRevoked},
		"a link ahead of the record":  {g: sharelink.Grant{Generation: revoked.Generation}},
		"a host key's pass":           {room: open, g: sharelink.Grant{IsPass: true, HostKey: hostKeyOf(*open)}},
		"a revoked host key's":        {room: rekeyed, g: sharelink.Grant{IsPass: true, HostKey: hostKeyOf(*open)}, want: sharelink.ErrRevoked},
		"a deleted room's host key's": {g: sharelink.Grant{IsPass: true, HostKey: hostKeyOf(*open)}, want: sharelink.ErrRevoked},
		"deleted":                     {r: ownership{Deleted: true}, g: sharelink.Grant{IsPass: true}, want: sharelink.ErrDeleted},
	} {
		if got := c.r.Check(c.room, c.g); !errors.Is(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestMergeLosesNoChange(t *testing.T) {
	nobodys := ownership{}
	rooms := ownership{Room: "01", Heir: Heir{User: "account:ann", Edited: 1}}
	bequeathed := ownership{Room: "01", Heir: Heir{User: "account:cem", NeedsLogin: true, Edited: 2}}
	want := bequeathed.RequireLogin(now, nil, true).RevokeLinks(now)
	copies := []ownership{nobodys.RequireLogin(now, nil, true), rooms.RevokeLinks(now), bequeathed, {Room: "02", Heir: Heir{Edited: 3}}}
	for first := range copies {
		var forward, backward ownership
		for i := range copies {
			next := copies[(first+i)%len(copies)]
			forward, backward = mergeOwnership(forward, next), mergeOwnership(next, backward)
		}
		if !reflect.DeepEqual(forward, want) || !reflect.DeepEqual(backward, want) {
			t.Errorf("got %+v and %+v, want %+v", forward, backward, want)
		}
	}
	if gone := (ownership{Deleted: true}); !mergeOwnership(gone, want).Deleted || !mergeOwnership(want, gone).Deleted {
		t.Error("a deleted recording has returned")
	}
}

func TestConcurrentRestrictionsHoldWhateverTheClocksSay(t *testing.T) {
	inherit := func(r ownership, at time.Time, owner string, login bool) ownership {
		return r.Inherit(stored.Room{Settings: stored.Settings{Owner: owner, RecordingsNeedLogin: login}, Edited: at.UnixMilli()})
	}
	for _, other := range []time.Time{now.AddDate(-1, 0, 0), now.AddDate(1, 0, 0)} {
		r := ownership{Heir: Heir{User: "cem"}}
		a := inherit(r, now, "cem", true).RequireLogin(now, closed, true).RevokeLinks(now).Succeed(r, 1)
		b := inherit(r, other, "ann", false).RequireLogin(other, closed, false).RevokeLinks(other).Succeed(r, 2)
		merged := mergeOwnership(a, b)
		equal(t, "in the other order", mergeOwnership(b, a), merged)
		got := []any{merged.User, merged.Heir.NeedsLogin, merged.Login, merged.Generation > max(a.Generation, b.Generation)}
		equal(t, "heir, its rule, own rule, all links ended", got, []any{"ann", true, loginAlways, true})

		loosened := merged.RequireLogin(now.AddDate(-2, 0, 0), closed, false).Succeed(merged, 2)
		withoutVersions := loosened
		withoutVersions.Versions = nil
		for _, stale := range []ownership{r, a, b, merged} {
			equal(t, "later change", mergeOwnership(loosened, stale), loosened)
			equal(t, "later rule without versions", mergeOwnership(withoutVersions, stale).Login, loginNever)
		}
	}
}
