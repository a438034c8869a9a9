package sfu

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// interleavingEgress runs a function concurrently while it sends the first packet of an SSRC.
type interleavingEgress struct {
	recordingEgress
	ssrc         uint32
	concurrently func()
	done         chan struct{}
}

func (w *interleavingEgress) SendRTP(run ...[]byte) error {
	if f := w.concurrently; f != nil && binary.BigEndian.Uint32(run[0][8:]) == w.ssrc {
		w.concurrently = nil
		go func() {
			f()
			close(w.done)
		}()
		select { // the function may block until this call returns
		case <-w.done:
		case <-time.After(50 * time.Millisecond):
		}
	}
	return w.recordingEgress.SendRTP(run...)
}

// An audio packet that arrives while another source's cache is replayed to an imported participant is not lost, and no
// keyframe is requested.
func TestPacketDuringCacheReplayIsNotLost(t *testing.T) {
	r := newRig(t)
	a, c, b := r.join(1, 1), r.join(3, 1), r.join(2, 1)
	to := newRig(t)
	to.now = r.now
	n := uint32(5_000_000)
	to.room = NewRoom(Config{Rand: func() uint32 { n += 7919; return n }})
	a2, c2 := to.join(1, 1), to.join(3, 1)
	to.apply(to.room.Prefetch(to.now, b.id, r.room.Subscriptions(b.id)))
	send := func(key bool, clients ...*client) {
		for _, p := range clients {
			p.sendFrames(key, 0)
			p.sendAudio(100)
		}
	}
	send(true, a, c, a2, c2)
	before := b.egress.takeRTP(t)
	f := b.Export()
	r.wait(300 * time.Millisecond)
	to.wait(300 * time.Millisecond)
	for _, p := range []*client{a2, c2} {
		p.egress.takePLIs(t)
	}

	send(false, a2, c2) // during the hand-over
	last, _ := b.ssrc(c.mic())
	w := &interleavingEgress{ssrc: last, concurrently: func() { a2.sendAudio(100) }, done: make(chan struct{})}
	b2 := to.newClient(2)
	b2.Participant = to.room.Import(to.now, b.id, w, false, &f)
	b2.Connected(to.now)
	to.apply(to.room.SetSources(to.now, b2.id, b2.sources(1)))
	b2.setConstraints(-1, 720)
	<-w.done
	send(false, a2, c2)

	after := w.takeRTP(t)
	for name, want := range map[room.SourceName]int{a.camera(): 6, a.mic(): 3, c.camera(): 6, c.mic(): 2} {
		ssrc, _ := b.ssrc(name)
		got, was := withSSRC(after, ssrc), withSSRC(before, ssrc)
		if len(got) != want {
			t.Errorf("%s: %d packets, want %d", name, len(got), want)
		}
		for i, p := range got {
			if want := was[len(was)-1].SequenceNumber + uint16(i) + 1; p.SequenceNumber != want {
				t.Errorf("%s: packet %d has number %d, want %d", name, i, p.SequenceNumber, want)
			}
		}
	}
	to.wait(300 * time.Millisecond)
	for _, p := range []*client{a2, c2} {
		if asked := p.egress.takePLIs(t); len(asked) != 0 {
			t.Errorf("%d keyframe requests", len(asked))
		}
	}
}
