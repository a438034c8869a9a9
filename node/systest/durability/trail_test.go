//go:build long && linux && amd64

package durability_test

import "slices"

// entry is the audit entry of a confirmed write.
type entry struct {
	writer         *node
	action, target string
}

type trail struct {
	Entries []struct {
		Node, Action string
		Target       struct{ ID string }
	}
	Nodes []struct{ Name, Status string }
}

func (n *node) audited(isConfirmed bool, action, target string) {
	if isConfirmed {
		n.entries = append(n.entries, entry{n, action, target})
	}
}

// searchTrail returns the cluster's trail, and the model's entries that it lacks.
func (n *node) searchTrail() (t trail, missing []entry) {
	n.admin("GET", "audit?limit=1000", "").decode(&t)
	counts := map[string]int{}
	for _, e := range t.Entries {
		counts[e.Action+e.Target.ID]++
	}
	for _, e := range n.entries {
		counts[e.action+e.target]--
		if counts[e.action+e.target] < 0 {
			missing = append(missing, e)
		}
	}
	return t, missing
}

func (n *node) checkTrail() {
	var missing []entry
	within(timeout, func() bool {
		_, missing = n.searchTrail()
		return len(missing) == 0 || len(n.nodes) == 1
	})
	for _, e := range missing {
		n.violate(lost, auditEntry, "%s of %s at %s", e.action, e.target, e.writer.name)
	}
}

// reportsGap reports whether a search says that the node lacks entries.
func (n *node) reportsGap() bool {
	t, _ := n.searchTrail()
	self := n.admin("GET", "cluster", "").field("self")
	for _, node := range t.Nodes {
		if node.Name == self && node.Status == "partial" {
			return true
		}
	}
	for _, e := range t.Entries {
		if e.Node == self && e.Action == "audit.gap" {
			return true
		}
	}
	return false
}

// excuseEntries forgets the node's entries, but for those among the model's first ones.
func (n *node) excuseEntries(first int) {
	n.step("excuse audit entries", "%s", n.name)
	rest := slices.DeleteFunc(n.entries[first:], func(e entry) bool { return e.writer == n })
	n.entries = n.entries[:first+len(rest)]
}
