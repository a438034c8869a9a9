package doctor

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Proxy is what the node has observed about reverse proxies in front of it.
type Proxy struct {
	Probes             []SiteProbe
	LastTLS            time.Time // when a client last came through a trusted proxy that terminates TLS
	RedirectLoop       Incident  // a page was redirected to HTTPS repeatedly
	UntrustedForwarder Incident  // forwarding headers came from an untrusted address
	RefusedOrigin      Incident  // a page was refused whose host name leads here but is not the domain
	// ChannelBlocked is when a participant last asked for its bridge channel without a WebSocket upgrade.
	ChannelBlocked time.Time
}

// SiteProbe is the result of requesting one of the cluster's sites as a browser would.
type SiteProbe struct {
	Site          string // https://meet.example.org
	RedirectLoop  bool   // the page redirects to itself
	IsCluster     bool   // a node of the cluster answers; the fields below are set only then
	Untrusted     string // why browsers reject the certificate
	WebSocketURL  string // that clients are given
	UpgradeStatus int    // the response to the WebSocket request; 101 if it opened
	IdleTimeout   time.Duration
	// ChannelBlocked is true if a WebSocket request for a bridge channel did not reach a node with its upgrade.
	ChannelBlocked bool
}

func (v SiteProbe) responded() bool { return v.RedirectLoop || v.IsCluster }

// Incident is the last occurrence of a problem.
type Incident struct {
	At   time.Time // zero if never
	From netip.Addr
	URL  string
}

// HTTP statuses of a WebSocket request (RFC 9110 15).
const (
	statusSwitchingProtocols = 101
	statusForbidden          = 403
)

// incidentTTL is how long an incident is still reported.
const incidentTTL = 24 * time.Hour

// channelBlockedTTL is how long a blocked bridge channel outweighs a successful probe. Clients retry every minute.
const channelBlockedTTL = 2 * time.Minute

const channelRemedy = "let the proxy pass on /colibri-ws like /xmpp-websocket: with HTTP/1.1 and the headers Upgrade and Connection"

func checkProxy(now time.Time, f Facts) []Check {
	var all []Check
	for _, v := range f.Proxy.Probes {
		if v.responded() {
			all = append(all, checkSite(v))
		}
	}
	probed := len(all) > 0 // earlier incidents may have been fixed since
	const forwarding = "let the proxy set X-Forwarded-Proto, X-Forwarded-Host and X-Forwarded-For, and give its address by --proxies"
	if s := f.Proxy.RedirectLoop; now.Sub(s.At) < incidentTTL && !probed {
		all = append(all, Check{
			Status: Fail,
			Text: fmt.Sprintf("redirect loop: %s asks in clear for %s, is sent to HTTPS, and comes back in clear, last at %s: a proxy does TLS and does not say so",
				s.From, s.URL, s.At.UTC().Format(time.TimeOnly)),
			Remedy: forwarding,
		})
	}
	named := slices.ContainsFunc(all, func(c Check) bool { return c.Remedy == channelRemedy })
	if at := f.Proxy.ChannelBlocked; !named && (now.Sub(at) < channelBlockedTTL || now.Sub(at) < incidentTTL && !probed) {
		all = append(all, Check{
			Status: Fail, Remedy: channelRemedy,
			Text: "participants have no audio and video: requests for the bridge channel come without a WebSocket upgrade, last at " + at.UTC().Format(time.TimeOnly),
		})
	}
	if s := f.Proxy.UntrustedForwarder; now.Sub(s.At) < incidentTTL && !slices.ContainsFunc(all, func(c Check) bool { return c.Status == Fail }) {
		all = append(all, Check{
			Status: Warn, Text: fmt.Sprintf("%s sends forwarding headers and is not trusted: clients behind it are told wrong addresses", s.From),
			Remedy: fmt.Sprintf("if it is a proxy of yours, give --proxies %s", s.From),
		})
	}
	if s := f.Proxy.RefusedOrigin; now.Sub(s.At) < incidentTTL {
		all = append(all, Check{
			Status: Warn, Text: fmt.Sprintf("%s leads here, and its pages may not open sockets: last asked for by %s at %s", s.URL, s.From, s.At.UTC().Format(time.TimeOnly)),
			Remedy: fmt.Sprintf("if it is a name of yours, give --origins %s", s.URL),
		})
	}
	return all
}

// checkSite reports the first problem that keeps browsers out of a meeting.
func checkSite(v SiteProbe) Check {
	socket, err := url.Parse(v.WebSocketURL)
	site, _ := url.Parse(v.Site) // Site is always a valid URL
	c := Check{Status: Fail}
	switch {
	case v.RedirectLoop:
		c.Text = "redirect loop: " + v.Site + " leads to itself: a proxy does TLS, asks this node in clear and does not say so"
		c.Remedy = "let the proxy set X-Forwarded-Proto to https, and give its address by --proxies"
	case err != nil || socket.Scheme == "ws" && site.Scheme == "https":
		c.Text = "browsers open no socket: a proxy at " + v.Site + " does TLS and says http, so clients are told " + v.WebSocketURL
		c.Remedy = "let the proxy that does TLS set X-Forwarded-Proto to https, those behind it pass that on, and give their addresses by --proxies"
	case !strings.EqualFold(socket.Host, site.Host):
		c.Text = "browsers look for the meeting elsewhere: a proxy at " + v.Site + " hides its name, so clients are told " + v.WebSocketURL
		c.Remedy = "let the proxy pass on the Host header, or set X-Forwarded-Host, and give its address by --proxies"
	case v.UpgradeStatus == statusForbidden:
		c.Text = "pages of " + v.Site + " may not open sockets"
		c.Remedy = "give --origins " + v.Site
	case v.UpgradeStatus != statusSwitchingProtocols:
		c.Text = fmt.Sprintf("nobody gets into a meeting: the proxy at %s lets no WebSocket through (status %d)", v.Site, v.UpgradeStatus)
		c.Remedy = "let the proxy speak HTTP/1.1 to the node and pass on the headers Upgrade and Connection"
	case v.ChannelBlocked:
		c.Text = "participants have no audio and video: the proxy at " + v.Site + " lets no WebSocket through for the bridge channel"
		c.Remedy = channelRemedy
	case v.IdleTimeout > 0:
		c.Text = fmt.Sprintf("people are thrown out of meetings: the proxy at %s cuts a socket that is silent for %v", v.Site, v.IdleTimeout.Round(time.Second))
		c.Remedy = "let the proxy wait for a minute at least: proxy_read_timeout of nginx, timeout tunnel of HAProxy"
	case v.Untrusted != "":
		c.Text = "browsers refuse the certificate of the proxy at " + v.Site + ": " + v.Untrusted
		c.Remedy = "give the proxy a certificate for that name, with its whole chain"
	default:
		return Check{Status: OK, Text: "a proxy at " + v.Site + " lets pages and sockets through"}
	}
	return c
}
