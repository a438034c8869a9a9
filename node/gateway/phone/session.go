package phone

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/gateway/phone/caller"
	"github.com/atoll-mesh/atoll/node/gateway/phone/menu"
	"github.com/atoll-mesh/atoll/node/gateway/phone/prompt"
	"github.com/atoll-mesh/atoll/node/gateway/phone/transcode"
	"github.com/atoll-mesh/atoll/node/gateway/sip"
)

// maxBacklog is how many late frames are still sent after a stall. More would only fill the telephone's jitter buffer.
const maxBacklog = 5

// session drives one call.
type session struct {
	Call
	service  *Service
	menu     *menu.Menu
	prompts  prompt.Voice
	endpoint room.EndpointID
	named    string // the room that the trunk has named

	displaced chan struct{} // closed if its number has too many newer calls that wait
	isKnown   bool          // to a room, so it no longer counts as waiting

	frameAt time.Time // when the next frame is due
	frame   []int16
	lost    uint64 // packets, as of the last gap
	next    int64  // the index of the frame that is expected

	guess      string       // the PIN that has been counted as a guess
	isOpen     bool         // it is not known yet whether it is right
	findings   chan finding // nil unless a search runs
	endSearch  context.CancelFunc
	attempt    *attempt // nil unless the call has asked a room
	lastInside caller.Status
}

// participant is a call as a room has it: a [caller.Caller].
type participant interface {
	Status() caller.Status
	Speak(now time.Time, packet []byte)
	Tick(now time.Time)
	ToggleMute()
	ToggleHand()
	Leave(broken bool)
}

// attempt is the call's place in one room.
type attempt struct {
	participant
	encoder *transcode.Encoder
	mixdown *transcode.Mixdown
	start   time.Time // when the mixdown's first frame was due
	inbox   inbox
	taken   packets
}

func newSession(s *Service, c Call) *session {
	now := time.Now()
	x := &session{
		Call: c, service: s, prompts: s.cfg.Prompts.Voice(c.Language, c.SampleRate), named: roomOf(s.cfg.Domain, c.Room),
		endpoint: room.EndpointID(fmt.Sprintf("%08x", rand.Uint32())), frameAt: now, frame: make([]int16, c.SampleRate/50), endSearch: func() {},
		displaced: make(chan struct{}),
	}
	if c.Room != "" && x.named == "" {
		s.cfg.Log.Warn("a trunk has sent a header that names no room of this cluster", "trunk", c.Trunk, "header", RoomHeader)
	}
	x.menu = menu.New(now, x.named != "", x.prompts.Frames)
	return x
}

func (s *session) run() {
	s.service.beginWaiting(s)
	defer s.service.endWaiting(s)
	defer s.settleGuess(false)
	defer s.leave()
	ticker := time.NewTicker(sip.FrameDuration)
	defer ticker.Stop()
	for action := menu.Nothing; action != menu.HangUp; s.apply(action) {
		action = menu.Nothing
		select {
		case <-s.Done():
			return
		case frame := <-s.Audio():
			s.speak(time.Now(), &frame)
		case key := <-s.Digits():
			action = s.menu.Key(time.Now(), key)
		case found := <-s.findings:
			s.found(time.Now(), found)
		case <-ticker.C:
			action = s.tick(time.Now())
		}
	}
}

func (s *session) apply(action menu.Action) {
	switch {
	case s.menu.IsParting():
		s.leave()
	case action == menu.Search:
		s.search(time.Now())
	case action == menu.ToggleMute:
		s.attempt.ToggleMute()
	case action == menu.ToggleHand:
		s.attempt.ToggleHand()
	}
}

func (s *session) tick(now time.Time) menu.Action {
	s.follow(now)
	if a := s.attempt; a != nil {
		a.Tick(now)
		a.inbox.swap(&a.taken)
		a.taken.each(func(arrival time.Time, packet []byte) { a.mixdown.Push(arrival.Sub(a.start), packet) })
	}
	for ; !now.Before(s.frameAt); s.frameAt = s.frameAt.Add(sip.FrameDuration) {
		s.play(now.Sub(s.frameAt) <= maxBacklog*sip.FrameDuration)
	}
	return s.menu.Tick(now)
}

// play makes the next frame, and sends it if it is in time.
func (s *session) play(isInTime bool) {
	if s.attempt != nil {
		s.attempt.mixdown.Next(s.frame)
	}
	if !isInTime {
		return
	}
	if !s.menu.IsInside() {
		clear(s.frame)
	}
	if !s.OnHold() {
		if p, n := s.menu.Play(); p != "" {
			transcode.Overlay(s.frame, s.prompts.Frame(p, n))
		}
	}
	s.Send(s.frame)
}

func (s *session) speak(now time.Time, frame *sip.Frame) {
	afterLoss := false
	if frame.Index != s.next {
		lost := s.Stats().Lost
		afterLoss = lost > s.lost
		s.lost = lost
	}
	s.next = frame.Index + 1
	s.follow(now)
	if !s.menu.IsHeard() {
		return
	}
	if packet := s.attempt.encoder.Encode(frame.Index, frame.Samples[:], afterLoss); packet != nil {
		s.attempt.Speak(now, packet)
	}
}

// follow tells the menu how the node and the attempt stand.
func (s *session) follow(now time.Time) {
	select {
	case <-s.service.cfg.Draining:
		s.menu.Dismiss(now)
	case <-s.service.closing:
		s.menu.Dismiss(now)
	case <-s.displaced:
		s.menu.Dismiss(now)
	default:
	}
	if s.attempt == nil {
		return
	}
	status := s.attempt.Status()
	s.menu.Follow(now, status)
	if status.Place != caller.Joining && status.Place != caller.Early {
		s.settleGuess(true)
		if !s.isKnown {
			s.isKnown = true
			s.service.endWaiting(s)
		}
	}
	if status.Place == caller.Inside {
		s.lastInside = status
	} else if status.Place >= caller.Early {
		s.leave()
	}
}

func (s *session) search(now time.Time) {
	s.leave()
	digits := s.menu.PIN()
	switch {
	case s.named != "":
		s.connect(s.named)
		return
	case digits == s.guess:
	case s.service.takeGuess(now, s.Call):
		s.settleGuess(false)
		s.guess = digits
		s.isOpen = true
	default:
		s.menu.Postpone(now)
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	findings := make(chan finding, 1)
	s.findings = findings
	s.endSearch = cancel
	go func() { findings <- s.service.cfg.Finder.find(ctx, digits) }()
}

func (s *session) settleGuess(isRight bool) {
	if s.isOpen {
		s.isOpen = false
		s.service.settleGuess(s.Call, isRight)
	}
}

func (s *session) found(now time.Time, f finding) {
	s.findings = nil
	switch log := s.service.cfg.Log; {
	case f.Bound:
		log.Info("a caller has asked for a room that is bound to other regions", "trunk", s.Trunk)
		s.menu.Follow(now, caller.Status{Place: caller.Unavailable})
	case len(f.Rooms) > 1:
		log.Warn("two meetings have the same PIN, so callers reach neither", "trunk", s.Trunk)
		s.menu.Follow(now, caller.Status{Place: caller.Unavailable})
	case len(f.Rooms) == 1:
		s.connect(f.Rooms[0])
	case f.isIncomplete:
		s.menu.Postpone(now)
	default:
		s.menu.Follow(now, caller.Status{Place: caller.Early})
	}
}

func (s *session) connect(name string) {
	cfg, ssrc := &s.service.cfg, 1+rand.Uint32N(1<<31)
	a := &attempt{encoder: transcode.NewEncoder(s.SampleRate, ssrc), mixdown: transcode.NewMixdown(s.SampleRate), start: s.frameAt}
	a.participant = s.service.join(caller.Config{
		Room: name, Endpoint: s.endpoint, User: userOf(cfg.NumberKeys()[0], name, s.Number), Name: displayName(s.Name, s.Number),
		SSRC: ssrc, Muted: s.lastInside.Muted, Hear: a.inbox.put,
	})
	s.attempt = a
}

// leave ends the search and the attempt, if there are any.
func (s *session) leave() {
	s.endSearch()
	if s.attempt != nil {
		s.attempt.Leave(errors.Is(s.Err(), sip.ErrNoAudio) || errors.Is(s.Err(), sip.ErrExpired))
	}
	s.findings = nil
	s.attempt = nil
}
