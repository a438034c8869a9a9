package sfu

import (
	"reflect"
	"testing"
	"time"

	"github.com/pion/rtcp"
)

// Audio is retransmitted unchanged, once per round trip and only while it can still be played. Only receivers that send
// NACKs have a cache.
func TestAudioRetransmission(t *testing.T) {
	r := newRig(t)
	a, b, c := r.join(1, 1), r.join(2, 1), r.join(3, 1)
	speak := func() receivedPacket {
		a.sendAudio(100)
		return b.egress.takeRTP(t)[0]
	}
	ask := func(when string, m receivedPacket, want ...receivedPacket) {
		t.Helper()
		b.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: m.SSRC, Nacks: []rtcp.NackPair{{PacketID: m.SequenceNumber}}})
		if got := b.egress.takeRTP(t); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v, want %v", when, got, want)
		}
	}
	ask("before there is a cache", speak())
	for range 2 * audioCacheSize {
		speak()
	}
	first, second := speak(), speak()
	for range maxAudioRetransmits {
		ask("lost", first, first)
		ask("within a round trip", first)
		r.wait(defaultRTT)
	}
	ask("too often", first)
	for range audioCacheSize {
		ask("repeated NACK", first)
	}
	ask("after more requests than there are packets", second)
	speak()
	ask("after the next packet", second, second)
	r.wait(maxAudioAge)
	ask("too late", second)
	r.wait(audioCacheTimeout + time.Second)
	speak()
	if b.down.audioCache != nil || c.down.audioCache != nil {
		t.Error("audio is cached for a receiver that sends no NACKs")
	}
}
