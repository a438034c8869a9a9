package rights

import "slices"

// Policy is all the rules that apply at a node. A person has a right only if both lists grant it.
type Policy struct {
	Cluster Rules
	Own     *Rules // nil: the node has none; empty: the defaults apply as well
}

// All returns the rules of both lists, for the groups and rooms that they name. The result does not decide rights.
func (p Policy) All() Rules {
	if p.Own == nil {
		return p.Cluster
	}
	return slices.Concat(p.Cluster, *p.Own)
}

// Of is [Rules.Of] for both lists.
func (p Policy) Of(person *Person, room string) Rights {
	a := p.Cluster.Of(person, room)
	if p.Own == nil || !a.Enter {
		return a
	}
	b := p.Own.Of(person, room)
	if !b.Enter {
		return b
	}
	// A nil verdict grants the right to moderators only, and a host is one.
	lesser := func(x, y *bool) *bool {
		verdict := both(x, y)
		if verdict != nil && *verdict && (x == nil && !a.Host || y == nil && !b.Host) {
			return nil
		}
		return verdict
	}
	return Rights{
		Open: a.Open && b.Open, Enter: true, Host: a.Host && b.Host, Follower: a.Follower || b.Follower,
		Record: lesser(a.Record, b.Record), Stream: lesser(a.Stream, b.Stream),
	}
}

// Explain is [Rules.Explain] for the list that denies more.
func (p Policy) Explain(person *Person, room string) (Reason, string) {
	reason, text := p.Cluster.Explain(person, room)
	if p.Own != nil && (reason == "" || reason == RoomOpen) {
		if own, ownText := p.Own.Explain(person, room); own != "" && own != reason {
			return own, "this node's own " + ownText
		}
	}
	return reason, text
}
