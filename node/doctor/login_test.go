package doctor

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestLoginFindings(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	works := LoginProbe{Kind: "directory", Server: "ldap://a", Passed: "connect", Expires: now.AddDate(1, 0, 0)}
	down := LoginProbe{Kind: "directory", Server: "ldap://b", Err: "connection refused", Remedy: "start it"}
	provider := LoginProbe{Kind: "provider", Server: "https://c", Err: "404:\n" + strings.Repeat("<p>", 1000), Remedy: "correct it"}
	doubtful, expiring := down, works
	doubtful.Inconclusive, expiring.Expires = true, now.AddDate(0, 0, 3)
	for name, c := range map[string]struct {
		probes []LoginProbe
		want   []Status
	}{
		"no servers":               {},
		"the only server is down":  {[]LoginProbe{down}, []Status{Fail}},
		"one of two is down":       {[]LoginProbe{down, works}, []Status{Warn, OK}},
		"a provider has no backup": {[]LoginProbe{works, provider}, []Status{OK, Fail}},
		"inconclusive":             {[]LoginProbe{doubtful}, []Status{Warn}},
		"the certificate expires":  {[]LoginProbe{expiring}, []Status{Warn}},
	} {
		var got []Status
		for i, check := range checkLogin(now, Facts{Login: c.probes}) {
			got = append(got, check.Status)
			if !strings.Contains(check.Text, c.probes[i].Server) || len(check.Text) > 500 || strings.Contains(check.Text, "\n") || (check.Remedy == "") != (check.Status == OK) {
				t.Errorf("%s: %+v", name, check)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
