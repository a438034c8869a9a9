package wire

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// LinkState carries the sender's measurements of its links to all other members. A frame with a lower Seq than an earlier one is stale.
type LinkState struct {
	Seq  uint64
	Rows []LinkRow
}

// LinkChanges updates the LinkState that was sent earlier on the same link. It exists from version 19.
type LinkChanges struct {
	Rows    []LinkRow
	Removed []identity.Name
}

// LinkRow is one link of the sender.
type LinkRow struct {
	Node   identity.Name
	RTT    time.Duration // whole microseconds, at most a minute
	Loss   uint16        // permille
	Up     bool
	MinRTT time.Duration // of the last 10 s
	Media  bool          // the sender has a media connection to the node
}

func (LinkState) room() string { return "" }

func (f *LinkState) fields(c *coder) {
	number(c, &f.Seq, 0, maxUint64)
	list(c, &f.Rows, maxNodes, linkRow)
}

func (LinkChanges) room() string { return "" }

func (f *LinkChanges) fields(c *coder) {
	list(c, &f.Rows, maxNodes, linkRow)
	array(c, &f.Removed, maxNodes, name)
}

func linkRow(c *coder, r *LinkRow) {
	name(c, &r.Node)
	duration(c, &r.RTT, time.Microsecond, 0, time.Minute)
	c.flag(&r.Up)
	number(c, &r.Loss, 0, 1000)
	duration(c, &r.MinRTT, time.Microsecond, 0, time.Minute)
	c.flag(&r.Media)
}
