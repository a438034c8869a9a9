package whip

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/webrtc/v4"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/gateway/rtc"
)

const tickInterval = 20 * time.Millisecond

var errSendOnly = errors.New("an encoder receives no media and cannot move")

// transport is an encoder's [conference.Transport] and [rtc.Tap].
type transport struct {
	session    *rtc.Session
	translator *translator
	receiver   conference.TransportReceiver
	pc         atomic.Pointer[webrtc.PeerConnection]

	connected    atomic.Bool
	opened       time.Time
	lastReceived atomic.Int64 // a duration since opened
	delivering   sync.Mutex   // the receiver takes RTP and RTCP one at a time
}

func newTransport(s *rtc.Session) *transport {
	return &transport{session: s, translator: newTranslator(s.Offer.Audio, s.Offer.Video), opened: time.Now()}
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
		t.receiver.(edge.Supervisor).Panicked(value)
	}
}

func (t *transport) RTP(packet []byte) {
	defer t.contain()
	now := time.Now()
	t.lastReceived.Store(int64(now.Sub(t.opened)))
	t.delivering.Lock()
	defer t.delivering.Unlock()
	// pion does not say whether the rest of a frame has arrived, so nothing waits for it.
	if translated := t.translator.translateRTP(packet); translated != nil && t.receiver.RTP(translated, now) {
		t.receiver.Flush()
	}
}

func (t *transport) RTCP(compound []byte) {
	defer t.contain()
	now := time.Now()
	t.lastReceived.Store(int64(now.Sub(t.opened)))
	t.delivering.Lock()
	defer t.delivering.Unlock()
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
func (t *transport) Close()   { t.session.Close() }
func (t *transport) Abandon() { t.session.Close() }

func (*transport) Buffer() []byte                                           { return nil }
func (*transport) SendRTP(...[]byte) error                                  { return errSendOnly }
func (*transport) Repeat(time.Time, []byte, []time.Duration, *[]byte) error { return errSendOnly }
func (*transport) Resend([]byte) error                                      { return errSendOnly }
func (*transport) WakeAt(time.Time)                                         {}
func (*transport) SetRemote(_, _, _ string) error                           { return errSendOnly }
func (*transport) Hold()                                                    {}
func (*transport) Export() (session.Media, error)                           { return session.Media{}, errSendOnly }

func (*transport) Snapshot() (session.Media, error) { return session.Media{}, errSendOnly }
