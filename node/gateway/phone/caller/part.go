package caller

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// callers is the part that keeps the presence, source and status of the local callers up to date.
type callers struct {
	*part.Room
	part.Base
	takesCalls func(name string) bool

	all      []*Caller
	stopping bool

	// The rest is kept up to date while there are callers.
	seen      roomVersion
	verdict   muc.CallerVerdict
	encrypted []room.SourceName // which would be loud noise
}

// roomVersion changes with the occupants and with the room state.
type roomVersion struct {
	occupants part.OccupantsVersion
	state     uint64 // plus one
}

// Parts returns the factory of the part. takesCalls asks the rules about the local part of a room's JID.
func Parts(takesCalls func(name string) bool) part.Factory {
	return func(r *part.Room) []part.Part { return []part.Part{&callers{Room: r, takesCalls: takesCalls}} }
}

// RefreshRights implements [part.RightsObserver].
func (cs *callers) RefreshRights() { cs.seen = roomVersion{} }

func (cs *callers) Phase() part.Phase { return part.Joining }

func (cs *callers) Stop(time.Time) { cs.stopping = true }

func (cs *callers) add(now time.Time, cl *Caller) {
	cs.all = append(cs.all, cl)
	cs.seen = roomVersion{}
	cs.Tick(now)
}

// StateChanged tells of a recording before any part can start it.
func (cs *callers) StateChanged(time.Time, []string) {
	for _, cl := range cs.all {
		cs.publishStatus(cl)
	}
}

func (cs *callers) Tick(now time.Time) {
	if len(cs.all) == 0 {
		return
	}
	version := roomVersion{cs.OccupantsVersion(), cs.StateVersion + 1}
	hasChanged := version != cs.seen
	if hasChanged {
		cs.seen = version
		cs.survey()
	}
	for _, cl := range cs.all {
		if hasChanged || cl.outdated || cl.next.Place == Lobby {
			cs.follow(now, cl)
		}
	}
	cs.all = slices.DeleteFunc(cs.all, (*Caller).hasEnded)
}

func (cs *callers) survey() {
	cs.verdict = cs.MUC.Admission().JudgeCallers()
	if name, _, _ := strings.Cut(cs.Main.JID, "@"); !cs.takesCalls(name) {
		cs.verdict = muc.CallerFindsNoPlace
	}
	cs.encrypted = nil
	for _, o := range cs.Replica.Occupants() {
		if muc.Encrypts(o.Presence) {
			for _, s := range o.Sources {
				cs.encrypted = append(cs.encrypted, s.Name)
			}
		}
	}
}

// follow takes a caller to where the room wants it.
func (cs *callers) follow(now time.Time, cl *Caller) {
	if cl.hasEnded() {
		return
	}
	verdict := cs.verdict
	if cs.stopping || cs.IsForbidden() {
		verdict = muc.CallerFindsNoPlace
	} else if verdict == muc.CallerMayEnter && cl.next.Place != Inside {
		judge := func(join *stanza.Element) { verdict = cs.MUC.Admission().JudgeCaller(now, cl.jid, join) }
		cl.occupant.Preflight(judge, cl.presence()...)
	}
	switch {
	case verdict == muc.CallerIsEarly:
		cl.endAt(Early)
	case verdict == muc.CallerLacksKey:
		cl.endAt(Encrypted)
	case verdict == muc.CallerIsBanned, cl.next.Place == Lobby && !cl.occupant.IsWaiting():
		cl.endAt(Denied)
	case verdict == muc.CallerFindsNoPlace:
		cl.endAt(Unavailable)
	case verdict == muc.CallerMustKnock:
		cs.knock(now, cl)
	case cl.next.Place != Inside:
		cs.enter(now, cl)
	}
	if cl.hasEnded() {
		cl.occupant.Leave(now, muc.ByItself)
	} else if cl.occupant.IsJoined() {
		cs.update(now, cl)
	}
	cl.outdated = false
	cs.publishStatus(cl)
}

func (cs *callers) knock(now time.Time, cl *Caller) {
	if cl.next.Place == Lobby {
		return
	}
	cl.next.Place = Lobby
	cl.occupant.Knock(now, cl.presence()...)
	if !cl.occupant.IsWaiting() { // it is full
		cl.endAt(Unavailable)
	}
}

func (cs *callers) enter(now time.Time, cl *Caller) {
	cl.next.Muted = cl.cfg.Muted || module.StartsMuted(cs.Replica.Values())
	if _, ok := cl.occupant.Join(now, cl.presence()...); !ok {
		cl.endAt(Unavailable)
		return
	}
	cl.media.Store(new(cl.occupant.AttachLocal(now, cl.cfg.Hear)))
	cl.next.Place = Inside
	cl.approval = module.Approval(cs.Replica, cl.source())
}

// update publishes the caller's presence and source, and chooses what it hears.
func (cs *callers) update(now time.Time, cl *Caller) {
	if !slices.Equal(cs.encrypted, cl.excluded) {
		cl.excluded = cs.encrypted
		cs.Effects.ApplySFU(now, cs.SFU.SetAudioSubscription(now, cl.cfg.Endpoint, sfu.AudioSubscription{Exclude: cs.encrypted}))
	}
	cl.next.Muted = cl.next.Muted || !cl.maySpeak()
	if approval := module.Approval(cs.Replica, cl.source()); approval != cl.approval {
		cl.approval = approval
		if approval != "" && cl.next.Muted { // only the caller turns its microphone on
			cl.next.Invitations++
		}
	}
	cl.occupant.SetPresence(now, cl.presence()...)
	switch isSent := len(cl.occupant.Sources()) > 0; {
	case cl.next.Muted && isSent:
		cl.occupant.SetSources(now, nil)
	case !cl.next.Muted && !isSent:
		cl.occupant.SetSources(now, []room.Source{cl.source()})
	}
}

func (cl *Caller) maySpeak() bool {
	return len(cl.room.MUC.AllowedSources(string(cl.cfg.Endpoint), []room.Source{cl.source()})) > 0
}

func (cl *Caller) toggleMute() {
	cl.outdated = true
	if cl.next.Muted && !cl.maySpeak() {
		cl.next.Refusals++
		return
	}
	cl.next.Muted = !cl.next.Muted
}

// HandleMessage lowers the hand of one local caller, or of all, for a moderator.
func (cs *callers) HandleMessage(_ time.Time, m part.Message) bool {
	for _, cl := range cs.all {
		isAddressed := m.To == "" || m.To == string(cl.cfg.Endpoint)
		if cl.next.Hand && isAddressed && cs.lowersHands(m) {
			cl.next.Hand = false
			cl.outdated = true
		}
	}
	return false
}

func (cs *callers) lowersHands(m part.Message) bool {
	var payload struct{ Name string }
	from, _ := cs.MUC.Occupant(m.From)
	return from.Moderator() && json.Unmarshal(m.Payload, &payload) == nil && payload.Name == "lower-hand-message"
}

func (cs *callers) publishStatus(cl *Caller) {
	cl.next.Outputs = 0
	if recording.Current(cs.Replica, recording.File).IsActive() && !recording.IsPaused(cs.Replica) {
		cl.next.Outputs |= Recording
	}
	if recording.Current(cs.Replica, recording.Stream).IsActive() || webcast.Current(cs.Replica).On {
		cl.next.Outputs |= Broadcast
	}
	if captions.InUse(cs.Replica) {
		cl.next.Outputs |= Captions
	}
	if captions.Current(cs.Replica).On {
		cl.next.Outputs |= Recognition
	}
	if *cl.status.Load() != cl.next {
		cl.status.Store(new(cl.next))
	}
}

func (cl *Caller) source() room.Source {
	name := string(cl.cfg.Endpoint) + "-a0"
	return room.Source{Name: room.SourceName(name), MSID: name + " " + name + "-track", Encodings: []room.Encoding{{SSRC: cl.cfg.SSRC}}}
}

// presence returns the caller's presence for the room or its lobby. Jitsi's clients show a telephone for Jigasi's feature.
func (cl *Caller) presence() []*stanza.Element {
	children := []*stanza.Element{
		part.Nick(cl.cfg.Name),
		stanza.New(stanza.Client, "SourceInfo").WithText(fmt.Sprintf(`{"%s":{"muted":%t}}`, cl.source().Name, cl.next.Muted)),
		stanza.New(stanza.Client, "features").With(stanza.New(stanza.Client, "feature", "var", "http://jitsi.org/protocol/jigasi")),
	}
	switch hand := stanza.New(stanza.Client, "jitsi_participant_raisedHand"); {
	case cl.next.Hand:
		children = append(children, hand.WithText(strconv.FormatInt(cl.raisedAt.UnixMilli(), 10)))
	case !cl.raisedAt.IsZero(): // Jitsi's clients keep a property that is missing
		children = append(children, hand.WithText("0"))
	}
	return children
}
