// Package foundingfeature shows the operator what package founding cannot decide, and takes the decision.
package foundingfeature

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/mesh/founding"
)

// Open is a [feature.Open].
func Open(env *feature.Env) (feature.Feature, error) {
	s := feature.Lookup[*founding.Service](env)
	return feature.Feature{
		Name:        "cluster",
		Run:         s.Run,
		OnReadiness: s.Refresh,
		Checks: func(context.Context) (all []doctor.Check) {
			for _, p := range s.Problems() {
				all = append(all, doctor.Check{Status: doctor.Fail, Text: p.Text, Remedy: p.Remedy})
			}
			return all
		},
		Admin: func(routes feature.Routes) {
			routes.HandleFunc("POST /api/v1/accept/cluster", func(w http.ResponseWriter, r *http.Request) {
				node := identity.Name(r.URL.Query().Get("node"))
				respond(w, true, s.Yield(r.Context(), audit.ActorOf(r.Context()), node), http.StatusConflict)
			})
			routes.HandleFunc("POST /api/v1/accept/separation", func(w http.ResponseWriter, r *http.Request) {
				accepted, err := s.Separate(audit.ActorOf(r.Context()))
				respond(w, accepted, err, http.StatusInsufficientStorage)
			})
		},
	}, nil
}

func respond(w http.ResponseWriter, accepted bool, err error, failure int) {
	if err != nil {
		http.Error(w, err.Error(), failure)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]bool{"accepted": accepted}) // fails only when the client is gone
}
