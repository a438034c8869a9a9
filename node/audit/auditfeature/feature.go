// Package auditfeature connects the audit trail to the rooms, and adds its search, metrics and checks to a node. The
// trail itself belongs to the node, because settings and logins write to it before any feature is open.
package auditfeature

import (
	"context"
	"time"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/admin/history"
	"github.com/atoll-mesh/atoll/node/admin/roomname"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/audit/auditor"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/part"
)

// Open is a [feature.Open].
func Open(env *feature.Env) (feature.Feature, error) {
	trail := env.Trail
	search := &history.Service[audit.Filter, audit.Entry]{
		Path: "/v1/audit", Self: env.Self, Cluster: env.Cluster, Store: trail, Log: env.Log,
		Keeps: trail.IsOn, Match: audit.Filter.Matcher,
	}
	return feature.Feature{
		Name:    "audit",
		Parts:   []part.Factory{auditor.Config{Trail: trail, ReadTag: env.Login.ReadTag}.Parts},
		Metrics: history.Metrics("audit", trail.Stats),
		Checks:  func(context.Context) []doctor.Check { return history.Checks(time.Now(), "audit", trail.Stats()) },
		Admin: func(r feature.Routes) {
			rooms := roomname.Finder{Domain: env.Domain, Registry: env.Registry}
			r.Handle("GET /api/v1/audit", admin.AuditSearch{Rooms: rooms, Search: search.Search})
		},
		Wire: search.Serve,
	}, nil
}
