package api

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

func TestHostKeyIsTheOwnershipWithoutLogin(t *testing.T) {
	atSite(t, false, func(s *site) {
		room, other := s.do(guest, "POST ~", success), s.do(guest, "POST ~", success)
		at, key := "~/"+room.ID, room.Keys.Host
		s.want("a generated name", regexp.MustCompile(`^[a-z]{4}(-[a-z]{4}){4}$`).MatchString(room.Name), true)
		s.want("host link", room.Links.Host, "https://meet.example.org/"+room.Name+"#host="+key)
		s.want("location", room.header.Get("Location"), RoomsPath+"/"+room.ID)
		s.want("access", room.Access, stored.Lobby)
		s.want("the key's rooms", s.do(key, "GET ~", success).names(), room.Name)
		s.want("a guest's rooms", s.do(guest, "GET ~?name="+room.Name, success).names(), "")
		for _, request := range []string{"GET " + at, "PATCH " + at, "DELETE " + at, "POST " + at + "/revoke", "GET " + at + "/invitation.ics"} {
			s.do(guest, request, NotFound)
			s.do(other.Keys.Host, request, NotFound)
		}

		revoked := s.do(key, "POST "+at+`/revoke {"keys":["host","stream"]}`, success)
		s.want("keys that are left", [3]bool{revoked.Keys.Host == key, revoked.Keys.Viewer == room.Keys.Viewer, revoked.Keys.Stream == room.Keys.Stream}, [3]bool{1: true})
		for _, bad := range []string{key, "host-", "ann", operator[1:], room.Keys.Viewer, "a b"} {
			s.do(bad, "POST ~", Unauthorized)
		}
		s.do(guest, "POST ~", Unauthorized, "Authorization: Bearer ")
		s.do("a.links.jwt", "GET ~", success)
		s.do(revoked.Keys.Host, "DELETE "+at, success)
		s.do(revoked.Keys.Host, "GET "+at, Unauthorized)
	})
}

func TestRoles(t *testing.T) {
	atSite(t, true, func(s *site) {
		room := s.do("ann", `POST ~ {"name":"Maths","co_hosts":[" Bob"]}`, success)
		at := "~/" + room.ID
		for _, coHost := range []string{"bob", room.Keys.Host} {
			seen := s.do(coHost, "GET "+at, success)
			s.want("role, and the host key", fmt.Sprint(seen.Role, strings.Contains(seen.text+s.do(coHost, "GET ~", success).text, room.Keys.Host)), "co_hostfalse")
			for _, request := range []string{"PATCH " + at, "DELETE " + at, "POST " + at + `/revoke {"keys":["viewer"]}`} {
				s.do(coHost, request, Forbidden)
			}
		}
		for _, stranger := range []string{"eve", "ann-art"} {
			s.do(stranger, "GET "+at, NotFound)
			s.want("a stranger's rooms", s.do(stranger, "GET ~", success).names(), "")
		}
		s.do("mallory", "GET ~", Unauthorized)
		s.do("ann", `POST ~ {"owner":"account:eve"}`, Forbidden)
		s.do("ann", "PATCH "+at+` {"owner":""}`, Forbidden)
		s.do("eve", "GET ~?owner=account:ann", Forbidden)

		s.do(operator, "PATCH "+at+` {"owner":"zed"}`, Invalid)
		s.do(operator, "PATCH "+at+` {"owner":"account:eve"}`, success)
		s.do("ann", "GET "+at, NotFound)
		s.do(room.Keys.Host, "GET "+at, Unauthorized)
		s.want("the new owner's rooms", s.do(operator, "GET ~?owner=account:eve", success).names(), "maths")
	})
}

func TestOperatorsRulesDecideWhoTakesAName(t *testing.T) {
	atSite(t, true, func(s *site) {
		everybody, teachers := []string{rights.Everybody}, []string{"teachers"}
		s.rules = rights.Rules{
			{Rooms: []string{"exam"}, Open: teachers}, {Rooms: []string{"talk"}, Moderate: teachers}, {Rooms: []string{"free*"}, Open: everybody, Moderate: everybody},
		}
		bobs, free := "PATCH ~/"+s.do("bob", "POST ~", success).ID, s.do(guest, `POST ~ {"name":"free"}`, success)
		for _, name := range []string{` {"name":"Exam"}`, ` {"name":"talk"}`} {
			s.do("bob", "POST ~"+name, Forbidden)
			s.do("bob", bobs+name, Forbidden)
			s.do(free.Keys.Host, "PATCH ~/"+free.ID+name, Forbidden)
			s.do("ann", "POST ~"+name, success)
		}
		s.do(guest, "POST ~", Forbidden)
		s.do("ann-art", "POST ~", Forbidden)
		s.do("bob", `POST ~ {"name":"FREE"}`, NameTaken)

		for _, c := range []struct {
			who, own []string
			want     string
		}{{everybody, nil, "false true true"}, {teachers, nil, "false false true"}, {everybody, teachers, "false false true"}, {[]string{rights.Nobody}, everybody, "false false false"}} {
			s.settings.Who, s.settings.OwnWho = c.who, c.own
			may := func(token string) bool { return s.do(token, "GET ~", success).MayCreate }
			s.want(fmt.Sprint(c.who, c.own), fmt.Sprint(may(guest), may("bob"), may("ann")), c.want)
		}
		s.do("ann", "POST ~", Forbidden)
		s.do("bob", bobs+` {"name":"other"}`, Forbidden)
		s.do("bob", bobs+` {"title":"still his"}`, success)
		s.do(operator, "POST ~", success)
	})
}

func TestRunningMeetingKeepsItsName(t *testing.T) {
	atSite(t, false, func(s *site) {
		s.meetings = map[string]string{"busy": "t"}
		s.do(operator, `POST ~ {"name":"busy"}`, NameInUse)
		s.do(operator, "PATCH ~/"+s.do(guest, "POST ~", success).ID+` {"name":"busy"}`, NameInUse)
		s.want("internals", strings.Contains(s.do(guest, `POST ~ {"name":"silent"}`, Unavailable).text, "abcdefghij"), false)
		room := s.do(guest, `POST ~ {"name":"busy","ticket":"t"}`, success)
		s.do(room.Keys.Host, "PATCH ~/"+room.ID+` {"name":"Busy","title":"not a new name"}`, success)
		record, _ := s.registry.Get(room.ID)
		s.want("kept", record.Kept, "meeting-busy")
	})
}

func TestExpiredAndDisplacedRooms(t *testing.T) {
	atSite(t, false, func(s *site) {
		old := s.do(guest, `POST ~ {"name":"a","expires":"2000-01-02T01:00:00+01:00"}`, success)
		at, key := "~/"+old.ID, old.Keys.Host
		time.Sleep(24 * time.Hour)
		s.want("state", s.do(key, "PATCH "+at+` {"expires":"2000-01-02T00:00:00Z"}`, success).State, Expired)
		s.meetings = map[string]string{"a": "t"}
		s.do(key, "PATCH "+at+` {"expires":null}`, NameInUse)
		s.do(guest, `POST ~ {"name":"a","ticket":"t"}`, success)
		s.do(key, "PATCH "+at+` {"expires":null}`, NameTaken)
		s.want("links", s.do(key, "GET "+at, success).Links, Links{})

		loser := stored.New(time.Now(), stored.Settings{Name: "a", Access: stored.Open}, stored.Entropy{})
		if err := table.Define(s.table, table.Spec[stored.Room]{Name: "room", Merge: stored.Merge, Final: true}).Put(loser.ID, loser); err != nil { // as from beyond a partition
			t.Fatal(err)
		}
		at, key = "~/"+loser.ID, loser.Key(stored.HostKey)
		seen := s.do(key, "PATCH "+at+` {"name":"a","title":"t"}`, success)
		s.want("state and links", fmt.Sprint(seen.State, seen.Links), fmt.Sprint(Displaced, Links{}))
		s.do(key, "GET "+at+"/invitation.ics?start=2027-03-22T09:00&zone=UTC", NameTaken)
		s.want("state", s.do(key, "PATCH "+at+` {"name":""}`, success).State, Active)
	})
}

func TestChangesArePartialAndConditional(t *testing.T) {
	atSite(t, true, func(s *site) {
		first := s.do("ann", "POST ~ \ufeff"+`{"title":"<b>\"7b\"","access":"login","controls":{"restrict_chat":true,"moderate_audio":true}}`, success)
		at, stale := "~/"+first.ID, "If-Match: "+first.header.Get("ETag")
		second := s.do("ann", "PATCH "+at+` {"controls":{"restrict_chat":false},"co_hosts":[]}`, success, stale)
		s.want("room", fmt.Sprintln(second.Name, second.Title, second.Access, second.Controls["restrict_chat"], second.Controls["moderate_audio"]),
			first.Name+" <b>\"7b\" login false true\n")
		for _, request := range []string{"PATCH " + at, "DELETE " + at, "POST " + at + `/revoke {"keys":["host"]}`} {
			s.do("ann", request, Changed, stale)
		}
		current := `If-Match: "x", W/` + second.header.Get("ETag")
		s.do("ann", "POST "+at+`/revoke {"keys":["viewer"]}`, success, current)
		s.do("ann", "DELETE "+at, Changed, current)
		s.do("ann", "DELETE "+at, success, "If-Match: *")
	})
}

func TestBadInputIsExplained(t *testing.T) {
	atSite(t, false, func(s *site) {
		at := "~/" + s.do(guest, "POST ~", success).ID
		ics := "GET " + at + "/invitation.ics?zone=Europe/Berlin&start="
		for request, want := range map[string]string{
			`POST ~ {"titel":"a"}`: "titel", `POST ~ {"title":7}`: "title: want a string", `POST ~ []`: "object", `POST ~ {}{}`: "object", "POST ~ \xff\xfe{}": "UTF-8",
			`POST ~ {"title":"a\r\nb"}`: "one line", `POST ~ {"access":"x"}`: "access", `POST ~ {"controls":{"x":true}}`: "restrict_chat",
			`POST ~ {"access":"login"}`: "no login", "PATCH " + at + ` {"recordings_need_login":true}`: "no login",
			`POST ~ {"expires":"tomorrow"}`: "expires", `POST ~ {"expires":"1970-01-01T00:00:00Z"}`: "future", `POST ~ {"expires":"9999-12-31T23:00:00-05:00"}`: "expires",
			`POST ~ {"name":"config.js"}`: "address", `POST ~ {"name":"api/x"}`: "address", `POST ~ {"name":".."}`: "name", `POST ~ {"name":"a%1b"}`: "one line",
			`POST ~ {"name":"a/b/c"}`: "name", `POST ~ {"name":"/"}`: "name", `POST ~ {"title":"` + strings.Repeat("ä", 201) + `"}`: "200",
			"POST " + at + "/revoke": "keys", "POST " + at + `/revoke {"keys":["guest"]}`: "keys",
			"GET ~?limit=201": "200", "GET ~?owner=": "owner", "GET ~?onwer=a": "owner", "GET ~?owner=%zz": "owner", "GET /api/v1/invitation": "room",
			ics + "2027-03-28T02:30": "skip", ics + "2027-03-22": "start", ics + "2027-03-22T09:00&minutes=0": "minutes", ics + "2027-03-22T09:00&count=2": "weekly",
			ics + "2027-03-22T09:00&weeky=true": "weeky", "GET " + at + "/invitation.ics?start=2027-03-22T09:00": "zone",
		} {
			if got := s.do(operator, request, Invalid).Error.Message; !strings.Contains(got, want) {
				t.Errorf("%.80s: %q, want %q in it", request, got, want)
			}
		}
		s.do(operator, "POST ~ "+strings.Repeat(" ", maxBodyBytes+1), TooLarge)
		s.do(operator, "GET "+at+"/x", NotFound)
		s.want("rooms", s.registry.Len(), 1)
	})
}

func TestPaging(t *testing.T) {
	atSite(t, true, func(s *site) {
		for i, token := range []string{"ann", "bob", "eve", "ann", "bob"} {
			time.Sleep(time.Second)
			s.do(token, fmt.Sprintf(`POST ~ {"name":"r%d","co_hosts":[%q]}`, i, map[string]string{"ann": "ann", "bob": "ann"}[token]), success)
		}
		for token, want := range map[string]string{"ann": "r4 r3|r1 r0|", operator: "r4 r3|r2 r1|r0|"} {
			got := ""
			for after, more := "", true; more; more = after != "" {
				page := s.do(token, "GET ~?limit=2&after="+after, success)
				got, after = got+page.names()+"|", page.Next
			}
			s.want("pages", got, want)
		}
		s.want("by name", s.do(operator, "GET ~?name=R2", success).names(), "r2")
	})
}

func TestQuotas(t *testing.T) {
	atSite(t, true, func(s *site) {
		s.settings.Max, s.settings.MaxPerOwner = 2, 1
		room := s.do("ann", "POST ~", success)
		s.do("ann", "POST ~", Quota)
		s.do(operator, `POST ~ {"owner":"account:ann"}`, success)
		s.do(operator, "POST ~", Full)
		s.do("ann", "DELETE ~/"+room.ID, success)
		s.do("bob", "POST ~", success)
	})
}

func TestGuestsStoreRoomsSlowly(t *testing.T) {
	atSite(t, false, func(s *site) {
		s.settings.Max = 33 // a refusal by the registry takes a token too, and spares the disk
		for range 30 {
			s.do(guest, "POST ~", success)
		}
		s.want("Retry-After", s.do(guest, "POST ~", RateLimited).header.Get("Retry-After"), "120")
		s.do(operator, "POST ~", success)
		for i := range 470 {
			s.client = fmt.Sprintf("203.0.113.%d", i%100)
			s.do(guest, "POST ~", Full)
		}
		s.do(guest, "POST ~", RateLimited)
		time.Sleep(30 * time.Second)
		s.do(guest, "POST ~", Full)
	})
}

func TestLinksFollowPrefixAndTenant(t *testing.T) {
	atSite(t, false, func(s *site) {
		s.client = "127.0.0.1"
		room := s.do(guest, `POST /school~ {"name":"Büro 1%28"}`, success, "X-Forwarded-Prefix: /meet", "X-Forwarded-Host: example.org")
		const folder, name = "https://example.org/meet/school/", "b%c3%bcro%201%28"
		s.want("name", room.Name, "school/büro 1(")
		s.want("location", room.header.Get("Location"), "/meet/school"+RoomsPath+"/"+room.ID)
		record, _ := s.registry.Get(room.ID)
		s.want("links", room.Links, Links{
			folder + name, folder + name + "#host=" + room.Keys.Host, folder + "static/watch.html?room=" + record.Alias(record.Name) + "#viewer=" + room.Keys.Viewer, folder + "whip/" + name,
		})
		s.want("sent back", s.do(operator, "PATCH ~/"+room.ID+` {"name":"school/büro 1("}`, success).Name, room.Name)
		s.want("generated", strings.HasPrefix(s.do(operator, "PATCH ~/"+room.ID+` {"name":""}`, success).Name, "school/"), true)
	})
}

func TestInvitationTellsTheTitleToThoseWhoMayEnter(t *testing.T) {
	atSite(t, true, func(s *site) {
		s.rules = rights.Rules{{Rooms: []string{"t/*"}, Enter: []string{rights.Everybody}}}
		for _, fields := range []string{`"name":"t/a b"`, `"name":"t/users","access":"login"`, `"name":"closed"`} {
			s.do("ann", `POST ~ {"title":"T",`+fields+"}", success)
		}
		for _, c := range [][3]string{
			{guest, "/api/v1/invitation?room=T/A%2520b", `{"stored":true,"title":"T","access":"lobby","alias":""}`},
			{guest, "/t/api/v1/invitation?room=users", `{"stored":true,"access":"login"}`},
			{"eve", "/t/api/v1/invitation?room=t/users", `{"stored":true,"title":"T","access":"login","alias":""}`},
			{guest, "/api/v1/invitation?room=closed", `{"stored":false}`},
			{guest, "/api/v1/invitation?room=users", `{"stored":false}`},
		} {
			s.want(c[1], aliasShape.ReplaceAllString(s.do(c[0], "GET "+c[1], success).text, ""), c[2]+"\n")
		}
	})
}

func TestCalendarHasOnlyTheGuestLink(t *testing.T) {
	atSite(t, false, func(s *site) {
		room := s.do(guest, `POST ~ {"name":"m","title":"../Maths \"7b\"; x=1","expires":"2027-07-01T00:00:00Z"}`, success)
		request := "GET ~/" + room.ID + "/invitation.ics?zone=Europe/Berlin&weekly=true&start="
		file := s.do(room.Keys.Host, request+"2027-03-22T09:00", success)
		s.want("disposition", file.header.Get("Content-Disposition"), "attachment; filename=Maths-7b-x-1.ics")
		unfolded := strings.ReplaceAll(file.text, "\r\n ", "")
		for text, want := range map[string]bool{
			"URL:https://meet.example.org/m\r": true, "DTSTART;TZID=Europe/Berlin:20270322T090000": true, "BYDAY=MO;UNTIL=20270630T235959Z": true,
			room.Keys.Host: false, room.Keys.Viewer: false, room.Keys.Stream: false,
		} {
			s.want(text, strings.Contains(unfolded, text), want)
		}
		s.do(operator, request+"2027-07-02T09:00", Invalid)
	})
}
