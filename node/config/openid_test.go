package config

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestOpenIDSection(t *testing.T) {
	secret := write(t, "secret", "geheim", 0o600)
	c, err := client(t, `login:
  openid:
    - name: Keycloak
      issuer: https://id.example.org/realms/school
      client-id: atoll
      client-secret-file: `+secret+`
    - {name: Microsoft 365, issuer: "https://login.example.com/1/v2.0/.well-known/openid-configuration", client-id: 4711, scopes: openid email, groups-claim: roles}
`)
	if err != nil {
		t.Fatal(err)
	}
	want := []OpenID{
		{
			Name: "Keycloak", Path: "keycloak", Issuer: "https://id.example.org/realms/school", ClientID: "atoll", SecretFile: secret,
			Scopes: []string{"openid", "profile", "email"}, GroupsClaim: "groups",
		},
		{Name: "Microsoft 365", Path: "microsoft-365", Issuer: "https://login.example.com/1/v2.0", ClientID: "4711", Scopes: []string{"openid", "email"}, GroupsClaim: "roles"},
	}
	if d := cmp.Diff(want, c.Login.OpenID); d != "" || !c.Login.On || len(c.Warnings) > 0 {
		t.Errorf("%s\nwarnings %q", d, c.Warnings)
	}
}

func TestOpenIDSectionIsWrong(t *testing.T) {
	for section, want := range map[string]string{
		"{}":         "name: ",
		"{name: 学校}": "not a valid provider name",
		"{name: a}":  "issuer: it is missing",
		"{name: a, issuer: http://id.example.org, client-id: a}":                                                       "not a valid server URL",
		"{name: a, issuer: https://id.example.org}":                                                                    "client-id: it is missing",
		"{name: a, issuer: https://id.example.org, client-id: a, client-secret: geheim}":                               "does not belong into this file",
		"{name: a, issuer: https://id.example.org, client-id: a, client-secret-file: /nowhere}":                        "no such file",
		"{name: a, issuer: https://id.example.org, client-id: a, callback: https://meet.example.org/}":                 "want a URL that ends with /api/v1/login/a/callback",
		"[{name: A b, issuer: https://a.example, client-id: a}, {name: a-b, issuer: https://b.example, client-id: a}]": "two providers are called a-b",
	} {
		_, err := client(t, "login: {openid: "+section+"}\n")
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "login") {
			t.Errorf("%s: %v, want %q", section, err, want)
		}
	}
}
