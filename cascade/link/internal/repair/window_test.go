package repair

import (
	"bytes"
	"testing"
	"time"
)

// TestWindowOutlastsRepair models slow start on a paced connection, whose acknowledgements arrive in a bundle every 25 ms.
func TestWindowOutlastsRepair(t *testing.T) {
	const step, bitrate, perStep = 25 * ms, 2_000_000, 6250
	var opener WindowOpener
	w := Window{Size: 38_000, InFlight: 4 * perStep, Bitrate: bitrate}
	var withheld time.Duration
	for i := range 3 * time.Second / step {
		w.InFlight += perStep
		if w.InFlight > w.Size {
			t.Fatalf("the window is full after %v: %+v", i*step, w)
		}
		bundle := []byte{0, 2, 0x40, byte(i)}
		switch delivered := opener.Push(start.Add(i*step), rtt, w, bundle); {
		case len(delivered) == 0:
			withheld = i * step
		case bytes.Equal(delivered, bundle):
			w.Size, w.InFlight = max(w.Size, 2*w.InFlight), 4*perStep
		default:
			t.Fatalf("delivered %x, the newest bundle is %x", delivered, bundle)
		}
	}
	if lasts := time.Duration(w.Size/perStep) * step; lasts < 2*repairTimeout(rtt) || withheld > 1500*ms {
		t.Errorf("the window lasts for %v, and acknowledgements were withheld until %v", lasts, withheld)
	}
}

func TestOpenerReleases(t *testing.T) {
	small := Window{Size: 40_000, Bitrate: 2e6}
	ack, handshake := []byte{0, 1, 0x40}, []byte{0, 1, 0xc0}
	for name, c := range map[string]struct {
		after  time.Duration
		window Window
	}{
		"the window fills":  {0, Window{Size: 40_000, InFlight: 30_000, Bitrate: 2e6}},
		"the sender idles":  {repairTimeout(rtt), small},
		"the limit is gone": {0, Window{Size: 40_000}},
		"largest window":    {0, Window{Size: maxWindow, Bitrate: 1e9}},
	} {
		var opener WindowOpener
		if len(opener.Push(start, rtt, small, ack)) > 0 || !bytes.Equal(opener.Push(start, rtt, small, handshake), handshake) {
			t.Fatal("the opener must withhold acknowledgements and pass handshake packets")
		}
		now := start.Add(c.after)
		if first := opener.Release(now, rtt, c.window); !bytes.Equal(first, ack) || len(opener.Release(now, rtt, c.window)) > 0 {
			t.Errorf("%s: the bundle is not released exactly once", name)
		}
	}
}
