// Package plan decides which node of a cluster orders the next certificate, for which names, and when. It is an engine: all nodes have
// the same certificate, the same last order and nearly the same list of living nodes, so all come to the same [Plan] without asking each other.
//
// # When
//
// A certificate is renewed when a third of its life is left: 30 days before the end of one for 90 days. One for less than ten days is renewed at
// half its life, as Let's Encrypt advises, and any one sooner when the authority has to revoke it (RFC 9773). One is due at once when there is none, when
// it lacks a name, or when it comes from an authority that no living node orders from any more.
//
// # Who
//
// Of the living nodes that order (--acme) the one that has been running for longest; the next one after each order that failed, so that a
// node which cannot reach the authority stops nobody. An order whose node died, or that takes more than [OrderTimeout], has failed.
//
// # After a failure
//
// Authorities count failures, and refuse whoever has too many: Let's Encrypt takes five in an hour for a name. So the pauses grow from a minute to six
// hours, all nodes together, and what the authority says itself (Retry-After) counts more, up to a week. When an ordering node starts anew somebody may have put right
// what was wrong: the pause then ends after [MaxBackoffAfterRestart]. For a short-lived certificate no pause of our own is longer than a 24th of its life.
//
// # For what
//
// The certificate is for the domain and the names that nodes have besides (--node-url). Where a living node answers DNS it is also for the domain's
// wildcard, which takes DNS-01 (RFC 8555 8.4). One name that leads nowhere makes an order fail: when there is nothing to lose, or the certificate is
// about to end, the tries ask for fewer names in turn: all, the domain with its wildcard, the domain alone.
package plan

import (
	"cmp"
	"hash/fnv"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	// OrderTimeout bounds an order.
	OrderTimeout = 5 * time.Minute
	// MaxBackoffAfterRestart is the longest pause after a failure once a node that orders has started anew.
	MaxBackoffAfterRestart = 5 * time.Minute

	slack = 30 * time.Second // for an order that ends at its limit to be told
	// settling is how long a node looks around before it orders, alone is the same for one that should have heard of others and has not.
	settling = 5 * time.Second
	alone    = 45 * time.Second
	// still is the pause after an order that went well and left something to be ordered.
	still = 10 * time.Minute
	// ahead: an order that lies further in the future was dated by a wrong clock, and holds nothing up.
	ahead = time.Hour
	// longestPause bounds the one that an authority asks for.
	longestPause = 7 * 24 * time.Hour
	// lastChance is how long before the end of a certificate the domain matters more than its other names.
	lastChance = 2 * 24 * time.Hour
	// shortLife is the life below which a certificate is renewed at half of it.
	shortLife = 10 * 24 * time.Hour
	// mostHosts is how many names besides the domain a certificate is for: authorities take a hundred.
	mostHosts = 50
)

// pauses are those after one failure, two, and so on.
var pauses = []time.Duration{time.Minute, 15 * time.Minute, time.Hour, 3 * time.Hour, 6 * time.Hour}

// Certificate is what all nodes show.
type Certificate struct {
	Directory        string    `json:"authority"` // URL of its directory
	Names            []string  `json:"names"`
	NotBefore        time.Time `json:"begins"`
	NotAfter         time.Time `json:"ends"`
	Chain            [][]byte  `json:"chain"`          // DER, the leaf first
	Key              []byte    `json:"key"`            // PKCS #8
	SuggestedRenewal time.Time `json:"early,omitzero"` // when the authority wants it renewed, if that is sooner than usual
}

// RenewAt is when the next one is ordered.
func (c Certificate) RenewAt() time.Time {
	left := c.life() / 3
	if c.life() < shortLife {
		left = c.life() / 2
	}
	if usual := c.NotAfter.Add(-left); c.SuggestedRenewal.IsZero() || c.SuggestedRenewal.After(usual) {
		return usual
	}
	return c.SuggestedRenewal
}

func (c Certificate) life() time.Duration { return c.NotAfter.Sub(c.NotBefore) }

// Order is the last one, whoever made it.
type Order struct {
	By         identity.Name `json:"by"`
	Directory  string        `json:"authority"`
	Names      []string      `json:"names"`
	Began      time.Time     `json:"began"`
	Ended      time.Time     `json:"ended,omitzero"`    // zero: it goes on, or its node died
	Failures   int           `json:"failures"`          // in a row, with this one
	Problem    string        `json:"problem,omitempty"` // kind of the failure: see node/cert/acme
	Error      string        `json:"error,omitempty"`
	RetryAfter time.Time     `json:"until,omitzero"` // the authority wants none before
	CAA        []string      `json:"caa,omitempty"`  // what CAA records call the authority, by its directory
}

// Node is a living node.
type Node struct {
	Name          identity.Name
	Started       time.Time // when it started
	DirectoryHash uint32    // [HashDirectory] of where it orders, 0: it does not
	DNS           bool
	Host          string // that browsers reach it by, "" for none besides its name below the domain
	Draining      bool
}

// View is what a node knows when it decides.
type View struct {
	Now    time.Time
	Self   identity.Name
	Domain string
	Nodes  []Node // this one too
	// Started is when this node started. Expects says that there should be others, Heard that one said what it knows.
	Started             time.Time
	ExpectPeers, Synced bool
}

// Plan is the next order.
type Plan struct {
	By    identity.Name // "": nobody orders
	Names []string
	At    time.Time // not before; zero or past: now
	// Failures is how many orders in a row have failed before it.
	Failures int
}

// HashDirectory is short for the URL of an authority, and never 0.
func HashDirectory(authority string) uint32 {
	if authority == "" {
		return 0
	}
	h := fnv.New32a()
	_, _ = h.Write([]byte(authority)) // never fails
	return max(h.Sum32(), 1)
}

// Next returns the next order.
func Next(v View, c Certificate, o Order) Plan {
	able := orderers(v.Nodes)
	if len(able) == 0 {
		return Plan{}
	}
	if later(o.Began, o.Ended).After(v.Now.Add(ahead)) {
		// Only its own node knows that its clock was ahead. Another one may be behind, and the two would order in turn without a pause.
		switch by := slices.IndexFunc(able, func(n Node) bool { return n.Name == o.By }); {
		case by < 0:
			o = Order{}
		case o.By == v.Self:
			o, able = Order{}, able[by:by+1]
		}
	}
	o.Failures = max(o.Failures, 0) // whatever another node wrote
	if !o.Began.IsZero() && o.Ended.IsZero() {
		if under := slices.IndexFunc(able, func(n Node) bool { return n.Name == o.By && !n.Started.After(o.Began) }); under >= 0 {
			o.Ended = o.Began.Add(OrderTimeout + slack)
		} else {
			o.Ended = o.Began
		}
		o.Failures++
	}
	p := Plan{By: able[o.Failures%len(able)].Name, Names: names(v, c, o), Failures: o.Failures}
	p.At = due(p.Names, able, c)
	if o.Failures > 0 {
		p.At = later(p.At, o.Ended.Add(pause(o, able, c)))
	} else if !o.Ended.IsZero() && !p.At.After(o.Ended) {
		p.At = o.Ended.Add(still)
	}
	if o.RetryAfter.After(o.Ended) && asked(able, o.Directory) {
		p.At = later(p.At, o.Ended.Add(min(o.RetryAfter.Sub(o.Ended), longestPause)))
	}
	ready := v.Started.Add(settling)
	if v.ExpectPeers && !v.Synced {
		ready = v.Started.Add(alone)
	}
	p.At = later(p.At, ready)
	return p
}

// orderers returns the nodes that may order, the one that has been running for longest first. Those that drain do not, unless all do.
func orderers(nodes []Node) []Node {
	able := slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return n.DirectoryHash == 0 })
	if staying := slices.DeleteFunc(slices.Clone(able), func(n Node) bool { return n.Draining }); len(staying) > 0 {
		able = staying
	}
	slices.SortFunc(able, func(a, b Node) int { return cmp.Or(a.Started.Compare(b.Started), cmp.Compare(a.Name, b.Name)) })
	return able
}

func names(v View, c Certificate, o Order) []string {
	choices := nameChoices(v)
	all, turn := choices[0], o.Failures%len(choices)
	if turn == 0 {
		return all
	}
	fewer, more := choices[turn], choices[turn-1]
	ending := lacks(c, []string{v.Domain}) || c.NotAfter.Sub(o.Ended) <= min(lastChance, c.life()/6)
	gains := lacks(c, fewer)
	losesNothing := lacks(c, more) && !o.Ended.Before(c.RenewAt())
	if ending || gains || losesNothing {
		return fewer
	}
	return all
}

// nameChoices returns the names that an order may be for: all of them first, the domain alone last.
func nameChoices(v View) [][]string {
	base := []string{v.Domain}
	if slices.ContainsFunc(v.Nodes, func(n Node) bool { return n.DNS }) {
		base = append(base, "*."+v.Domain)
	}
	var hosts []string
	for _, n := range v.Nodes {
		// Let's Encrypt refuses a name that a wildcard of the same order covers.
		if _, parent, _ := strings.Cut(n.Host, "."); n.Host != "" && n.Host != v.Domain && !slices.Contains(base, "*."+parent) {
			hosts = append(hosts, n.Host)
		}
	}
	slices.Sort(hosts)
	hosts = slices.Compact(hosts)
	return slices.CompactFunc([][]string{slices.Concat(base, hosts[:min(len(hosts), mostHosts)]), base, {v.Domain}}, slices.Equal)
}

// HasWildcard reports whether names are those of everything below a domain, too.
func HasWildcard(names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, "*.") })
}

func lacks(c Certificate, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(c.Names, name) })
}

// due is when an order is due for the sake of the certificate, zero for at once.
func due(names []string, able []Node, c Certificate) time.Time {
	if lacks(c, names) || !asked(able, c.Directory) {
		return time.Time{}
	}
	return c.RenewAt()
}

// asked reports whether one of the nodes orders from an authority.
func asked(able []Node, authority string) bool {
	return slices.ContainsFunc(able, func(n Node) bool { return n.DirectoryHash == HashDirectory(authority) })
}

func pause(o Order, able []Node, c Certificate) time.Duration {
	p := pauses[min(o.Failures, len(pauses))-1]
	if c.life() > 0 && c.life() < shortLife && asked(able, c.Directory) {
		p = min(p, max(c.life()/24, pauses[0]))
	}
	if slices.ContainsFunc(able, func(n Node) bool { return n.Started.After(o.Ended) }) {
		return min(p, MaxBackoffAfterRestart)
	}
	return p
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
