package doctor

import (
	"strings"
	"time"
)

// Settings describes the cluster's settings as this node has them.
type Settings struct {
	Version string   // "" while the node has none
	Dropped []string // keys that have gone from this node's file
	Nodes   []NodeSettings
}

// NodeSettings is how one node departs from the cluster's settings.
type NodeSettings struct {
	Node              string
	Access, Overrides []string // its own keys
	Problem, Waiting  string
}

func checkSettings(_ time.Time, f Facts) (all []Check) {
	if f.Settings.Version != "" {
		all = append(all, Check{Status: OK, Text: "the cluster's settings have version " + f.Settings.Version})
	}
	if len(f.Settings.Dropped) > 0 {
		all = append(all, Check{
			Status: Warn, Text: "still in force, although gone from this node's own settings: " + strings.Join(f.Settings.Dropped, ", "),
			Remedy: "to remove a setting from the cluster, run atoll settings apply --unset KEY",
		})
	}
	for _, n := range f.Settings.Nodes {
		if n.Waiting != "" {
			all = append(all, Check{
				Status: Fail, Text: n.Node + " serves nobody, because it lacks the cluster's settings: " + n.Waiting,
				Remedy: "start a node that its --join names; the first node of a cluster starts without --join",
			})
		}
		if n.Problem != "" {
			all = append(all, Check{Status: Warn, Text: n.Node + ": " + n.Problem, Remedy: "correct that at the node; its earlier settings apply meanwhile"})
		}
		if len(n.Access) > 0 {
			all = append(all, Check{
				Status: Warn, Text: n.Node + " has access rules that differ from the cluster's, and both apply there: " + strings.Join(n.Access, ", "),
				Remedy: "delete each key from that node's settings, or write the cluster's value there if it has none; to publish one, give atoll settings apply a file with only that key",
			})
		}
		if len(n.Overrides) > 0 {
			all = append(all, Check{Status: OK, Text: n.Node + " has its own " + strings.Join(n.Overrides, ", ")})
		}
	}
	return all
}
