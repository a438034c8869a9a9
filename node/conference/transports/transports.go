// Package transports connects conferences to the edge. It opens a transport with its ICE candidates for each participant, and restarts the media
// sessions that an address change of the node has cut off.
package transports

import (
	"net/netip"
	"strconv"

	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

// Addresses decides whether a client is given the address that it dialed.
type Addresses interface {
	Config() address.Config
	Dialed(socketURL string, known []netip.Addr, bound netip.Addr) (netip.Addr, bool)
}

// Transports implements [conference.Media].
type Transports struct {
	Edge      *edge.Edge
	Addresses Addresses
}

// Open creates a transport and returns it with its Jingle description.
func (t Transports) Open(r conference.TransportReceiver) (conference.Transport, focus.Transport, error) {
	transport, err := t.Edge.NewTransport(r)
	if err != nil {
		return nil, focus.Transport{}, err
	}
	local := transport.LocalCredentials()
	offer := focus.Transport{Ufrag: local.Ufrag, Pwd: local.Pwd, Fingerprint: t.Edge.Fingerprint()}
	for i, c := range t.Candidates(r.SocketURL()) {
		foundation := c.Foundation
		if foundation == "" {
			foundation = strconv.Itoa(i + 1)
		}
		offer.Candidates = append(offer.Candidates, focus.Candidate{Foundation: foundation, Protocol: "udp", Priority: c.Priority, Addr: c.Addr, Type: "host"})
	}
	return transport, offer, nil
}

// Candidates returns the candidates for a client that has connected to a URL.
func (t Transports) Candidates(url string) []edge.Candidate {
	return t.withDialed(t.Edge.Candidates(), url, t.Edge.Addr().Port())
}

// withDialed appends a candidate at the address of the client's WebSocket, because its media may have to take the same route.
func (t Transports) withDialed(candidates []edge.Candidate, socketURL string, port uint16) []edge.Candidate {
	if len(candidates) == 0 {
		return candidates
	}
	known := make([]netip.Addr, len(candidates))
	for i, c := range candidates {
		known[i] = c.Addr.Addr()
	}
	ip, ok := t.Addresses.Dialed(socketURL, known, t.Addresses.Config().Media)
	if !ok {
		return candidates
	}
	const localPreferenceStep = 1 << 8 // RFC 8445 5.1.2.1
	lowest := candidates[len(candidates)-1].Priority
	return append(candidates, edge.Candidate{Addr: netip.AddrPortFrom(ip, port), Priority: lowest - localPreferenceStep, Foundation: strconv.Itoa(len(candidates) + 1)})
}

// CandidateAddresses returns the addresses to which clients send media.
func (t Transports) CandidateAddresses() (all []netip.AddrPort) {
	for _, c := range t.Edge.Candidates() {
		all = append(all, c.Addr)
	}
	return all
}
