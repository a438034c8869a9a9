// Package proxy recovers a request as the client made it when reverse proxies, or another node, stand in between.
//
// Behind [Middleware], Host, URL.Scheme and RemoteAddr are the values before any reverse proxy. Forwarded (RFC 7239) and
// X-Forwarded-* headers and the PROXY protocol ([NewListener]) are honoured only from loopback and from [Trusted]
// addresses. A chain of proxies is followed backwards for as long as each hop is trusted. X-Forwarded-Prefix is the path
// that the proxies have stripped: the client reaches the node below it.
//
// A node that proxies a client to another node passes the same information in a header of its own, Atoll-Client, and
// signs it with a key of the cluster ([SignClient]).
//
// [Diagnostics] records the symptoms of a misconfigured proxy for the doctor.
package proxy

import (
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// mostHops bounds how many proxies are followed.
const mostHops = 16

// Middleware rewrites requests to what the client sent before any trusted proxy.
type Middleware struct {
	Trusted     Trusted
	Key         []byte // of introductions
	Diagnostics *Diagnostics
	Next        http.Handler
}

// PrefixHeader says below which path the client finds the node. Behind proxies it is there only when a trusted one has said so.
const PrefixHeader = "X-Forwarded-Prefix"

// ServeHTTP refuses a host that is none: it goes into URLs, headers and scripts.
func (p Middleware) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	seen := hop{scheme: "http", host: r.Host, client: r.RemoteAddr}
	if r.TLS != nil || secured(r) {
		seen.scheme = "https"
	}
	as := r.Clone(r.Context())
	client, below, passed := introduced(r, p.Key, time.Now())
	switch {
	case passed:
		seen = client
	case !HasForwardingHeaders(r.Header):
	case p.Trusted.Contains(r.RemoteAddr):
		if seen = p.follow(seen, r.Header); seen.scheme == "https" && r.TLS == nil {
			p.Diagnostics.secured.Store(time.Now().Unix())
		}
		below = prefix(r.Header)
	default:
		p.Diagnostics.recordUntrustedProxy(time.Now(), r.RemoteAddr)
	}
	if !ValidHost(seen.host) {
		http.Error(w, "the Host header is no host", http.StatusBadRequest)
		return
	}
	as.Host, as.URL.Scheme, as.URL.Host, as.RemoteAddr = seen.host, seen.scheme, seen.host, seen.client
	as.Header.Del(introduction)
	if as.Header.Del(PrefixHeader); below != "" {
		as.Header.Set(PrefixHeader, below)
	}
	p.Next.ServeHTTP(w, as)
}

// follow goes back through the trusted proxies to what the first of them saw.
func (p Middleware) follow(seen hop, header http.Header) hop {
	all := hops(header)
	for n, i := 0, len(all)-1; i >= 0 && n < mostHops; n, i = n+1, i-1 {
		h := all[i]
		switch scheme := strings.ToLower(h.scheme); scheme {
		case "http", "https":
			seen.scheme = scheme
		case "ws", "wss":
			seen.scheme = strings.Replace(scheme, "ws", "http", 1)
		}
		if ValidHost(h.host) {
			seen.host = h.host
		}
		seen.host = withPort(seen.host, h.port)
		client, ok := ParseAddr(h.client)
		if !ok {
			break
		}
		seen.client = netip.AddrPortFrom(client, 0).String()
		if !p.Trusted.Contains(seen.client) {
			break
		}
	}
	return seen
}

// withPort adds the port that the client used to a host that a proxy has passed on without it. 80 and 443 need not be named, and a proxy
// behind the one that does TLS says 80 where the client used 443.
func withPort(host, port string) string {
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || n == 80 || n == 443 {
		return host
	}
	if u, err := url.Parse("//" + host); err != nil || u.Port() != "" {
		return host
	}
	return host + ":" + port
}

// longestPrefix is far more than sites use.
const longestPrefix = 200

// prefix returns the path that the proxies have taken off, without a slash at its end; "" when there is none, or none that can stand in
// a URL as it is.
func prefix(header http.Header) string {
	var all strings.Builder
	for _, one := range list(header, PrefixHeader) {
		for part := range strings.SplitSeq(one, "/") {
			if part == "." || part == ".." {
				return ""
			}
			if part != "" {
				all.WriteString("/" + part)
			}
		}
	}
	whole := all.String()
	if u, err := url.Parse(whole); err != nil || len(whole) > longestPrefix || u.EscapedPath() != whole || strings.ContainsAny(whole, `"'<>;, `) {
		return ""
	}
	return whole
}

// Trusted are the proxies that are believed. Loopback always is.
type Trusted []netip.Prefix

// Contains reports whether an address, with or without a port, is one of them.
func (t Trusted) Contains(remote string) bool {
	a, ok := ParseAddr(remote)
	return ok && (a.IsLoopback() || slices.ContainsFunc(t, func(p netip.Prefix) bool { return p.Contains(a) }))
}

// ParseAddr reads "ip", "ip:port", "[v6]" and "[v6]:port".
func ParseAddr(text string) (netip.Addr, bool) {
	if a, err := netip.ParseAddrPort(text); err == nil {
		return a.Addr().Unmap().WithZone(""), true
	}
	if inner, ok := strings.CutPrefix(text, "["); ok {
		text = strings.TrimSuffix(inner, "]")
	}
	a, err := netip.ParseAddr(text)
	return a.Unmap().WithZone(""), err == nil
}

// ValidHost reports whether text is a host, or a host and a port, and nothing that means something in a URL, a header or a
// script.
func ValidHost(text string) bool {
	if text == "" || len(text) > 255 {
		return false
	}
	for i := range len(text) {
		c := text[i]
		if (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9') && !strings.ContainsRune(".-_:[]", rune(c)) {
			return false
		}
	}
	u, err := url.Parse("//" + text)
	if err != nil || u.Host != text || u.Hostname() == "" {
		return false
	}
	if strings.Contains(u.Hostname(), ":") || text[0] == '[' {
		ip, err := netip.ParseAddr(u.Hostname())
		return err == nil && ip.Is6() && text[0] == '['
	}
	return true
}

// Hostname returns host without its port.
func Hostname(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		return name
	}
	return strings.Trim(host, "[]")
}
