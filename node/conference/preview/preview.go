// Package preview tells somebody who has not joined yet who is in a meeting.
//
// # Protocol
//
// A client asks the focus's address, with whatever its join would show:
//
//	<iq type="get"><glance xmlns="urn:atoll:glance" room="JID" session-id="" host-key="" seat="" check=""/></iq>
//
// The result has <glance count="5"/> with up to three children <name>, but only if the room would admit the client now without
// a password or the lobby. In every other case it has no count, and comes after [Timeout], so that a locked meeting cannot be
// told from none. Over a limit, the answer is the error resource-constraint, whatever the room.
//
// # Cost
//
// A preview opens no room and takes no lease. A node that does not hold the room asks one of its directory servers, which
// answers or names the holders, and then a holder: two requests, and at most four if nodes fail. None goes to a node outside
// the room's regions, or comes from one. Equal queries share a lookup and, for a second, its answer. Each address has a rate of
// queries, and the node a rate of lookups and a limit on those in progress.
package preview

import (
	"context"
	"net/netip"
	"strconv"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Namespace is that of the request and its result.
const Namespace = "urn:atoll:glance"

// Timeout bounds a lookup.
const Timeout = 2 * time.Second

// MaxNames is how many participants an answer names.
const MaxNames = 3

const (
	freshFor = time.Second

	// A class behind one address asks every few seconds.
	queriesPerSecond, queriesBurst, maxNetworks = 10, 60, 1 << 14
	lookupsPerSecond, lookupsBurst, maxLookups  = 30, 60, 8
)

// Query is a request for a room's preview, with the client's credentials.
type Query struct {
	Room   string `json:"room"` // bare JID of a main room
	Person string `json:"person,omitempty"`
	// MayHost says that the rules of the asker's node, which can be stricter than the holder's, let the person host.
	MayHost bool   `json:"may_host,omitempty"`
	HostKey string `json:"host_key,omitempty"`
	Seat    string `json:"seat,omitempty"`  // a seat token
	Check   string `json:"check,omitempty"` // of the link's key
}

// Answer lists the participants of a meeting. The zero value tells nothing.
type Answer struct {
	Count int      `json:"count,omitempty"`
	Names []string `json:"names,omitempty"`
}

// Element returns the payload of the result.
func (a Answer) Element() *stanza.Element {
	e := stanza.New(Namespace, "glance")
	if a.Count > 0 {
		e.Set("count", strconv.Itoa(a.Count))
		for _, name := range a.Names[:min(len(a.Names), MaxNames)] {
			e.With(stanza.New(Namespace, "name").WithText(name))
		}
	}
	return e
}

// Service limits the queries of a node's clients and shares their lookups. It is safe for concurrent use.
type Service struct {
	find             func(context.Context, Query) Answer
	queries, lookups *ratelimit.Limiter

	mu      sync.Mutex
	recent  map[Query]*lookup
	running int
}

type lookup struct {
	answer  Answer
	isDone  bool
	waiting []func(Answer)
}

// NewService returns a service that looks rooms up with find, which must return when its context ends.
func NewService(offices *ratelimit.Offices, find func(context.Context, Query) Answer) *Service {
	return &Service{
		find: find, recent: make(map[Query]*lookup),
		queries: ratelimit.New(queriesPerSecond, queriesBurst, maxNetworks).For(offices, "glances", ratelimit.PollFactor),
		lookups: ratelimit.New(lookupsPerSecond, lookupsBurst, 1),
	}
}

// Ask returns false if the query is over a limit. Otherwise it calls reply once, from any goroutine. Neither may block.
func (s *Service) Ask(from netip.Prefix, q Query, reply func(Answer)) bool {
	now := time.Now()
	if !s.queries.Allow(now, from) {
		return false
	}
	answer := func(a Answer) {
		if a.Count > 0 {
			reply(a)
		} else {
			time.AfterFunc(Timeout-time.Since(now), func() { reply(Answer{}) })
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch l := s.recent[q]; {
	case l != nil && l.isDone:
		answer(l.answer)
	case l != nil:
		l.waiting = append(l.waiting, answer)
	case s.running >= maxLookups || !s.lookups.Allow(now, netip.Prefix{}):
		return false
	default:
		l = &lookup{waiting: []func(Answer){answer}}
		s.recent[q] = l
		s.running++
		go s.run(q, l)
	}
	return true
}

func (s *Service) run(q Query, l *lookup) {
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	found := s.find(ctx, q)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running--
	for _, answer := range l.waiting {
		answer(found)
	}
	*l = lookup{answer: found, isDone: true}
	time.AfterFunc(freshFor, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.recent, q)
	})
}
