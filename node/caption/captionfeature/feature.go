// Package captionfeature adds captions to a node: the rooms' parts, the speech server with its settings and metrics,
// and the doctor's check whether it answers a sample.
package captionfeature

import (
	"context"

	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/caption/speech"
	"github.com/atoll-mesh/atoll/node/caption/subtitle"
	"github.com/atoll-mesh/atoll/node/caption/transcriber"
	"github.com/atoll-mesh/atoll/node/caption/typed"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/web"
)

// Open is a [feature.Open].
func Open(env *feature.Env) (feature.Feature, error) {
	region := env.Config().Region
	service := speech.New(speech.Config{Version: env.Build, Dial: env.Network.DialContext, Log: env.Log})
	service.Set(speechServer(&env.Config().Speech, region))
	return feature.Feature{
		Name:    "captions",
		Parts:   []part.Factory{caption.Parts, transcriber.Parts(service), typed.Parts, subtitle.Parts},
		Metrics: metrics(service),
		Checks:  func(ctx context.Context) []doctor.Check { return probeServer(ctx, env, service.Client()).checks() },
		// The page offers captions also if only other regions have a server.
		Web: func(cfg *web.Config, _ *web.Services) { cfg.Transcription = len(env.Config().Speech.Servers) > 0 },
		Settings: []feature.Setting{{
			Name:   "speech",
			Values: func(c *config.Config) any { return c.Speech },
			Apply: func(next *config.Config) error {
				service.Set(speechServer(&next.Speech, region))
				return nil
			},
		}},
		Flush: func(context.Context) error {
			service.Close()
			return nil
		},
	}, nil
}

func speechServer(s *config.Speech, region string) speech.Server {
	server, isNamed := s.ServerOf(region)
	if !isNamed {
		return speech.Server{}
	}
	return speech.Server{URL: server.URL.String(), Model: s.Model, Key: string(s.Key), Requests: s.Requests, Interim: bool(s.Interim), InRegion: server.IsInRegion()}
}
