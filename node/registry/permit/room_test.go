package permit

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/registrytest"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

func newRoom(owner string) stored.Room {
	s := stored.Settings{Name: "reef", Access: stored.Lobby}
	s.SetOwner(rights.Ref{Key: owner})
	s.SetCoHosts([]stored.Binding{
		{Handle: "cy@example.org", Realm: "directory:"}, {Handle: "di@example.org", Realm: "openid:p:"},
	})
	return stored.New(time.Unix(1e9, 0), s, stored.Entropy{})
}

func restrict(r stored.Room, granted muc.Rights, user *rights.Person, key string) muc.Rights {
	return Decide(&registrytest.People{}, Caller{User: user, HostKey: key, Granted: &granted}, Stored(r)).Rights
}

func TestRightsInAMeeting(t *testing.T) {
	yes, no := true, false
	user := func(method, id, email string) *rights.Person {
		return &rights.Person{Method: method, ID: id, Email: email}
	}
	teacher, pupil := muc.Rights{Open: true, Enter: true, Host: true, Record: &yes, Stream: &no}, muc.Rights{Enter: true, Follower: true}
	guest := muc.Rights{Enter: true, Follower: true, Stream: &no}
	r := newRoom("account:ann")
	for name, c := range map[string]struct {
		granted muc.Rights
		user    *rights.Person
		key     string
		want    muc.Rights
	}{
		"owner":                  {teacher, user("account", "ann", ""), "", teacher},
		"co-host":                {teacher, user("directory", "17", "Cy@example.org"), "", teacher},
		"host key":               {muc.Rights{Open: true, Enter: true}, nil, r.Key(stored.HostKey), muc.Rights{Open: true, Enter: true, Host: true}},
		"owner who may not host": {pupil, user("account", "ann", ""), r.Key(stored.HostKey), pupil},
		"another teacher":        {teacher, user("account", "bob", ""), "", guest},
		"namesake":               {teacher, user("directory", "ann", ""), "", guest},
		"namesake of a co-host":  {teacher, user("token", "1", "cy@example.org"), "", guest},
		"unverified address":     {teacher, user("openid", "p:1", "di@example.org"), "", guest},
		"viewer key":             {teacher, nil, r.Key(stored.ViewerKey), guest},
	} {
		if diff := cmp.Diff(c.want, restrict(r, c.granted, c.user, c.key)); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
	r.Access = "of a later release"
	if restrict(r, teacher, user("account", "bob", ""), "").Enter {
		t.Error("an unknown access admits guests")
	}
}

func TestHostLinkIsWorthWhatItsMakerHas(t *testing.T) {
	active := func(group string, tenure rights.Tenure) rights.Standing {
		return rights.Standing{Status: rights.Active, Tenure: tenure, Person: &rights.Person{Groups: []string{group}}}
	}
	for name, c := range map[string]struct {
		owner, madeBy string
		standing      rights.Standing
		want          stored.Role
	}{
		"owner":          {owner: "account:ann", standing: active("board", 0), want: stored.CoHost},
		"unseen":         {owner: "account:ann", standing: rights.Standing{Status: rights.Unseen}, want: stored.CoHost},
		"demoted":        {owner: "account:ann", standing: active("staff", 0)},
		"name reused":    {owner: "account:ann", standing: active("board", 1)},
		"suspended":      {owner: "account:ann"},
		"operator":       {want: stored.Owner},
		"guest":          {madeBy: stored.ByGuest},
		"token":          {madeBy: "token:app:", want: stored.Owner},
		"issuer removed": {madeBy: "token:gone:"},
	} {
		login := &registrytest.People{Rules: rights.Rules{{Moderate: []string{"board"}}}}
		login.MoreRealms = []string{"token:app:"}
		login.Set(c.owner, c.standing)
		r := newRoom(c.owner)
		r.MadeBy = c.madeBy
		r.Maker = &rights.Person{Groups: []string{"board"}}
		v := Decide(login, Caller{HostKey: r.Key(stored.HostKey)}, Stored(r))
		if v.Role != c.want || v.KeysCount != (c.want != stored.Guest) {
			t.Errorf("%s: %+v", name, v)
		}
		if Decide(login, Caller{}, Stored(r)).Role != stored.Guest {
			t.Errorf("%s: a guest has a role", name)
		}
	}
}

func TestDisplayNameOwnsOnlyRoomsWithoutABinding(t *testing.T) {
	caller := Caller{User: &rights.Person{Method: "token", Issuer: "app", Name: "Ann"}}
	r := newRoom("token:app:Ann")
	for _, want := range []stored.Role{stored.Guest, stored.Owner} {
		got := Decide(&registrytest.People{}, caller, Stored(r)).Role
		if got != want {
			t.Errorf("role %d, want %d", got, want)
		}
		r.Settings = r.Unbound()
	}
}

func TestDisplayNameOwnsNothingOfAKnownID(t *testing.T) {
	const key = "token:app:ann@example.org"
	caller := Caller{User: &rights.Person{Method: "token", Issuer: "app", Name: "ann@example.org"}}
	login, r := &registrytest.People{}, newRoom(key)
	login.Set(key, rights.Standing{IsID: true})
	r.Settings = r.Unbound()
	recording := &Recording{Owner: rights.Ref{Key: key}, IsUnbound: true}
	for _, subject := range []Subject{Stored(r), {Recording: recording}} {
		if Decide(login, caller, subject).Role != stored.Guest {
			t.Errorf("a display name has a role in %+v", subject)
		}
	}
}
