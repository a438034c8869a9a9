// Package override decides what a node's own settings mean for its cluster: an edit, an override, or nothing. It is an
// engine.
//
//   - A key that differs when the node first meets the cluster's settings is an override, as is one in the section local.
//   - A key that changes in a file that the node had read before is an edit, unless it is an override or an option of one.
//   - A change inside a file that a key names is an edit of that file alone.
//   - A key that has not changed says nothing, so a stale file follows the cluster.
//   - A missing key removes nothing. The exception is a login method that is deleted from a section that stays, because
//     that withdraws access.
//   - An override ends when its key is deleted, or when the cluster has the same value.
//
// An upgraded node also keeps what it did not have, within the families of keys that it used: it would otherwise accept
// new tokens, or delete its recordings by another node's limits.
//
// The domain is neither: it cannot change while a node runs.
package override

import (
	"maps"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

// families are prefixes of keys that mean something only together.
var families = []string{"login", "recordings", "acme"}

// grants are the other keys whose default allows the least. They belong to every family.
var grants = []string{"embed", "origins", "stream-hosts"}

// State is what a node remembers of its own settings. Its methods return changed copies.
type State struct {
	Read portable.Source `json:"read"`
	// Dropped are the last values of the keys that have gone from Read while the cluster still has them.
	Dropped portable.Values `json:"dropped,omitempty"`
	// Own has the keys that are overrides, with true for those from before the upgrade.
	Own map[string]bool `json:"own,omitempty"`
}

// Join returns the state of a node that meets a cluster's settings for the first time.
func Join(source portable.Source, cluster portable.Values, upgraded bool) State {
	s := State{Read: source, Own: map[string]bool{}}
	for key := range source.Values {
		s.Own[key] = upgraded
	}
	for key := range cluster {
		if upgraded && usesFamily(source.Values, key) {
			s.Own[key] = true
		}
	}
	delete(s.Own, portable.Domain)
	delete(s.Own, portable.Login)
	return s.Follow(cluster)
}

func usesFamily(values portable.Values, key string) bool {
	if slices.Contains(grants, key) {
		return values.Configured() > 0
	}
	return slices.ContainsFunc(families, func(family string) bool {
		inFamily := func(key string) bool { return strings.HasPrefix(key, family) }
		return inFamily(key) && slices.ContainsFunc(values.Differing(nil).Keys(), inFamily)
	})
}

// Follow ends the overrides that the cluster has caught up with.
func (s State) Follow(cluster portable.Values) State {
	s.Own = maps.Clone(s.Own)
	s.Dropped = maps.Clone(s.Dropped)
	maps.DeleteFunc(s.Own, func(key string, _ bool) bool { return s.Read.Values[key].Equal(cluster[key]) })
	maps.DeleteFunc(s.Dropped, func(key string, _ portable.Value) bool { return cluster[key].IsDefault() })
	return s
}

// Occasion says how a node's settings were read.
type Occasion struct {
	// Governs makes a changed flag or variable and a first file edits too. Without it, they are overrides.
	Governs bool
	// Starting is set for a node that may be back from a release without the section local.
	Starting bool
}

// Reread takes the node's settings as they are now, and returns the changes to publish.
func (s State) Reread(source portable.Source, cluster portable.Values, o Occasion) (State, portable.Values) {
	next := State{Read: source, Dropped: portable.Values{}, Own: map[string]bool{}}
	known, changes := s.Known(), portable.Values{}
	for key, value := range source.Values {
		before, wasKnown := known[key]
		kept, isOwn := s.Own[key]
		_, wasLocal := s.Read.Local[key]
		_, isLocal := source.Local[key]
		switch {
		case key == portable.Domain:
		case isOwn:
			next.Own[key] = kept
		case wasKnown && before.Equal(value):
		case wasLocal && !isLocal && o.Starting, s.servesOverride(key):
			next.Own[key] = false
		case onlyFilesChanged(before, value, s.Read.Paths, source.Paths):
			changes[key] = rebase(before, value, cluster[key])
		case o.Governs, s.Read.HasFile && !source.Flags[key] && !s.Read.Flags[key]:
			changes[key] = value
		default:
			next.Own[key] = false
		}
	}
	for key, before := range known {
		_, stays := source.Values[key]
		_, isOwn := s.Own[key]
		_, wasRead := s.Read.Values[key]
		_, isLocal := source.Local[key]
		switch {
		case stays, isOwn, isLocal, key == portable.Domain, before.IsDefault():
		case wasRead && slices.Contains(portable.LoginMethods, key) && hasMethod(source.Values) && (o.Governs || !s.Read.Flags[key]):
			changes[key] = portable.Value{}
		default:
			next.Dropped[key] = before
		}
	}
	for key, kept := range s.Own {
		if _, wasRead := s.Read.Values[key]; !wasRead && usesFamily(source.Values, key) {
			next.Own[key] = kept
		}
	}
	changes = changes.Edit(cluster)
	return next.Follow(cluster.With(changes)), changes
}

// servesOverride reports whether a key is an option of a store, a receiver, a speech server or a CA that is the node's own.
func (s State) servesOverride(key string) bool {
	family, _, _ := strings.Cut(key, "-")
	_, isOwn := s.Own[map[string]string{"recordings": "recordings", "webhook": "webhook-url", "speech": "speech-url", "acme": "acme"}[family]]
	return isOwn
}

func hasMethod(values portable.Values) bool {
	return slices.ContainsFunc(portable.LoginMethods, func(key string) bool { return !values[key].IsDefault() })
}

// Known returns the last value that the node read for each key.
func (s State) Known() portable.Values { return s.Dropped.With(s.Read.Values) }

// Overrides returns the node's values that differ from the cluster's.
func (s State) Overrides(cluster portable.Values) portable.Overrides {
	own := portable.Values{}
	for key := range s.Own {
		own[key] = s.Read.Values[key]
	}
	return portable.Overrides{Values: own.With(s.Read.Local).Differing(cluster), Kept: s.Own}
}
