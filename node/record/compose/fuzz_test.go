package compose

import (
	"bytes"
	"encoding/binary"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/record/webm"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// FuzzRTP feeds a script to a Composer. A step is a byte for the time that passes and what happens, a length and a packet.
func FuzzRTP(f *testing.F) {
	step := func(what byte, b []byte) []byte { return slices.Concat([]byte{what, byte(len(b))}, b) }
	var script []byte
	for n := range uint16(6) {
		audio, _ := rtp.Packet{
			Header:  rtp.Header{Version: 2, PayloadType: 111, SequenceNumber: n + n/3, Timestamp: uint32(n+n/3) * 960, SSRC: 1},
			Payload: audio(f, 1)[20+n],
		}.Marshal()
		video, _ := rtp.Packet{
			Header:  rtp.Header{Version: 2, PayloadType: 100, SequenceNumber: n, Timestamp: uint32(n) * 1800, SSRC: 2, Marker: true},
			Payload: append([]byte{0x90, 0xe0, 0x80, byte(n), 0, 0}, plainFrame(n%3 == 0, 100)...),
		}.Marshal()
		script = slices.Concat(script, step(5<<2, audio), step(0, video))
	}
	f.Add(script)
	f.Add(slices.Concat(step(1, packet.AppendSR(nil, 1, packet.NTP(epoch), 0, 0, 0, "")), script, step(2, []byte{2}), step(3, nil), script))
	f.Fuzz(func(t *testing.T, script []byte) {
		c, _ := New(Config{Start: epoch})
		names := []room.SourceName{"", "00000001-a0", "00000001-v0", "00000002-a0", "00000002-v0", "x"}
		c.SetSource(epoch, 1, Source{Name: names[1]})
		c.SetSource(epoch, 2, Source{Name: names[2]})
		c.SetStage(epoch, names[2])
		var file []byte
		now := epoch
		for len(script) >= 2 && now.Sub(epoch) < 8*second {
			what, b := script[0], script[2:min(len(script), 2+int(script[1]))]
			script, now = script[2+len(b):], now.Add(time.Duration(what>>2)*4*milli)
			switch name := names[len(b)%len(names)]; what & 3 {
			case 0:
				c.RTP(now, b)
			case 1:
				c.RTCP(now, b)
			case 2:
				c.SetSource(now, uint32(1+what>>7), Source{Name: name})
			case 3:
				c.SetStage(now, name)
			}
			file = append(file, c.Tick(now).WebM...)
		}
		end := now.Sub(epoch).Truncate(second) + second
		file = append(file, c.Close(epoch.Add(end)).WebM...)
		got, err := webm.Coverage(io.NewSectionReader(bytes.NewReader(file), 0, int64(len(file))))
		if err != nil || len(got) != 1 || got[0].To.Sub(got[0].From) != end {
			t.Fatalf("the file covers %v, want %v: %v", got, end, err)
		}
	})
}

func TestSlotsAreBounded(t *testing.T) {
	c, _ := New(Config{Start: epoch})
	for ssrc := range uint32(2 * maxSlots) {
		c.SetSource(epoch, ssrc, Source{Name: "00000001-a0"})
	}
	c.SetSource(epoch, 0, Source{})
	c.SetSource(epoch, 9999, Source{Name: "00000001-a0"})
	if len(c.slots) != maxSlots || c.slots[9999] == nil {
		t.Errorf("%d slots, the newest is %v", len(c.slots), c.slots[9999])
	}
	b := append(binary.BigEndian.AppendUint32([]byte{0x80, 0x80 | 100, 0, 0, 0, 0, 0, 0}, 9999), 0x10)
	for n := range 100 {
		c.SetSource(epoch, 9999, Source{Name: []room.SourceName{"00000001-v0", "00000001-v1"}[n%2]})
		c.RTP(epoch, append(b, plainFrame(true, 100)...))
	}
	if c.Tick(epoch); len(c.videos) != maxFormerSources+1 {
		t.Errorf("one slot holds %d sources", len(c.videos))
	}
}
