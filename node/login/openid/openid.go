// Package openid logs users in through OpenID Connect (OIDC Core and Discovery 1.0) providers such as Keycloak, Entra,
// Google and Authentik.
//
// # Flow
//
//	GET /api/v1/login/<provider>?room=<room>   redirects to the provider
//	GET /api/v1/login/<provider>/callback      is the redirect URI; it redirects to the room, with a session token as #jwt="..."
//
// This is the authorization code flow with PKCE (RFC 7636) and a nonce. The state that the callback needs is in a
// cookie, encrypted with a cluster key: any node can handle the callback, nobody else can read or forge the state, and
// it is valid for ten minutes in one browser. The provider's URL carries only a random value from it, so the provider
// does not learn the room name. The session token is in the URL fragment, which browsers do not send to servers.
//
// With &watch=1 the callback redirects to the room's watch page instead.
//
// The query may also have a state parameter as Jitsi Meet creates it. That is JSON, whose boolean page settings are
// restored next to the session token. If it has ios, android or electron set to true, one of Jitsi's applications has
// opened the browser, and the callback answers with a page whose link opens the room there. That link's scheme is fixed,
// and its host is that of the redirect URI.
//
// The room is one path segment, percent-encoded or not. Below a tenant's path the callback redirects to the tenant's
// room. The provider needs only one redirect URI for all tenants and all nodes, because node/web starts the flow there
// for browsers that use a node's own address. Behind a proxy that forwards paths unchanged, the setting callback names
// that URI.
//
// # Discovery
//
// The provider's metadata is fetched at the first login, not when the node starts, and refreshed every hour. While the
// provider is unreachable, the cached metadata stays in use.
//
// # Users
//
// A user's identity is the provider's name and the claim sub. Groups come from the configured claim, in the ID token or
// else in the provider's userinfo. The claim may be a list, a string or an object whose keys are the groups, and it may
// be nested: realm_access.roles. A leading slash, as in Keycloak's group names, is removed; otherwise names follow
// [rights.Group]. A login's groups also apply to the user's earlier sessions.
//
// Required claims come from the same two sources. The session token records which values matched, so that it becomes
// invalid when the settings no longer accept them.
package openid

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/textfile"
	"github.com/atoll-mesh/atoll/node/login/internal/trust"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

const (
	requestTimeout   = 8 * time.Second
	refreshInterval  = time.Hour       // of the provider's metadata
	retryInterval    = 5 * time.Second // after a failed discovery
	maxResponseBytes = 1 << 20
)

// Provider is one configured OIDC provider. It is safe for concurrent use.
type Provider struct {
	// OnRefusal is called for each failed login, and OnMissingGroups for each login without the groups claim. The
	// details contain no personal data. Both may be set before the first use.
	OnRefusal       func(reason rights.Reason, detail string)
	OnMissingGroups func(detail string)

	settings config.OpenID
	keys     identity.Keys
	log      *slog.Logger
	client   *http.Client

	mu       sync.Mutex // guards the fields below, and is held during the first discovery
	metadata *oidc.Provider
	triedAt  time.Time
	err      error // of the last attempt
}

// New returns a provider without contacting it. All nodes of a cluster must use the same keys.
func New(settings config.OpenID, keys identity.Keys, log *slog.Logger) (*Provider, error) {
	transport := trust.New(settings.CAFile)
	p := &Provider{
		OnRefusal: func(rights.Reason, string) {}, OnMissingGroups: func(string) {},
		settings: settings, keys: keys, log: log.With("provider", settings.Path),
		client: &http.Client{Timeout: requestTimeout, Transport: limitedTransport{transport}, CheckRedirect: trust.SameOrigin},
	}
	_, err := p.secret()
	return p, errors.Join(err, transport.Check())
}

// Accepts reports whether a person logged in at this provider and has the claims that it requires now.
func (p *Provider) Accepts(person *rights.Person) bool {
	return strings.HasPrefix(person.ID, p.settings.Path+":") && p.settings.Required.MetBy(person)
}

// Path returns the provider's segment in login URLs.
func (p *Provider) Path() string { return p.settings.Path }

// limitedTransport limits the size of response bodies.
type limitedTransport struct{ next http.RoundTripper }

func (b limitedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := b.next.RoundTrip(r)
	if err == nil {
		response.Body = struct {
			io.Reader
			io.Closer
		}{io.LimitReader(response.Body, maxResponseBytes), response.Body}
	}
	return response, err
}

// secret reads the client secret. It returns "" for a public client.
func (p *Provider) secret() (string, error) {
	if p.settings.SecretFile == "" {
		return "", nil
	}
	contents, err := os.ReadFile(p.settings.SecretFile)
	if err != nil {
		return "", err
	}
	text, err := textfile.Text(contents)
	if err == nil && textfile.Value(text) == "" {
		err = errors.New("it is empty; want the secret that the provider has given")
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", p.settings.SecretFile, err)
	}
	return textfile.Value(text), nil
}

// discover returns the provider's metadata, from the cache if possible.
func (p *Provider) discover(now time.Time) (*oidc.Provider, error) {
	start := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.metadata != nil && now.Sub(p.triedAt) >= refreshInterval:
		p.triedAt = now
		go p.refresh()
	case p.metadata == nil && now.Sub(p.triedAt) >= retryInterval:
		p.metadata, p.err = p.fetchAndLog()
		p.triedAt = now.Add(time.Since(start))
	}
	if p.metadata == nil {
		return nil, p.err
	}
	return p.metadata, nil
}

func (p *Provider) refresh() {
	if metadata, err := p.fetchAndLog(); err == nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.metadata = metadata
	}
}

// fetchAndLog is fetchMetadata with a warning on failure.
func (p *Provider) fetchAndLog() (*oidc.Provider, error) {
	metadata, err := p.fetchMetadata()
	if err != nil {
		p.log.Warn("OIDC discovery failed", "error", redact(err))
	}
	return metadata, err
}

func (p *Provider) fetchMetadata() (*oidc.Provider, error) {
	ctx := oidc.ClientContext(context.Background(), p.client) // go-oidc also uses this client to fetch the JWKS later
	metadata, err := oidc.NewProvider(ctx, p.settings.Issuer)
	if other := (*oidc.IssuerMismatchError)(nil); errors.As(err, &other) && strings.TrimSuffix(other.Discovered, "/") == strings.TrimSuffix(p.settings.Issuer, "/") {
		metadata, err = oidc.NewProvider(ctx, other.Discovered)
	}
	if err != nil {
		return nil, explainDiscovery(err)
	}
	var keys struct {
		URL string `json:"jwks_uri"`
	}
	if err := metadata.Claims(&keys); err != nil {
		return nil, err
	}
	for _, address := range []string{metadata.Endpoint().AuthURL, metadata.Endpoint().TokenURL, keys.URL, cmp.Or(metadata.UserInfoEndpoint(), keys.URL)} {
		if u, err := url.Parse(address); err != nil || u.Host == "" || u.Scheme != "https" && !strings.HasPrefix(p.settings.Issuer, "http:") {
			return nil, rights.ProviderSettings.Wrap(fmt.Errorf("the provider's endpoint %.100q is not a valid HTTPS URL", address))
		}
	}
	return metadata, nil
}

// explainDiscovery marks discovery errors that a retry cannot fix, and adds the remedy.
func explainDiscovery(err error) error {
	var mismatch *oidc.IssuerMismatchError
	switch {
	case errors.As(err, &mismatch) && strings.Contains(mismatch.Discovered, "{tenantid}"):
		err = errors.New("the issuer is Entra's multi-tenant endpoint; want https://login.microsoftonline.com/<tenant ID>/v2.0")
	case mismatch != nil:
		err = fmt.Errorf("the provider's metadata has the issuer %.150q; want that as issuer", mismatch.Discovered)
	case strings.HasPrefix(err.Error(), "404"): // go-oidc has no type for a status
		err = errors.New("there is no /.well-known/openid-configuration below the issuer (404); want the issuer that the provider shows")
	case !errors.As(err, new(*tls.CertificateVerificationError)):
		return err
	}
	return rights.ProviderSettings.Wrap(err)
}

// oauthConfig returns the OAuth 2.0 client configuration for the provider.
func (p *Provider) oauthConfig(metadata *oidc.Provider, callback string) (*oauth2.Config, error) {
	secret, err := p.secret()
	if err != nil {
		return nil, err
	}
	var supported struct {
		Methods []string `json:"token_endpoint_auth_methods_supported"`
	}
	endpoint := metadata.Endpoint()
	endpoint.AuthStyle = oauth2.AuthStyleInHeader // the default if the provider lists no methods
	if err := metadata.Claims(&supported); secret == "" || err != nil || len(supported.Methods) > 0 && !slices.Contains(supported.Methods, "client_secret_basic") {
		endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	return &oauth2.Config{ClientID: p.settings.ClientID, ClientSecret: secret, Endpoint: endpoint, RedirectURL: callback, Scopes: p.settings.Scopes}, nil
}
