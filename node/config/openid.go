package config

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// OpenID configures one OpenID Connect (OIDC) provider.
type OpenID struct {
	Name        string // shown to users
	Path        string // Name as a URL path segment: a-z, 0-9 and hyphens
	Issuer      string // URL
	ClientID    string
	SecretFile  string // "": a public client without a secret
	Scopes      []string
	GroupsClaim string // "": users have no groups
	CAFile      string // CA certificates of the provider; "": the system's
	Required    rights.Required
	Callback    string // redirect URI; "": derived from the request

	FormerIssuers []string // earlier URLs of the same provider
}

// discoveryPath follows the issuer in the discovery URL, which operators often paste instead (OpenID Connect Discovery
// 1.0, 4).
const discoveryPath = "/.well-known/openid-configuration"

var entraMultiTenant = regexp.MustCompile(`(?i)^https://login\.microsoftonline\.com/(common|organizations|consumers)(/|$)`)

func readOpenID(s *section) OpenID {
	p := OpenID{
		Name: s.text("name", ""), Issuer: strings.TrimSuffix(s.serverURL("issuer"), discoveryPath), ClientID: s.text("client-id", ""), SecretFile: s.file("client-secret-file"),
		Scopes: strings.Fields(strings.Join(s.texts("scopes"), " ")), GroupsClaim: s.text("groups-claim", "groups"), Callback: s.serverURL("callback"),
		CAFile: s.caFile(), Required: s.requiredClaims(), FormerIssuers: s.texts("former-issuer"),
	}
	if s.null("groups-claim") {
		s.warnEmpty("groups-claim", "users of this provider have no groups")
		p.GroupsClaim = ""
	}
	s.warnIfPublic(p.Issuer, p.Required)
	if entraMultiTenant.MatchString(p.Issuer) {
		s.warn("issuer", "nobody can log in, because this is Entra's multi-tenant endpoint; want https://login.microsoftonline.com/<tenant ID>/v2.0")
	}
	s.rejectInlineSecret("client-secret", "client-secret-file")
	s.rejectUnknown()
	if len(p.Scopes) == 0 {
		p.Scopes = []string{"profile", "email"}
	}
	if !slices.Contains(p.Scopes, "openid") { // without this scope the flow is plain OAuth
		p.Scopes = append([]string{"openid"}, p.Scopes...)
	}
	p.Path = strings.Join(strings.FieldsFunc(strings.ToLower(p.Name), func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') }), "-")
	if p.Path == "" || len(p.Name) > 64 {
		s.fail("name", invalid(quote(p.Name)+" is not a valid provider name", "up to 64 characters, some of them a-z or 0-9: it is shown to users and is part of the redirect URI"))
	}
	for _, key := range []string{"issuer", "client-id"} {
		if s.values[key] == nil {
			s.fail(key, invalid("it is missing", "the value from the client's registration at the provider"))
		}
	}
	if end := "/api/v1/login/" + p.Path + "/callback"; p.Callback != "" && !strings.HasSuffix(p.Callback, end) {
		s.fail("callback", invalid(quote(p.Callback)+" is not this provider's redirect URI", "a URL that ends with "+end))
	}
	return p
}

// checkDuplicateProviders reports providers that have the same URL path.
func (s *section) checkDuplicateProviders(all []OpenID) {
	for i, p := range all {
		if slices.ContainsFunc(all[:i], func(other OpenID) bool { return p.Path != "" && other.Path == p.Path }) {
			s.fail("openid", invalid(fmt.Sprintf("two providers are called %s", p.Path), "a unique name for each"))
		}
	}
}
