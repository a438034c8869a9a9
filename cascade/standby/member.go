package standby

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// maxPause is how long a member may count as dead and still be expected back. Fast heartbeats report a death after 80 ms.
const maxPause = 500 * time.Millisecond

// Member is a node of the cluster, as this node sees it.
type Member struct {
	Name     identity.Name
	Region   string
	Load     uint8 // 255 is full
	Draining bool
	RTT      time.Duration // the recent minimum; 0 if unknown
	Alive    bool
	Since    time.Duration // the time since Alive last changed
	Started  uint64        // identifies the process at the other end of the link; 0 without a link
	Version  uint16        // the newest wire version of that process
}

// Present reports whether the member is alive, or has been silent for no longer than a pause.
func (m Member) Present() bool { return m.Alive || m.Since < maxPause }

// MayHaveUnseenSuccessor reports whether a session may have continued, with its keys, at a node that its standby does not hear. A standby that
// is cut off cannot tell that from the death of both nodes.
func MayHaveUnseenSuccessor(holder identity.Name, members []Member) bool {
	// A holder keeps its standby for as long as a pause may last.
	if slices.ContainsFunc(members, func(m Member) bool { return m.Name == holder && m.Present() }) {
		return false
	}
	return slices.ContainsFunc(members, func(m Member) bool { return m.Name != holder && !m.Present() })
}
