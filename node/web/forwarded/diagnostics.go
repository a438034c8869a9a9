package forwarded

import (
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Diagnostics records the symptoms of a misconfigured proxy in front of the node. The zero value is ready to use.
type Diagnostics struct {
	lastTLS atomic.Int64 // Unix time of the last request through a trusted proxy that terminates TLS

	mu             sync.Mutex
	redirects      []redirectCount // oldest first
	redirectLoop   Observation
	untrustedProxy Observation
	rejectedOrigin Observation
	rejectedFrame  Observation
	frameLoggedAt  time.Time
}

// Observation is the latest occurrence of a symptom.
type Observation struct {
	At   time.Time  // zero if it never occurred
	From netip.Addr // the proxy or the client
	URL  string     // the URL that redirects to itself, or the rejected origin
}

// redirectCount counts the redirects to HTTPS of one address for one URL.
type redirectCount struct {
	from  netip.Addr
	url   string
	since time.Time
	count int
}

const (
	// loopThreshold redirects of one address to one URL within loopWindow count as a loop. Browsers give up after 20.
	loopThreshold = 10
	loopWindow    = 5 * time.Second
	// maxRedirects and maxURLLen bound the memory.
	maxRedirects = 64
	maxURLLen    = 200
)

// LastTLS returns the time of the last request through a trusted proxy that terminates TLS, or the zero time.
func (d *Diagnostics) LastTLS() time.Time {
	if at := d.lastTLS.Load(); at != 0 {
		return time.Unix(at, 0)
	}
	return time.Time{}
}

// RedirectLoop returns the last URL whose redirect to HTTPS looped.
func (d *Diagnostics) RedirectLoop() Observation {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.redirectLoop
}

// UntrustedProxy returns the last private address that sent forwarding headers without being trusted.
func (d *Diagnostics) UntrustedProxy() Observation {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.untrustedProxy
}

// RejectedOrigin returns the last origin that was rejected although its name resolves to this node. The operator may
// have forgotten to list it in --origins.
func (d *Diagnostics) RejectedOrigin() Observation {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.rejectedOrigin
}

// RecordRejectedOrigin records that an origin was rejected although its name resolves to this node. It reports whether
// to log that, which is when no origin was rejected in the last minute.
func (d *Diagnostics) RecordRejectedOrigin(now time.Time, remote, origin string) bool {
	from, _ := ParseAddr(remote)
	d.mu.Lock()
	defer d.mu.Unlock()
	last := d.rejectedOrigin
	d.rejectedOrigin = Observation{At: now, From: from, URL: origin[:min(len(origin), maxURLLen)]}
	return now.Sub(last.At) > time.Minute
}

// RejectedFrame returns the last site that framed the page without being listed in --embed. The URL is empty if the site
// did not reveal its origin.
func (d *Diagnostics) RejectedFrame() Observation {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.rejectedFrame
}

// RecordRejectedFrame records that a site framed the page without being allowed to. It reports whether to log that,
// which is at most once in ten seconds.
func (d *Diagnostics) RecordRejectedFrame(now time.Time, remote, origin string) bool {
	from, _ := ParseAddr(remote)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.rejectedFrame = Observation{At: now, From: from, URL: origin}
	if now.Sub(d.frameLoggedAt) < 10*time.Second {
		return false
	}
	d.frameLoggedAt = now
	return true
}

// RecordRedirect records a redirect to HTTPS. It returns true for the one redirect that reaches the threshold of a
// loop.
func (d *Diagnostics) RecordRedirect(now time.Time, remote, url string) bool {
	from, _ := ParseAddr(remote)
	url = url[:min(len(url), maxURLLen)]
	d.mu.Lock()
	defer d.mu.Unlock()
	i := slices.IndexFunc(d.redirects, func(v redirectCount) bool { return v.from == from && v.url == url && now.Sub(v.since) <= loopWindow })
	if i < 0 {
		if len(d.redirects) == maxRedirects {
			d.redirects = slices.Delete(d.redirects, 0, 1)
		}
		d.redirects = append(d.redirects, redirectCount{from: from, url: url, since: now})
		i = len(d.redirects) - 1
	}
	v := &d.redirects[i]
	v.count++
	if v.count >= loopThreshold {
		d.redirectLoop = Observation{At: now, From: from, URL: url}
	}
	return v.count == loopThreshold
}

// recordUntrustedProxy records forwarding headers from an untrusted address. It ignores public addresses, because
// anyone on the Internet can send such headers.
func (d *Diagnostics) recordUntrustedProxy(now time.Time, remote string) {
	if from, ok := ParseAddr(remote); ok && from.IsPrivate() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.untrustedProxy = Observation{At: now, From: from}
	}
}
