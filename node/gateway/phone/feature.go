package phone

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/gateway/phone/caller"
	"github.com/atoll-mesh/atoll/node/gateway/phone/pin"
	"github.com/atoll-mesh/atoll/node/gateway/phone/prompt"
	"github.com/atoll-mesh/atoll/node/gateway/sip"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/web"
)

// Gateway holds the parts of dial-in at one node. [Open] provides it to the other features.
type Gateway struct {
	PINs  pin.Generator
	Calls *Service

	env     *feature.Env
	prompts *prompt.Library
	sip     *sip.Server
	finder  *Finder
}

// Open adds dial-in to a node. A node without a trunk still tells its peers which of its rooms has a PIN.
func Open(env *feature.Env) (feature.Feature, error) {
	prompts, err := LoadPrompts(env.Config())
	if err != nil {
		return feature.Feature{}, err
	}
	pins := pin.Generator{
		Keys: env.Keyring.Keys(pin.KeyPurpose), Stored: env.Registry.Named, IsRetired: env.Registry.IsRetired,
	}
	g := &Gateway{PINs: pins, env: env, prompts: prompts}
	feature.Provide(env, g)
	return feature.Feature{
		Name:    "telephone",
		Parts:   []part.Factory{caller.Parts(g.takesCalls)},
		Metrics: g.metrics(),
		Checks: func(context.Context) []doctor.Check {
			return checkTrunks(g.sip.Status(), len(env.Config().Telephone.Numbers) > 0)
		},
		Peers: func(r feature.Routes) {
			g.finder.Serve(r)
			g.sip.ServeElection(r)
		},
		Web: func(cfg *web.Config, _ *web.Services) { cfg.DialIn = g.DialIn() },
		Settings: []feature.Setting{
			{Name: "telephone", Values: func(c *config.Config) any { return c.Telephone.Trunks }, Apply: g.applyTrunks},
			{Name: "dial-in", Values: func(c *config.Config) any { return c.Telephone }},
		},
		Wire:  g.wire,
		Run:   func(ctx context.Context) { g.finder.Run(ctx) },
		Drain: func() { g.sip.Drain(true) },
		Stop: func() {
			g.sip.Drain(true)
			g.Calls.Dismiss()
		},
		Flush: func(ctx context.Context) error {
			g.Calls.Wait(ctx)
			return g.sip.Close()
		},
	}, nil
}

// LoadPrompts reads the operator's prompts. A node does not start if that fails.
func LoadPrompts(cfg *config.Config) (*prompt.Library, error) {
	prompts, err := prompt.Load(cfg.SIP.Prompts)
	if err != nil {
		return nil, fmt.Errorf("--sip-prompts: %w", err)
	}
	return prompts, nil
}

// DialIn returns what people are told about calling a room.
func (g *Gateway) DialIn() web.DialIn {
	settings := g.env.Config().Telephone
	if len(settings.Trunks) == 0 {
		return web.DialIn{}
	}
	return web.DialIn{Numbers: settings.Numbers, PIN: g.shownPIN}
}

func (g *Gateway) shownPIN(name string) string {
	if !g.takesCalls(name) {
		return ""
	}
	return g.PINs.Of(time.Now(), name)
}

func (g *Gateway) takesCalls(name string) bool {
	return !permit.Decide(g.env.Login, permit.Caller{Telephone: true}, permit.Subject{Name: name}).Rights.NoTelephone
}

// wire creates the SIP server and what its calls lead to.
func (g *Gateway) wire() {
	env := g.env
	rooms := caller.Gateway{Domain: env.Domain, Rooms: env.Rooms, Log: env.Log}
	names := func() []string {
		return slices.DeleteFunc(rooms.Names(), func(name string) bool { return !g.takesCalls(name) })
	}
	g.finder = &Finder{Self: env.Self, Cluster: env.Cluster, PINs: g.PINs, Names: names}
	g.Calls = New(Config{
		Domain: env.Domain, Rooms: rooms, Finder: g.finder, NumberKeys: env.Keyring.Keys(KeyPurpose),
		Prompts: g.prompts, Draining: env.Drainer.Begun(), Log: env.Log,
	})
	g.sip = sip.NewServer(sip.Options{
		Ports: env.Config().SIP, Handle: g.Calls.Answer, Network: env.Network, Cluster: env.Cluster, Log: env.Log,
		Gate: env.Gate,
		Public: func() (public []netip.Addr) {
			for _, candidate := range env.Candidates() {
				public = append(public, candidate.Addr())
			}
			return public
		},
		Certificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			return env.Certificates.STARTTLS().GetCertificate(hello)
		},
	})
	_ = g.applyTrunks(env.Config())
}

// applyTrunks never fails: the doctor keeps reporting a trunk that cannot work.
func (g *Gateway) applyTrunks(next *config.Config) error {
	for _, trunk := range next.Telephone.Trunks {
		if !g.prompts.Speaks(trunk.Language) {
			g.env.Log.Warn("there are no prompts in a trunk's language, so callers hear English; see --sip-prompts",
				"trunk", trunk.Name, "language", trunk.Language)
		}
	}
	if err := g.sip.Configure(next.Telephone.Trunks); err != nil {
		g.env.Log.Error("cannot take telephone calls", "error", err)
	}
	return nil
}
