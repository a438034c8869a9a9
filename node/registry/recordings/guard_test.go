package recordings

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// meetingLink returns the token that a participant gets.
func (s *site) meetingLink(id, roomID, user, hostKey string) string {
	holder, expires := ledgerKey(user + hostKey)[:16], time.Now().Add(time.Hour)
	s.NoteLink(holder, "maths", roomID, hostKey, s.User(user), expires)
	return s.Link(id, holder, expires).Token
}

func TestLinkIsWorthWhatItsMakerHas(t *testing.T) {
	edit := func(request, body string) func(*site, string) {
		return func(s *site, roomID string) { s.call(200, operator, fmt.Sprintf(request, roomID), body) }
	}
	leave := func(name string) func(*site, string) { return func(s *site, _ string) { s.replace(name) } }
	logOut := func(name string) func(*site, string) {
		return func(s *site, _ string) { s.loggedOut = "account:" + name }
	}
	rule := func(name string, left muc.Rights) func(*site, string) {
		return func(s *site, _ string) { s.rules[name] = left }
	}
	const ofOwner = "shared, exchanged, ann's pass, key's pass, key's, guest's, unnamed, "
	for name, c := range map[string]struct {
		lose  func(s *site, roomID string)
		ended string
	}{
		"a stranger leaves":      {leave("zoe"), ""},
		"the owner leaves":       {leave("ann"), ofOwner},
		"the owner is kept out":  {rule("ann", muc.Rights{}), ofOwner},
		"the owner is replaced":  {edit("PATCH /stored-rooms/%s", `{"owner":"account:zoe"}`), ofOwner},
		"the owner is suspended": {func(s *site, _ string) { s.Set("account:ann", rights.Standing{}) }, ofOwner},
		"the owner logs out":     {logOut("ann"), "ann's pass, "},
		"the key is revoked":     {edit("POST /stored-rooms/%s/revoke", `{"keys":["host"]}`), "key's pass, key's, "},
		"the co-host is demoted": {rule("bob", muc.Rights{Enter: true, Follower: true}), "bob's pass, bob's, "},
		"a moderator leaves":     {leave("cem"), "cem's, "},
		"a moderator is demoted": {rule("cem", muc.Rights{Enter: true, Follower: true}), "cem's, "},
		"the viewer leaves":      {leave("eve"), "exchanged, "},
		"the viewer logs out":    {logOut("eve"), "exchanged, "},
		"the viewer is kept out": {rule("eve", muc.Rights{}), ""},
		"the co-host is removed": {edit("PATCH /stored-rooms/%s", `{"co_hosts":[]}`), "bob's pass, bob's, "},
	} {
		t.Run(name, func(t *testing.T) {
			atSite(t, func(t *testing.T, s *site) {
				room := s.store(maths)
				id, key := s.record(room.ID, ""), room.Key(stored.HostKey)
				path := " /owned-recordings/" + id
				shared := s.call(200, "ann", "POST"+path+"/links", "").Token
				links := [][2]string{
					{"shared", shared},
					{"exchanged", s.call(200, "eve", "POST /recordings/"+shared+"/session", "").Token},
					{"ann's pass", s.call(200, "ann", "GET"+path, "").Token},
					{"key's pass", s.call(200, key, "GET"+path, "").Token},
					{"key's", s.meetingLink(id, room.ID, "", key)},
					{"guest's", s.meetingLink(id, room.ID, "", "")},
					{"unnamed", s.unnamedLink(id)},
					{"bob's pass", s.call(200, "bob", "GET"+path, "").Token},
					{"bob's", s.meetingLink(id, room.ID, "bob", "")},
					{"cem's", s.meetingLink(id, room.ID, "cem", "")},
					{"operator's", s.call(200, operator, "POST"+path+"/links", "").Token},
					{"operator's pass", s.call(200, operator, "GET"+path, "").Token},
				}
				time.Sleep(time.Second)
				c.lose(s, room.ID)
				for _, when := range []string{"at once", "written back"} {
					ended := ""
					for _, link := range links {
						g, _ := s.Verify(time.Now(), link[1])
						equal(t, "fits an earlier release", g.Holder == "" || catalog.ValidHolder(g.Holder), true)
						if s.Check(g, "") != nil || s.Check(g, "maths") != nil {
							ended += link[0] + ", "
						}
					}
					equal(t, when, ended, c.ended)
					must(t, s.writeDepartures(func(string) {}))
				}
			})
		})
	}
}

func TestLinkOfAHostKeyEndsWithIt(t *testing.T) {
	atSite(t, func(_ *testing.T, s *site) {
		s.loginOff = true
		room := s.store(stored.Settings{Name: "maths"})
		key := room.Key(stored.HostKey)
		shared := s.call(200, key, "POST /owned-recordings/"+s.record(room.ID, "")+"/links", "").Token
		s.wantOpens(nil, shared)
		s.call(200, key, "POST /stored-rooms/"+room.ID+"/revoke", `{"keys":["host"]}`)
		s.wantOpens(sharelink.ErrRevoked, shared)
	})
}

func TestExchangedPassIsRevokedWithItsLink(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		token := s.meetingLink(s.record("", "ann"), "", "cem", "")
		link, _ := s.Verify(time.Now(), token)
		for _, user := range []string{"eve", "bob"} {
			token = s.call(200, user, "POST /recordings/"+token+"/session", "").Token
			pass, _ := s.Verify(time.Now(), token)
			equal(t, "source", s.SourceOf(pass.Holder), link.Holder)
		}
	})
}

func TestRulesHideAHostsRecordingsBeforeThePageIsCut(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		s.record(s.store(maths).ID, "")
		s.record("", "ann")
		id := s.record("", "ann")
		equal(t, "cursor", s.wantList("1 owner", "ann@maths", "?limit=1"), "")
		shared := s.call(200, "ann", "POST /owned-recordings/"+id+"/links", "").Token
		s.rules["ann"] = muc.Rights{}
		equal(t, "cursor", s.wantList("", "ann", "?limit=1"), "")
		s.wantOpens(sharelink.ErrRevoked, shared, s.unnamedLink(id))
		s.call(404, "ann", "DELETE /owned-recordings/"+id, "")
		s.isOutside = true
		s.call(503, "ann", "DELETE /owned-recordings/"+id, "")
	})
}

func TestLedgerIsBoundedAndDropsExpiredHolders(t *testing.T) {
	atSite(t, func(t *testing.T, s *site) {
		id := s.record("", "ann")
		size := func() int {
			synctest.Wait()
			l, _ := s.ledgers.Get(ledgerKey("account:ann"))
			return len(l.Holders)
		}
		pass := s.passOf("ann", id)
		s.passOf("ann", id)
		equal(t, "holders of one session", size(), 1)
		owner := maker{Ref: s.remember(s.User("ann")), Needs: rankOwner}
		for i := range 300 {
			s.newHolder(owner, fmt.Sprint(i), time.Now().AddDate(0, 0, 1))
		}
		equal(t, "holders", size(), maxHolders)
		_, isKept := s.makerOf(pass.Holder)
		equal(t, "the pass is kept", isKept, true)
		time.Sleep(49 * time.Hour)
		s.passOf("ann", id)
		equal(t, "holders later", size(), 1)
	})
}

func TestLinkOfTheLastHostKeyOutlastsItsRoom(t *testing.T) {
	atSite(t, func(_ *testing.T, s *site) {
		s.loginOff = true
		room := s.store(stored.Settings{Name: "maths"})
		share := "POST /owned-recordings/" + s.record(room.ID, "") + "/links"
		replaced := s.call(200, room.Key(stored.HostKey), share, "").Token
		s.call(200, operator, "POST /stored-rooms/"+room.ID+"/revoke", `{"keys":["host"]}`)
		room, _ = s.rooms.Get(room.ID)
		last := s.call(200, room.Key(stored.HostKey), share, "").Token
		s.call(204, operator, "DELETE /stored-rooms/"+room.ID, "")
		s.wantOpens(nil, last)
		s.wantOpens(sharelink.ErrRevoked, replaced)
	})
}

func TestLinkOfADeletedRoomsHostKeyIsWorthNoMoreThanItsOwner(t *testing.T) {
	atSite(t, func(_ *testing.T, s *site) {
		linkOfDeleted := func(settings stored.Settings) string {
			room := s.store(settings)
			link := s.meetingLink(s.record(room.ID, ""), room.ID, "", room.Key(stored.HostKey))
			s.call(204, operator, "DELETE /stored-rooms/"+room.ID, "")
			return link
		}
		link := linkOfDeleted(maths)
		s.wantOpens(nil, link)
		time.Sleep(time.Second)
		s.replace("ann")
		paused := linkOfDeleted(stored.Settings{Name: "art", Ownership: stored.Ownership{MadeBy: "gone:"}})
		s.wantOpens(sharelink.ErrRevoked, link, paused)
	})
}
