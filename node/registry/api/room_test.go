package api

import (
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/signaling/errcode"
)

func TestMeetingChangesOnlyTheLastUse(t *testing.T) {
	atSite(t, true, func(s *site) {
		created := time.Now()
		room := s.do("ann", `POST ~ {"name":"a","co_hosts":["bob"],"recordings_need_login":true,"expires":"2000-01-01T01:00:00Z"}`, success)
		s.want("status", room.status, 201)
		used, err := s.registry.Update(time.Now(), registry.User, room.ID, func(r stored.Room) (stored.Room, error) { return r.Use(time.Now()), nil })
		s.want("error", err, nil)
		want := Room{
			ID: used.ID, Name: "a", Owner: "account:ann", CoHosts: []string{"bob"}, Access: stored.Lobby, Controls: ControlsOf(0), RecordingsNeedLogin: true,
			Expires: new(created.Add(time.Hour)), Created: created, State: "active", Role: "owner", Links: room.Links,
			Keys: Keys{Host: used.Key(stored.HostKey), Viewer: used.Key(stored.ViewerKey), Stream: used.Key(stored.StreamKey)},
		}
		want.CoHostDetails = []CoHost{{Handle: "bob", Key: "account:bob", Others: []string{"token:bob"}}}
		equal(s.t, "new room", room.Room, want)
		want.LastUsed = new("2000-01-01")
		equal(s.t, "used room", s.do("ann", "PATCH ~/"+room.ID, success, "If-Match: "+room.header.Get("ETag")).Room, want)
		s.want("a co-host's host link", s.do("bob", "GET ~/"+room.ID, success).Links.Host, "")
	})
}

func TestUnchangedValuesAreNotJudged(t *testing.T) {
	atSite(t, true, func(s *site) {
		const form = ` {"name":"a","access":"login","recordings_need_login":true}`
		strict, plain := s.do("ann", "POST ~"+form, success), s.do("ann", "POST ~", success)
		s.do("ann", "PATCH ~/"+plain.ID+` {"title":"T"}`, success)
		s.hasLogin = false
		s.want("name, seen from a tenant", s.do(operator, "PATCH /school~/"+strict.ID+form, success).Name, "a")
	})
}

func TestFirstOwnerKeepsTheHostKey(t *testing.T) {
	atSite(t, true, func(s *site) {
		room := s.do(operator, "POST ~", success)
		s.want("keys", s.do(operator, "PATCH ~/"+room.ID+` {"owner":"account:ann"}`, success).Keys, room.Keys)
	})
}

func TestEveryFilterIsPaged(t *testing.T) {
	atSite(t, true, func(s *site) {
		a := s.do("ann", `POST ~ {"name":"a"}`, success)
		time.Sleep(time.Second)
		b := s.do("ann", `POST ~ {"name":"b"}`, success)
		for query, token := range map[string]string{"name=a&": operator, "owner=account:ann&": operator, "": a.Keys.Host} {
			s.want(query+"after b", s.do(token, "GET ~?"+query+"after="+b.ID, success).names(), "a")
			s.want(query+"after a", s.do(token, "GET ~?"+query+"after="+a.ID, success).names(), "")
		}
		s.want("next", s.do(operator, "GET ~?owner=account:ann&limit=1", success).Next, b.ID)
		for _, query := range []string{"name=c", "owner=account:bob"} {
			equal(s.t, query, s.do(operator, "GET ~?"+query, success).Rooms.Rooms, []Room{})
		}
	})
}

func TestCalendarFollowsTheRoomAndTheQuery(t *testing.T) {
	atSite(t, true, func(s *site) {
		at := "~/" + s.do("ann", `POST ~ {"name":"m","co_hosts":["bob"],"expires":"2027-07-01T00:00:00Z"}`, success).ID
		request := "GET " + at + "/invitation.ics?zone=UTC&start="
		for _, c := range []struct{ title, query, file, lines string }{
			{"", "", "m", "SUMMARY:m SEQUENCE:0 DURATION:PT60M"},
			{"?", "&minutes=45", "invitation", "SUMMARY:? SEQUENCE:20 DURATION:PT45M"},
			{strings.Repeat("x", 61), "&weekly=true&count=3", strings.Repeat("x", 60), "RRULE:FREQ=WEEKLY;BYDAY=MO;COUNT=3"},
		} {
			time.Sleep(10 * time.Second)
			s.do("ann", "PATCH "+at+` {"title":"`+c.title+`"}`, success)
			file := s.do("bob", request+"2027-03-22T09:00"+c.query, success)
			s.want("disposition", file.header.Get("Content-Disposition"), "attachment; filename="+c.file+".ics")
			s.want("type", file.header.Get("Content-Type")+", "+file.header.Get("X-Content-Type-Options"), "text/calendar; charset=utf-8, nosniff")
			for line := range strings.FieldsSeq(c.lines) {
				s.want(line, strings.Contains(file.text, line+"\r\n"), true)
			}
		}
		for start, cause := range map[string]errcode.Code{"2027-07-01T00:00": errcode.StartAfterExpiry, "2027-03-22T9:00": {}} {
			equal(s.t, start, s.do("bob", request+start, Invalid).Error.Cause, cause.JSON())
		}
	})
}

func TestExpiredRoomLeadsToNoOtherRoom(t *testing.T) {
	atSite(t, false, func(s *site) {
		s.dialIn = web.DialIn{Numbers: []config.Number{{Text: "+1"}}, PIN: func(string) string { return "1" }}
		room := s.do(guest, `POST ~ {"name":"a","expires":"2000-01-01T01:00:00Z"}`, success)
		time.Sleep(time.Hour)
		s.meetings = map[string]string{"a": "t"}
		s.want("links while no room has the name", s.do(operator, "PATCH ~/"+room.ID+` {"title":"T"}`, success).Links, room.Links)
		s.do(guest, `POST ~ {"name":"a","ticket":"t"}`, success)
		equal(s.t, "dial-in", s.do(operator, "GET ~/"+room.ID, success).DialIn, nil)
	})
}

func TestTypedNameIsInTheRequestsTenantUnlessItHasOne(t *testing.T) {
	atSite(t, false, func(s *site) {
		room := s.do(guest, `POST /school~ {"name":"club/a"}`, success)
		s.want("name", room.Name, "club/a")
		s.want("new name", s.do(operator, "PATCH /school~/"+room.ID+` {"name":"b"}`, success).Name, "school/b")
	})
}
