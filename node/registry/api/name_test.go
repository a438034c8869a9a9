package api

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

var aliasShape = regexp.MustCompile(`[0-9a-f]{24}-[0-9a-f]{16}`)

func (s *site) invitation(token, name string) string {
	return s.do(token, "GET /api/v1/invitation?room="+url.QueryEscape(name), success).text
}

func (s *site) wantRetired(name string, want bool) {
	s.t.Helper()
	s.want(name+" is retired", strings.Contains(s.invitation(guest, name), `"retired":true`), want)
}

func withName(name string) string { return ` {"name":"` + name + `"}` }

func TestGeneratedNamesRetire(t *testing.T) {
	for _, end := range []string{`PATCH ~/%s {"name":""}`, `DELETE ~/%s`, `PATCH ~/%s {"expires":"2000-01-01T01:00:00Z"}`} {
		for name, retires := range map[string]bool{"": true, "t/": true, "kdtx-mbqr-wzhn": true, "maths": false} {
			t.Run(end+name, func(t *testing.T) {
				atSite(t, false, func(s *site) {
					room := s.do(guest, "POST ~"+withName(name), success)
					alias := aliasShape.FindString(room.Links.Viewer)
					s.wantRetired(room.Name, false)
					s.wantRetired(alias, false)
					s.do(room.Keys.Host, fmt.Sprintf(end, room.ID), success)
					time.Sleep(time.Hour)
					s.wantRetired(room.Name, retires)
					s.wantRetired(alias, true)
					if retires {
						other := s.do(guest, "POST ~", success)
						s.do(guest, "POST ~"+withName(room.Name), NameTaken)
						s.do(other.Keys.Host, "PATCH ~/"+other.ID+withName(room.Name), NameTaken)
					}
					s.do(operator, "POST ~"+withName(room.Name), success)
					s.wantRetired(room.Name, false)
					s.wantRetired(alias, true)
				})
			})
		}
	}
}

func TestRoomTakesItsNameBack(t *testing.T) {
	atSite(t, false, func(s *site) {
		room := s.do(guest, `POST ~ {"name":"kdtx-mbqr-wzhn","expires":"2000-01-01T01:00:00Z"}`, success)
		change := func(body string) { s.do(room.Keys.Host, "PATCH ~/"+room.ID+body, success) }
		time.Sleep(time.Hour)
		change(` {"expires":null}`)
		for range 10 {
			change(withName(""))
		}
		s.wantRetired(room.Name, true)
		change(withName(room.Name))
	})
}

func TestOutsiderCannotTellStoredNamesFromFreeOnes(t *testing.T) {
	atSite(t, true, func(s *site) {
		s.do("ann", "POST ~"+withName("board"), success)
		for _, outsider := range []string{guest, "ann-art"} {
			answers := func(name string) string {
				list := s.do(outsider, "GET ~?name="+name, success)
				return s.invitation(outsider, name) + list.text + s.do(outsider, "POST ~"+withName(name), Forbidden).text
			}
			s.want("stored", answers("board"), answers("free"))
			s.want("retired", answers(generateName()), answers("free"))
			s.do(outsider, "GET ~?title=x", Forbidden)
		}
	})
}

func TestViewersAndCalendarsGetNoGeneratedName(t *testing.T) {
	atSite(t, false, func(s *site) {
		for title, want := range map[string]string{"": "Meeting", "kdtx-mbqr-wzhn": "Meeting", "7\u202eb": "7b"} {
			room := s.do(guest, `POST ~ {"title":"`+title+`"}`, success)
			told := room.Links.Viewer + s.invitation(guest, aliasShape.FindString(room.Links.Viewer))
			s.want(told, strings.Contains(told, room.Name) || strings.Contains(told, "kdtx"), false)
			file := s.do(operator, "GET ~/"+room.ID+"/invitation.ics?zone=UTC&start=2027-03-22T09:00", success)
			s.want("summary", strings.Contains(file.text, "SUMMARY:"+want+"\r"), true)
			s.want("file name", file.header.Get("Content-Disposition"), "attachment; filename="+want+".ics")
			s.wantRetired(room.ID+"-0123456789abcdef", true)
		}
	})
}

func TestInvisibleCharactersMakeNoSecondName(t *testing.T) {
	atSite(t, false, func(s *site) {
		s.do(guest, "POST ~"+withName("demo"), success)
		s.do(guest, "POST ~"+withName("t/demo"), success)
		for _, name := range []string{
			"de\u200bmo", "de%E2%80%8Bmo", "de%25e2%2580%258bmo", "\u202edemo", "demo \u3164", "de\u00admo", "de\u200dmo",
			"demo\ufe0f", "demo\U000e0061", "demo\u2800", "de\u034fmo", "t\u2060/demo",
		} {
			s.do(guest, "POST ~"+withName(name), Invalid)
			s.wantRetired(name, true)
		}
		s.wantRetired("fr\u200bee", false)
		for _, name := range []string{"می\u200cروم", "क्\u200dष", "👩\u200d💻", "❤\ufe0f", "1\ufe0f\u20e3"} {
			s.do(guest, "POST ~"+withName(name), success)
			s.wantRetired(name, false)
		}
		s.do(guest, "POST ~"+withName("❤"), NameTaken)
		s.do(guest, "POST ~"+withName("می\u200c\u200cروم"), NameTaken)

		settings := stored.Settings{Name: "[t%e2%80%8b]o%e2%80%8bld", Access: stored.Open}
		old, err := s.registry.Create(time.Now(), settings, "", registry.Limits{Total: 100})
		s.want("error", err, nil)
		s.wantRetired(DisplayName(old.Name), false)
		s.wantRetired("t/old", false)
		for _, name := range []string{DisplayName(old.Name), "", "t/old"} {
			s.do(old.Key(stored.HostKey), "PATCH ~/"+old.ID+withName(name), success)
		}
	})
}
