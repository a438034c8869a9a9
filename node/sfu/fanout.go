package sfu

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// minPostedTargets is the size from which a client's packets are fanned out by the receivers' shards. For fewer receivers, waking the
// shards would cost more than it saves.
const minPostedTargets = 64

// Shard is the share of the node's processors that sends to some of its participants.
type Shard = interface {
	// Hold collects the packets for the shard's participants until Release, so that they leave together.
	Hold()
	Release()
	// Post has the shard's goroutine call task, in the order of posting, and does not block. An overloaded shard drops video. The task is
	// then called with true, perhaps within Post.
	Post(task func(dropped bool), video bool)
}

// shardOf returns the shard of an Egress, or nil if it has none.
func shardOf(out Egress) Shard {
	if sharded, ok := out.(interface{ Shard() Shard }); ok {
		return sharded.Shard()
	}
	return nil
}

// shardIndex returns the index of a shard in shards, which it extends if necessary.
func shardIndex(shards []Shard, s Shard) ([]Shard, uint16) {
	i := slices.Index(shards, s)
	if i < 0 {
		return append(shards, s), uint16(len(shards))
	}
	return shards, uint16(i)
}

// deliver fans out packets that share a forwarding table.
func (batch *frameBatch) deliver(packets []inbound) {
	if len(packets) == 0 {
		return
	}
	t := packets[0].table
	for _, sub := range t.subscriptions {
		for i := range packets {
			sub.forward(&packets[i])
		}
	}
	// A link's goroutine serves many rooms, so it leaves all fan-out to the shards. No packet may overtake those that were posted.
	large := len(t.targets) >= minPostedTargets && len(t.shards) > 1
	var frame *postedFrame
	if len(t.shards) > 0 && (large || packets[0].from != "" || batch.posted.Load() > 0) {
		frame = newPostedFrame(batch, packets)
		defer frame.release()
	}
	for i, s := range t.shards {
		switch {
		case s == nil:
			batch.out = t.forward(i, packets, batch.out)
		case frame != nil:
			frame.post(s, i)
		default:
			batch.forwardHeld(i, packets)
		}
	}
}

func (batch *frameBatch) forwardHeld(shard int, packets []inbound) {
	t := packets[0].table
	t.shards[shard].Hold()
	defer t.shards[shard].Release()
	batch.out = t.forward(shard, packets, batch.out)
}

// forward sends packets to the targets of one shard. out is scratch space, which is returned for reuse.
func (t *forwardingTable) forward(shard int, packets []inbound, out [][]byte) [][]byte {
	var layers layerMask
	for i := range packets {
		layers |= packets[i].layers
	}
	var ahead lookahead
	for i := range t.targets {
		if to := &t.targets[i]; int(to.shard) == shard && to.layerMask()&layers != 0 {
			out = ahead.push(to).forward(packets, out)
		}
	}
	for range ahead {
		out = ahead.push(nil).forward(packets, out)
	}
	return out
}

// forward does nothing if t is nil.
func (t *target) forward(packets []inbound, out [][]byte) [][]byte {
	if t == nil {
		return out
	}
	t.down.mu.Lock()
	defer t.down.mu.Unlock()
	out = t.down.forward(t.slot, t.layerMask(), packets, out[:0])
	t.updateHints()
	return out
}

// postedFrame is a copy of a batch's packets that several shards read.
type postedFrame struct {
	batch   *frameBatch
	packets []inbound
	bytes   []byte
	refs    atomic.Int32
}

// fanoutTask is one shard's part of a posted frame.
type fanoutTask struct {
	frame   *postedFrame
	shard   int
	packets []inbound // forwarding writes to them
	out     [][]byte
	run     func(dropped bool) // a method value, which would allocate each time
}

var postedFrames, fanoutTasks sync.Pool

func newPostedFrame(batch *frameBatch, packets []inbound) *postedFrame {
	f, ok := postedFrames.Get().(*postedFrame)
	if !ok {
		f = new(postedFrame)
	}
	f.batch, f.packets, f.bytes = batch, append(f.packets[:0], packets...), f.bytes[:0]
	for i := range packets {
		f.bytes = append(f.bytes, packets[i].bytes...)
	}
	rest := f.bytes
	for i := range f.packets {
		in := &f.packets[i]
		in.bytes, in.copy, rest = rest[:len(in.bytes):len(in.bytes)], nil, rest[len(in.bytes):]
	}
	f.refs.Store(1)
	batch.posted.Add(1)
	return f
}

func (f *postedFrame) post(s Shard, index int) {
	task, ok := fanoutTasks.Get().(*fanoutTask)
	if !ok {
		task = new(fanoutTask)
		task.run = task.forward
	}
	task.frame, task.shard = f, index
	f.refs.Add(1)
	s.Post(task.run, f.packets[0].origin.encoding.source.kind == room.Video)
}

func (f *postedFrame) release() {
	if f.refs.Add(-1) > 0 {
		return
	}
	f.batch.posted.Add(-1)
	f.batch = nil
	clear(f.packets)
	postedFrames.Put(f)
}

func (task *fanoutTask) forward(dropped bool) {
	f := task.frame
	if !dropped {
		if contain := f.packets[0].origin.encoding.source.owner.settings.contain; contain != nil {
			defer contain()
		}
		task.packets = append(task.packets[:0], f.packets...)
		task.out = f.packets[0].table.forward(task.shard, task.packets, task.out)
		clear(task.packets)
	}
	task.frame = nil
	fanoutTasks.Put(task)
	f.release()
}
