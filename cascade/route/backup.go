package route

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// sharedFateCost is added for a backup in the region of either end: its link may use the cable that is cut.
const sharedFateCost = 40 * time.Millisecond

// Backup returns the node that carries the last hop of a path if its link fails, or "". Downstream are the nodes that
// this node serves the source to. The current backup stays unless another is much better. The calls of one round pass
// the same time.
func (p *Planner) Backup(
	now time.Time, n Network, path, downstream []identity.Name, current identity.Name,
) identity.Name {
	self, upstream := path[len(path)-1], path[len(path)-2]
	local := n.SameRegion(self, upstream)
	hasSiblings := slices.ContainsFunc(n.Holders, func(h identity.Name) bool { return h != self && n.SameRegion(self, h) })
	// revisits reports whether a packet that passed via on this hop might pass it on another hop too.
	revisits := func(via identity.Name) bool {
		switch {
		case slices.Contains(path, via) || slices.Contains(downstream, via):
			return true
		case len(path) > 2:
			return !n.SameRegion(self, via)
		}
		return !local && hasSiblings && n.SameRegion(self, via) ||
			slices.ContainsFunc(downstream, func(d identity.Name) bool { return n.SameRegion(d, via) })
	}
	if !now.Before(n.nextSearch(p.backupSearch)) {
		p.backupSearch = now
	}
	isEligible := func(via identity.Name) bool { return n.forwards(via, upstream) && !revisits(via) }
	isSound := isEligible(current) && !n.Node(current).Draining && n.Table.through(current, upstream).loss <= repairedLoss
	if isSound && !now.Equal(p.backupSearch) {
		return current
	}
	var best, kept candidate
	for via := range n.Table.remote {
		if !isEligible(via) {
			continue
		}
		c := candidate{Route{Via: via}, n.Table.through(via, upstream)}
		if !local && (n.SameRegion(via, self) || n.SameRegion(via, upstream)) {
			c.delay += sharedFateCost
		}
		if n.Node(via).Draining {
			c.delay += drainingCost
		}
		if via == current {
			kept = c
		}
		best = cheaper(best, c)
	}
	if kept.Via != "" && !muchBetter(best.quality, kept.quality) {
		return current
	}
	return best.Via
}

// AssignBackups gives a backup to every accepted subscription that is not itself a detour. For choose, see [Planner.Backup].
func (p *Subscriptions) AssignBackups(choose func(source room.SourceName, path []identity.Name, current identity.Name) identity.Name) []Send {
	var sends []Send
	for _, u := range p.sorted() {
		s := u.current
		if s == nil || !s.accepted || s.route.rank() == rankDetour {
			continue
		}
		if via := choose(s.source, s.path, s.backup); via != s.backup {
			s.backup = via
			sends = append(sends, Send{s.upstream(), wire.Backup{Room: p.room, Sub: s.id, Via: via}})
		}
	}
	return sends
}
