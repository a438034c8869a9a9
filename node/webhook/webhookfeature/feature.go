// Package webhookfeature adds webhooks to a node, with their settings and metrics. It provides a [*webhook.Service].
package webhookfeature

import (
	"context"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/meter"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/webhook"
	"github.com/atoll-mesh/atoll/node/webhook/observer"
)

// Open is a [feature.Open].
func Open(env *feature.Env) (feature.Feature, error) {
	hook := env.Config().Webhook
	service := webhook.New(webhook.Config{
		URL: hook.URL, Key: hook.Key, Version: env.Build,
		Dial: env.Network.DialContext, Cluster: env.Cluster, Holders: env.Holders, Log: env.Log,
	})
	service.Serve(env.Cluster) // peers send their leases as soon as the node has joined
	feature.Provide(env, service)
	return feature.Feature{
		Name:    "webhooks",
		Parts:   []part.Factory{observer.Parts(service.Observe)},
		Metrics: metrics(service),
		Settings: []feature.Setting{{
			Name:   "webhooks",
			Values: func(c *config.Config) any { return c.Webhook },
			Apply: func(next *config.Config) error {
				service.SetReceiver(next.Webhook.URL, next.Webhook.Key)
				return nil
			},
		}},
		Peers: func(r feature.Routes) { service.ServeHolders(r) },
		Wire:  service.Start,
		Flush: func(ctx context.Context) error {
			service.Close(ctx)
			return nil
		},
	}, nil
}

func metrics(s *webhook.Service) meter.Group {
	all := meter.NewGroup("Webhooks", "Only with `--webhook-url`.")
	r := all.While(s.Enabled)
	r.Gauge("atoll_webhooks_queued", "Events that wait for delivery or for a retry.", func() int { return s.Stats().Queued })
	r.Counter("atoll_webhooks_delivered_total", "Events that the receiver has accepted.", func() uint64 { return s.Stats().Delivered })
	r.Counter("atoll_webhooks_failures_total", "Attempts that failed or timed out.", func() uint64 { return s.Stats().Failures })
	const droppedHelp = "Events dropped because the queue was full (overflow), or after the last attempt or the status 410 (undeliverable)."
	r.CounterVec("atoll_webhooks_dropped_total", droppedHelp, "reason", meter.Series{
		"overflow":      func() uint64 { return s.Stats().Overflow },
		"undeliverable": func() uint64 { return s.Stats().GivenUp },
	})
	return all
}
