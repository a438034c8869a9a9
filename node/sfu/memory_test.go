package sfu

import (
	"runtime"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// Every participant of a large room has up to a hundred slots and as many receivers, which dominates a node's memory
// use.
func TestMemoryPerParticipantInLargeRoom(t *testing.T) {
	const clients, maxBytes = 50, 44 << 10
	r := newRig(t)
	before := liveHeapBytes()
	for n := range clients {
		id := endpoint(byte(n + 1))
		r.apply(r.room.SetSources(r.now, r.room.Join(r.now, id, &nullEgress{}).ID(), []room.Source{
			{Name: room.SourceName(id + "-a0"), Encodings: []room.Encoding{{SSRC: micSSRC}}},
			{Name: room.SourceName(id + "-v0"), VideoType: room.Camera, Encodings: []room.Encoding{{SSRC: cameraSSRC(0), RTX: cameraRTX(0)}}},
		}))
		r.room.participants[id].Connected(r.now)
		r.apply(r.room.SetConstraints(r.now, id, Constraints{LastN: -1, DefaultHeight: 720}))
		r.fx = nil
	}
	if slots := len(r.room.list[0].down.slots); slots != 2*(clients-1) {
		t.Fatalf("%d slots", slots)
	}
	each := (liveHeapBytes() - before) / clients
	runtime.KeepAlive(r)
	t.Logf("%d bytes", each)
	if each > maxBytes {
		t.Errorf("a participant takes %d bytes, at most %d", each, maxBytes)
	}
}

func liveHeapBytes() int {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}
