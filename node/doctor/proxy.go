package doctor

import (
	"cmp"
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
	RefusedFrame       Incident  // a site that is not in --embed framed the page; its URL is empty if it sent no referrer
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

const channelRemedy = "make the proxy forward /colibri-ws like /xmpp-websocket: with HTTP/1.1 and the headers Upgrade and Connection"

func checkProxy(now time.Time, f Facts) []Check {
	var all []Check
	for _, v := range f.Proxy.Probes {
		if v.responded() {
			all = append(all, checkSite(v))
		}
	}
	probed := len(all) > 0 // earlier incidents may have been fixed since
	const forwarding = "make the proxy set X-Forwarded-Proto, X-Forwarded-Host and X-Forwarded-For, and add its address to --proxies"
	if s := f.Proxy.RedirectLoop; now.Sub(s.At) < incidentTTL && !probed {
		all = append(all, Check{
			Status: Fail,
			Text: fmt.Sprintf("redirect loop: %s requests %s over plain HTTP, is redirected to HTTPS, and returns over plain HTTP, last at %s: a proxy terminates TLS without reporting it",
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
			Status: Warn, Text: fmt.Sprintf("%s sends forwarding headers and is not trusted: clients behind it get wrong addresses", s.From),
			Remedy: fmt.Sprintf("if it is your proxy, set --proxies %s", s.From),
		})
	}
	if s := f.Proxy.RefusedOrigin; now.Sub(s.At) < incidentTTL {
		all = append(all, Check{
			Status: Warn, Text: fmt.Sprintf("%s leads here, but its pages may not open WebSockets: last requested by %s at %s", s.URL, s.From, s.At.UTC().Format(time.TimeOnly)),
			Remedy: fmt.Sprintf("if it is your site, set --origins %s", s.URL),
		})
	}
	if s := f.Proxy.RefusedFrame; now.Sub(s.At) < incidentTTL {
		all = append(all, Check{
			Status: Warn, Text: fmt.Sprintf("%s may not embed meetings: it last tried at %s", cmp.Or(s.URL, "a site that sends no referrer"), s.At.UTC().Format(time.TimeOnly)),
			Remedy: "if it is your site, add " + cmp.Or(s.URL, "its origin") + " to --embed",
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
		c.Text = "redirect loop: " + v.Site + " redirects to itself: a proxy terminates TLS and forwards plain HTTP without reporting it"
		c.Remedy = "make the proxy set X-Forwarded-Proto to https, and add its address to --proxies"
	case err != nil || socket.Scheme == "ws" && site.Scheme == "https":
		c.Text = "browsers cannot open the WebSocket: a proxy at " + v.Site + " terminates TLS but reports http, so clients are given " + v.WebSocketURL
		c.Remedy = "make the proxy that terminates TLS set X-Forwarded-Proto to https and any proxies behind it forward that, and add their addresses to --proxies"
	case !strings.EqualFold(socket.Host, site.Host):
		c.Text = "browsers connect to the wrong host: a proxy at " + v.Site + " does not forward the host name, so clients are given " + v.WebSocketURL
		c.Remedy = "make the proxy forward the Host header or set X-Forwarded-Host, and add its address to --proxies"
	case v.UpgradeStatus == statusForbidden:
		c.Text = "pages of " + v.Site + " may not open WebSockets"
		c.Remedy = "set --origins " + v.Site
	case v.UpgradeStatus != statusSwitchingProtocols:
		c.Text = fmt.Sprintf("nobody can join: the proxy at %s blocks WebSockets (status %d)", v.Site, v.UpgradeStatus)
		c.Remedy = "make the proxy use HTTP/1.1 to the node and forward the headers Upgrade and Connection"
	case v.ChannelBlocked:
		c.Text = "participants have no audio and video: the proxy at " + v.Site + " blocks the WebSocket for the bridge channel"
		c.Remedy = channelRemedy
	case v.IdleTimeout > 0:
		c.Text = fmt.Sprintf("participants are disconnected: the proxy at %s closes a WebSocket that is idle for %v", v.Site, v.IdleTimeout.Round(time.Second))
		c.Remedy = "set the proxy's idle timeout to at least a minute: proxy_read_timeout in nginx, timeout tunnel in HAProxy"
	case v.Untrusted != "":
		c.Text = "browsers refuse the certificate of the proxy at " + v.Site + ": " + v.Untrusted
		c.Remedy = "give the proxy a certificate for that name, with its whole chain"
	default:
		return Check{Status: OK, Text: "a proxy at " + v.Site + " forwards pages and WebSockets"}
	}
	return c
}
