// Package sip answers telephone calls from SIP trunks, and hands each to a handler as audio and digits. It knows nothing
// of rooms.
package sip

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
)

// Options are what a server needs of its node.
type Options struct {
	Ports config.SIP
	// Handle runs in a goroutine of its own for each established call. The call is hung up when it returns.
	Handle func(*Call)
	// Registers reports whether this node is the one that registers a trunk's account now. It is asked every second.
	Registers func(trunk string) bool
	// Public returns the addresses at which the internet reaches this node.
	Public      func() []netip.Addr
	Certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	Log         *slog.Logger
}

// Server answers calls. Its methods may be called from any goroutine.
type Server struct{}

// NewServer returns a server without trunks, which has no socket and no goroutine.
func NewServer(Options) *Server { return &Server{} }

// Configure replaces the trunks. The first trunk opens the ports, and they close with the last one.
func (s *Server) Configure(trunks []config.Trunk) error {
	if len(trunks) > 0 {
		return errors.New("this build answers no calls")
	}
	return nil
}

// Drain makes the server answer new calls with 503 and give up its registrations, or ends that. Calls go on.
func (s *Server) Drain(on bool) {}

// Close hangs up all calls, waits for their handlers, and closes the ports.
func (s *Server) Close() error { return nil }

// FrameDuration is the length of the audio in a frame, in both directions.
const FrameDuration = 20 * time.Millisecond

// Frame is a caller's audio.
type Frame struct {
	// Index counts frames of time since the first. It always rises, and skips what was lost or not sent.
	Index   int64
	Samples [320]int16 // the first SampleRate/50 are used
}

// Why a call ends.
var (
	ErrHungUp  = errors.New("the caller hung up")
	ErrEnded   = errors.New("the node hung up")
	ErrNoAudio = errors.New("no audio arrives")
	ErrExpired = errors.New("the session was not refreshed")
)

// Call is an established call. Its fields never change, and its methods may be called from any goroutine.
type Call struct {
	Trunk      config.Trunk
	Number     string // the caller's: digits, perhaps after a +; "" if it is withheld or no number
	Name       string // the caller's, printable and at most 64 characters; often ""
	Called     string // the user part of the address that was dialled
	SampleRate int    // 8000 or 16000, in both directions, also if the codec changes
}

// Header returns a header of the INVITE, or "". The case of its name does not matter.
func (c *Call) Header(name string) string { return "" }

// Audio delivers the caller's audio in order, as soon as it arrives. Nothing comes during hold. Frames that are not
// taken within 200 ms are dropped. The channel is never closed.
func (c *Call) Audio() <-chan Frame { return nil }

// Digits delivers each key once: 0 to 9, *, #, A to D. The channel is never closed.
func (c *Call) Digits() <-chan byte { return nil }

// Send sends one frame of SampleRate/50 samples. The handler calls it every FrameDuration, also in silence. It neither
// blocks nor keeps pcm.
func (c *Call) Send(pcm []int16) {}

// OnHold reports whether the caller has put the call on hold.
func (c *Call) OnHold() bool { return false }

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
func (c *Call) Stats() Stats { return Stats{} }

// HangUp ends the call without waiting.
func (c *Call) HangUp() {}

// Done is closed when the call has ended.
func (c *Call) Done() <-chan struct{} { return nil }

// Err returns why the call has ended, and nil before.
func (c *Call) Err() error { return nil }
