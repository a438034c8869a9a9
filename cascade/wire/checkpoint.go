package wire

import "github.com/atoll-mesh/atoll/cascade/room"

// MaxCheckpoints is the maximum number of checkpoints in one frame.
const MaxCheckpoints = 1024

// Phase is the lifecycle state of a meeting.
type Phase uint8

// The phases of a meeting.
const (
	Running Phase = iota
	Closed        // its last participant has left, perhaps only to reload the page
	Ended         // a moderator or the operator has ended it
)

// Checkpoint describes the state of a meeting without naming its room or its participants.
type Checkpoint struct {
	Meeting uint64 // hash of its id
	At      room.Time
	Phase   Phase
	Sum     uint64 // hash of its recordings, broadcast and keys; 0 if it has none
}

// Agrees reports whether two checkpoints differ at most in their time.
func (p Checkpoint) Agrees(other Checkpoint) bool {
	p.At = other.At
	return p == other
}

// Checkpoints goes to all peers when a checkpoint changes. The latest checkpoints are also sent over each new link.
type Checkpoints struct {
	List   []Checkpoint
	Repeat bool // the receiver should have them already, and the sender tells only a few peers
}

func (Checkpoints) room() string { return "" }

func (f *Checkpoints) fields(c *coder) {
	list(c, &f.List, MaxCheckpoints, func(c *coder, p *Checkpoint) {
		number(c, &p.Meeting, 0, maxUint64)
		number(c, &p.At, 0, maxUint64)
		number(c, &p.Phase, 0, uint64(Ended))
		number(c, &p.Sum, 0, maxUint64)
	})
	if c.hasTrailing(f.Repeat) {
		c.flag(&f.Repeat)
	}
}
