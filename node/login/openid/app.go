package openid

import (
	"encoding/json"
	"html/template"
	"net/http"
	"net/url"
	"strings"
)

// app is one of Jitsi's applications, which log in through the system's browser.
type app struct {
	key            string // true in the application's state parameter
	scheme, suffix string // of its links
}

var apps = []app{
	{key: "ios", scheme: "org.jitsi.meet"},
	{key: "android", scheme: "intent", suffix: "#Intent;scheme=org.jitsi.meet;package=org.jitsi.meet;end"},
	{key: "electron", scheme: "jitsi-meet"},
}

// appOf returns the key of the application that wrote a state parameter, or "" for a web page.
func appOf(state string) string {
	var all map[string]any
	if json.Unmarshal([]byte(state), &all) != nil {
		return ""
	}
	for _, a := range apps {
		if all[a.key] == true {
			return a.key
		}
	}
	return ""
}

// appLink returns the link that opens the flow's room in its application, or "" if a web page began the flow. The host
// is that of the redirect URI, which the provider has checked.
func (flow *flowState) appLink(session string) string {
	callback, err := url.Parse(flow.Callback)
	if err != nil {
		return ""
	}
	for _, a := range apps {
		if a.key == flow.App {
			// Older applications read the token only from the query.
			return a.scheme + "://" + callback.Host + flow.ReturnPath + "?jwt=" + session + strings.Replace(flow.Settings, "&", "#", 1) + a.suffix
		}
	}
	return ""
}

var appTemplate = template.Must(template.New("").Parse(`<!doctype html><html lang=en><meta charset=utf-8><meta name=viewport content="width=device-width">
<title>Logged in</title>
<h1>You are logged in</h1>
<p><a href="{{.App}}"><strong>Return to the app</strong></a></p>
<p><a href="{{.Web}}">Join in this browser instead</a></p>
`))

// appPage responds with a link in place of a redirect. Chrome opens an application only after a click, and any
// application can claim a scheme, so the user has to confirm (RFC 8252 section 8.6).
func appPage(w http.ResponseWriter, appLink, webLink string) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
	_ = appTemplate.Execute(w, struct { // a write error means that the browser is gone
		App template.URL
		Web string
	}{template.URL(appLink), webLink})
}
