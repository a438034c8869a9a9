package custody

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// site gives everybody the same standing and rights. A tag is its user's key.
type site struct {
	Login
	standing rights.Standing
	granted  muc.Rights
	room     stored.Room
}

func (s *site) Active() bool                               { return true }
func (s *site) Standing(string) rights.Standing            { return s.standing }
func (s *site) RightsOf(*rights.Person, string) muc.Rights { return s.granted }
func (s *site) ReadTag(tag, _ string) audit.Party          { return audit.Party{ID: tag} }

func (s *site) judge(isStored bool) judge {
	if !isStored {
		return judge{login: s}
	}
	return judge{login: s, subject: permit.Stored(s.room), seed: s.room.SeedStamp()}
}

func TestWhatEndsAKeyAndALiveStream(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	host := sighting{tag: "account:ann", loggedIn: true, host: true}
	promoted := sighting{tag: "account:ann", loggedIn: true, follower: true}
	demote := func(s *site) { s.granted.Follower = true }
	lockOut := func(s *site) { s.granted = muc.Rights{Follower: true} }
	revokeLink := func(s *site) { s.room = s.room.Revoke(now, stored.HostKey) }
	revokeAll := func(s *site) { s.room = s.room.RevokeAll(now, stored.Entropy{}) }
	for name, c := range map[string]struct {
		who                   sighting
		change                func(*site)
		owner                 string
		isStored, key, stream bool
	}{
		"nothing":        {who: host, change: func(*site) {}},
		"name reused":    {who: host, change: func(s *site) { s.standing.Tenure++ }, key: true, stream: true},
		"suspended":      {who: host, change: func(s *site) { s.standing = rights.Standing{} }, key: true, stream: true},
		"demoted":        {who: host, change: demote, key: true, stream: true},
		"may not stream": {who: host, change: func(s *site) { s.granted.Stream = new(false) }, stream: true},
		"promoted":       {who: promoted, change: demote},
		"promoted, out":  {who: promoted, change: lockOut, key: true, stream: true},
		"guest, out":     {change: lockOut, key: true, stream: true},
		"nameless token": {who: sighting{loggedIn: true}, change: lockOut},
		"own link":       {who: host, change: revokeLink, isStored: true, key: true},
		"own link, all":  {who: host, change: revokeAll, isStored: true, key: true, stream: true},
		"lent link":      {who: host, change: revokeLink, isStored: true, owner: "account:bob", key: true, stream: true},
		"another's link": {who: promoted, change: revokeLink, isStored: true},
		"new seed":       {who: promoted, change: revokeAll, isStored: true, key: true},
	} {
		s := &site{
			standing: rights.Standing{Status: rights.Active, Person: &rights.Person{Method: "account", ID: "ann"}},
			granted:  muc.Rights{Open: true, Enter: true},
			room:     stored.New(now, stored.Settings{Name: "demo", Access: stored.Open}, stored.Entropy{}),
		}
		s.room.Owner = c.owner
		noted, _ := makerCodec.Decode(makerCodec.Encode(maker{holder: s.judge(c.isStored).holderOf(c.who)}))
		c.change(s)
		j := s.judge(c.isStored)
		if key, stream := j.endsKey(noted.holder), j.endsStream(noted.holder); key != c.key || stream != c.stream {
			t.Errorf("%s: the key ends: %t, the stream: %t", name, key, stream)
		}
	}
}
