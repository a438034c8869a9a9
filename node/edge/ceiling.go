package edge

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/edge/counter"
)

var _ session.Protector = (*Transport)(nil)

// AddCeilings implements [session.Protector].
func (t *Transport) AddCeilings(c session.Ceilings) bool {
	t.out.Lock()
	defer t.out.Unlock()
	p := t.out.protector
	if p == nil || !p.rtp.IsBelow(c.RTP) || !p.rtcp.IsBelow(c.RTCP) {
		return false
	}
	p.setCeilings(append(p.ceilings, c))
	return true
}

// SetCeilings implements [session.Protector].
func (t *Transport) SetCeilings(all []session.Ceilings) {
	t.out.Lock()
	defer t.out.Unlock()
	if p := t.out.protector; p != nil {
		p.setCeilings(all)
	}
}

// IsBlocked reports whether an SSRC has reached its ceiling, so that its RTP packets are refused with [session.ErrCeiling].
func (t *Transport) IsBlocked(ssrc uint32) bool {
	t.out.Lock()
	defer t.out.Unlock()
	p := t.out.protector
	return p != nil && p.rtp.IsBlocked(ssrc)
}

// LastUplink implements [session.Protector].
func (t *Transport) LastUplink() time.Time {
	t.in.Lock()
	defer t.in.Unlock()
	return t.in.lastUplink
}

func (p *protector) setCeilings(all []session.Ceilings) {
	p.ceilings = all
	p.rtp.SetCeiling(lowestCeiling(all, session.Ceilings.RTP))
	p.rtcp.SetCeiling(lowestCeiling(all, session.Ceilings.RTCP))
}

func lowestCeiling(all []session.Ceilings, of func(session.Ceilings, uint32) uint64) counter.Ceiling {
	return func(ssrc uint32) uint64 {
		lowest := session.NoCeiling
		for _, c := range all {
			lowest = min(lowest, of(c, ssrc))
		}
		return lowest
	}
}
