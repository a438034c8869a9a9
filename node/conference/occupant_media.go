package conference

import (
	"errors"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
)

var (
	errNoHandOver = errors.New("the occupant cannot leave its node")
	errSendOnly   = errors.New("the occupant only sends")
)

func (o *occupant) AttachSender(now time.Time, t part.SenderTransport) part.Input {
	c := o.conference
	p := o.attach(senderTransport{SenderTransport: t})
	p.media.Participant = c.SFU.Join(now, p.endpoint, p.transport)
	c.ApplySFU(now, c.SFU.SetAudioSubscription(now, p.endpoint, sfu.AudioSubscription{IncludeOnly: true}))
	c.ApplySFU(now, c.SFU.SetConstraints(now, p.endpoint, sfu.Constraints{}))
	return p.media
}

func (o *occupant) AttachLocal(now time.Time, hear func(packet []byte)) part.Input {
	c := o.conference
	p := o.attach(localTransport{hear: hear})
	p.media.connectedAt.Store(now.UnixMilli())
	p.media.Participant = c.SFU.JoinLocal(now, p.endpoint, p.transport)
	c.ApplySFU(now, c.SFU.SetConstraints(now, p.endpoint, sfu.Constraints{}))
	return p.media
}

func (o *occupant) attach(t Transport) *participant {
	p := o.participant()
	p.transport = t
	p.media = o.conference.jingle.newReceiver(p)
	p.media.onConnected = func() {
		if o.cfg.OnConnected != nil {
			o.conference.Post(func(time.Time) { o.cfg.OnConnected() })
		}
	}
	return p
}

// pinnedTransport has the methods of a [Transport] for Jingle, pacing and hand-over, none of which an occupant has.
type pinnedTransport struct{}

func (pinnedTransport) WakeAt(time.Time)                 {}
func (pinnedTransport) Hold()                            {}
func (pinnedTransport) SetRemote(_, _, _ string) error   { return errNoHandOver }
func (pinnedTransport) Export() (session.Media, error)   { return session.Media{}, errNoHandOver }
func (pinnedTransport) Snapshot() (session.Media, error) { return session.Media{}, errNoHandOver }

type senderTransport struct {
	pinnedTransport
	part.SenderTransport
}

func (t senderTransport) Abandon()              { t.Close() }
func (senderTransport) Buffer() []byte          { return nil }
func (senderTransport) SendRTP(...[]byte) error { return errSendOnly }
func (senderTransport) Resend([]byte) error     { return errSendOnly }

func (senderTransport) Repeat(time.Time, []byte, []time.Duration, *[]byte) error { return errSendOnly }

// localTransport is always connected: its feature has timeouts of its own, and may send nothing for a long time.
type localTransport struct {
	pinnedTransport
	hear func(packet []byte)
}

type localBuffer [2048]byte

var localBuffers = sync.Pool{New: func() any { return new(localBuffer) }}

func (localTransport) Buffer() []byte { return localBuffers.Get().(*localBuffer)[:0] }

func (t localTransport) SendRTP(packets ...[]byte) error {
	for _, p := range packets {
		t.hear(p)
		if cap(p) == len(localBuffer{}) {
			localBuffers.Put((*localBuffer)(p[:cap(p)]))
		}
	}
	return nil
}

func (t localTransport) Repeat(_ time.Time, packet []byte, _ []time.Duration, _ *[]byte) error {
	return t.SendRTP(packet)
}

func (localTransport) Connected() bool         { return true }
func (localTransport) LastReceived() time.Time { return time.Now() }
func (localTransport) Resend([]byte) error     { return nil }
func (localTransport) SendRTCP([]byte) error   { return nil }
func (localTransport) Close()                  {}
func (localTransport) Abandon()                {}
