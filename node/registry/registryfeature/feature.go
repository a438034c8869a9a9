// Package registryfeature adds the API of stored rooms to a node, on the public and the admin port. It provides an
// [*api.Server]. The registry itself belongs to the node, because it decides who may enter a room.
package registryfeature

import (
	"context"
	"errors"

	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/gateway/phone"
	"github.com/atoll-mesh/atoll/node/meter"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/registry/api"
	"github.com/atoll-mesh/atoll/node/registry/custody"
	"github.com/atoll-mesh/atoll/node/registry/recordings"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// Open is a [feature.Open].
func Open(env *feature.Env) (feature.Feature, error) {
	claims := api.Claims{Cluster: env.Cluster, Local: func(ctx context.Context, name, ticket string) (string, error) {
		meeting, err := env.Rooms.CheckClaim(ctx, name+"@"+mapper.Mapper{Domain: env.Domain}.Rooms(), ticket)
		if errors.Is(err, conference.ErrInUse) {
			return "", api.ErrInUse
		}
		return meeting, err
	}}
	server := api.New(api.Config{
		Registry: env.Registry, Login: env.Login, CheckClaim: claims.Check, Audit: env.Trail.Record, Log: env.Log,
		Offices:  env.Offices,
		Settings: func() config.StoredRooms { return env.Config().StoredRooms },
		DialIn:   func() web.DialIn { return feature.Lookup[*phone.Gateway](env).DialIn() },
	})
	feature.Provide(env, server)
	metrics := meter.NewGroup("Stored rooms", "")
	const help = "Stored rooms of the whole cluster, as this node has them. `--max-stored-rooms` limits them."
	metrics.Gauge("atoll_stored_rooms", help, env.Registry.Len)
	return feature.Feature{
		Name:    "stored rooms",
		Metrics: metrics,
		Parts:   []part.Factory{custody.Config{Login: env.Login, Registry: env.Registry}.Parts},
		Checks: func(context.Context) []doctor.Check {
			owners := checkSaved("owners of recordings", feature.Lookup[*recordings.Owners](env).Unsaved())
			return append(owners, checkSaved("uses or replaced keys of stored rooms", env.Registry.Unsaved())...)
		},
		Public: func(r feature.Routes) {
			r.Handle(api.RoomsPath, server)
			r.Handle(api.RoomsPath+"/", server)
			r.Handle("/api/v1/invitation", server)
		},
		Admin: func(r feature.Routes) {
			handler := server.Admin(func() string { return env.LinkOrigin(env.Config()) })
			r.Handle(api.RoomsPath, handler)
			r.Handle(api.RoomsPath+"/", handler)
		},
		Peers: func(r feature.Routes) { claims.Serve(r) },
	}, nil
}

func checkSaved(what string, err error) []doctor.Check {
	if err == nil {
		return nil
	}
	return []doctor.Check{{
		Area: "data", Status: doctor.Fail, Text: what + " are not saved: " + err.Error(),
		Remedy: "free space on the disk or delete recordings, and do not restart the node while they wait",
	}}
}
