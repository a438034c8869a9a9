package archive

import (
	"cmp"
	"context"
	"time"

	"github.com/atoll-mesh/atoll/node/data/expiry/trusted"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
)

// Library is an archive for callers who know the IDs of their recordings: node/registry/recordings.
type Library struct{ archive *Archive }

// LibraryOf returns the library of an archive.
func LibraryOf(a *Archive) Library { return Library{a} }

// Lifetimes returns how long links last.
func (l Library) Lifetimes() sharelink.Lifetimes {
	s := l.archive.state.Load()
	usual := cmp.Or(s.LinkLifetime, defaultLinkLifetime)
	return sharelink.Lifetimes{Default: usual, Max: max(usual, s.MaxLinkLifetime)}
}

// Link returns a link of the current generation.
func (l Library) Link(id, holder string, expires time.Time) Link {
	return l.archive.link(id, holder, expires)
}

// Sign returns the link that grants g.
func (l Library) Sign(g sharelink.Grant) Link { return l.archive.sign(g) }

// Verify returns what a link's token grants. It does not ask the guard, or whether the holder's links are revoked.
func (l Library) Verify(now time.Time, token string) (sharelink.Grant, error) {
	g, err := sharelink.Verify(l.archive.links(), now, token)
	if g.IsPass && g.Expires.Sub(now) > sharelink.MaxPassLifetime+trusted.MaxSkew { // its clock was ahead
		return sharelink.Grant{}, sharelink.ErrInvalid
	}
	return g, err
}

// Erase is [Archive.Delete] for a recording that is known to be this cluster's. It leaves the tombstones even if no node has the recording, for a node
// that the cluster has forgotten.
func (l Library) Erase(ctx context.Context, id string) (Deletion, error) {
	return l.archive.deletions.begin(ctx, id, true)
}
