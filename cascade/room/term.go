package room

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Term is a period in which one node is the sequencer of a room.
type Term struct {
	Since Time
	Node  identity.Name
}

// Compare orders terms by start time, then by node.
func (t Term) Compare(o Term) int {
	return cmp.Or(cmp.Compare(t.Since, o.Since), cmp.Compare(t.Node, o.Node))
}

// Dot identifies one commit to the room state. Seq counts the commits of a term from 1.
type Dot struct {
	Term Term
	Seq  uint64
}

// Compare orders dots by term, then by sequence number.
func (d Dot) Compare(o Dot) int { return cmp.Or(d.Term.Compare(o.Term), cmp.Compare(d.Seq, o.Seq)) }

// Context is a causal context: it lists the commits that a room state contains, as the highest sequence number of each
// term. The number [Whole] covers its term and all earlier terms; at most one term has it. Contexts are immutable
// values.
type Context map[Term]uint64

// Whole is the sequence number that stands for a whole term and all earlier terms.
const Whole = math.MaxUint64

// Bounds of a context. When it has more than compactThreshold terms, the sequencer merges those older than
// termRetention into one, so a node that diverged before then loses the writes that it made in that time. A context
// never has more than maxTerms.
const (
	compactThreshold = 64
	maxTerms         = 256
	termRetention    = time.Hour
)

// Has reports whether the context contains the commit d.
func (c Context) Has(d Dot) bool {
	if d.Seq == 0 {
		return false
	}
	if c[d.Term] >= d.Seq {
		return true
	}
	floor, ok := c.floor()
	return ok && d.Term.Compare(floor) <= 0
}

// Covers reports whether c contains every commit of o.
func (c Context) Covers(o Context) bool {
	for t, n := range o {
		if !c.Has(Dot{t, n}) {
			return false
		}
	}
	return true
}

// sum returns an eight-byte checksum of the context, which is never 0. It is part of the protocol: for each term,
// FNV-1a over the node's name is combined with the start time and the sequence number and mixed, and the results are
// added up.
func (c Context) sum() uint64 {
	all := uint64(1)
	for t, n := range c {
		all += mix(mix(mix(fnv(string(t.Node)))^uint64(t.Since)) ^ n)
	}
	return max(all, 1)
}

// floor returns the term up to which the context contains every commit.
func (c Context) floor() (Term, bool) {
	for t, n := range c {
		if n == Whole {
			return t, true
		}
	}
	return Term{}, false
}

// first returns the lowest term of a context that is not empty.
func (c Context) first() Term { return slices.MinFunc(slices.Collect(maps.Keys(c)), Term.Compare) }

// last returns the highest term.
func (c Context) last() Term {
	var last Term
	for t := range c {
		if t.Compare(last) > 0 {
			last = t
		}
	}
	return last
}

// union returns a context with the commits of both c and o.
func (c Context) union(o Context) Context {
	if c.Covers(o) {
		return c
	}
	joined := maps.Clone(c)
	if joined == nil {
		joined = make(Context, len(o))
	}
	for t, n := range o {
		joined[t] = max(joined[t], n)
	}
	joined.compact(maxTerms)
	return joined
}

// compact drops the terms that the highest whole term covers, and merges the oldest terms if there are more than n.
func (c Context) compact(n int) {
	terms := slices.SortedFunc(maps.Keys(c), Term.Compare)
	floor := max(len(terms)-n, 0)
	for i, t := range terms {
		if c[t] == Whole {
			floor = max(floor, i)
		}
	}
	if floor == 0 {
		return
	}
	for _, t := range terms[:floor] {
		delete(c, t)
	}
	c[terms[floor]] = Whole
}

// compactionPoint returns the newest of the excess terms that began before a time.
func (c Context) compactionPoint(before Time) (Term, bool) {
	terms := slices.SortedFunc(maps.Keys(c), Term.Compare)
	for i := len(terms) - compactThreshold; i > 0; i-- {
		if terms[i].Since < before {
			return terms[i], true
		}
	}
	return Term{}, false
}
