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

	"github.com/atoll-mesh/atoll/node/login/rights"
)

const (
	// Root is below which the providers' addresses are.
	Root     = "/api/v1/login/"
	callback = "/callback"
	// cookie is the name of those with trips. A part of the state follows: people may log in in several tabs, and no browser keeps more than 32.
	cookie = "atoll-login-"

	longestRoom = 512 // bytes
	mostKept    = 512
	maxQuoted   = 300 // characters of what others say
)

// IssueFunc writes the pass of somebody who has logged in.
type IssueFunc func(*rights.Person) (string, error)

// Serve answers a request for one of the provider's addresses, as node/web hands them on.
func (p *Provider) Serve(w http.ResponseWriter, r *http.Request, passes IssueFunc) {
	header := w.Header()
	header.Set("Cache-Control", "no-store")
	header.Set("Referrer-Policy", "no-referrer")
	header.Set("X-Content-Type-Options", "nosniff")
	if strings.HasSuffix(r.URL.Path, callback) {
		p.arrive(w, r, passes)
		return
	}
	p.leave(w, r)
}

// leave leads to the provider.
func (p *Provider) leave(w http.ResponseWriter, r *http.Request) {
	below := r.Header.Get("X-Forwarded-Prefix") // node/web says there below which path the browser finds the node
	room, ok := roomOf(r.URL.RawQuery)
	if !ok {
		fail(w, http.StatusBadRequest, "there is no room by that name", "")
		return
	}
	back := below + "/" + url.PathEscape(room)
	found, err := p.discover(time.Now())
	if err != nil {
		p.refuse(w, rights.ReasonOf(err, rights.ProviderUnavailable), err, back)
		return
	}
	t := &trip{Provider: p.settings.Path, State: rand.Text(), Nonce: rand.Text(), Verifier: oauth2.GenerateVerifier(), Back: back, Until: time.Now().Add(tripTime)}
	t.Also = kept(r.URL.Query().Get("state"))
	if t.Callback = p.settings.Callback; t.Callback == "" {
		if tenant := r.PathValue("tenant"); tenant != "" {
			below = strings.TrimSuffix(below, "/"+tenant)
		}
		t.Callback = r.URL.Scheme + "://" + r.Host + below + Root + p.settings.Path + callback
	}
	client, err := p.clientOf(found, t.Callback)
	if err == nil {
		err = p.give(w, r, t)
	}
	if err != nil {
		p.OnRefusal(rights.ProviderSettings, err.Error())
		fail(w, http.StatusInternalServerError, "this does not work now; the log of the node says why", back)
		return
	}
	to := client.AuthCodeURL(t.State, oidc.Nonce(t.Nonce), oauth2.S256ChallengeOption(t.Verifier))
	w.Header().Set("Location", to)
	w.WriteHeader(http.StatusSeeOther)
}

// give gives the browser the trip.
func (p *Provider) give(w http.ResponseWriter, r *http.Request, t *trip) error {
	sealed, err := t.seal(p.key)
	if err != nil {
		return err
	}
	c, err := crumb(r, t.Callback, t.State)
	if err != nil {
		return err
	}
	c.Value, c.MaxAge = sealed, int(tripTime.Seconds())
	http.SetCookie(w, c)
	return nil
}

// crumb returns the cookie of a trip, without the trip.
func crumb(r *http.Request, callback, state string) (*http.Cookie, error) {
	u, err := url.Parse(callback)
	if err != nil {
		return nil, err
	}
	return &http.Cookie{Name: cookie + state[:1], Path: u.EscapedPath(), HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: r.URL.Scheme == "https"}, nil
}

// arrive takes what the provider says, and leads on to the room.
func (p *Provider) arrive(w http.ResponseWriter, r *http.Request, passes IssueFunc) {
	query := r.URL.Query()
	state := query.Get("state")
	sealed, err := r.Cookie(cookie + first(state))
	if err != nil {
		p.refuse(w, rights.ProviderState, errTrip, "")
		return
	}
	t, err := openTrip(p.key, sealed.Value, p.settings.Path, state, time.Now())
	if err != nil {
		p.refuse(w, rights.ProviderState, err, "")
		return
	}
	if gone, err := crumb(r, t.Callback, state); err == nil {
		gone.MaxAge = -1
		http.SetCookie(w, gone)
	}
	if said := query.Get("error"); said != "" { // RFC 6749 4.1.2.1
		p.OnRefusal(rights.ProviderDenied, short(said)) // the description may name the person
		fail(w, http.StatusForbidden, p.settings.Name+" says: "+short(said+" "+query.Get("error_description")), t.Back)
		return
	}
	pass, err := p.pass(r.Context(), t, query.Get("code"), passes)
	if err != nil {
		p.refuse(w, rights.ReasonOf(err, rights.ProviderResponse), err, t.Back)
		return
	}
	w.Header().Set("Location", t.Back+"#jwt=%22"+pass+"%22"+t.Also)
	w.WriteHeader(http.StatusSeeOther)
}

func (p *Provider) pass(ctx context.Context, t *trip, code string, passes IssueFunc) (string, error) {
	found, err := p.discover(time.Now())
	if err != nil {
		return "", rights.ReasonOf(err, rights.ProviderUnavailable).Wrap(err)
	}
	person, err := p.redeem(ctx, found, t, code)
	if err != nil {
		return "", err
	}
	return passes(person)
}

// refuse reports a log-in that failed, and tells the browser what can be done about it.
func (p *Provider) refuse(w http.ResponseWriter, reason rights.Reason, err error, back string) {
	p.OnRefusal(reason, without(err))
	name := p.settings.Name
	switch reason {
	case rights.ProviderState:
		fail(w, http.StatusBadRequest, err.Error()+"; open the meeting again", back)
	case rights.RequiredClaim:
		fail(w, http.StatusForbidden, "this account at "+name+" may not log in here; use the one of your organisation", back)
	case rights.ProviderUnavailable:
		fail(w, http.StatusBadGateway, name+" does not answer; try again in a few minutes", back)
	case rights.ProviderSettings:
		fail(w, http.StatusBadGateway, "the log-in at "+name+" is not set up correctly; the operator finds the cause in the log of the node", back)
	default:
		fail(w, http.StatusBadGateway, "the log-in at "+name+" did not work; try again", back)
	}
}

func first(text string) string { return text[:min(len(text), 1)] }

// without returns an error without the address that was asked and without the answer, which may have secrets in them.
func without(err error) string {
	if refused := (*oauth2.RetrieveError)(nil); errors.As(err, &refused) {
		return "the provider refuses the code: " + short(refused.ErrorCode+" "+refused.ErrorDescription)
	}
	if asked := (*url.Error)(nil); errors.As(err, &asked) {
		err = asked.Err
	}
	return short(err.Error()) // go-oidc quotes whole bodies
}

// short returns what others say as one line.
func short(text string) string {
	text = strings.Join(strings.FieldsFunc(strings.ToValidUTF8(text, "?"), func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }), " ")
	if letters := []rune(text); len(letters) > maxQuoted {
		return string(letters[:maxQuoted]) + "..."
	}
	return text
}

// roomOf returns the room that a query names, "" for none. Jitsi's clients put it there as it stands in their address, where + is a letter.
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
		return name, len(name) <= longestRoom && name != "." && name != ".." && !strings.ContainsFunc(name, bad)
	}
	return "", true
}

// kept returns what of the state that Jitsi's clients give is to be there again after the log-in, as they read it behind the #: whether the microphone is off,
// the room is entered at once, and what else is true or false.
func kept(state string) string {
	var all map[string]any
	if json.Unmarshal([]byte(state), &all) != nil {
		return ""
	}
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(all)) {
		value := fmt.Sprint(all[name])
		if setting.MatchString(name) && (value == "true" || value == "false") && text.Len() < mostKept {
			text.WriteString("&" + name + "=" + value)
		}
	}
	return text.String()
}

var setting = regexp.MustCompile(`^config\.[\w.]{1,60}$`)

var page = template.Must(template.New("").Parse(`<!doctype html><meta charset=utf-8><meta name=viewport content="width=device-width">
<title>Log in</title>
<p>{{.Why}}.</p>{{if .Back}}
<p><a href="{{.Back}}">Back to the meeting</a></p>{{end}}
`))

// fail says why a log-in ends here.
func fail(w http.ResponseWriter, status int, why, back string) {
	header := w.Header()
	header.Set("Content-Type", "text/html; charset=utf-8")
	header.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'self'")
	w.WriteHeader(status)
	letter, size := utf8.DecodeRuneInString(why)
	_ = page.Execute(w, struct{ Why, Back string }{string(unicode.ToUpper(letter)) + why[size:], back}) // a browser that went away needs no page
}
