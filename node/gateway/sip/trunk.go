package sip

import (
	"net/netip"
	"slices"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/gateway/sip/transport"
)

// maxServers is how many addresses of a server stay admitted. Those that DNS no longer lists may still have calls.
const maxServers = 64

// trunk is what a node knows of one. The server's lock guards it.
type trunk struct {
	settings     config.Trunk
	removed      bool
	registration *registration  // nil without an account
	servers      []netip.Addr   // the latest last
	seenAs       netip.AddrPort // by the registrar
	flow         transport.Flow // of the registration
	counts       TrunkStatus
	silence      uint16 // a bit for each of the latest calls: it had no audio
}

func (t *trunk) has(source netip.Addr) bool {
	source = source.WithZone("")
	return slices.Contains(t.servers, source) || slices.ContainsFunc(t.settings.Networks, func(network netip.Prefix) bool { return network.Contains(source) })
}

func (t *trunk) addServer(address netip.Addr) {
	t.servers = append(slices.DeleteFunc(t.servers, func(known netip.Addr) bool { return known == address }), address)
	t.servers = t.servers[max(0, len(t.servers)-maxServers):]
}

// trunkFor returns the trunk of a source: of several, the one whose account was dialled, or else the first.
func (s *Server) trunkFor(source netip.Addr, dialled string) (found *trunk) {
	for _, t := range s.trunks {
		if t.has(source) && (found == nil || dialled != "" && t.settings.Account.User == dialled) {
			found = t
		}
	}
	return found
}

// contactFor returns the address at which the peer of a flow reaches this node.
func (s *Server) contactFor(t *trunk, flow transport.Flow, dialled netip.AddrPort) netip.AddrPort {
	local, public := flow.Local(), s.opts.Public()
	s.mu.Lock()
	seenAs, account := t.seenAs, t.settings.Account
	s.mu.Unlock()
	peer := flow.Remote.Addr()
	switch {
	case seenAs.IsValid() && account.Transport == flow.Transport && seenAs.Addr().Is4() == peer.Is4() && isInternal(seenAs.Addr()) == isInternal(peer):
		return seenAs
	case dialled.Addr() == local.Addr(), slices.Contains(public, dialled.Addr()):
		if dialled.Port() != 0 { // a forwarded port may be another
			return dialled
		}
		return netip.AddrPortFrom(dialled.Addr(), local.Port())
	case peer.IsLoopback(), slices.Contains(public, local.Addr()):
		return local
	}
	for _, address := range public {
		if address.Is4() == peer.Is4() && isInternal(address) == isInternal(peer) && !address.IsLoopback() {
			return netip.AddrPortFrom(address, local.Port())
		}
	}
	return local
}

func isInternal(address netip.Addr) bool { return address.IsPrivate() || !address.IsGlobalUnicast() }
