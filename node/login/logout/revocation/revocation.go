// Package revocation is the list of one user's sessions that have ended by a logout. It is an engine.
//
// # Format
//
//	{"before":1798000000,"ended":[{"since":1798569376,"id":"K3XW7QJ2AB5DMCZE"}]}
//
// All sessions that began before "before" have ended. A list names at most [MaxEnded] later ones, for [Horizon] at least. A
// session that no longer fits raises "before". So a list stays small and never revives a session, not even one that a meeting has kept beyond its
// token's expiry. The price is that the user's still older sessions end too.
package revocation

import (
	"cmp"
	"slices"
	"time"
)

// Limits of a [List].
const (
	MaxEnded = 64
	Horizon  = 7 * 24 * time.Hour
)

// Session identifies a login among those of its user.
type Session struct {
	Since int64 `json:"since"` // Unix time of the login
	// ID is missing from a token that an earlier release has issued or renewed. Then Since alone identifies the session.
	ID string `json:"id,omitempty"`
}

// List holds the ended sessions of one user.
type List struct {
	Before int64     `json:"before,omitempty"`
	Ended  []Session `json:"ended,omitempty"` // newest first
}

// Has reports whether a session has ended.
func (l List) Has(s Session) bool {
	return s.Since < l.Before || slices.ContainsFunc(l.Ended, func(e Session) bool {
		return e.Since == s.Since && (e.ID == s.ID || e.ID == "" || s.ID == "")
	})
}

// End returns the list with one more session, and without the names of those that began over [Horizon] before both it
// and now. That must be a trusted time, because a session may come from a wrong clock's future.
func (l List) End(s Session, now time.Time) List {
	added := List{Ended: []Session{s}}
	for _, e := range l.Ended {
		if e.Since < min(s.Since, now.Unix())-int64(Horizon.Seconds()) {
			added.Before = max(added.Before, e.Since+1)
		}
	}
	return Merge(l, added)
}

// Merge returns a list that has all sessions of both. It is commutative, associative and idempotent.
func Merge(a, b List) List {
	l := List{Before: max(a.Before, b.Before), Ended: slices.Concat(a.Ended, b.Ended)}
	slices.SortFunc(l.Ended, func(x, y Session) int { return cmp.Or(cmp.Compare(y.Since, x.Since), cmp.Compare(x.ID, y.ID)) })
	l.Ended = slices.Compact(l.Ended)
	if len(l.Ended) > MaxEnded {
		l.Before = max(l.Before, l.Ended[MaxEnded].Since+1)
	}
	l.Ended = slices.DeleteFunc(l.Ended, func(e Session) bool { return e.Since < l.Before })
	return l
}
