package diagnosis

import (
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/doctor"
)

// ClusterSettings are the cluster's settings at this node.
type ClusterSettings interface {
	Status() *settings.Status
	Reports() map[string]settings.Report
}

func (c *Collector) clusterSettings() doctor.Settings {
	status, reports := c.ClusterSettings.Status(), c.ClusterSettings.Reports()
	f := doctor.Settings{Version: status.Version, Dropped: status.Dropped}
	for _, node := range slices.Sorted(maps.Keys(reports)) {
		r := reports[node]
		f.Nodes = append(f.Nodes, doctor.NodeSettings{Node: node, Access: r.Access, Overrides: r.Overrides, Problem: r.Problem, Waiting: r.Waiting})
	}
	return f
}
