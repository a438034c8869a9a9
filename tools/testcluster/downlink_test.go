package testcluster

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

func TestDownlink(t *testing.T) {
	// Every 100 ms, node a or b sends a packet, or both send: the same (=), each its own (2), or different ones with one index (!).
	for script, want := range map[string]struct {
		overlap time.Duration
		reused  bool
	}{
		"aaabbb":        {},
		"aa====bb":      {},
		"aabbbbaa":      {},
		"aa2bb":         {},
		"a2aaaaaaaaa2a": {overlap: time.Second},
		"aa222bb":       {overlap: 100 * time.Millisecond},
		"aabababbb":     {overlap: 200 * time.Millisecond},
		"aa!bb":         {reused: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			var d Downlink
			a, b := netip.MustParseAddrPort("127.0.1.1:1"), netip.MustParseAddrPort("127.0.1.2:1")
			for i, step := range script {
				packet := func(skip, payload byte) []byte { return []byte{0x80, 111, skip, byte(i), 12: payload} }
				if step != 'b' {
					d.Observe(a, packet(0, 0))
				}
				switch step {
				case 'b', '2':
					d.Observe(b, packet(1, 0))
				case '=':
					d.Observe(b, packet(0, 0))
				case '!':
					d.Observe(b, packet(0, 1))
				}
				time.Sleep(100 * time.Millisecond)
			}
			if got := d.LongestOverlap().Length; got != want.overlap || (d.Reused() != nil) != want.reused {
				t.Errorf("%s: an overlap of %v, %v; want %+v", script, got, d.Reused(), want)
			}
		})
	}
}
