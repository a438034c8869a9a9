package standby

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

// RefreshInterval is how often a holder refreshes an unchanged record.
const RefreshInterval = 10 * time.Second

// ackTimeout is how long a holder waits for an acknowledgement before it resends the full value.
const ackTimeout = 3 * time.Second

// refusalBackoff is how long a holder waits after a standby has refused a record for lack of space.
const refusalBackoff = time.Minute

// Replicator is the holder's side of one session's standby record: the last value sent, and whether it was acknowledged.
type Replicator struct {
	token        string
	prefix       *Prefix
	value        []byte // the part after the prefix
	sum          uint64
	sentAt       time.Time
	unackedSince time.Time // send time of the oldest unacknowledged value
	sentDelta    bool
	acked        bool
	lost         bool // the standby has refused a delta
	refused      bool // the standby is full
}

// NewReplicator returns a replicator for a standby that has no record of the session yet.
func NewReplicator(token string) *Replicator { return &Replicator{token: token} }

// Push returns the frames that update the standby to prefix followed by value: a delta against the last value, or the full value if
// the standby lacks that or is overdue. It returns none if nothing is due or the value is too large. Push copies value. The caller owns the
// frames' bytes and must wipe them.
func (c *Replicator) Push(now time.Time, prefix *Prefix, value []byte) []wire.Frame {
	sum, size := prefix.state.add(value).sum(), len(prefix.bytes)+len(value)
	idle := c.value != nil && !c.Due(now)
	if size > wire.MaxPartSize*wire.MaxValueParts || idle && sum == c.sum {
		return nil
	}
	defer c.remember(prefix, value, sum)
	if idle && c.refused {
		return nil // the value is kept for the next attempt
	}
	useDelta := c.value != nil && !c.lost && !c.Overdue(now)
	c.lost = false
	if c.acked || c.value == nil {
		c.unackedSince = now
	}
	c.sentAt = now
	c.sentDelta = useDelta
	c.acked = false
	c.refused = false
	if useDelta {
		delta := appendDelta(append(make([]byte, 0, 512), prefix.deltaFrom(c.prefix)...), c.value, value)
		if len(delta) <= wire.MaxPartSize {
			return []wire.Frame{wire.StandbyDelta{Token: c.token, Base: c.sum, Delta: delta}}
		}
		clear(delta)
	}
	c.sentDelta = false
	parts := slices.Collect(slices.Chunk(slices.Concat(prefix.bytes, value), wire.MaxPartSize))
	frames := make([]wire.Frame, len(parts))
	for i, part := range parts {
		frames[i] = wire.StandbyRecord{Token: c.token, Part: uint16(i), Parts: uint16(len(parts)), Value: part}
	}
	return frames
}

func (c *Replicator) remember(prefix *Prefix, value []byte, sum uint64) {
	c.prefix = prefix
	c.value = splice(c.value, 0, value)
	c.sum = sum
}

// Due reports whether an unchanged value is due for a refresh or a retransmission.
func (c *Replicator) Due(now time.Time) bool {
	wait := RefreshInterval
	if c.refused {
		wait = refusalBackoff
	} else if !c.acked {
		wait = ackTimeout
	}
	return c.value != nil && now.Sub(c.sentAt) >= wait
}

// Refresh pushes the last value again.
func (c *Replicator) Refresh(now time.Time) []wire.Frame {
	switch {
	case c.value == nil:
		return nil
	case !c.acked:
		value := slices.Clone(c.value)
		defer clear(value)
		return c.Push(now, c.prefix, value)
	}
	c.sentAt = now
	c.unackedSince = now
	c.sentDelta = true
	c.acked = false
	return []wire.Frame{wire.StandbyDelta{Token: c.token, Base: c.sum, Delta: appendStep(nil, len(c.prefix.bytes)+len(c.value), 0, nil)}}
}

// Erase returns a delta that empties the record, or nothing if no value was sent. Unlike a deletion, it is acknowledged. Only
// [Replicator.LastUpdate] and [Replicator.Wipe] may follow.
func (c *Replicator) Erase() []wire.Frame {
	if c.value == nil {
		return nil
	}
	delta := wire.StandbyDelta{Token: c.token, Base: c.sum, Delta: appendStep(nil, 0, len(c.prefix.bytes)+len(c.value), nil)}
	c.sum = emptyChecksum.sum()
	c.sentDelta = true
	return []wire.Frame{delta}
}

// LastUpdate describes the last value taken, and how the last frames carried it.
func (c *Replicator) LastUpdate() Update { return Update{Sum: c.sum, IsDelta: c.sentDelta} }

// HandleAck handles the standby's acknowledgement, and reports whether it matches the last value sent.
func (c *Replicator) HandleAck(sum uint64) bool {
	c.acked = sum == c.sum
	switch {
	case c.acked:
		c.refused = false // the refusal was for an earlier delta
		c.lost = false
	case sum == 0 && c.sentDelta:
		c.lost = true
		c.sentAt = time.Time{} // the next push sends the full value
	case sum == 0:
		c.refused = true
	}
	return c.acked
}

// Overdue reports whether an acknowledgement has timed out.
func (c *Replicator) Overdue(now time.Time) bool {
	return c.value != nil && !c.acked && now.Sub(c.unackedSince) >= ackTimeout
}

// Wipe overwrites the value and resets the replicator.
func (c *Replicator) Wipe() {
	clear(c.value)
	*c = Replicator{token: c.token}
}
