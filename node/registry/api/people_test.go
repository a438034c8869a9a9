package api

import (
	"testing"

	"github.com/atoll-mesh/atoll/node/policy/naming"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

func TestCoHostIsOnePerson(t *testing.T) {
	atSite(t, true, func(s *site) {
		room := s.do("ann", `POST ~ {"co_hosts":["Bob","bbo"]}`, success)
		at := "~/" + room.ID
		s.want("doubt", room.CoHostDetails[1].Doubt, naming.Ambiguous)
		s.want("has a warning", room.Warning != "", true)
		s.do("app-bob", "GET "+at, NotFound)
		s.do("ann", "PATCH "+at+` {"co_hosts":["Bob <"]}`, Invalid)
		both := s.do("ann", "PATCH "+at+` {"co_hosts":["account:bob","token:app:bob"]}`, success)
		s.want("keys, while nobody has lost a role", both.Keys, room.Keys)
		s.do("bob", "GET "+at, success)
		s.do("app-bob", "GET "+at, success)
		keys := s.do("ann", "PATCH "+at+` {"co_hosts":["bob"]}`, success).Keys
		s.want("host key", keys.Host, room.Keys.Host)
		s.want("another key has stayed", keys.Stream == room.Keys.Stream || keys.Viewer == room.Keys.Viewer, false)
		passed := s.do(operator, "PATCH "+at+` {"owner":"token:app:x","co_hosts":["BOB"]}`, success)
		s.want("co-host of a new owner", passed.CoHostDetails[0].Key, "account:bob")
	})
}

func TestAwaitedCoHostIsTheFirstWhoAppears(t *testing.T) {
	atSite(t, true, func(s *site) {
		room := s.do("ann", `POST ~ {"co_hosts":["Bob Ray <Bob@example.org>"]}`, success)
		equal(t, "co-hosts", room.CoHosts, []string{"bob@example.org"})
		s.want("rooms", s.do("app-bob", "GET ~", success).names(), room.Name)
		s.do("other-bob", "GET ~/"+room.ID, NotFound)
	})
}

func TestOperatorNamesAnOwner(t *testing.T) {
	atSite(t, true, func(s *site) {
		for typed, key := range map[string]string{"Ann": "account:ann", "account:ANN": "account:ann", "account:Zed": "account:zed"} {
			room := s.do(operator, `POST ~ {"owner":"`+typed+`"}`, success)
			s.want(typed, room.Owner, key)
			s.want(typed+" has a warning", room.Warning != "", key == "account:zed")
		}
	})
}

func TestGuestLearnsNobodyAndKeepsOnlyWhatGuestsHave(t *testing.T) {
	atSite(t, true, func(s *site) {
		all := []string{rights.Everybody}
		s.rules = rights.Rules{{Open: all, Enter: all, Moderate: all}}
		room := s.do(guest, `POST ~ {"co_hosts":["bob","zed"]}`, success)
		s.want("is told", room.Warning != "" || len(room.CoHostDetails) > 0 || s.WasAsked("zed"), false)
		changed := s.do(room.Keys.Host, "PATCH ~/"+room.ID+` {"co_hosts":["bob"]}`, success)
		s.want("the keys tell that zed is nobody", changed.Keys == room.Keys, false)
		s.rules = nil
		s.do(room.Keys.Host, "GET ~/"+room.ID, Unauthorized)
	})
}

func TestTokenForOneRoom(t *testing.T) {
	atSite(t, true, func(s *site) {
		s.do("ann-art", `POST ~ {"name":"art"}`, Forbidden)
		s.settings.Who = []string{rights.Users}
		s.do("ann", "POST ~", success)
		s.do("ann-art", `POST ~ {"name":"art"}`, success)
		s.do("ann", "POST ~", success)
		page := s.do("ann-art", "GET ~?limit=1", success)
		s.want("page and cursor", page.names()+page.Next, "art")
	})
}

func TestHostLinkOfATokenWithoutAnIDFollowsTheRules(t *testing.T) {
	atSite(t, true, func(s *site) {
		ifTeachersModerate := map[string]Code{"nameless": Unauthorized, "a-teacher": success, "a-moderator": success}
		for token, want := range ifTeachersModerate {
			s.rules = nil
			room := s.do(token, "POST ~", success)
			s.do(room.Keys.Host, "GET ~/"+room.ID, success)
			s.rules = rights.Rules{{Moderate: []string{"teachers"}}}
			s.do(room.Keys.Host, "GET ~/"+room.ID, want)
			s.rules = rights.Rules{{Enter: []string{"board"}}}
			s.do(room.Keys.Host, "GET ~/"+room.ID, Unauthorized)
		}
	})
}

func TestOwnerIsToldOfACoHostWhomTheRulesDeny(t *testing.T) {
	atSite(t, true, func(s *site) {
		before := s.do("ann", `POST ~ {"co_hosts":["bob"]}`, success)
		s.want("warning", before.Warning, "")
		s.rules = rights.Rules{{Moderate: []string{"teachers"}}}
		room := s.do("ann", "GET ~/"+before.ID, success)
		s.want("doubt", room.CoHostDetails[0].Doubt, denied)
		s.want("has a warning", room.Warning != "", true)
		s.want("keys", room.Keys, before.Keys)
	})
}
