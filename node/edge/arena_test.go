package edge

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

// Packets grow in place by their padding and tag, and must not reach into each other.
func TestArenaLeavesRoomToProtect(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var a arena
	for range 3 {
		var copies [][]byte
		for i := range maxQueuedPackets {
			size := random.IntN(bufferSize)
			if i == 100 {
				size = blockSize
			}
			b := a.copy(bytes.Repeat([]byte{byte(i)}, size))
			if len(b) != size || cap(b) < size+maxPadding(size)+tagSize {
				t.Fatalf("the copy of %d bytes has %d, and room for %d", size, len(b), cap(b))
			}
			copies = append(copies, append(b, bytes.Repeat([]byte{byte(i)}, cap(b)-size)...))
		}
		for i, b := range copies {
			if bytes.Count(b, []byte{byte(i)}) != len(b) {
				t.Fatalf("packet %d was overwritten", i)
			}
		}
		a.reset()
	}
}
