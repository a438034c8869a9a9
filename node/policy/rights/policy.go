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

// Of returns the rights in a room that both lists grant.
func (p Policy) Of(person *Person, room string) Rights {
	cluster := p.Cluster.Of(person, room)
	if p.Own == nil {
		return cluster
	}
	own := p.Own.Of(person, room)
	cluster.NoTelephone = cluster.NoTelephone || own.NoTelephone
	own.NoTelephone = cluster.NoTelephone
	if !cluster.Enter {
		return cluster
	}
	if !own.Enter {
		return own
	}
	return Rights{
		Enter:    true,
		Open:     cluster.Open && own.Open,
		Host:     cluster.Host && own.Host,
		Follower: cluster.Follower || own.Follower,
		Record:   stricter(permission{cluster.Record, cluster.Host}, permission{own.Record, own.Host}),
		Stream:   stricter(permission{cluster.Stream, cluster.Host}, permission{own.Stream, own.Host}),

		NoTelephone: cluster.NoTelephone,
	}
}

// permission is one list's verdict on recording or streaming.
type permission struct {
	verdict *bool // nil: for moderators only
	host    bool  // the list makes the person a moderator
}

func (p permission) needsPromotion() bool { return p.verdict == nil && !p.host }

// stricter returns the verdict that grants less.
func stricter(a, b permission) *bool {
	verdict := both(a.verdict, b.verdict)
	granted := verdict != nil && *verdict
	if granted && (a.needsPromotion() || b.needsPromotion()) {
		return nil
	}
	return verdict
}

// Explain is [Rules.Explain] for the list that denies more.
func (p Policy) Explain(person *Person, room string) (Reason, string) {
	reason, text := p.Cluster.Explain(person, room)
	mayEnter := reason == "" || reason == RoomOpen
	if p.Own == nil || !mayEnter {
		return reason, text
	}
	ownReason, ownText := p.Own.Explain(person, room)
	if ownReason == "" || ownReason == reason {
		return reason, text
	}
	return ownReason, "this node's own " + ownText
}
