package c2s

import (
	"context"

	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/meter"
)

// Open adds XMPP over TCP to a node. Without --xmpp it adds only the metric.
func Open(env *feature.Env) (feature.Feature, error) {
	var server *Server
	metrics := meter.NewGroup("Signalling", "")
	metrics.Gauge("atoll_xmpp_tcp_sessions", "Clients that are logged in at the port of --xmpp.",
		func() int { return server.Sessions() })
	f := feature.Feature{Name: "xmpp", Metrics: metrics}
	listener := env.Listeners.XMPP()
	if listener == nil {
		return f, nil
	}
	f.Wire = func() {
		server = NewServer(env.Gate.Listener(listener), Config{
			Domain: env.Domain, TLS: env.Certificates.STARTTLS(), Login: env.Login, Router: env.Router,
			Limits: env.Streams.Limits(), Admit: env.Streams.Admit, Log: env.Log,
		})
	}
	f.Run = func(ctx context.Context) { server.Run(ctx) }
	f.Drain = func() { server.Drain() }
	return f, nil
}
