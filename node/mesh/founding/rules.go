package founding

import (
	"hash/crc32"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config/settings/revision"
)

const (
	originBits = 2
	hashBits   = 20
)

// of returns the founding of a lineage: its time, a hash, and its origin. The older of two is the lower.
func of(lineage string) member.Founding {
	hash := uint64(crc32.ChecksumIEEE([]byte(lineage)))%(1<<hashBits) | 1
	id := uint64(revision.Began(lineage))<<hashBits | hash
	return member.Founding(id<<originBits | uint64(revision.OriginOf(lineage)))
}

func hasOrigin(f member.Founding, origin revision.Origin) bool {
	return f.IsCluster() && revision.Origin(f%(1<<originBits)) == origin
}

// standing is what a node would lose with its founding.
type standing struct {
	Founding  member.Founding
	Login     bool
	Solitary  bool // it has never had a peer
	Joins     bool // it has seeds
	New       bool // it was a newcomer when it started
	Blank     bool // nothing but the domain was ever set
	Used      bool // it has stored rooms or edited settings
	Restricts bool // it has rules that its own settings would not bring back
}

// outcome is what a node does about one of another founding, without asking its operator.
type outcome int

const (
	stay    outcome = iota
	suspend         // serve nobody
	yield           // set the data aside, and join
	bring           // the same, but rooms and accounts come along
)

// towardsSeed decides about a cluster that the node's own --join leads to. Of two nodes that join each other, at most
// one gives way.
func (s standing) towardsSeed(seed member.Response) outcome {
	isElected := hasOrigin(s.Founding, revision.Elected)
	isRival := seed.Joining || isElected && hasOrigin(seed.Founding, revision.Elected)
	switch {
	case s.Login && !seed.Login, isRival && s.Login == seed.Login && s.Founding < seed.Founding:
		return stay
	case s.Solitary && !s.Restricts:
		return bring
	case isElected && s.New && !s.Used:
		return yield
	}
	return stay
}

// towardsCaller decides about a cluster that has found the node.
func (s standing) towardsCaller(caller member.Response) outcome {
	gainsLogin := caller.Login && !s.Login
	// A release without foundings does not say whom it misses.
	isMissed := caller.Misses || caller.Founding == member.Unstated && gainsLogin
	switch {
	case !s.Solitary, s.Joins, s.Login && !caller.Login, caller.Joining && !gainsLogin:
		return stay
	case !s.Used && (isMissed || s.Blank):
		return yield
	case caller.Misses && !s.Login:
		return suspend
	}
	return stay
}

// isEvicted decides whether the node has missed a rotation, rather than that others have a wrong secret. It counts the
// members that sign with an unknown secret, and the live ones with the node itself. A tie goes against a node that was
// away, and for one that saw the others go.
func isEvicted(changed, live int, sawThemGo bool) bool {
	return changed > live || changed == live && !sawThemGo
}
