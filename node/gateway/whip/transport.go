package whip

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/webrtc/v4"

	"github.com/atoll-mesh/atoll/node/gateway/rtc"
	"github.com/atoll-mesh/atoll/node/part"
)

const (
	tickInterval = 20 * time.Millisecond

	// An encoder has stopped when it is silent for twice its longest recent pause, within these limits.
	minSilence = 500 * time.Millisecond
	maxSilence = 2 * time.Second

	maxEarlyPackets = 1024
)

// transport is an encoder's [part.SenderTransport] and [rtc.Tap].
type transport struct {
	session    *rtc.Session
	translator *translator
	receiver   part.Input
	pc         atomic.Pointer[webrtc.PeerConnection]

	connected    atomic.Bool
	opened       time.Time
	lastReceived atomic.Int64 // a duration since opened
	longestPause atomic.Int64 // between two packets; it decays
	delivering   sync.Mutex   // the receiver takes RTP and RTCP one at a time

	// While isPublished is set, packets wait in early for it to be true. The first of them are a keyframe, which an
	// encoder does not repeat. delivering guards both.
	isPublished func() bool
	early       []earlyPacket
}

type earlyPacket struct {
	packet []byte
	at     time.Time
}

func newTransport(s *rtc.Session) *transport {
	t := &transport{session: s, translator: newTranslator(s.Offer.Audio, s.Offer.Video), opened: time.Now()}
	t.longestPause.Store(int64(maxSilence / 2))
	return t
}

// heard records the arrival of a packet. The caller holds t.delivering.
func (t *transport) heard(now time.Time) {
	at := int64(now.Sub(t.opened))
	pause := max(at-t.lastReceived.Swap(at), 0)
	t.longestPause.Store(min(max(pause, t.longestPause.Load()-pause/4), int64(maxSilence/2)))
}

func (t *transport) maxSilence() time.Duration {
	return max(2*time.Duration(t.longestPause.Load()), minSilence)
}

// run drives the receiver's timers until the session ends.
func (t *transport) run(draining <-chan struct{}) {
	defer t.Close()
	defer t.contain()
	select {
	case <-t.session.Connected():
	case <-draining:
		return
	case <-t.session.Done():
		return
	}
	t.lastReceived.Store(int64(time.Since(t.opened)))
	t.connected.Store(true)
	t.receiver.Connected()
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			t.receiver.Tick(time.Now())
		case <-draining:
			return
		case <-t.session.Done():
			return
		}
	}
}

// contain makes a panic end the room and not the process, as the edge does.
func (t *transport) contain() {
	if value := recover(); value != nil {
		t.receiver.Panicked(value)
	}
}

func (t *transport) RTP(packet []byte) {
	defer t.contain()
	now := time.Now()
	t.delivering.Lock()
	defer t.delivering.Unlock()
	t.heard(now)
	translated := t.translator.translateRTP(packet)
	if translated == nil {
		return
	}
	if t.isPublished != nil {
		if !t.isPublished() && len(t.early) < maxEarlyPackets {
			t.early = append(t.early, earlyPacket{slices.Clone(translated), now})
			return
		}
		for _, p := range t.early {
			t.receiver.RTP(p.packet, p.at)
		}
		t.isPublished = nil
		t.early = nil
		t.receiver.Flush()
	}
	// pion does not say whether the rest of a frame has arrived, so nothing waits for it.
	if t.receiver.RTP(translated, now) {
		t.receiver.Flush()
	}
}

func (t *transport) RTCP(compound []byte) {
	defer t.contain()
	now := time.Now()
	t.delivering.Lock()
	defer t.delivering.Unlock()
	t.heard(now)
	for report := range t.translator.senderReports(compound) {
		t.receiver.RTCP(report, now)
	}
}

// SendRTCP sends each packet alone (RFC 5506), because ffmpeg finds no NACK in a compound.
func (t *transport) SendRTCP(compound []byte) error {
	pc := t.pc.Load()
	if pc == nil {
		return nil
	}
	for feedback := range t.translator.feedback(compound) {
		raw := rtcp.RawPacket(feedback)
		if err := pc.WriteRTCP([]rtcp.Packet{&raw}); err != nil {
			return err
		}
	}
	return nil
}

func (t *transport) Connected() bool { return t.connected.Load() }
func (t *transport) LastReceived() time.Time {
	return t.opened.Add(time.Duration(t.lastReceived.Load()))
}
func (t *transport) Close() { t.session.Close() }
