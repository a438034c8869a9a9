package node

import (
	"crypto/tls"
	"net/netip"

	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/gateway/phone"
	"github.com/atoll-mesh/atoll/node/gateway/phone/prompt"
	"github.com/atoll-mesh/atoll/node/gateway/sip"
)

// CheckPrompts returns why a node would refuse to start with its folder of prompts, or nil.
func CheckPrompts(cfg config.Config) error {
	_, err := prompt.Load(cfg.SIP.Prompts)
	return flagError("--sip-prompts", err)
}

// wireTelephone creates the SIP server and what its calls lead to. A node without a trunk still tells its peers which of its rooms has a PIN.
func (n *Node) wireTelephone() {
	rooms, route := conference.Switchboard{Rooms: n.rooms}, n.cluster.Route(phone.FinderPath)
	finder := phone.Finder{Self: n.name, Cluster: route, Book: n.pins(), Names: rooms.Names}
	route.Serve(immediate(finder.Handle))
	n.phone = phone.New(phone.Config{
		Domain: n.cfg.Domain, Rooms: rooms, Finder: finder, NumberKeys: n.keyring.Keys(phone.KeyPurpose), Prompts: n.prompts,
		Draining: n.drainer.Begun(), Log: n.log,
	})
	accounts := n.cluster.Route(sip.ElectionPath)
	n.sip = sip.NewServer(sip.Options{
		Ports: n.cfg.SIP, Handle: n.phone.Answer, Network: n.network, Cluster: accounts, Log: n.log,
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
	accounts.Serve(immediate(n.sip.HandleElection))
	_ = n.applyTelephone(&n.cfg) // it never fails
}

// applyTelephone leaves it to the doctor to keep reporting a trunk that cannot work.
func (n *Node) applyTelephone(next *config.Config) error {
	for _, trunk := range next.Telephone.Trunks {
		if !n.prompts.Speaks(trunk.Language) {
			n.log.Warn("there are no prompts in a trunk's language, so callers hear English; see --sip-prompts", "trunk", trunk.Name, "language", trunk.Language)
		}
	}
	if err := n.sip.Configure(next.Telephone.Trunks); err != nil {
		n.log.Error("cannot take telephone calls", "error", err)
	}
	return nil
}
