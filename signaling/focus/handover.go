package focus

import (
	"slices"

	"github.com/atoll-mesh/atoll/cascade/session"
)

// Export returns the signalled state of the session. It omits pending requests and the sources that Signal has sent.
func (p *Participant) Export() session.Jingle {
	return session.Jingle{
		SID:           p.sid,
		Active:        p.phase == active,
		ICEGeneration: p.generation,
		Features:      slices.Clone(p.features),
		Sources:       slices.Clone(p.sources),
		BridgePwd:     p.bridgePwd,
		SCTP:          p.sctp,
	}
}

// Import restores an exported session in a new Participant. It sends nothing.
func (p *Participant) Import(j session.Jingle) {
	p.featuresKnown = len(j.Features) > 0
	p.features = slices.Sorted(slices.Values(j.Features))
	p.phase = idle
	p.sctp = j.SCTP
	switch {
	case j.SID == "":
		return
	case j.Active:
		p.phase = active
	default:
		p.phase = offered
	}
	p.sid = j.SID
	p.generation = j.ICEGeneration
	p.bridgePwd = j.BridgePwd
	p.sources = slices.Clone(j.Sources)
}

// ImportSignalled restores, after Import, the sources that Signal has sent, so that they can be removed later.
func (p *Participant) ImportSignalled(sources []SignalledSource) {
	p.signalled = slices.Clone(sources[:min(len(sources), maxSignalled)])
}
