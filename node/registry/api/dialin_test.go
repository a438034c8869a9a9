package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/web"
)

func TestDialIn(t *testing.T) {
	atSite(t, false, func(s *site) {
		room := s.do(guest, `POST ~ {"name":"maths","expires":"`+time.Now().Add(time.Hour).Format(time.RFC3339)+`"}`, success)
		at, key := "~/"+room.ID, room.Keys.Host
		description := func() string {
			file := s.do(key, "GET "+at+"/invitation.ics?start=2000-01-01T00:30&zone=UTC", success).text
			_, rest, _ := strings.Cut(strings.ReplaceAll(file, "\r\n ", ""), "DESCRIPTION:")
			line, _, _ := strings.Cut(rest, "\r\n")
			return line
		}
		s.want("dial-in without numbers", room.DialIn == nil, true)
		s.want("description", description(), "https://meet.example.org/maths")

		s.dialIn = web.DialIn{
			Numbers: []config.Number{{Country: "DE", Text: "+49 (0)30 123-45"}},
			PIN:     func(name string) string { return map[string]string{"maths": "1234567890"}[name] },
		}
		s.want("dial-in", fmt.Sprint(*s.do(key, "GET "+at, success).DialIn), "{1234567890 [{DE +49 (0)30 123-45 +493012345,,1234567890#}]}")
		s.want("description", description(), `https://meet.example.org/maths\n\n☎ DE +49 (0)30 123-45 (+493012345\,\,1234567890#)\nPIN: 1234567890#`)

		s.want("dial-in without a PIN", s.do(guest, `POST ~ {"name":"board"}`, success).DialIn == nil, true)

		time.Sleep(time.Hour)
		s.want("dial-in of an expired room", s.do(operator, "GET "+at, success).DialIn == nil, true)
	})
}
