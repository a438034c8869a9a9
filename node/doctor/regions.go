package doctor

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Regions describes how rooms are bound to regions.
type Regions struct {
	Rules  []Binding // in effect, from any node
	Digest uint32    // of this node's own rules
	Nodes  []RegionNode
}

// Binding is a room pattern and the regions that all nodes allow for it.
type Binding struct {
	Pattern string
	Regions []string
}

// RegionNode is a member of the cluster, or this node.
type RegionNode struct {
	Name, Region string
	Digest       uint32 // of its rules; 0 if it has none
	Gone         bool   // it died or left
	Accepting    bool   // it accepts new participants
}

func checkRegions(_ time.Time, f Facts) []Check {
	r := f.Regions
	var all []Check
	for _, n := range r.Nodes {
		if !n.Gone && n.Digest != r.Digest {
			all = append(all, Check{
				Status: Warn, Text: n.Name + " has other rules than this node: a room may use only the regions that both allow",
				Remedy: "remove the regions section that is a node's own",
			})
		}
	}
	for _, rule := range r.Rules {
		all = append(all, r.checkCoverage(rule))
	}
	return all
}

func (r Regions) checkCoverage(rule Binding) Check {
	if len(rule.Regions) == 0 {
		return Check{Status: Fail, Text: "the nodes' rules for " + rule.Pattern + " have no region in common: nobody can join", Remedy: "remove the regions section that is a node's own"}
	}
	nodes, empty := 0, slices.Clone(rule.Regions)
	for _, n := range r.Nodes {
		if n.Accepting && slices.Contains(rule.Regions, n.Region) {
			nodes++
			empty = slices.DeleteFunc(empty, func(region string) bool { return region == n.Region })
		}
	}
	const remedy = "start a node with that --region, or correct the rule"
	text := rule.Pattern + " is bound to " + strings.Join(rule.Regions, ", ")
	switch {
	case nodes == 0:
		return Check{Status: Fail, Text: text + ", where no node is available: nobody can join", Remedy: remedy}
	case len(empty) > 0:
		return Check{Status: Warn, Text: text + "; no node is available in " + strings.Join(empty, ", "), Remedy: remedy}
	case nodes == 1:
		return Check{Status: OK, Text: text + ": one node, so no standby and no drain target"}
	}
	return Check{Status: OK, Text: fmt.Sprintf("%s: %d nodes", text, nodes)}
}
