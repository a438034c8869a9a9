// Package httpprobe finds out what a browser meets at the site of a meeting: a node does not see what a proxy in front of it changes, refuses or
// cuts off. It asks for what a browser needs first, in its order:
//
//	GET /               the page, which may lead to itself
//	GET /config.js      which sockets clients are told to open
//	GET /xmpp-websocket with an upgrade, and then silence: some proxies end it soon
//	GET /colibri-ws/... with an upgrade, for nobody's bridge channel: a node's refusal shows that the upgrade came through
//
// Nobody is asked but the site itself: it follows no way to another host.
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
	mostSteps   = 10      // from one page to the next
	largestFile = 1 << 20 // config.js has a kilobyte
	answerTime  = 3 * time.Second
)

// Result is what a browser meets.
type Result struct {
	RedirectLoop  bool          // the page leads to itself
	Domain        string        // that the site's config.js is for; "": none of a node. All that follows is known of a node's alone
	Untrusted     string        // why browsers refuse the certificate
	WebSocketURL  string        // URL that clients are told to open
	UpgradeStatus int           // status with which it was answered
	IdleTimeout   time.Duration // after which the silent socket was ended, 0: it was not
	// ChannelBlocked: the XMPP socket opens, but a request for a bridge channel reaches no node, or without its upgrade.
	ChannelBlocked bool
}

// Probe visits a site, such as https://meet.example.org, and is silent on a socket for a while. The error says why nobody answers.
func Probe(ctx context.Context, site string, silence time.Duration) (Result, error) {
	var f Result
	client := &http.Client{
		Transport: &http.Transport{
			DialContext: (&net.Dialer{Timeout: answerTime}).DialContext, TLSHandshakeTimeout: answerTime, ResponseHeaderTimeout: answerTime, DisableKeepAlives: true,
			TLSClientConfig: &tls.Config{
				InsecureSkipVerify: true, // what else is wrong is to be known as well, and nothing secret is said
				VerifyConnection: func(c tls.ConnectionState) error {
					f.Untrusted = distrust(c)
					return nil
				},
			},
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	var err error
	if f.RedirectLoop, err = loops(ctx, client, site+"/"); err != nil || f.RedirectLoop {
		return f, err
	}
	if f.Domain, f.WebSocketURL, err = told(ctx, client, site); err != nil || f.Domain == "" {
		return f, err
	}
	if f.WebSocketURL != strings.Replace(site, "http", "ws", 1)+"/xmpp-websocket" {
		silence = 0 // nobody gets as far as that
	}
	if f.UpgradeStatus, f.IdleTimeout, err = open(ctx, client, site, silence); err != nil || f.UpgradeStatus != http.StatusSwitchingProtocols {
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
	case http.StatusServiceUnavailable: // a node that stops
		return false, nil
	case http.StatusForbidden:
		ctx, cancel := context.WithTimeout(ctx, answerTime)
		defer cancel()
		defer context.AfterFunc(ctx, func() { _ = response.Body.Close() })()
		text, err := io.ReadAll(io.LimitReader(response.Body, largestFile))
		if err != nil {
			return false, fmt.Errorf("visit %s: %w", site, err)
		}
		return !strings.Contains(string(text), bridge.UnknownEndpoint), nil
	}
	return true, nil
}

// distrust says why browsers refuse a server's certificate, as far as this machine knows their authorities.
func distrust(c tls.ConnectionState) string {
	others := x509.NewCertPool()
	for _, one := range c.PeerCertificates[1:] {
		others.AddCert(one)
	}
	if _, err := c.PeerCertificates[0].Verify(x509.VerifyOptions{DNSName: c.ServerName, Intermediates: others}); err != nil {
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

// loops reports whether a page leads to one that was there before, as browsers follow it.
func loops(ctx context.Context, client *http.Client, page string) (bool, error) {
	var seen []string
	for range mostSteps {
		if slices.Contains(seen, page) {
			return true, nil
		}
		seen = append(seen, page)
		response, err := get(ctx, client, page, http.Header{})
		if err != nil {
			return false, fmt.Errorf("visit: %w", err) // it names the page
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

// told returns what config.js tells clients, and nothing of what is none of a node's.
func told(ctx context.Context, client *http.Client, site string) (domain, socket string, err error) {
	response, err := get(ctx, client, site+"/config.js", http.Header{})
	if err != nil {
		return "", "", fmt.Errorf("visit: %w", err)
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(response.Body, largestFile))
	if err != nil {
		return "", "", fmt.Errorf("visit %s: %w", site, err)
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

// upgrade asks for a socket as a page of the site does.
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
		return nil, fmt.Errorf("visit: %w", err)
	}
	return response, nil
}

// open opens the XMPP socket and says nothing.
func open(ctx context.Context, client *http.Client, site string, silence time.Duration) (status int, cut time.Duration, err error) {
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
		ended <- n == 0 && errors.Is(err, io.EOF) // a node says something before it ends a socket
	}()
	timer := time.NewTimer(silence)
	defer timer.Stop()
	select {
	case early := <-ended:
		if early {
			cut = time.Since(opened)
		}
	case <-timer.C:
	case <-ctx.Done():
	}
	return response.StatusCode, cut, response.Body.Close()
}
