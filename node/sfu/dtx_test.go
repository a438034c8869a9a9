package sfu

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/trace"
)

// withDTX returns a function that sends Chromium's packets up to a time of their trace.
func (p *client) withDTX() func(until time.Duration) {
	packets := trace.Microphone(0)
	return func(until time.Duration) {
		for ; len(packets) > 0 && packets[0].At <= until; packets = packets[1:] {
			p.send(packets[0].Bytes(micSSRC))
		}
	}
}

func TestDTXIsForwardedWholeAndKeepsItsBandwidth(t *testing.T) {
	atEachPlacement(t, func(t *testing.T, r *rig) {
		listener, send := r.join(1, 1), r.joinSenders(1)[0].withDTX()
		for now := time.Duration(0); now < 13*time.Second; now += audioPacketInterval {
			send(now)
			r.wait(audioPacketInterval)
			reserved := listener.down.audioBitrate()
			if now > 6500*time.Millisecond && now < 8*time.Second && reserved < 40_000 {
				t.Fatalf("%v are reserved for the speech at %v", reserved, now)
			}
		}
		got := listener.heard()
		length := time.Duration(got[len(got)-1].Timestamp-got[0].Timestamp) * time.Second / 48000
		if missing(t, got) > 0 || length != 11600*time.Millisecond { // the hangover ends after that packet
			t.Errorf("%v are forwarded, less %d packets", length, missing(t, got))
		}
	})
}

func TestSpeakersWithDTXTakeTurns(t *testing.T) {
	const lag = 2 * time.Second // so that b answers at once
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	sendA, sendB := a.withDTX(), b.withDTX()
	turns := map[time.Duration]*client{3400: b, 6300: b, 7000: a, 9400: b} // by milliseconds
	for now := time.Duration(0); now < 11*time.Second; now += audioPacketInterval {
		sendA(now)
		sendB(now - lag)
		r.wait(audioPacketInterval)
		want := turns[now/time.Millisecond]
		if want != nil && r.room.dominant != want.id {
			t.Errorf("at %v the speaker is %s, want %s", now, r.room.dominant, want.id)
		}
	}
	// The noise touches the level of speech.
	spoken := r.room.CollectSpeech()[a.id]
	if spoken < 3800*time.Millisecond || spoken > 5200*time.Millisecond {
		t.Errorf("two sentences of 1.9 s count as %v", spoken)
	}
}
