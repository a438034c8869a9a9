package wire

import "github.com/atoll-mesh/atoll/cascade/identity"

// Offsite carries a frame about a session's off-site copy (cascade/standby). It exists since version 19.
type Offsite struct {
	Standby identity.Name // that has the session's record with its keys; empty in a reply
	Frame   []byte        // a StandbyRecord, StandbyDelta, StandbyDelete or StandbyAck in [OffsiteVersion]
}

// OffsiteVersion is the first version with [Offsite].
const OffsiteVersion = 19

func (Offsite) room() string { return "" }

func (f *Offsite) fields(c *coder) {
	optional(c, &f.Standby, name)
	c.bytes(&f.Frame, MaxInner)
}
