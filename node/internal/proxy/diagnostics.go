package proxy

import (
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Diagnostics are what suggests that a proxy in front of the node is not set up well. The zero value is ready.
type Diagnostics struct {
	secured atomic.Int64 // when a client came last by a trusted proxy that does TLS, in seconds since 1970

	mu      sync.Mutex
	visits  []visit // the latest last
	loop    Observation
	ignored Observation
	alias   Observation
}

// Observation is one of them.
type Observation struct {
	At   time.Time  // the last time; zero: never
	From netip.Addr // the proxy, or the client
	URL  string     // that leads to itself
}

// visit is how often an address was sent to HTTPS for one page.
type visit struct {
	from  netip.Addr
	url   string
	since time.Time
	count int
}

const (
	// loopVisits of one page by one address within loopTime are a loop: browsers give up after 20.
	loopVisits = 10
	loopTime   = 5 * time.Second
	// mostVisits and longestVisit bound what is remembered.
	mostVisits   = 64
	longestVisit = 200
)

// LastTLS returns when a client came last by a trusted proxy that does TLS; zero: never.
func (s *Diagnostics) LastTLS() time.Time {
	if at := s.secured.Load(); at != 0 {
		return time.Unix(at, 0)
	}
	return time.Time{}
}

// RedirectLoop returns the last page that was sent to HTTPS again and again.
func (s *Diagnostics) RedirectLoop() Observation {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.loop
}

// UntrustedProxy returns who, in a private network, last sent forwarding headers without being trusted.
func (s *Diagnostics) UntrustedProxy() Observation {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ignored
}

// RejectedOrigin returns the last site that was refused though its name leads here: it may be one that the operator forgot to name.
func (s *Diagnostics) RejectedOrigin() Observation {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.alias
}

// RecordRejectedOrigin takes that a page of a name that leads here may open no sockets. It reports whether that is worth a line in the log.
func (s *Diagnostics) RecordRejectedOrigin(now time.Time, remote, origin string) bool {
	from, _ := ParseAddr(remote)
	s.mu.Lock()
	defer s.mu.Unlock()
	last := s.alias
	s.alias = Observation{At: now, From: from, URL: origin[:min(len(origin), longestVisit)]}
	return now.Sub(last.At) > time.Minute
}

// RecordRedirect takes that a page was sent to HTTPS. It reports whether this is the moment at which a loop shows.
func (s *Diagnostics) RecordRedirect(now time.Time, remote, url string) bool {
	from, _ := ParseAddr(remote)
	url = url[:min(len(url), longestVisit)]
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.visits, func(v visit) bool { return v.from == from && v.url == url && now.Sub(v.since) <= loopTime })
	if i < 0 {
		if len(s.visits) == mostVisits {
			s.visits = slices.Delete(s.visits, 0, 1)
		}
		s.visits = append(s.visits, visit{from: from, url: url, since: now})
		i = len(s.visits) - 1
	}
	v := &s.visits[i]
	v.count++
	if v.count >= loopVisits {
		s.loop = Observation{At: now, From: from, URL: url}
	}
	return v.count == loopVisits
}

// recordUntrustedProxy takes that forwarding headers came from somebody who is not trusted. Anybody on the Internet can send them: that says nothing.
func (s *Diagnostics) recordUntrustedProxy(now time.Time, remote string) {
	if from, ok := ParseAddr(remote); ok && from.IsPrivate() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.ignored = Observation{At: now, From: from}
	}
}
