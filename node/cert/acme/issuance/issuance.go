// Package issuance decides which node of a cluster orders the next certificate, for which names, and when. It is an engine:
// all nodes have the same certificate, the same last order and nearly the same list of live nodes, so they all compute
// the same [Plan] without coordination.
//
// # When
//
// A certificate is renewed when a third of its lifetime is left: 30 days before expiry for one of 90 days. One with a
// lifetime under ten days is renewed at half of it, as Let's Encrypt advises, and any certificate earlier if the CA has
// to revoke it (RFC 9773). An order is due at once if there is no certificate, if it lacks a name, or if it comes from
// a CA that no live node uses any more.
//
// It is also due at once if a key is exposed: its [Label] names a cluster secret that has been removed. That order waits
// until no live node accepts the secret, because its holder could read the new keys there.
//
// # Who
//
// Among the live nodes with --acme, the one with the longest uptime orders. After each failure the next one does, so
// that a node which cannot reach the CA does not block the cluster. An order has failed if its node died or if it takes
// longer than [OrderTimeout].
//
// # Back-off
//
// CAs rate-limit failures: Let's Encrypt allows five per name and hour. So the back-off grows from one minute to six
// hours, for the cluster as a whole, and the CA's Retry-After takes precedence, up to a week. When an ordering node
// restarts, the operator may have fixed the problem, so the back-off ends after [MaxBackoffAfterRestart]. For a
// short-lived certificate our own back-off is at most a 24th of its lifetime.
//
// # Names
//
// The certificate covers the domain and the nodes' other names (--node-url). If a live node serves DNS, it also covers
// the domain's wildcard, which needs DNS-01 (RFC 8555 8.4). One name that does not resolve fails the whole order. So
// when there is nothing to lose, or the certificate is about to expire, retries cycle through smaller sets: all names,
// the domain with its wildcard, the domain alone.
package issuance

import (
	"cmp"
	"hash/fnv"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	// OrderTimeout bounds the duration of an order.
	OrderTimeout = 5 * time.Minute
	// MaxBackoffAfterRestart is the longest back-off after a failure once an ordering node has restarted.
	MaxBackoffAfterRestart = 5 * time.Minute

	replicationGrace = 30 * time.Second // for the result of a timed-out order to replicate
	// A node waits startupDelay before it orders, or unsyncedStartupDelay if it expects peers and has heard from none.
	startupDelay         = 5 * time.Second
	unsyncedStartupDelay = 45 * time.Second
	// reorderDelay is the wait after a successful order that left something to be ordered.
	reorderDelay = 10 * time.Minute
	// An order more than maxClockSkew in the future was dated by a wrong clock, and delays nothing.
	maxClockSkew = time.Hour
	// maxRetryAfter bounds the CA's Retry-After.
	maxRetryAfter = 7 * 24 * time.Hour
	// Within expiryEmergency of expiry, the domain matters more than the certificate's other names.
	expiryEmergency = 2 * 24 * time.Hour
	// A certificate with a lifetime below shortLifetime is renewed at half of it.
	shortLifetime = 10 * 24 * time.Hour
	// MaxExtraNames bounds the names besides the domain. CAs allow a hundred.
	MaxExtraNames = 50
)

// backoffs are the waits after one failure, two, and so on.
var backoffs = []time.Duration{time.Minute, 15 * time.Minute, time.Hour, 3 * time.Hour, 6 * time.Hour}

// Certificate is the cluster's certificate.
type Certificate struct {
	Directory        string    `json:"authority"` // URL of the CA's directory
	Names            []string  `json:"names"`
	NotBefore        time.Time `json:"begins"`
	NotAfter         time.Time `json:"ends"`
	Chain            [][]byte  `json:"chain"`           // DER, the leaf first
	Key              []byte    `json:"key"`             // PKCS #8
	SuggestedRenewal time.Time `json:"early,omitzero"`  // the CA's renewal time, if earlier than usual
	Label            *Label    `json:"label,omitempty"` // of Key
}

// RenewAt returns when the next certificate is ordered.
func (c Certificate) RenewAt() time.Time {
	left := c.lifetime() / 3
	if c.lifetime() < shortLifetime {
		left = c.lifetime() / 2
	}
	if usual := c.NotAfter.Add(-left); c.SuggestedRenewal.IsZero() || c.SuggestedRenewal.After(usual) {
		return usual
	}
	return c.SuggestedRenewal
}

func (c Certificate) lifetime() time.Duration { return c.NotAfter.Sub(c.NotBefore) }

// Order is the cluster's last order, by whichever node.
type Order struct {
	By         identity.Name `json:"by"`
	Directory  string        `json:"authority"`
	Names      []string      `json:"names"`
	Began      time.Time     `json:"began"`
	Ended      time.Time     `json:"ended,omitzero"`    // zero if it is in progress or its node died
	Failures   int           `json:"failures"`          // consecutive, including this one
	Problem    string        `json:"problem,omitempty"` // failure kind; see node/cert/acme
	Error      string        `json:"error,omitempty"`
	RetryAfter time.Time     `json:"until,omitzero"`  // the CA accepts no order before
	CAA        []string      `json:"caa,omitempty"`   // the CA's identities in CAA records, from its directory
	Label      *Label        `json:"label,omitempty"` // of Terms, if the order replaces exposed keys
}

// Node is a live node.
type Node struct {
	Name          identity.Name
	Started       time.Time
	DirectoryHash uint32 // [HashDirectory] of its CA; 0 if it does not order
	DNS           bool
	Host          string // the name by which browsers reach it; "" if it has only its name below the domain
	Draining      bool
}

// View is what a node knows when it decides.
type View struct {
	Now     time.Time
	Self    identity.Name
	Domain  string
	Nodes   []Node // including this one
	Custody Custody
	Exposed bool // the key of the certificate or of the account is
	// Started is when this node started. ExpectPeers is true if it should have peers, and Synced if it has synced with
	// one.
	Started             time.Time
	ExpectPeers, Synced bool
	// Reconfigured is when the ACME settings last changed. Like a restart, that may have removed the cause of a failure.
	Reconfigured time.Time
}

// Plan is the next order.
type Plan struct {
	By    identity.Name // "" if no node orders
	Names []string
	At    time.Time // the earliest time; zero or past means now
	// Failures is the number of consecutive failed orders before this one.
	Failures int
	// Replace says that the order replaces exposed keys.
	Replace bool
	// Omitted are the nodes' names beyond [MaxExtraNames].
	Omitted []string
}

// HashDirectory returns a short, non-zero hash of a CA's directory URL, or 0 for "".
func HashDirectory(directory string) uint32 {
	if directory == "" {
		return 0
	}
	h := fnv.New32a()
	_, _ = h.Write([]byte(directory)) // never fails
	return max(h.Sum32(), 1)
}

// Next returns the next order.
func Next(v View, c Certificate, o Order) Plan {
	candidates := orderers(v.Nodes)
	if len(candidates) == 0 {
		return Plan{}
	}
	replace := v.Exposed && v.Custody.Settled()
	if replace && !v.Custody.verifies(o.Terms(), o.Label) {
		o = Order{}
	}
	if later(o.Began, o.Ended).After(v.Now.Add(maxClockSkew)) {
		// Only the order's own node can know that its clock was ahead. Any other node may itself be behind, and the two
		// would then order alternately without a back-off.
		switch by := slices.IndexFunc(candidates, func(n Node) bool { return n.Name == o.By }); {
		case by < 0:
			o = Order{}
		case o.By == v.Self:
			o, candidates = Order{}, candidates[by:by+1]
		}
	}
	o.Failures = max(o.Failures, 0) // another node wrote the value
	if !o.Began.IsZero() && o.Ended.IsZero() {
		if under := slices.IndexFunc(candidates, func(n Node) bool { return n.Name == o.By && !n.Started.After(o.Began) }); under >= 0 {
			o.Ended = o.Began.Add(OrderTimeout + replicationGrace)
		} else {
			o.Ended = o.Began
		}
		o.Failures++
	}
	p := Plan{By: candidates[o.Failures%len(candidates)].Name, Names: names(v, c, o), Failures: o.Failures, Replace: replace}
	_, p.Omitted = nameChoices(v)
	if !replace {
		p.At = due(p.Names, candidates, c)
	}
	if o.Failures > 0 {
		p.At = later(p.At, o.Ended.Add(backoff(v, o, candidates, c)))
	} else if !o.Ended.IsZero() && !p.At.After(o.Ended) {
		p.At = o.Ended.Add(reorderDelay)
	}
	if o.RetryAfter.After(o.Ended) && usesCA(candidates, o.Directory) {
		p.At = later(p.At, o.Ended.Add(min(o.RetryAfter.Sub(o.Ended), maxRetryAfter)))
	}
	ready := v.Started.Add(startupDelay)
	if v.ExpectPeers && !v.Synced {
		ready = v.Started.Add(unsyncedStartupDelay)
	}
	p.At = later(p.At, ready)
	return p
}

// orderers returns the nodes that may order, longest uptime first. Draining nodes are excluded unless all are draining.
func orderers(nodes []Node) []Node {
	candidates := slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return n.DirectoryHash == 0 })
	if staying := slices.DeleteFunc(slices.Clone(candidates), func(n Node) bool { return n.Draining }); len(staying) > 0 {
		candidates = staying
	}
	slices.SortFunc(candidates, func(a, b Node) int { return cmp.Or(a.Started.Compare(b.Started), cmp.Compare(a.Name, b.Name)) })
	return candidates
}

func names(v View, c Certificate, o Order) []string {
	choices, _ := nameChoices(v)
	all, turn := choices[0], o.Failures%len(choices)
	if turn == 0 {
		return all
	}
	fewer, more := choices[turn], choices[turn-1]
	expiring := lacks(c, []string{v.Domain}) || c.NotAfter.Sub(o.Ended) <= min(expiryEmergency, c.lifetime()/6)
	gains := lacks(c, fewer)
	losesNothing := lacks(c, more) && !o.Ended.Before(c.RenewAt())
	if expiring || gains || losesNothing {
		return fewer
	}
	return all
}

// nameChoices returns the sets of names that an order may cover, from all names down to the domain alone.
func nameChoices(v View) (choices [][]string, omitted []string) {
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
	if len(hosts) > MaxExtraNames {
		omitted = hosts[MaxExtraNames:]
		hosts = hosts[:MaxExtraNames]
	}
	return slices.CompactFunc([][]string{slices.Concat(base, hosts), base, {v.Domain}}, slices.Equal), omitted
}

// HasWildcard reports whether one of the names is a wildcard.
func HasWildcard(names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, "*.") })
}

func lacks(c Certificate, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(c.Names, name) })
}

// due returns when the certificate needs a new order, or the zero time for at once.
func due(names []string, candidates []Node, c Certificate) time.Time {
	if lacks(c, names) || !usesCA(candidates, c.Directory) {
		return time.Time{}
	}
	return c.RenewAt()
}

// usesCA reports whether one of the nodes orders from the given directory.
func usesCA(candidates []Node, directory string) bool {
	return slices.ContainsFunc(candidates, func(n Node) bool { return n.DirectoryHash == HashDirectory(directory) })
}

func backoff(v View, o Order, candidates []Node, c Certificate) time.Duration {
	p := backoffs[min(o.Failures, len(backoffs))-1]
	if c.lifetime() > 0 && c.lifetime() < shortLifetime && usesCA(candidates, c.Directory) {
		p = min(p, max(c.lifetime()/24, backoffs[0]))
	}
	if v.Reconfigured.After(o.Began) || slices.ContainsFunc(candidates, func(n Node) bool { return n.Started.After(o.Ended) }) {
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
