package whip

import (
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/gateway/rtc"
	"github.com/atoll-mesh/atoll/node/gateway/whip/encoder"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/web"
)

// Open adds the endpoint for encoders to a node.
func Open(env *feature.Env) (feature.Feature, error) {
	var encoders encoder.Service
	var endpoint *rtc.Endpoint
	return feature.Feature{
		Name:  "whip",
		Parts: []part.Factory{func(r *part.Room) []part.Part { return encoders.Parts(r) }},
		Web:   func(_ *web.Config, services *web.Services) { services.WHIP = endpoint },
		Wire: func() {
			encoders = encoder.Service{Domain: env.Domain, Rooms: env.Rooms, Stored: env.Registry.Named}
			service := Service{Encoders: encoders, Draining: env.Drainer.Begun()}
			endpoint = feature.Lookup[*rtc.Server](env).NewEndpoint(rtc.EndpointConfig{
				Direction: rtc.Ingest, MaxSessions: func() int { return MaxEncoders }, Accept: service.Accept,
			})
		},
	}, nil
}
