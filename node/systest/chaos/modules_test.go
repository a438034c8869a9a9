package chaos

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const (
	mainRoom = "large@conference.localhost"
	// restoreTime is how long after a restart of all nodes a room may lack its state, because no ticket has come yet.
	restoreTime = 15 * time.Second
	recallTime  = 5 * time.Second
)

// TestModulesChaos is the storm for the room modules: a meeting with a lobby, breakout rooms, polls and moderation.
func TestModulesChaos(t *testing.T) {
	tier.Sim(t)
	playSeeds(t, seeds(4, 100), func(t *testing.T, seed uint64) excuses {
		return inWorld(t, seed, func(w *world) { playModules(w, seed) })
	})
}

var moduleActions = []action{
	{"votes", 12, func(w *world, c *client) { c.withSession(w.random.Uint32(), (*session).vote) }},
	{"creates a poll", 1, func(w *world, c *client) { c.withSession(w.random.Uint32(), (*session).createPoll) }},
	{"changes rooms", 1, func(w *world, c *client) { c.withSession(w.random.Uint32(), (*session).wander) }},
	{"lets the moderator act", 4, func(w *world, _ *client) {
		draw := w.random.Uint32()
		for _, c := range w.clients {
			c.withSession(draw, (*session).moderate)
		}
	}},
	{"invites somebody", 1, func(w *world, _ *client) { w.joinModules(w.Machines[w.random.IntN(nodeCount)]) }},
	{"reloads", 1, func(_ *world, c *client) { c.change(func(i *intent) { i.reload = c.ticket != "" }) }},
	{"resumes", 1, (*world).resumeAnywhere},
}

const maxModuleClients = 6

func (w *world) joinModules(home *machine) *client {
	if len(w.clients) == maxModuleClients {
		return nil
	}
	c := w.newClient(home)
	c.intent.microphone = true
	w.running.Go(c.run)
	return c
}

// hostedMeeting starts a meeting with its lobby on, two breakout rooms and a poll. The first session is the moderator's.
func (w *world) hostedMeeting(at ...*machine) (all []*session) {
	w.hosted, w.actions, w.intruder = newBallots(), moduleActions, w.Network.Host("127.0.3.1")
	for _, m := range at {
		c := w.joinModules(m)
		for c.current() == nil {
			time.Sleep(10 * time.Millisecond)
		}
		all = append(all, c.current())
		time.Sleep(200 * time.Millisecond)
	}
	time.Sleep(time.Second)
	w.noteFounders(false)
	host := all[0]
	host.must(mainRoom, lobbyForm(true))
	host.must("breakout.localhost", breakoutRequest("add", `subject="one"`))
	host.must("breakout.localhost", breakoutRequest("add", `subject="two"`))
	host.createPoll(0)
	time.Sleep(2 * time.Second)
	return all
}

func playModules(w *world, seed uint64) {
	homes := make([]*machine, 4)
	for i := range homes {
		homes[i] = w.Machines[w.random.IntN(nodeCount)]
		if seed%4 == 0 { // no other node holds the room
			homes[i] = w.Machines[0]
		}
	}
	w.hostedMeeting(homes...)
	if seed%4 == 0 {
		w.actions = slices.DeleteFunc(slices.Clone(w.actions), func(a action) bool { return a.name == "invites somebody" || a.name == "resumes" })
	}
	ctx, stopIntruder := context.WithCancel(context.Background())
	defer stopIntruder()
	w.running.Go(func() { w.intrude(ctx, seed%4 != 0) })

	end := time.Now().Add(stormTime)
	faults := planFaults(rand.New(rand.NewPCG(seed, 1)))
	for i := range faults {
		faults[i].atSequencer = (seed+uint64(i))%3 != 0
	}
	w.running.Go(func() { w.inflict(faults) })
	for time.Now().Before(end) {
		w.act()
		time.Sleep(time.Duration(w.random.ExpFloat64() * float64(2*meanActionGap)))
	}
	<-w.faultsOver
	time.Sleep(calmTime - recallTime)
	stopIntruder()
	w.checkModules()
	w.checkEmpty()
}

// intrude knocks at one node after the other, unless it must stay at the first. No moderator admits it.
func (w *world) intrude(ctx context.Context, roams bool) {
	for attempt := 0; ctx.Err() == nil; time.Sleep(300 * time.Millisecond) {
		m := w.Machines[attempt%nodeCount]
		if roams {
			attempt++
		}
		began := time.Now()
		excused := func() bool { return w.restartedSince(began.Add(-restoreTime)) }
		knocking, cancel := context.WithTimeout(ctx, 3*time.Second)
		p, err := participant.Join(knocking, participant.Config{
			URL: m.WebSocket(), Domain: "localhost", Room: "large", Name: "intruder", Knock: true, Network: networkOf(w.intruder),
			SignallingOnly: true, OnRaw: func(sent bool, message []byte) {
				if text := string(message); !sent && revealsMeeting(text) && !excused() {
					w.errorf("the intruder at %s gets %.300s", m.Name, text)
				}
			},
		})
		cancel()
		if err != nil {
			continue
		}
		if excused() {
			w.excuse(beforeRestore)
		} else {
			w.errorf("the intruder has passed the lobby at %s", m.Name)
		}
		w.expelled(ctx, p)
	}
}

// revealsMeeting reports whether a stanza tells of the meeting: anything from its rooms or modules but a refusal.
func revealsMeeting(text string) bool {
	_, from, _ := strings.Cut(text, ` from="`)
	from, _, _ = strings.Cut(from, `"`)
	return !slices.Contains([]string{"", "localhost", "focus.localhost"}, from) && !strings.Contains(text, `type="error"`) &&
		(!strings.Contains(from, "@lobby.") || !strings.Contains(text, `code="110"`))
}

// expelled waits until an intruder who opened the room after a restart is removed, because a ticket has restored it.
func (w *world) expelled(ctx context.Context, p *participant.Participant) {
	defer p.Leave()
	waiting, cancel := context.WithTimeout(ctx, restoreTime)
	defer cancel()
	go func() {
		select {
		case <-p.Stream().Failed():
			cancel()
		case <-waiting.Done():
		}
	}()
	_ = p.Await(waiting, "its removal", func(s participant.State) bool { return s.Occupants[p.Endpoint()] == "" })
	if waiting.Err() == context.DeadlineExceeded && !w.restartedSince(time.Now().Add(-restoreTime)) {
		w.errorf("the intruder stays in the room")
	}
	w.vanished(p.Endpoint())
}

// checkModules brings everybody back, and checks the votes, the media and then its moderation.
func (w *world) checkModules() {
	host := w.awaitModerator()
	if host == nil {
		return
	}
	host.must("avmoderation.localhost", moderationRequest(`enable="false"`))
	host.must("breakout.localhost", breakoutRequest("recall", ""))
	time.Sleep(recallTime)
	w.check()
	var all []*session
	for _, c := range w.clients {
		if s := c.current(); s != nil {
			all = append(all, s)
			s.checkVotes()
		}
	}
	if w.T.Failed() {
		return
	}
	host.must("avmoderation.localhost", moderationRequest(`enable="true"`))
	time.Sleep(time.Second)
	wantOnlyFrom(all, host)
}

// awaitModerator returns the moderator's session. A moderator that has lost its seat is replaced when its ghost is gone.
func (w *world) awaitModerator() *session {
	for deadline := time.Now().Add(ghostTime); time.Now().Before(deadline); time.Sleep(time.Second) {
		for _, c := range w.clients {
			if s := c.current(); s != nil && s.isModerator() {
				s.Switch(mainRoom)
				time.Sleep(time.Second)
				return s
			}
		}
	}
	w.errorf("nobody moderates")
	return nil
}

// wantOnlyFrom checks that for a while everybody gets media of the given senders, and not one packet of anybody else.
func wantOnlyFrom(all []*session, senders ...*session) {
	began := time.Now()
	time.Sleep(checkWindow)
	for _, s := range all {
		got := map[string]bool{}
		for _, t := range s.takeWindow().tracks {
			if t.lastArrival.After(began) {
				got[t.source[:8]] = true
			}
		}
		for _, other := range all {
			if want := other != s && slices.Contains(senders, other); got[other.Endpoint()] != want {
				s.errorf("gets media of %s: %v, want %v", other.c.name, !want, want)
			}
		}
	}
}
