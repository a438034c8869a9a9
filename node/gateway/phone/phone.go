// Package phone takes telephone calls into meetings. node/gateway/sip answers a call, and this package does all that follows:
//
//	menu       what the caller hears, and what its keys do
//	pin        which room a PIN stands for, and how many wrong ones may be tried
//	prompt     the spoken prompts
//	transcode  the audio between call and room
//
// Each call has one goroutine. It joins the room at this node ([caller.Gateway]), and ends with this node.
//
// # Finding the room
//
// Nothing maps PINs to names. The node asks all live nodes which of their rooms has the PIN, and refuses the call if two rooms do. That a node
// does not answer is never taken for a wrong PIN. The name of a room that is bound to regions is not told to a node outside them.
//
// A trunk may name the room in the header Jitsi-Conference-Room, and no PIN is asked for then. A name is worth the guest link, as a PIN is.
//
// # The caller's number
//
// The room learns the last digits, and a keyed hash that differs from room to room and makes a ban hold. The number is never logged.
package phone

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/gateway/phone/caller"
	"github.com/atoll-mesh/atoll/node/gateway/phone/pin"
	"github.com/atoll-mesh/atoll/node/gateway/phone/prompt"
	"github.com/atoll-mesh/atoll/node/gateway/sip"
)

const (
	// RoomHeader is the header by which a trunk names the room.
	RoomHeader = "Jitsi-Conference-Room"
	// KeyPurpose names [Config].NumberKeys in the cluster's keyring.
	KeyPurpose = "telephone number"

	// farewellTimeout is how long a node that stops waits for its callers to have heard why.
	farewellTimeout = 8 * time.Second
)

// Config connects a [Service] to its node.
type Config struct {
	Domain     string
	Rooms      caller.Gateway
	Finder     *Finder
	NumberKeys identity.Keys
	Prompts    *prompt.Library
	Draining   <-chan struct{}
	Log        *slog.Logger
}

// Line is the media of an established call, as a [sip.Call] has it.
type Line interface {
	Audio() <-chan sip.Frame
	Digits() <-chan byte
	Send(pcm []int16)
	OnHold() bool
	Stats() sip.Stats
	Done() <-chan struct{}
	Err() error
}

// Call is an established call.
type Call struct {
	Line
	SampleRate      int
	Trunk, Language string
	Number, Name    string // the caller's; either may be ""
	Room            string // the value of [RoomHeader], or ""
}

// Service serves the calls of a node. It is safe for concurrent use.
type Service struct {
	cfg     Config
	join    func(caller.Config) participant
	closing chan struct{}

	mu       sync.Mutex
	calls    int
	idle     chan struct{}         // closed when the last call ends; nil unless Wait runs
	waiting  map[origin][]*session // the oldest first
	guesses  pin.Guesses
	pins     map[string]PINCounts // by trunk
	warnedAt time.Time            // of too many guesses
}

// New returns a service without calls.
func New(cfg Config) *Service {
	join := func(c caller.Config) participant { return cfg.Rooms.Connect(c) }
	return &Service{cfg: cfg, join: join, closing: make(chan struct{}), waiting: make(map[origin][]*session), pins: make(map[string]PINCounts)}
}

// Answer is [sip.Options].Handle.
func (s *Service) Answer(c *sip.Call) {
	s.Serve(Call{Line: c, SampleRate: c.SampleRate, Trunk: c.Trunk.Name, Language: c.Trunk.Language, Number: c.Number, Name: c.Name, Room: c.Header(RoomHeader)})
}

// Serve returns when the call has ended, or is to be hung up.
func (s *Service) Serve(c Call) {
	s.count(1)
	defer s.count(-1)
	newSession(s, c).run()
}

func (s *Service) count(change int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls += change
	if s.calls == 0 && s.idle != nil {
		close(s.idle)
		s.idle = nil
	}
}

// Dismiss asks all callers to call again, also those who call later. It may be called once.
func (s *Service) Dismiss() { close(s.closing) }

// Wait returns when the dismissed callers have heard why, or after a few seconds.
func (s *Service) Wait(ctx context.Context) {
	idle := make(chan struct{})
	s.mu.Lock()
	s.idle = idle
	s.mu.Unlock()
	s.count(0)
	ctx, cancel := context.WithTimeout(ctx, farewellTimeout)
	defer cancel()
	select {
	case <-idle:
	case <-ctx.Done():
	}
}
