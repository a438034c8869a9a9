// Package datafeature shows the operator the state of the table: its damage, its disk and its budgets. The table
// itself belongs to the node, which serves nobody while it is partial.
package datafeature

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/mesh/store"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/meter"
)

// Open is a [feature.Open].
func Open(env *feature.Env) (feature.Feature, error) {
	return feature.Feature{
		Name:    "data",
		Metrics: metrics(env.Table.Status),
		Checks: func(context.Context) []doctor.Check {
			_, err := os.Stat(filepath.Join(env.Folder.Path(), table.BrokenFile))
			return append(checks(env.Table.Status(), err == nil), storeChecks(env.Store.Err())...)
		},
		Admin: func(r feature.Routes) { r.HandleFunc("POST /api/v1/accept/data-loss", acceptLoss(env)) },
	}, nil
}

func metrics(status func() table.Status) meter.Group {
	g := meter.NewGroup("Stored data", "See [stored data](../operate/data.md) for the kinds.")
	g.Gauge("atoll_table_partial", "1 while the node's table is damaged or not filled yet, so that it serves nobody.",
		func() int { return meter.Bool(status().Partial) })
	g.Gauge("atoll_table_writable", "0 while the disk refuses changes to the table.",
		func() int { return meter.Bool(status().DiskErr == nil) })
	g.Gauge("atoll_table_unsaved_records", "Changes that are in effect, but not on this node's disk.",
		func() int { return status().Unsaved })
	g.GaugeVec("atoll_table_bytes", "Stored size of the records.", "kind", func(set func(string, int)) {
		for kind, usage := range status().Usage {
			set(kind, usage.Bytes)
		}
	})
	g.GaugeVec("atoll_table_budget_bytes", "Their budget.", "kind", func(set func(string, int)) {
		for kind, usage := range status().Usage {
			if usage.Budget > 0 {
				set(kind, usage.Budget)
			}
		}
	})
	return g
}

func acceptLoss(env *feature.Env) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		lost := describeLoss(env.Table.Status().Lost)
		accepted, err := env.Table.AcceptLoss()
		if wasDamaged, saveErr := env.Store.AcceptLoss(); wasDamaged {
			accepted = true
			lost = strings.TrimPrefix(lost+"; "+store.ErrDamaged.Error(), "; ")
			err = errors.Join(err, saveErr)
		}
		if accepted {
			env.Log.Warn("the operator has accepted that the table may lack records", "lost", lost)
			env.Trail.Record(audit.Entry{Actor: audit.ActorOf(r.Context()), Action: audit.AcceptLoss, Detail: lost})
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInsufficientStorage)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(struct { // fails only when the client is gone
			Accepted bool   `json:"accepted"`
			Lost     string `json:"lost,omitempty"`
		}{accepted, lost})
	}
}
