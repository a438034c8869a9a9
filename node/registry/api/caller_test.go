package api

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/errcode"
)

func TestRequestHasAtMostOneBearerToken(t *testing.T) {
	atSite(t, true, func(s *site) {
		s.want("owner", s.do(guest, "POST ~", success, "Authorization: bearer ann").Owner, "account:ann")
		s.do(guest, "GET ~", Unauthorized, "Authorization: Basic ann")
		s.do("ann", "GET ~", Unauthorized, "Authorization: Bearer ann")
		s.do("ann bob", "GET ~", Unauthorized)
		s.do("without.a.user", "GET ~", Unauthorized)
		s.do("not-synced", "GET ~", Unavailable)
	})
}

func TestRolesFollowTheRules(t *testing.T) {
	atSite(t, true, func(s *site) {
		at := "~/" + s.do("ann", `POST ~ {"name":"art"}`, success).ID
		s.want("role", s.do("ann-art", "GET "+at, success).Role, "owner")
		s.rules = rights.Rules{{Open: []string{"others"}, Enter: []string{"others"}}}
		s.do("ann-art", "GET "+at, NotFound)
		s.do("ann", "GET "+at, NotFound)
		s.rules = nil
		s.do("ann", "GET "+at, success)
	})
}

func TestEverybodyOnTheAdminPortIsTheOperator(t *testing.T) {
	atSite(t, true, func(s *site) {
		room := s.do("ann", `POST ~ {"name":"a"}`, success)
		s.handler = s.server.Admin(func() string { return "https://example.org" })
		s.want("host link", s.do(guest, "GET ~/"+room.ID, success).Links.Host, "https://example.org/a#host="+room.Keys.Host)
		s.do(guest, "GET /api/v1/invitation?room=a", NotFound)
	})
}

func TestIncompleteTableServesOnlyTheOperator(t *testing.T) {
	atSiteWith(t, true, "corrupt", func(s *site) {
		room := stored.New(time.Now(), stored.Settings{Name: "a", Owner: "account:ann", Access: stored.Open}, stored.Entropy{})
		s.want("put", table.Define(s.table, table.Spec[stored.Room]{Name: "room", Final: true}).Put(room.ID, room), nil)
		for _, request := range []string{
			"GET ~?name=b", "POST ~", "GET ~/unknown", "DELETE ~/unknown", "POST ~/unknown/revoke", "GET /api/v1/invitation?room=a",
			"PATCH ~/" + room.ID + ` {"name":"b"}`,
		} {
			s.do(operator, request, Unavailable)
		}
		for _, token := range []string{"host-unknown-KEY", room.Key(stored.HostKey), "ann"} {
			s.do(token, "GET ~/"+room.ID, Unavailable)
			s.do(token, "GET ~", Unavailable)
		}
		list := s.do(operator, "GET ~", success)
		s.want("a partial list", list.Partial && list.names() == "a", true)
		s.do(operator, "DELETE ~/"+room.ID, success)
		s.want("audit entries", len(s.trail), 1)
	})
}

func TestRefusalsNameTheirCause(t *testing.T) {
	atSite(t, true, func(s *site) {
		wantCause := func(token, request string, want errcode.Code) {
			s.t.Helper()
			equal(s.t, token+" "+request, s.do(token, request, Forbidden).Error.Cause, want.JSON())
		}
		wantCause("bob", "DELETE ~/"+s.do("ann", `POST ~ {"co_hosts":["bob"]}`, success).ID, errcode.OwnerOnly)
		wantCause("ann-art", "POST ~", errcode.NameNotAllowed)
		s.rules = rights.Rules{{Open: []string{"teachers"}, Enter: []string{rights.Everybody}, Moderate: []string{rights.Everybody}}}
		wantCause("bob", "POST ~", errcode.NameNotAllowed)
		wantCause(guest, "POST ~", errcode.StoreNeedsLogin)
		s.settings.Who = []string{rights.Nobody}
		wantCause(guest, "POST ~", errcode.StoreNotAllowed)
		s.settings.Who, s.hasLogin = []string{"teachers"}, false
		wantCause(guest, "POST ~", errcode.StoreNotAllowed)
	})
}
