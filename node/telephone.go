package node

import (
	"crypto/tls"
	"log/slog"
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/gateway/phone"
	"github.com/atoll-mesh/atoll/node/gateway/phone/caller"
	"github.com/atoll-mesh/atoll/node/gateway/phone/pin"
	"github.com/atoll-mesh/atoll/node/gateway/phone/prompt"
	"github.com/atoll-mesh/atoll/node/gateway/sip"
	"github.com/atoll-mesh/atoll/node/web"
)

// telephony holds the parts of dial-in.
type telephony struct {
	prompts *prompt.Library
	pins    pin.Generator
	sip     *sip.Server
	phone   *phone.Service
	log     *slog.Logger
}

// CheckPrompts returns why a node would refuse to start with its folder of prompts, or nil.
func CheckPrompts(cfg config.Config) error {
	_, err := prompt.Load(cfg.SIP.Prompts)
	return flagError("--sip-prompts", err)
}

// wireTelephone creates the SIP server and what its calls lead to. A node without a trunk still tells its peers which of its rooms has a PIN.
func (n *Node) wireTelephone() {
	t := &n.telephone
	t.pins, t.log = pin.Generator{Keys: n.keyring.Keys(pin.KeyPurpose), Stored: n.registry.Named}, n.log
	rooms := caller.Gateway{Domain: n.cfg.Domain, Rooms: n.rooms, Log: n.log}
	finder := phone.Finder{Self: n.name, Cluster: n.cluster, PINs: t.pins, Names: rooms.Names}
	finder.Serve(n.cluster)
	t.phone = phone.New(phone.Config{
		Domain: n.cfg.Domain, Rooms: rooms, Finder: finder, NumberKeys: n.keyring.Keys(phone.KeyPurpose), Prompts: t.prompts,
		Draining: n.drainer.Begun(), Log: n.log,
	})
	t.sip = sip.NewServer(sip.Options{
		Ports: n.cfg.SIP, Handle: t.phone.Answer, Network: n.network, Cluster: n.cluster, Log: n.log,
		Public: func() (public []netip.Addr) {
			for _, candidate := range n.media.CandidateAddresses() {
				public = append(public, candidate.Addr())
			}
			return public
		},
		Certificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			return n.certs.STARTTLS().GetCertificate(hello)
		},
	})
	t.sip.ServeElection(n.cluster)
	t.apply(&n.cfg)
}

// apply leaves it to the doctor to keep reporting a trunk that cannot work.
func (t *telephony) apply(next *config.Config) {
	for _, trunk := range next.Telephone.Trunks {
		if !t.prompts.Speaks(trunk.Language) {
			t.log.Warn("there are no prompts in a trunk's language, so callers hear English; see --sip-prompts", "trunk", trunk.Name, "language", trunk.Language)
		}
	}
	if err := t.sip.Configure(next.Telephone.Trunks); err != nil {
		t.log.Error("cannot take telephone calls", "error", err)
	}
}

// dialIn returns what people are told about calling a room.
func (t *telephony) dialIn(cfg *config.Config) web.DialIn {
	if len(cfg.Telephone.Trunks) == 0 {
		return web.DialIn{}
	}
	return web.DialIn{Numbers: cfg.Telephone.Numbers, PIN: func(name string) string { return t.pins.Of(time.Now(), name) }}
}
