// Package forwarded recovers a request as the client made it when reverse proxies, or another node, stand in between.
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
package forwarded

import (
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// maxHops bounds how many proxies are followed.
const maxHops = 16

// Middleware rewrites each request to what the client sent before any trusted proxy, and passes it to Next.
type Middleware struct {
	Trusted     Trusted
	Keys        identity.Keys // verify Atoll-Client headers; if nil, all are ignored
	Diagnostics *Diagnostics
	Next        http.Handler
}

// PrefixHeader names the path below which the client reaches the node. [Middleware] removes it unless a trusted proxy
// or a node has set it.
const PrefixHeader = "X-Forwarded-Prefix"

// ServeHTTP rejects an invalid host, because handlers put the host into URLs, headers and scripts.
func (p Middleware) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	original := hop{scheme: "http", host: r.Host, client: r.RemoteAddr}
	if r.TLS != nil || proxyTerminatedTLS(r) {
		original.scheme = "https"
	}
	rewritten := r.Clone(r.Context())
	client, prefix, signed := verifyClient(r, p.Keys, time.Now())
	switch {
	case signed:
		original = client
	case !HasForwardingHeaders(r.Header):
	case p.Trusted.Contains(r.RemoteAddr):
		original = p.resolve(original, r.Header)
		if original.scheme == "https" && r.TLS == nil {
			p.Diagnostics.lastTLS.Store(time.Now().Unix())
		}
		prefix = pathPrefix(r.Header)
	default:
		p.Diagnostics.recordUntrustedProxy(time.Now(), r.RemoteAddr)
	}
	if !ValidHost(original.host) {
		http.Error(w, "the Host header is not valid", http.StatusBadRequest)
		return
	}
	rewritten.Host = original.host
	rewritten.URL.Scheme = original.scheme
	rewritten.URL.Host = original.host
	rewritten.RemoteAddr = original.client
	rewritten.Header.Del(clientHeader)
	rewritten.Header.Del(PrefixHeader)
	if prefix != "" {
		rewritten.Header.Set(PrefixHeader, prefix)
	}
	p.Next.ServeHTTP(w, rewritten)
}

// resolve walks back through the trusted proxies and returns the request as the first of them saw it.
func (p Middleware) resolve(original hop, header http.Header) hop {
	all := parseHops(header)
	for n, i := 0, len(all)-1; i >= 0 && n < maxHops; n, i = n+1, i-1 {
		h := all[i]
		switch scheme := strings.ToLower(h.scheme); scheme {
		case "http", "https":
			original.scheme = scheme
		case "ws", "wss":
			original.scheme = strings.Replace(scheme, "ws", "http", 1)
		}
		if ValidHost(h.host) {
			original.host = h.host
		}
		original.host = withPort(original.host, h.port)
		client, ok := ParseAddr(h.client)
		if !ok {
			break
		}
		original.client = netip.AddrPortFrom(client, 0).String()
		if !p.Trusted.Contains(original.client) {
			break
		}
	}
	return original
}

// withPort adds the client's port to a host that a proxy forwarded without it. It omits 80 and 443: they are defaults,
// and a proxy behind the one that terminates TLS reports 80 although the client used 443.
func withPort(host, port string) string {
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || n == 80 || n == 443 {
		return host
	}
	if u, err := url.Parse("//" + host); err != nil || u.Port() != "" {
		return host
	}
	return host + ":" + port
}

// maxPrefixLen is far more than real sites use.
const maxPrefixLen = 200

// pathPrefix returns the path that the proxies have stripped, without a trailing slash. It returns "" if there is none,
// or if it is not safe in a URL without escaping.
func pathPrefix(header http.Header) string {
	var all strings.Builder
	for _, value := range headerList(header, PrefixHeader) {
		for part := range strings.SplitSeq(value, "/") {
			if part == "." || part == ".." {
				return ""
			}
			if part != "" {
				all.WriteString("/" + part)
			}
		}
	}
	prefix := all.String()
	if u, err := url.Parse(prefix); err != nil || len(prefix) > maxPrefixLen || u.EscapedPath() != prefix || strings.ContainsAny(prefix, `"'<>;, `) {
		return ""
	}
	return prefix
}

// Trusted lists the networks of trusted proxies. Loopback is always trusted.
type Trusted []netip.Prefix

// Contains reports whether an address, with or without a port, is trusted.
func (t Trusted) Contains(remote string) bool {
	a, ok := ParseAddr(remote)
	return ok && (a.IsLoopback() || slices.ContainsFunc(t, func(p netip.Prefix) bool { return p.Contains(a) }))
}

// ParseAddr parses "ip", "ip:port", "[v6]" and "[v6]:port". It unmaps IPv4 addresses and drops the zone.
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

// ValidHost reports whether text is a host or host:port without any character that is special in a URL, a header or a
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
