//go:build long && linux && amd64

package durability_test

import (
	"cmp"
	"fmt"
	"slices"
)

// The kinds of facts.
const (
	room           = "room"
	roomField      = "field of a room"
	hostLink       = "host link"
	session        = "session"
	userAccount    = "account"
	setting        = "setting"
	guestAccess    = "access of guests"
	recording      = "recording"
	recordingOwner = "owner of a recording"
	recordingLink  = "link to a recording"
	auditEntry     = "audit entry"
)

// Values of facts.
const (
	absent  = "absent"
	present = "present"
	unknown = "unknown" // the node does not answer
)

// fact is something that a client can read.
type fact struct {
	kind, id string
	parent   *fact // without which it may be absent
	read     func(*node) string
	values   []string // by version
}

func (f *fact) String() string { return fmt.Sprintf("%s %s", f.kind, f.id[max(0, len(f.id)-32):]) }

// isWithdrawn reports whether a version ends a right, or restricts a room as [node.edit] does.
func (f *fact) isWithdrawn(version int) bool {
	return slices.Contains([]string{absent, "login", "true"}, f.values[version])
}

// versions has the earliest version that each fact may have.
type versions map[*fact]int

// add adds a fact that is absent at first.
func (w *world) add(kind, id string, parent *fact, read func(*node) string) *fact {
	f := &fact{kind: kind, id: id, parent: parent, read: read, values: []string{absent}}
	w.facts = append(w.facts, f)
	return f
}

func (w *world) where(matches func(*fact) bool) []*fact {
	return slices.DeleteFunc(slices.Clone(w.facts), func(f *fact) bool { return !matches(f) })
}

// wrote adds a version to facts.
func (n *node) wrote(isConfirmed bool, value string, facts ...*fact) {
	for _, f := range facts {
		f.values = append(f.values, value)
		if isConfirmed {
			n.confirmed[f] = len(f.values) - 1
			n.held[f] = len(f.values) - 1
		}
	}
}

// claim reports whether the node may write something. Only one does until the nodes agree, so versions have an order.
func (n *node) claim(what string) bool {
	n.writers[what] = cmp.Or(n.writers[what], n)
	return n.writers[what] == n
}

// allows reports whether a value that the node has given is that of a version, or of a later one.
func (n *node) allows(f *fact, version int, value string) bool {
	isOrphan := func() bool { return value == absent && f.parent != nil && f.parent.read(n) != present }
	return slices.Contains(f.values[version:], value) || isOrphan()
}

func (n *node) judge(f *fact, version int, value string) {
	if value == unknown || n.allows(f, version, value) {
		return
	}
	class := lost
	if f.isWithdrawn(version) {
		class = returned
	}
	n.violate(class, f.kind, "%s has %s as %q, want one of %q", n.name, f, value, f.values[version:])
}

// checkAll compares the node's answers with what it has held. One that is unhealthy or has a wrong clock may deny more.
func (n *node) checkAll() {
	mayDeny := !n.isHealthy() || n.skew != 0
	for _, f := range n.facts {
		if value := f.read(n); value != absent || !mayDeny {
			n.judge(f, n.held[f], value)
		}
	}
	if len(n.nodes) == 1 && !mayDeny {
		n.checkTrail()
	}
	n.stopIfViolated()
}

// settle ends all faults, and waits until the nodes serve and agree.
func (w *world) settle() {
	serve(w.nodes...)
	for _, f := range w.facts {
		w.agree(f, w.nodes)
	}
	w.nodes[0].checkTrail()
	w.stopIfViolated()
	clear(w.writers)
	for _, n := range w.nodes {
		n.mayRefuse = false
		n.checkpoint()
	}
	w.step("all agree", "on %d facts and %d audit entries", len(w.facts), len(w.entries))
}

// agree waits until nodes have one value of a fact, which is then as good as confirmed.
func (w *world) agree(f *fact, nodes []*node) {
	values := make([]string, len(nodes))
	isAgreed := within(timeout, func() bool {
		for i, n := range nodes {
			values[i] = f.read(n)
			n.judge(f, n.held[f], values[i])
		}
		w.stopIfViolated()
		return slices.Min(values) == slices.Max(values) && nodes[0].allows(f, w.confirmed[f], values[0])
	})
	if !isAgreed {
		for i, n := range nodes {
			n.judge(f, w.confirmed[f], values[i])
		}
		w.violate(stuck, f.kind, "the nodes have %s as %q", f, values)
		w.stopIfViolated()
	}
	for version := w.confirmed[f]; version < len(f.values); version++ {
		if f.values[version] == values[0] {
			w.confirmed[f] = version
		}
	}
	for _, n := range nodes {
		n.held[f] = w.confirmed[f]
	}
}

// fallBack excuses the writes after those that a copy still has. The store of recordings is on another disk.
func (w *world) fallBack(copies ...versions) {
	for _, f := range w.where(func(f *fact) bool { return f.kind != recording }) {
		best := 0
		for _, held := range copies {
			best = max(best, held[f])
		}
		if best < w.confirmed[f] {
			w.step("excuse a write", "%s", f)
		}
		w.confirmed[f] = best
	}
	w.backup = nil // it may have what is now lost
	for _, n := range w.nodes {
		n.tables = nil
	}
}
