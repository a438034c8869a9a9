package chaos

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

const (
	maxOutage = 70 * time.Second
	// accessStormTime is how long new faults begin.
	accessStormTime = 15 * time.Second
	accessActionGap = time.Second
	strangerCount   = 2
)

// TestAccessChaos is the storm for locks and roles: ten nodes, partitions, long outages, and strangers at the door.
func TestAccessChaos(t *testing.T) {
	tier.Sim(t)
	playSeeds(t, seeds(2, 300), func(t *testing.T, seed uint64) excuses {
		l, cluster := locks[seed%uint64(len(locks))], topology{10, 10 * time.Millisecond, 280 * time.Millisecond}
		return inCluster(t, seed, cluster, func(w *world) { playAccess(w, seed, l) }, l.flags()...)
	})
}

var accessActions = []action{
	{"chats", 8, func(_ *world, c *client) { c.say(confidential) }},
	{"lets the moderators act", 20, func(w *world, _ *client) {
		draw := w.random.Uint32()
		for _, c := range slices.Concat(w.clients, w.strangers) {
			c.withSession(draw, (*session).useRole)
		}
	}},
	{"reloads", 1, func(_ *world, c *client) { c.change(func(i *intent) { i.reload = c.ticket != "" }) }},
	{"resumes", 1, (*world).resumeAnywhere},
	{"lets a stranger resume", 2, func(w *world, _ *client) { w.resumeAnywhere(w.strangers[w.random.IntN(strangerCount)]) }},
}

func (w *world) resumeAnywhere(c *client) {
	at := socket(pick(w.random, w.Machines))
	c.change(func(i *intent) { i.resumeAt = at })
}

func pick[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }

func between(random *rand.Rand, from, to time.Duration) time.Duration {
	return from + time.Duration(random.Int64N(int64(to-from)))
}

func playAccess(w *world, seed uint64, l lock) {
	homes := []*machine{pick(w.random, w.Machines)}
	for len(homes) < minClients { // often a node has several members, or all
		homes = append(homes, pick(w.random, []*machine{homes[len(homes)-1], pick(w.random, w.Machines)}))
	}
	w.lockedMeeting(l, homes...)[0].recordBriefly()
	w.actions = accessActions
	for k := range uint64(strangerCount) {
		c := w.newStranger(w.Machines[0])
		w.running.Go(func() { c.roam(rand.New(rand.NewPCG(seed, 2+k))) })
	}
	w.running.Go(func() { w.disrupt(rand.New(rand.NewPCG(seed, 1))) })
	for over := false; !over; {
		select {
		case <-w.faultsOver:
			over = true
		case <-time.After(time.Duration(w.random.ExpFloat64() * float64(accessActionGap))):
			w.act()
		}
	}
	w.awaitMerge()
	w.checkMeeting()
	w.wantLock(pick(w.random, w.Machines))
	w.checkOracle()
}

// recordBriefly gives the meeting a link. A recording throughout would take most of the run's CPU time.
func (s *session) recordBriefly() {
	request := func(action string) {
		s.must(mainRoom+"/focus", `<jibri xmlns="`+nsJibri+`" action="`+action+`" recording_mode="file"/>`)
	}
	request("start")
	if !eventually(joinTimeout, func() bool { return s.recordingView().status == "on" }) {
		s.errorf("cannot start a recording")
	}
	request("stop")
}

// roam visits one node after the other, with the last ticket that any of them gave it.
func (c *client) roam(random *rand.Rand) {
	for !c.wants().gone {
		c.home = socket(pick(random, c.w.Machines))
		c.change(func(i *intent) { i.resumeAt = "" })
		c.visit()
		time.Sleep(between(random, time.Second, 8*time.Second))
	}
}

var strangerCommands = []command{
	waits, setsPassword, setsLobby, endsMeeting,
	{"removes the password", func(s *session) { s.set(passwordForm("")) }},
	{"switches the lobby off", func(s *session) { s.set(lobbyForm(false)) }},
	{"makes itself an owner", func(s *session) { s.setAffiliation(s, "owner") }},
	{"creates keys", func(s *session) { s.tell("broadcast.localhost", createKeys) }},
	{"chats", func(s *session) { s.Chat("hello") }},
}

// useRole lets a moderator act: a stranger takes the room, a guest who stands in turns on the host, and the host makes
// a new key.
func (s *session) useRole(draw uint32) {
	w, random := s.c.w, rand.New(rand.NewPCG(uint64(draw), 0))
	switch {
	case !s.isModerator():
	case s.c.stranger:
		c := pick(random, strangerCommands)
		s.c.logf("%s", c.name)
		c.send(s)
	case s.c == w.access.host:
		if random.IntN(8) == 0 {
			s.tell("broadcast.localhost", `<broadcast xmlns="urn:atoll:broadcast" action="replace-viewer-key"/>`)
		}
	default:
		other := pick(random, w.clients).current()
		if other == nil || s.roles()[other.Endpoint()] == "" {
			return
		}
		role, affiliation := "moderator", "owner"
		if other.c == w.access.host {
			role, affiliation = pick(random, []string{"participant", "none"}), pick(random, []string{"none", "outcast"})
		}
		if random.IntN(2) == 0 {
			s.c.logf("gives %s the role %s", other.c.name, role)
			s.setRole(other, role)
		} else {
			s.c.logf("gives %s the affiliation %s", other.c.name, affiliation)
			s.setAffiliation(other, affiliation)
		}
	}
}

// disrupt inflicts one fault after the other, most of them on a member's node. One in five is long.
func (w *world) disrupt(random *rand.Rand) {
	defer close(w.faultsOver)
	for planned := time.Duration(0); planned < accessStormTime; {
		pause, lasts := between(random, 4*time.Second, 8*time.Second), between(random, time.Second, 12*time.Second)
		if random.IntN(5) == 0 {
			lasts = between(random, 12*time.Second, maxOutage)
		}
		planned += pause + lasts
		time.Sleep(pause)
		m := pick(random, w.Machines)
		if c := pick(random, w.clients); random.IntN(4) > 0 {
			m = c.machine.Load()
		}
		switch random.IntN(4) {
		case 0:
			w.fail(m, fault{kind: random.IntN(len(faultKinds)), lasts: lasts})
		case 1:
			if long := between(random, time.Second, maxOutage); !slices.ContainsFunc(w.clients, func(c *client) bool { return c.machine.Load() != m }) {
				lasts = long // only the directory has the meeting now
			}
			w.blackout(m, lasts, pick(random, []time.Duration{0, resumeTimeout}))
			w.boot(m)
		default:
			side := []*machine{m}
			for range random.IntN(len(w.Machines) / 2) {
				side = append(side, pick(random, w.Machines))
			}
			w.partition(side...)
			time.Sleep(lasts)
			w.heal()
		}
	}
}
