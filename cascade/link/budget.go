package link

import "github.com/atoll-mesh/atoll/cascade/identity"

// Budget returns the media bitrate that the link to a peer can currently carry. Limited is false while the link has shown no limit, and for
// a link without loss repair.
func (e *Endpoint) Budget(peer identity.Name) (bitrate int, limited bool) {
	if p := e.peer(peer); p != nil {
		if l := p.up.Load(); l != nil {
			bitrate = l.media.budget()
		}
	}
	return bitrate, bitrate > 0
}

// SetDemand sets the bitrate that the caller would send to a peer without shedding. While the demand exceeds the budget, the link probes
// with padding.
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
