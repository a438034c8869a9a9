package broadcast

import (
	"time"

	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// overflowHold outlasts the 5 s after which a client that has found no place asks again.
const overflowHold = 15 * time.Second

// overflow keeps a full room open at this node while people arrive who find no place. Without a participant or a viewer
// here, each of them would fetch all occupants from the other nodes.
type overflow struct {
	part.Base
	register func()

	until    time.Time
	stopping bool
}

var _ part.MUCExtension = (*overflow)(nil)

func (*overflow) ConfigureMUC(*muc.Config) {}

func (o *overflow) HandleEffect(e muc.Effect) {
	arrival, ok := e.(muc.Overflowed)
	if !ok || o.stopping {
		return
	}
	if !o.IsHolding() {
		o.register()
	}
	o.until = arrival.At.Add(overflowHold)
}

func (o *overflow) IsHolding() bool          { return !o.until.IsZero() }
func (o *overflow) Next(time.Time) time.Time { return o.until }

func (o *overflow) Tick(now time.Time) {
	if part.IsDue(o.until, now) {
		o.until = time.Time{}
	}
}

func (o *overflow) Stop(time.Time) {
	o.stopping = true
	o.until = time.Time{}
}
