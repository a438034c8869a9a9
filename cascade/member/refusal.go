package member

import (
	"fmt"
	"slices"
	"time"
)

// Refusal is a running node that is no member, because it has no protocol version in common with this one.
type Refusal struct {
	Member
	Newer bool // this node is the one that is too old
}

// Error says which of the two nodes is too old, and what the operator has to do.
func (r Refusal) Error() string {
	node := fmt.Sprintf("node %s at %v", r.Name, r.Addr)
	if r.Build != "" {
		node += " (" + r.Build + ")"
	}
	if r.Newer {
		return "this node is too old for " + node + "; upgrade this node"
	}
	return node + " is too old for this release; upgrade or stop it"
}

// refusal reports whether a node with this metadata refuses another.
func (m Meta) refusal(other Member) (Refusal, bool) {
	newer := other.Oldest > m.Newest
	older := other.Newest < m.Oldest
	return Refusal{Member: other, Newer: newer}, !other.Self && (newer || older)
}

// split separates the nodes that gossip lists into members and refused nodes.
func (l *List) split() (members []Member, refused []Refusal) {
	members = slices.DeleteFunc(l.table.view(time.Now()), func(m Member) bool {
		r, isRefused := l.cfg.Self.refusal(m)
		if isRefused && m.State == Alive {
			refused = append(refused, r)
		}
		return isRefused
	})
	return members, refused
}

// Refused returns the refused nodes, sorted by name.
func (l *List) Refused() []Refusal {
	_, refused := l.split()
	return refused
}

func (l *List) logRefusals(refused []Refusal) {
	nodes := make(map[problem][]string)
	for _, r := range refused {
		kind := peerTooOld
		if r.Newer {
			kind = selfTooOld
		}
		node := fmt.Sprintf("%s at %v (%s, protocol %d to %d)", r.Name, r.Addr, r.Build, r.Oldest, r.Newest)
		nodes[kind] = append(nodes[kind], node)
	}
	for kind, all := range nodes {
		l.problems.report(kind, "nodes", all, "ours", fmt.Sprintf("%d to %d", l.cfg.Self.Oldest, l.cfg.Self.Newest))
	}
}
