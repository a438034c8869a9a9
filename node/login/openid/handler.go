package openid

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

const (
	// Root is the path prefix of all login URLs.
	Root         = "/api/v1/login/"
	callbackPath = "/callback"
	watchPath    = "/static/watch.html"
	// cookiePrefix is followed by the first character of the state parameter. That allows logins in several tabs, and
	// limits a browser to 32 cookies.
	cookiePrefix = "atoll-login-"

	maxRoomBytes     = 512
	maxRestoredBytes = 512
	maxQuotedRunes   = 300 // of a provider's text in logs and pages
)

// IssueFunc issues a session token for a user who has logged in.
type IssueFunc func(*rights.Person) (string, error)

// Serve handles a login or callback request that node/web has routed to the provider.
func (p *Provider) Serve(w http.ResponseWriter, r *http.Request, issue IssueFunc) {
	header := w.Header()
	header.Set("Cache-Control", "no-store")
	header.Set("Referrer-Policy", "no-referrer")
	header.Set("X-Content-Type-Options", "nosniff")
	if strings.HasSuffix(r.URL.Path, callbackPath) {
		p.handleCallback(w, r, issue)
		return
	}
	p.handleLogin(w, r)
}

// handleLogin redirects to the provider's authorization endpoint.
func (p *Provider) handleLogin(w http.ResponseWriter, r *http.Request) {
	prefix := r.Header.Get("X-Forwarded-Prefix") // node/web sets it to the node's path prefix as the browser sees it
	room, ok := roomOf(r.URL.RawQuery)
	home := r.URL.Query().Has("home")
	if home {
		room, ok = "", true
	}
	if !ok {
		errorPage(w, http.StatusBadRequest, "there is no room by that name", "")
		return
	}
	returnPath := prefix + "/" + url.PathEscape(room)
	if r.URL.Query().Has("watch") && !home {
		returnPath = prefix + watchPath + "?room=" + strings.ReplaceAll(url.QueryEscape(room), "+", "%20")
	}
	metadata, err := p.discover(time.Now())
	if err != nil {
		p.refuse(w, rights.ReasonOf(err, rights.ProviderUnavailable), err, returnPath)
		return
	}
	flow := &flowState{Provider: p.settings.Path, State: rand.Text(), Nonce: rand.Text(), Verifier: oauth2.GenerateVerifier(), ReturnPath: returnPath, Expires: time.Now().Add(flowTimeout)}
	flow.Settings = restoredSettings(r.URL.Query().Get("state"))
	if room != "" { // an application cannot open a link without a room
		flow.App = appOf(r.URL.Query().Get("state"))
	}
	flow.Callback = p.settings.Callback
	if flow.Callback == "" {
		if tenant := r.PathValue("tenant"); tenant != "" {
			prefix = strings.TrimSuffix(prefix, "/"+tenant)
		}
		flow.Callback = r.URL.Scheme + "://" + r.Host + prefix + Root + p.settings.Path + callbackPath
	}
	client, err := p.oauthConfig(metadata, flow.Callback)
	if err == nil {
		err = p.setStateCookie(w, r, flow)
	}
	if err != nil {
		p.OnRefusal(rights.ProviderSettings, err.Error())
		errorPage(w, http.StatusInternalServerError, "login is not possible now; the node's log has the cause", returnPath)
		return
	}
	to := client.AuthCodeURL(flow.State, oidc.Nonce(flow.Nonce), oauth2.S256ChallengeOption(flow.Verifier))
	w.Header().Set("Location", to)
	w.WriteHeader(http.StatusSeeOther)
}

// setStateCookie stores the encrypted flow state in the browser.
func (p *Provider) setStateCookie(w http.ResponseWriter, r *http.Request, flow *flowState) error {
	encrypted, err := flow.encrypt(p.keys()[0])
	if err != nil {
		return err
	}
	c, err := stateCookie(r, flow.Callback, flow.State)
	if err != nil {
		return err
	}
	c.Value = encrypted
	c.MaxAge = int(flowTimeout.Seconds())
	http.SetCookie(w, c)
	return nil
}

// stateCookie returns the cookie of a login flow, without its value.
func stateCookie(r *http.Request, callback, state string) (*http.Cookie, error) {
	u, err := url.Parse(callback)
	if err != nil {
		return nil, err
	}
	return &http.Cookie{Name: cookiePrefix + state[:1], Path: u.EscapedPath(), HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: r.URL.Scheme == "https"}, nil
}

// handleCallback handles the provider's authorization response and leads to the room.
func (p *Provider) handleCallback(w http.ResponseWriter, r *http.Request, issue IssueFunc) {
	query := r.URL.Query()
	state := query.Get("state")
	encrypted, err := r.Cookie(cookiePrefix + firstChar(state))
	if err != nil {
		p.refuse(w, rights.ProviderState, errInvalidState, "")
		return
	}
	flow, err := decryptState(p.keys(), encrypted.Value, p.settings.Path, state, time.Now())
	if err != nil {
		p.refuse(w, rights.ProviderState, err, "")
		return
	}
	if expired, err := stateCookie(r, flow.Callback, state); err == nil {
		expired.MaxAge = -1
		http.SetCookie(w, expired)
	}
	if errorCode := query.Get("error"); errorCode != "" { // RFC 6749 4.1.2.1
		p.OnRefusal(rights.ProviderDenied, oneLine(errorCode)) // omits the description, which may name the user
		errorPage(w, http.StatusForbidden, p.settings.Name+" says: "+oneLine(errorCode+" "+query.Get("error_description")), flow.ReturnPath)
		return
	}
	session, err := p.completeLogin(r.Context(), flow, query.Get("code"), issue)
	if err != nil {
		p.refuse(w, rights.ReasonOf(err, rights.ProviderResponse), err, flow.ReturnPath)
		return
	}
	http.SetCookie(w, ownLoginCookie(r, session))
	webLink := flow.ReturnPath + "#jwt=%22" + session + "%22" + flow.Settings
	if appLink := flow.appLink(session); appLink != "" {
		appPage(w, appLink, webLink)
		return
	}
	w.Header().Set("Location", webLink)
	w.WriteHeader(http.StatusSeeOther)
}

// ownLoginCookie tells the page that the token in its address ends a login of this browser, which no link can claim.
// It holds too little of the token's signature to be a credential.
func ownLoginCookie(r *http.Request, session string) *http.Cookie {
	return &http.Cookie{
		Name: "atoll-own-login", Value: session[max(0, len(session)-12):], Path: "/",
		MaxAge: int(flowTimeout.Seconds()), SameSite: http.SameSiteLaxMode, Secure: r.URL.Scheme == "https",
	}
}

func (p *Provider) completeLogin(ctx context.Context, flow *flowState, code string, issue IssueFunc) (string, error) {
	metadata, err := p.discover(time.Now())
	if err != nil {
		return "", rights.ReasonOf(err, rights.ProviderUnavailable).Wrap(err)
	}
	person, err := p.exchangeCode(ctx, metadata, flow, code)
	if err != nil {
		return "", err
	}
	return issue(person)
}

// refuse reports a failed login and tells the user what to do.
func (p *Provider) refuse(w http.ResponseWriter, reason rights.Reason, err error, returnPath string) {
	p.OnRefusal(reason, redact(err))
	name := p.settings.Name
	switch reason {
	case rights.ProviderState:
		errorPage(w, http.StatusBadRequest, err.Error()+"; open the meeting again", returnPath)
	case rights.RequiredClaim:
		errorPage(w, http.StatusForbidden, "this account at "+name+" may not log in here; use the one of your organisation", returnPath)
	case rights.UserLeft:
		errorPage(w, http.StatusForbidden, err.Error(), returnPath)
	case rights.ProviderUnavailable:
		errorPage(w, http.StatusBadGateway, name+" does not answer; try again in a few minutes", returnPath)
	case rights.ProviderSettings:
		errorPage(w, http.StatusBadGateway, "the login at "+name+" is not set up correctly; the operator finds the cause in the node's log", returnPath)
	default:
		errorPage(w, http.StatusBadGateway, "the login at "+name+" did not work; try again", returnPath)
	}
}

func firstChar(text string) string { return text[:min(len(text), 1)] }

// redact returns an error's text without the request URL and the response body, which may contain secrets.
func redact(err error) string {
	if refused := (*oauth2.RetrieveError)(nil); errors.As(err, &refused) {
		return "the provider refuses the code: " + oneLine(refused.ErrorCode+" "+refused.ErrorDescription)
	}
	if urlErr := (*url.Error)(nil); errors.As(err, &urlErr) {
		err = urlErr.Err
	}
	return oneLine(err.Error()) // go-oidc quotes whole bodies
}

// oneLine returns untrusted text as one line of bounded length.
func oneLine(text string) string {
	text = strings.Join(strings.FieldsFunc(strings.ToValidUTF8(text, "?"), func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }), " ")
	if runes := []rune(text); len(runes) > maxQuotedRunes {
		return string(runes[:maxQuotedRunes]) + "..."
	}
	return text
}

// roomOf returns the room in a query, or "" for none, and whether it is valid. Jitsi's clients copy it from their URL
// path, so + is a literal plus.
func roomOf(query string) (string, bool) {
	for part := range strings.SplitSeq(query, "&") {
		name, found := strings.CutPrefix(part, "room=")
		if !found {
			continue
		}
		if text, err := url.PathUnescape(name); err == nil {
			name = text
		}
		bad := func(r rune) bool {
			return r == '/' || r == '\\' || unicode.IsControl(r) || r == unicode.ReplacementChar
		}
		return name, len(name) <= maxRoomBytes && name != "." && name != ".." && !strings.ContainsFunc(name, bad)
	}
	return "", true
}

// restoredSettings returns the boolean settings in a Jitsi client's state parameter, formatted for the URL fragment.
// They restore choices such as a muted microphone or joining immediately after the login.
func restoredSettings(state string) string {
	var all map[string]any
	if json.Unmarshal([]byte(state), &all) != nil {
		return ""
	}
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(all)) {
		value := fmt.Sprint(all[name])
		if settingName.MatchString(name) && (value == "true" || value == "false") && text.Len() < maxRestoredBytes {
			text.WriteString("&" + name + "=" + value)
		}
	}
	return text.String()
}

var settingName = regexp.MustCompile(`^config\.[\w.]{1,60}$`)

var errorTemplate = template.Must(template.New("").Parse(`<!doctype html><meta charset=utf-8><meta name=viewport content="width=device-width">
<title>Log in</title>
<p>{{.Why}}.</p>{{if .Back}}
<p><a href="{{.Back}}">Back to the meeting</a></p>{{end}}
`))

// errorPage responds with a page that explains why the login failed.
func errorPage(w http.ResponseWriter, status int, why, returnPath string) {
	header := w.Header()
	header.Set("Content-Type", "text/html; charset=utf-8")
	header.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'self'")
	w.WriteHeader(status)
	r, size := utf8.DecodeRuneInString(why)
	_ = errorTemplate.Execute(w, struct{ Why, Back string }{string(unicode.ToUpper(r)) + why[size:], returnPath}) // a write error means that the browser is gone
}
