package backchannel

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module/polls"
	"github.com/atoll-mesh/atoll/signaling/module/questions"
)

const (
	// Interval is how long input is gathered, and the least time between two views and between two tallies.
	Interval = 500 * time.Millisecond

	resendInterval  = 2 * time.Second
	questionTimeout = 15 * time.Second
	// catchUpTime is how long a sequencer that has fewer ballots than the room's tally waits for the others.
	catchUpTime = 4 * sumInterval
)

// Relay is the part of a conference that connects its [Hub] with the room state and the other nodes.
type Relay struct {
	*part.Room
	part.Base
	hub     *Hub
	repair  repair
	batches atomic.Int64

	polls     []polls.ViewerPoll
	stage     Stage
	captions  []recentCaption
	isWatched bool
	viewedAt  time.Time
	viewDue   time.Time // zero while the view is current and has no captions

	questions []question // of viewers here, and not in the room state yet
	resendAt  time.Time
	tallyDue  time.Time
	behind    time.Time // since when this node has fewer ballots than a tally
}

// NewRelay returns the relay of a room.
func NewRelay(r *part.Room) *Relay {
	hub := newHub()
	return &Relay{Room: r, hub: hub, repair: repair{Room: r, hub: hub}}
}

// Hub returns where viewers are served.
func (r *Relay) Hub() *Hub { return r.hub }

// Batches returns how often the loop has handled viewers' input, from this node or another. It is safe for concurrent use.
func (r *Relay) Batches() int64 { return r.batches.Load() }

// SetStage says whether this node has viewers, and what they see. While it has, the loop ticks without being asked.
func (r *Relay) SetStage(now time.Time, isWatched bool, stage Stage) {
	if isWatched != r.isWatched || stage != r.stage {
		r.isWatched = isWatched
		r.stage = stage
		r.outdate(now)
	}
}

func (r *Relay) outdate(now time.Time) {
	r.viewDue = r.viewedAt.Add(Interval)
	if r.viewDue.Before(now) {
		r.viewDue = now
	}
}

func (r *Relay) StateChanged(now time.Time, _ []string) {
	if r.isWatched || len(r.polls) > 0 || questions.HadViewers(r.Replica) {
		r.outdate(now)
	}
}

// IsHolding keeps the room open for the input of a viewer who has just left.
func (r *Relay) IsHolding() bool { return len(r.questions) > 0 || !r.hub.waitingSince().IsZero() }

func (r *Relay) Next(time.Time) time.Time {
	next := part.Earliest(part.Earliest(r.viewDue, r.tallyDue), part.Earliest(r.resendAt, r.repair.due))
	if since := r.hub.waitingSince(); !since.IsZero() {
		next = part.Earliest(next, since.Add(Interval))
	}
	return next
}

func (r *Relay) Tick(now time.Time) {
	if since := r.hub.waitingSince(); !since.IsZero() && now.Sub(since) >= Interval {
		r.batches.Add(1)
		r.forward(now, r.hub.drain())
	} else if part.IsDue(r.resendAt, now) {
		r.forward(now, inbox{})
	}
	if r.repair.tick(now) { // this node may have become the sequencer
		r.tallyDue = now
	}
	if part.IsDue(r.tallyDue, now) {
		r.writeTallies(now)
	}
	if part.IsDue(r.viewDue, now) {
		r.refresh(now)
	}
}

// Stop passes on what has been gathered.
func (r *Relay) Stop(now time.Time) { r.forward(now, r.hub.drain()) }

// refresh brings the ledger and the viewers up to date with the room state.
func (r *Relay) refresh(now time.Time) {
	state := r.Replica.Values()
	r.polls = polls.ForViewers(state)
	r.viewedAt = now
	r.viewDue = time.Time{}
	final, sequencer := wire.ViewerInput{Room: r.JID}, r.Replica.Sequencer()
	r.hub.withLedger(func(l ledger) {
		final.Ballots = l.follow(now, r.polls).export(sequencer == r.Self || r.Repairs(sequencer))
		r.repair.setRunning(now, len(l) > 0)
		if l.isClosing() {
			r.outdate(now)
		}
	})
	if sequencer != r.Self { // it may have missed some, and there is no later repair
		send(r.Room, sequencer, final)
	} else if len(final.Ballots) > 0 {
		r.ballotsChanged(now)
	}
	if r.isWatched {
		v := newView(now, r.JID, state, r.polls, r.stage, questions.AreOpen(state))
		r.addCaptions(now, v)
		r.hub.publish(v)
	} else {
		r.captions = nil
		r.hub.forget()
	}
	r.settleQuestions(now, state)
}

// forward sends one frame to each node that needs any of the input.
func (r *Relay) forward(now time.Time, in inbox) {
	r.questions = append(r.questions, in.questions...)
	r.settleQuestions(now, r.Replica.Values())
	forAll := wire.ViewerInput{Room: r.JID}
	for key, b := range in.ballots {
		forAll.Ballots = append(forAll.Ballots, wire.ViewerBallot{Poll: key.poll, Viewer: key.viewer, Choices: b.choices, At: b.at})
	}
	forSequencer := forAll
	forSequencer.Declined = in.declined
	for _, q := range r.questions[:min(len(r.questions), wire.MaxViewerQuestions)] {
		forSequencer.Questions = append(forSequencer.Questions, wire.ViewerQuestion{Viewer: q.Viewer, Ref: q.Ref, User: q.User, Name: q.Name, Text: q.Text})
		r.resendAt = now.Add(resendInterval)
	}
	sequencer := r.Replica.Sequencer()
	for _, node := range r.Peers.Holders {
		if node == sequencer {
			send(r.Room, node, forSequencer)
		} else {
			send(r.Room, node, forAll)
		}
	}
	if len(in.ballots) > 0 {
		r.ballotsChanged(now)
	}
	r.write(now, forSequencer)
}

// send sends nothing for empty input, and several frames for more ballots than one holds.
func send(r *part.Room, to identity.Name, f wire.ViewerInput) {
	for rest := f.Ballots; len(rest)+len(f.Questions)+len(f.Declined) > 0; f = (wire.ViewerInput{Room: f.Room}) {
		n := min(len(rest), wire.MaxViewerBallots)
		f.Ballots = rest[:n]
		rest = rest[n:]
		r.Peers.Send(to, f)
	}
}

// settleQuestions forgets the questions that are in the room state, and refuses those that will not get there.
func (r *Relay) settleQuestions(now time.Time, state room.Values) {
	if len(r.questions) == 0 {
		return
	}
	asked := make([]questions.Question, len(r.questions))
	for i, q := range r.questions {
		asked[i] = q.Question
	}
	_, refusals := questions.Add(now, state, asked)
	waiting := map[string]question{}
	for i, q := range r.questions {
		switch {
		case questions.Has(state, q.Question):
		case refusals[i] != "":
			q.refuse(string(refusals[i]))
		case now.Sub(q.at) >= questionTimeout:
			q.refuse(codeUnavailable)
		default:
			waiting[q.ID()] = q
		}
	}
	r.questions = slices.SortedFunc(maps.Values(waiting), func(a, b question) int { return a.at.Compare(b.at) })
	if len(r.questions) == 0 {
		r.resendAt = time.Time{}
	}
}

// Frames implements [part.FrameReceiver].
func (r *Relay) Frames() []part.FrameHandler { return []part.FrameHandler{part.OnFrame(r.HandleInput)} }

// HandleInput takes a frame of another node.
func (r *Relay) HandleInput(now time.Time, from identity.Name, f wire.ViewerInput) {
	if f.Sum != 0 {
		r.repair.handleSum(now, from, f.Sum)
		return
	}
	r.batches.Add(1)
	if !r.viewDue.IsZero() && slices.ContainsFunc(f.Ballots, r.isForUnknownPoll) {
		r.refresh(now)
	}
	changed := false
	r.hub.withLedger(func(l ledger) { changed = l.merge(f.Ballots) })
	if changed {
		r.ballotsChanged(now)
	}
	r.write(now, f)
}

func (r *Relay) isForUnknownPoll(b wire.ViewerBallot) bool {
	return !slices.ContainsFunc(r.polls, func(p polls.ViewerPoll) bool { return p.Key == b.Poll })
}

func (r *Relay) ballotsChanged(now time.Time) {
	r.repair.changedAt = now
	r.tallyDue = part.Earliest(r.tallyDue, now.Add(Interval))
}

// write stores questions and declined invitations, if this node is the sequencer.
func (r *Relay) write(now time.Time, f wire.ViewerInput) {
	if len(f.Questions)+len(f.Declined) == 0 || !r.Replica.MayWrite() {
		return
	}
	asked := make([]questions.Question, len(f.Questions))
	for i, q := range f.Questions {
		asked[i] = questions.Question{Viewer: q.Viewer, Ref: q.Ref, User: q.User, Name: q.Name, Text: q.Text}
	}
	state := r.Replica.Values()
	writes, _ := questions.Add(now, state, asked)
	if len(f.Declined) > 0 {
		writes = append(writes, questions.DeclineInvitations(now, state, f.Declined))
	}
	r.Effects.ApplyMUC(now, r.MUC.Write(now, writes...))
}

// writeTallies stores the sums of the ballots, if this node is the sequencer.
func (r *Relay) writeTallies(now time.Time) {
	r.tallyDue = time.Time{}
	if !r.Replica.MayWrite() {
		return
	}
	open, isBehind := polls.ForViewers(r.Replica.Values()), false
	hasWaited := !r.behind.IsZero() && now.Sub(r.behind) >= catchUpTime
	var writes []room.Write
	r.hub.withLedger(func(l ledger) {
		for _, p := range open {
			switch box := l[p.Key]; {
			case box == nil, box.tally == p.Viewers:
			case box.tally.Ballots >= p.Viewers.Ballots, hasWaited && box.tally.Ballots > 0 && !p.Closed:
				writes = append(writes, polls.SetViewerTally(p.Key, box.tally))
			case box.tally.Ballots > 0:
				isBehind = true
			}
		}
	})
	if !isBehind {
		r.behind = time.Time{}
	} else if r.behind.IsZero() {
		r.behind = now
	}
	if len(writes) > 0 {
		r.Effects.ApplyMUC(now, r.MUC.Write(now, writes...))
	}
}
