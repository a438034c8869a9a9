package sip

import (
	"context"
	"errors"
	"time"

	sipgo "github.com/emiago/sipgo/sip"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/gateway/sip/media"
	"github.com/atoll-mesh/atoll/node/gateway/sip/receiver"
)

// FrameDuration is the length of the audio in a frame, in both directions.
const FrameDuration = 20 * time.Millisecond

// Frame is a caller's audio.
type Frame = receiver.Frame

// Why a call ends.
var (
	ErrHungUp  = errors.New("the caller hung up")
	ErrEnded   = errors.New("the node hung up")
	ErrNoAudio = errors.New("no audio arrives")
	ErrExpired = errors.New("the session was not refreshed")

	errNoACK = errors.New("the answer was not acknowledged")
)

// Call is an established call. Its fields never change, and its methods may be called from any goroutine.
type Call struct {
	Trunk      config.Trunk
	Number     string // the caller's: digits, perhaps after a +; "" if it is withheld or no number
	Name       string // the caller's, printable and at most 64 characters; often ""
	Called     string // the user part of the address that was dialled
	SampleRate int    // 8000 or 16000, in both directions, also if the codec changes

	invite    *sipgo.Request
	transport string
	stream    *media.Stream
	life      context.Context
	end       context.CancelCauseFunc
}

// Header returns a header of the INVITE, or "". The case of its name does not matter.
func (c *Call) Header(name string) string { return header(c.invite, name) }

// Audio delivers the caller's audio in order, as soon as it arrives. Nothing comes during hold. Frames that are not
// taken within 300 ms are dropped. The channel is never closed.
func (c *Call) Audio() <-chan Frame { return c.stream.Frames }

// Digits delivers each key once: 0 to 9, *, #, A to D. The channel is never closed.
func (c *Call) Digits() <-chan byte { return c.stream.Digits }

// Send sends one frame of SampleRate/50 samples. The handler calls it every FrameDuration, also in silence. It neither
// blocks nor keeps pcm.
func (c *Call) Send(pcm []int16) { c.stream.Send(pcm) }

// OnHold reports whether the caller has put the call on hold.
func (c *Call) OnHold() bool { return c.stream.Held() }

// Stats describe a call's media so far.
type Stats struct {
	Codec                    string // PCMA, PCMU or G722
	Transport                string // of SIP: udp, tcp or tls
	SRTP                     bool
	Received, Lost, Sent     uint64 // packets
	BytesReceived, BytesSent uint64
	Jitter                   time.Duration
}

// Stats returns the call's statistics, also after its end.
func (c *Call) Stats() Stats {
	s := c.stream.Stats()
	return Stats{
		Codec: string(s.Codec), Transport: c.transport, SRTP: s.SRTP, Received: s.Received, Lost: s.Lost, Sent: s.Sent,
		BytesReceived: s.BytesReceived, BytesSent: s.BytesSent, Jitter: s.Jitter,
	}
}

// HangUp ends the call without waiting.
func (c *Call) HangUp() { c.end(ErrEnded) }

// Done is closed when the call has ended.
func (c *Call) Done() <-chan struct{} { return c.life.Done() }

// Err returns why the call has ended, and nil before.
func (c *Call) Err() error { return context.Cause(c.life) }
