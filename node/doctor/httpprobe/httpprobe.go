// Package httpprobe requests a meeting site as a browser would, because a node cannot see what a reverse proxy in front
// of it changes, refuses or times out. It makes a browser's first requests, in order:
//
//	GET /               the page, which may redirect to itself
//	GET /config.js      the WebSocket URL that clients are given
//	GET /xmpp-websocket with an upgrade, then idles: some proxies close an idle WebSocket early
//	GET /colibri-ws/... with an upgrade, for an unknown endpoint: a node's refusal shows that the upgrade got through
//
// Only the site itself is contacted: redirects to other hosts are not followed.
package httpprobe

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/signaling/bridge"
)

const (
	maxRedirects    = 10
	maxBodySize     = 1 << 20 // config.js is about a kilobyte
	responseTimeout = 3 * time.Second
)

// Result is what a browser would find.
type Result struct {
	RedirectLoop  bool          // the page redirects to itself
	Domain        string        // from config.js; "" if no node serves it, and then the fields below mean nothing
	Untrusted     string        // why browsers reject the certificate
	WebSocketURL  string        // that clients are given
	UpgradeStatus int           // the response to the WebSocket request
	IdleTimeout   time.Duration // after which the idle WebSocket was closed; 0 if it stayed open
	// ChannelBlocked is true if the XMPP WebSocket opens, but a bridge channel request reaches no node or loses its
	// upgrade.
	ChannelBlocked bool
}

// Probe requests a site such as https://meet.example.org, and keeps a WebSocket idle for the given time. It returns an
// error if the site does not respond.
func Probe(ctx context.Context, site string, idle time.Duration) (Result, error) {
	var f Result
	client := &http.Client{
		Transport: &http.Transport{
			DialContext: (&net.Dialer{Timeout: responseTimeout}).DialContext, TLSHandshakeTimeout: responseTimeout, ResponseHeaderTimeout: responseTimeout, DisableKeepAlives: true,
			TLSClientConfig: &tls.Config{
				InsecureSkipVerify: true, // the probe must go on to find other problems, and sends no secrets
				VerifyConnection: func(c tls.ConnectionState) error {
					f.Untrusted = verifyError(c)
					return nil
				},
			},
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	var err error
	if f.RedirectLoop, err = hasRedirectLoop(ctx, client, site+"/"); err != nil || f.RedirectLoop {
		return f, err
	}
	if f.Domain, f.WebSocketURL, err = fetchConfig(ctx, client, site); err != nil || f.Domain == "" {
		return f, err
	}
	if f.WebSocketURL != strings.Replace(site, "http", "ws", 1)+"/xmpp-websocket" {
		idle = 0 // clients never get this far
	}
	if f.UpgradeStatus, f.IdleTimeout, err = idleSocket(ctx, client, site, idle); err != nil || f.UpgradeStatus != http.StatusSwitchingProtocols {
		return f, err
	}
	f.ChannelBlocked, err = channelBlocked(ctx, client, site)
	return f, err
}

func channelBlocked(ctx context.Context, client *http.Client, site string) (bool, error) {
	response, err := upgrade(ctx, client, site, bridge.Prefix+"doctor/none/none")
	if err != nil {
		return false, err
	}
	defer func() { _ = response.Body.Close() }()
	switch response.StatusCode {
	case http.StatusServiceUnavailable: // the node is shutting down
		return false, nil
	case http.StatusForbidden:
		ctx, cancel := context.WithTimeout(ctx, responseTimeout)
		defer cancel()
		defer context.AfterFunc(ctx, func() { _ = response.Body.Close() })()
		text, err := io.ReadAll(io.LimitReader(response.Body, maxBodySize))
		if err != nil {
			return false, fmt.Errorf("probe %s: %w", site, err)
		}
		return !strings.Contains(string(text), bridge.UnknownEndpoint), nil
	}
	return true, nil
}

// verifyError returns why browsers reject a server's certificate, judging by this machine's roots.
func verifyError(c tls.ConnectionState) string {
	intermediates := x509.NewCertPool()
	for _, one := range c.PeerCertificates[1:] {
		intermediates.AddCert(one)
	}
	if _, err := c.PeerCertificates[0].Verify(x509.VerifyOptions{DNSName: c.ServerName, Intermediates: intermediates}); err != nil {
		return err.Error()
	}
	return ""
}

func get(ctx context.Context, client *http.Client, page string, headers http.Header) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, page, nil)
	if err != nil {
		return nil, err
	}
	request.Header = headers
	return client.Do(request)
}

// hasRedirectLoop follows redirects as browsers do, and reports whether they return to an earlier page.
func hasRedirectLoop(ctx context.Context, client *http.Client, page string) (bool, error) {
	var seen []string
	for range maxRedirects {
		if slices.Contains(seen, page) {
			return true, nil
		}
		seen = append(seen, page)
		response, err := get(ctx, client, page, http.Header{})
		if err != nil {
			return false, fmt.Errorf("probe: %w", err) // err names the page
		}
		_ = response.Body.Close()
		next, err := response.Location()
		if err != nil || next.Hostname() != response.Request.URL.Hostname() {
			return false, nil
		}
		page = next.String()
	}
	return true, nil
}

// fetchConfig returns the domain and WebSocket URL from config.js, or empty strings if it is not a node's.
func fetchConfig(ctx context.Context, client *http.Client, site string) (domain, socket string, err error) {
	response, err := get(ctx, client, site+"/config.js", http.Header{})
	if err != nil {
		return "", "", fmt.Errorf("probe: %w", err)
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxBodySize))
	if err != nil {
		return "", "", fmt.Errorf("probe %s: %w", site, err)
	}
	var config struct {
		Hosts     struct{ Domain string }
		Websocket string
	}
	script, found := strings.CutPrefix(strings.TrimSpace(string(text)), "var config = ")
	if !found || json.Unmarshal([]byte(strings.TrimSuffix(script, ";")), &config) != nil {
		return "", "", nil
	}
	return config.Hosts.Domain, config.Websocket, nil
}

// upgrade requests a WebSocket as a page of the site does.
func upgrade(ctx context.Context, client *http.Client, site, path string) (*http.Response, error) {
	key := make([]byte, 16)
	_, _ = rand.Read(key) // never fails
	u, err := url.Parse(site)
	if err != nil {
		return nil, err
	}
	response, err := get(ctx, client, site+path, http.Header{
		"Connection": {"Upgrade"}, "Upgrade": {"websocket"}, "Sec-Websocket-Version": {"13"}, "Sec-Websocket-Protocol": {"xmpp"},
		"Sec-Websocket-Key": {base64.StdEncoding.EncodeToString(key)}, "Origin": {u.Scheme + "://" + u.Host},
	})
	if err != nil {
		return nil, fmt.Errorf("probe: %w", err)
	}
	return response, nil
}

// idleSocket opens the XMPP WebSocket and sends nothing.
func idleSocket(ctx context.Context, client *http.Client, site string, idle time.Duration) (status int, closedAfter time.Duration, err error) {
	response, err := upgrade(ctx, client, site, "/xmpp-websocket")
	if err != nil {
		return 0, 0, err
	}
	if response.StatusCode != http.StatusSwitchingProtocols {
		return response.StatusCode, 0, response.Body.Close()
	}
	opened := time.Now()
	ended := make(chan bool, 1)
	go func() {
		n, err := response.Body.Read(make([]byte, 1))
		ended <- n == 0 && errors.Is(err, io.EOF) // a node sends a message before it closes a WebSocket
	}()
	timer := time.NewTimer(idle)
	defer timer.Stop()
	select {
	case early := <-ended:
		if early {
			closedAfter = time.Since(opened)
		}
	case <-timer.C:
	case <-ctx.Done():
	}
	return response.StatusCode, closedAfter, response.Body.Close()
}
