package node

import (
	"net/http"
	"sync/atomic"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/web"
)

// face is what the public listeners show. It can be exchanged while they serve.
type face struct{ handler atomic.Pointer[http.Handler] }

func (f *face) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	(*f.handler.Load()).ServeHTTP(w, r)
}

// SetOrigins says whose pages may open sockets from now on. Sockets that are open stay.
func (n *Node) SetOrigins(origins []config.Origin) {
	n.allowed.Store(&origins)
	n.showFace()
}

// showFace has the public listeners show what the settings say now.
func (n *Node) showFace() {
	preference := make([]string, len(codecs))
	for i, c := range codecs {
		preference[i] = string(c)
	}
	public := web.Public(web.Config{
		Domain:          n.cfg.Domain,
		Origins:         *n.allowed.Load(),
		Login:           n.loginOffer(),
		Region:          n.cfg.Region,
		Codecs:          preference,
		Client:          n.cfg.Client,
		Proxies:         n.cfg.Proxies,
		ClientHeaderKey: n.introductionKey(),
		HTTPPort:        n.cfg.HTTP.Port,
		HTTPSPort:       n.securePort(),
		Diagnostics:     &n.signs,
		Log:             n.log,
	}, web.Services{
		XMPP:       regions{n}.guard(n.streams),
		Bridge:     n.channels,
		Conference: http.HandlerFunc(n.conferenceRequest),
		Health:     n.ready,
		Homing:     n.placement,
		Bindings:   n.placement,
		Login:      n.login,
		Challenge:  n.acme,
	})
	n.face.handler.Store(&public)
}
