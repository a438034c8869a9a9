package login

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

var (
	linkPattern  = regexp.MustCompile(`href="([^"]*)"`)
	tokenPattern = regexp.MustCompile(`eyJ[\w.-]+`)
)

func TestOIDCReturnsToApps(t *testing.T) {
	s := newSite(t)
	host := strings.TrimPrefix(s.url, "http://")
	const intent = "#Intent;scheme=org.jitsi.meet;package=org.jitsi.meet;end"
	for _, c := range []struct{ tenant, room, state, app, web string }{
		{"", "x", `{"room":"x","ios":true}`, "org.jitsi.meet://HOST/x?jwt=T", "/x#jwt=%22T%22"},
		{"", "x", `{"android":true}`, "intent://HOST/x?jwt=T" + intent, "/x#jwt=%22T%22"},
		{"/team", "caf%C3%A9", `{"electron":true}`, "jitsi-meet://HOST/team/caf%C3%A9?jwt=T", "/team/caf%C3%A9#jwt=%22T%22"},
		{
			"/team", "x", `{"android":true,"config.startWithAudioMuted":true,"config.prejoinConfig.enabled":false}`,
			"intent://HOST/team/x?jwt=T#config.prejoinConfig.enabled=false&config.startWithAudioMuted=true" + intent,
			"/team/x#jwt=%22T%22&config.prejoinConfig.enabled=false&config.startWithAudioMuted=true",
		},
		// Nothing in the request selects the host, the scheme or the package.
		{
			"/@other.example", "%23Intent%3Bpackage=other%3Bend%22%3E", `{"android":true,"tenant":"//other.example","room":"y","scheme":"https","config.a#Intent;":true}`,
			"intent://HOST/@other.example/%23Intent%3Bpackage=other%3Bend%22%3E?jwt=T" + intent, "/@other.example/%23Intent%3Bpackage=other%3Bend%22%3E#jwt=%22T%22",
		},
	} {
		status, to, page := open(t, browser(t, 9), s.url+c.tenant+"/api/v1/login/school?room="+c.room+"&state="+url.QueryEscape(c.state))
		links := linkPattern.FindAllStringSubmatch(page, -1)
		if status != http.StatusOK || to != nil || len(links) != 2 {
			t.Errorf("%s: %d, redirected to %v: %s", c.state, status, to, page)
			continue
		}
		session := tokenPattern.FindString(page)
		if _, err := s.service.Identify(t.Context(), session); err != nil {
			t.Errorf("%s: %v", c.state, err)
		}
		for i, want := range []string{c.app, c.web} {
			if got := strings.NewReplacer(session, "T", host, "HOST").Replace(html.UnescapeString(links[i][1])); got != want {
				t.Errorf("%s: link %s, want %s", c.state, got, want)
			}
		}
	}
}

func TestOIDCReturnsToThePageWithoutAnApp(t *testing.T) {
	s := newSite(t)
	for _, query := range []string{`room=x&state={"ios":false}`, `room=x&state={"android":"evil"}`, `room=x&state={"windows":true}`, `room=x&state=ios`, `state={"ios":true}`} {
		status, to, _ := open(t, browser(t, 9), s.url+"/api/v1/login/school?"+query)
		if status != http.StatusSeeOther || sessionTokenIn(t, to) == "" || "http://"+to.Host != s.url {
			t.Errorf("%s: %d %v", query, status, to)
		}
	}
}
