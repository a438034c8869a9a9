package node

import (
	"net/netip"
	"net/url"
	"slices"
	"strconv"

	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

// media opens legs at the edge for the conferences.
type media struct{ n *Node }

// Open implements conference.Media.
func (m media) Open(r conference.TransportReceiver) (conference.Transport, focus.Transport, error) {
	leg, err := m.n.edge.NewTransport(r)
	if err != nil {
		return nil, focus.Transport{}, err
	}
	local := leg.LocalCredentials()
	t := focus.Transport{Ufrag: local.Ufrag, Pwd: local.Pwd, Fingerprint: m.n.edge.Fingerprint()}
	all := m.n.edge.Candidates()
	if len(m.n.cfg.Advertise) == 0 {
		all = withUsed(all, r.SocketURL(), m.n.edge.Addr().Port(), m.n.deafAt(m.n.addressing.config.Media))
	}
	for i, c := range all {
		foundation := c.Foundation
		if foundation == "" {
			foundation = strconv.Itoa(i + 1)
		}
		t.Candidates = append(t.Candidates, focus.Candidate{Foundation: foundation, Protocol: "udp", Priority: c.Priority, Addr: c.Addr, Type: "host"})
	}
	return leg, t, nil
}

// withUsed adds the address by which a client came here, for media that comes the same way.
func withUsed(all []edge.Candidate, socket string, port uint16, deaf func() []netip.Addr) []edge.Candidate {
	if len(all) == 0 {
		return all
	}
	known := make([]netip.Addr, len(all))
	for i, c := range all {
		known[i] = c.Addr.Addr()
	}
	ip, ok := usedAddress(socket, known, deaf)
	if !ok {
		return all
	}
	const step = 1 << 8 // of the local preference (RFC 8445 5.1.2.1)
	last := all[len(all)-1]
	return append(all, edge.Candidate{Addr: netip.AddrPortFrom(ip, port), Priority: last.Priority - step, Foundation: strconv.Itoa(len(all) + 1)})
}

// usedAddress returns the address by which a client came here, unless it is known already or one of those at which the listener is not: it
// was translated, by a cloud, a router or what runs the container, or is one that others are not told. It is for this client alone, since whoever asks can write any address into a request.
func usedAddress(socket string, known []netip.Addr, deaf func() []netip.Addr) (netip.Addr, bool) {
	u, err := url.Parse(socket)
	if err != nil {
		return netip.Addr{}, false
	}
	ip, err := netip.ParseAddr(u.Hostname())
	ip = ip.Unmap()
	if err != nil || ip.Zone() != "" || !ip.IsGlobalUnicast() || slices.Contains(known, ip) || slices.Contains(deaf(), ip) {
		return netip.Addr{}, false
	}
	return ip, true
}
