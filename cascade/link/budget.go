package link

import "github.com/atoll-mesh/atoll/cascade/identity"

// Budget returns the bits per second of media datagrams that the link to a peer carries now. Limited is false while the link has shown no
// limit, and for a link without loss repair.
func (e *Endpoint) Budget(peer identity.Name) (bitrate int, limited bool) {
	if p := e.peer(peer); p != nil {
		if l := p.up.Load(); l != nil {
			bitrate = l.media.budget()
		}
	}
	return bitrate, bitrate > 0
}

// SetDemand takes the bits per second that the caller would send to a peer if it shed nothing. While the demand is above the budget, the link
// probes for more with padding.
func (e *Endpoint) SetDemand(peer identity.Name, bitrate int) {
	p := e.peer(peer)
	if p == nil {
		return
	}
	p.demand.Store(int64(bitrate))
	if budget, limited := e.Budget(peer); limited && bitrate > budget {
		signal(p.out.wake)
	}
}
