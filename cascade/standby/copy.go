package standby

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

// RefreshInterval is how often a standby is told of a record that has not changed.
const RefreshInterval = 10 * time.Second

// ackTimeout is how long an answer is awaited until the value is sent again, whole.
const ackTimeout = 3 * time.Second

// refusalBackoff is how long a standby that has no room for a record is left in peace.
const refusalBackoff = time.Minute

// Replicator is what a holder knows of its standby's record of one session: what it sent last, and whether that is there.
type Replicator struct {
	token        string
	prefix       *Prefix
	value        []byte // what follows the prefix
	sum          uint64
	sentAt       time.Time
	unackedSince time.Time // when the first was sent that is not answered
	sentDelta    bool      // it was sent as a change
	acked        bool      // the standby has it
	refused      bool      // the standby has no room for it
}

// NewReplicator returns the copy of a session at a standby that was sent nothing yet.
func NewReplicator(token string) *Replicator { return &Replicator{token: token} }

// Push returns the frames that bring the standby to prefix followed by value: a change of what it surely has, or else all
// of it. There are none if nothing is to be sent now, or if the value is too long. Push copies value. The caller owns
// what the frames hold, and overwrites it.
func (c *Replicator) Push(now time.Time, prefix *Prefix, value []byte) []wire.Frame {
	sum, size := prefix.state.add(value).sum(), len(prefix.bytes)+len(value)
	idle := c.value != nil && !c.Due(now)
	if size > wire.MaxPartSize*wire.MaxValueParts || idle && sum == c.sum {
		return nil
	}
	defer c.remember(prefix, value, sum)
	if idle && c.refused {
		return nil // it is remembered for the next attempt
	}
	useDelta := c.acked
	if useDelta || c.value == nil {
		c.unackedSince = now
	}
	c.sentAt, c.sentDelta, c.acked, c.refused = now, useDelta, false, false
	if useDelta {
		delta := appendDelta(append(make([]byte, 0, 512), prefix.deltaFrom(c.prefix)...), c.value, value)
		if len(delta) < size/2 && len(delta) <= wire.MaxPartSize {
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
	c.prefix, c.value, c.sum = prefix, splice(c.value, 0, value), sum
}

// Due reports whether the standby is to be told of the value once more, although it has not changed.
func (c *Replicator) Due(now time.Time) bool {
	wait := RefreshInterval
	if c.refused {
		wait = refusalBackoff
	} else if !c.acked {
		wait = ackTimeout
	}
	return c.value != nil && now.Sub(c.sentAt) >= wait
}

// Refresh is Push of the value that was pushed last.
func (c *Replicator) Refresh(now time.Time) []wire.Frame {
	switch {
	case c.value == nil:
		return nil
	case !c.acked:
		value := slices.Clone(c.value)
		defer clear(value)
		return c.Push(now, c.prefix, value)
	}
	c.sentAt, c.unackedSince, c.sentDelta, c.acked = now, now, true, false
	return []wire.Frame{wire.StandbyDelta{Token: c.token, Base: c.sum, Delta: appendStep(nil, len(c.prefix.bytes)+len(c.value), 0, nil)}}
}

// HandleAck takes the standby's answer, and reports whether it has what was sent last.
func (c *Replicator) HandleAck(sum uint64) bool {
	c.acked = sum == c.sum
	switch {
	case c.acked:
		c.refused = false // what was refused was a change that came before
	case sum == 0 && c.sentDelta:
		c.sentAt = time.Time{} // all of it, at the next push
	case sum == 0:
		c.refused = true
	}
	return c.acked
}

// Overdue reports whether the standby should have answered.
func (c *Replicator) Overdue(now time.Time) bool {
	return c.value != nil && !c.acked && now.Sub(c.unackedSince) >= ackTimeout
}

// Wipe overwrites the value. The Copy is then as new.
func (c *Replicator) Wipe() {
	clear(c.value)
	*c = Replicator{token: c.token}
}
