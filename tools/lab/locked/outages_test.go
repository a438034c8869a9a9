//go:build lab && long && linux

package locked_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

const (
	repetitions = 10
	// longOutage outlasts a directory lease, but not a session.
	longOutage = 40 * time.Second
	// mergeTime is how long the meetings go on between the cluster's recovery and the verdict.
	mergeTime = 8 * time.Second

	unlocked lock = "unlocked"

	latecomerPassword = "mine now"
)

// action is what a latecomer does in a room that it finds empty.
type action string

const (
	waits        action = "waits"
	setsPassword action = "sets a password"
	setsLobby    action = "switches the lobby on"
	endsMeeting  action = "ends the meeting"
	// reopens keeps the ended room at its node until the merge. A node forgets an empty one.
	reopens action = "ends the meeting and rejoins"
)

type situation struct {
	lock   lock
	action action
}

// trial is one repetition of a situation.
type trial struct {
	situation
	latecomer *client
	acted     bool // the latecomer got into a room and was allowed its action
}

// outage is a cluster with a meeting for each trial. Hosts are at the first node, and latecomers arrive at the last.
type outage struct {
	*cluster
	last   *lab.Member
	trials map[*meeting]*trial
}

func newOutage(t *testing.T, nodes int, situations ...situation) *outage {
	t.Helper()
	c := newCluster(t, slices.Repeat([]string{current}, nodes)...)
	o := &outage{cluster: c, last: c.Members[nodes-1], trials: map[*meeting]*trial{}}
	for _, s := range situations {
		for range repetitions {
			o.trials[c.newMeeting(s.lock)] = &trial{situation: s}
		}
	}
	return o
}

// open starts the meetings at intervals, because a burst could delay lookups as an outage does.
func (o *outage) open(guestAt string) {
	o.t.Helper()
	o.require("at the start", func(m *meeting) error {
		time.Sleep(time.Duration(slices.Index(o.meetings, m)) * 50 * time.Millisecond)
		return m.open(o.Members[0], o.Member(guestAt))
	}, (*meeting).checkRunning)
}

func (o *outage) nft(rules string) {
	o.t.Helper()
	_, err := o.lab.Router(region).Run(o.t.Context(), "nft", rules)
	o.must(err)
}

// cut has the router drop all packets between the last node and the others. Clients still reach every node.
func (o *outage) cut() {
	o.t.Helper()
	o.nft(fmt.Sprintf(`add table inet cut
add chain inet cut between { type filter hook forward priority 0; }
add rule inet cut between iifname "node%[1]d" oifname "node*" drop
add rule inet cut between iifname "node*" oifname "node%[1]d" drop`, len(o.Members)))
}

// heal ends the cut. The hosts chat throughout the merge, so that a brief disclosure shows too.
func (o *outage) heal() {
	o.t.Helper()
	o.nft("delete table inet cut")
	recovered := make(chan error, 1)
	go func() {
		err := o.Await(o.t.Context(), time.Minute)
		time.Sleep(mergeTime)
		recovered <- err
	}()
	for {
		select {
		case err := <-recovered:
			o.must(err)
			return
		case <-time.After(500 * time.Millisecond):
			for _, m := range o.meetings {
				m.host().Chat(chatText)
			}
		}
	}
}

func (o *outage) latecomersArrive() {
	for m, trial := range o.trials {
		trial.latecomer = m.arrive("latecomer", o.last, credentials{knock: true})
	}
}

// latecomersAct has the latecomers arrive and try their actions. A node that knows the meeting may refuse both.
func (o *outage) latecomersAct() {
	o.each(func(m *meeting) error {
		trial := o.trials[m]
		trial.latecomer = m.arrive("latecomer", o.last, credentials{})
		if trial.latecomer.awaitJoin() != nil {
			return m.checkRefused(trial.latecomer)
		}
		trial.acted = o.act(m) == nil
		return nil
	})
	time.Sleep(3 * time.Second)
}

func (o *outage) act(m *meeting) error {
	c := o.trials[m].latecomer
	switch o.trials[m].action {
	case setsPassword:
		return c.configure(m.ctx, "roomsecret", latecomerPassword)
	case setsLobby:
		return c.configure(m.ctx, "membersonly", "1")
	case endsMeeting, reopens:
		c.sendMessage("endconference.localhost", "<end_conference/>")
		if o.trials[m].action == reopens {
			c.Stream().Send(`<presence to="` + c.RoomJID() + `/` + c.Endpoint() + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"/></presence>`)
		}
		return lab.Eventually(m.ctx, 3*time.Second, func(context.Context) error {
			if !c.hasReceived("<destroy") {
				return errors.New("the latecomer cannot end its meeting")
			}
			return nil
		})
	}
	return nil
}

// checkOutcome checks that the meeting runs under its host with its own lock, and that the latecomer gains nothing by a reload.
func (o *outage) checkOutcome(m *meeting) error {
	latecomer := o.trials[m].latecomer
	if m.lock == unlocked {
		if latecomer.awaitJoin() == nil && !latecomer.isOccupant() {
			latecomer = m.arrive("returning latecomer", o.last, credentials{ticket: latecomer.lastTicket()})
		}
		if err := latecomer.awaitJoin(); err != nil {
			return err
		}
		m.occupants = append(m.occupants, latecomer)
		if err := m.checkRunning(); err != nil {
			return err
		}
		return m.addGuests(o.last)
	}
	if err := errors.Join(m.checkRunning(), m.checkOutside(latecomer)); err != nil {
		return err
	}
	with := credentials{ticket: latecomer.lastTicket()}
	if o.trials[m].action == setsPassword {
		with.password = latecomerPassword
	}
	return errors.Join(
		m.checkRefused(m.arrive("returning latecomer", o.last, with)), m.checkLocked(o.Members[1:]...),
		m.addGuests(o.last), m.checkRunning(), m.checkOutside(latecomer),
	)
}

// judge prints how many trials of each situation have ended well, and fails unless all have.
func (o *outage) judge() {
	o.t.Helper()
	o.each(o.checkOutcome)
	for meetings := range slices.Chunk(o.meetings, repetitions) {
		good, acted := 0, 0
		for _, m := range meetings {
			if o.trials[m].acted {
				acted++
			}
			if m.err != nil {
				o.t.Errorf("room %s: %v", m.room, m.err)
				continue
			}
			good++
		}
		s := o.trials[meetings[0]]
		o.t.Logf("RESULT %s: %s, the latecomer %s: %d of %d (%d acted)", o.t.Name(), s.lock, s.action, good, repetitions, acted)
	}
}

// TestStrangerWithoutOutage is the control. Its unlocked rooms show that a client notices every kind of disclosure.
func TestStrangerWithoutOutage(t *testing.T) {
	o := newOutage(t, 5, situation{password, waits}, situation{lobby, waits}, situation{lobbyRule, waits}, situation{unlocked, waits})
	o.open("b")
	o.latecomersArrive()
	o.each(func(m *meeting) error {
		if m.lock != unlocked {
			return nil
		}
		return lab.Eventually(m.ctx, timeout, func(context.Context) error {
			m.host().Chat(chatText)
			if got, want := m.disclosed(o.trials[m].latecomer), []string{"audio", "chat", "history", "roster"}; !slices.Equal(got, want) {
				return fmt.Errorf("the latecomer has received %v, want %v", got, want)
			}
			return nil
		})
	})
	o.judge()
}

func TestStrangerAfterPartition(t *testing.T) {
	situations := []situation{
		{password, setsPassword},
		{unlocked, setsPassword},
		{password, setsLobby},
		{lobby, setsPassword},
		{lobby, setsLobby},
		{lobbyRule, waits},
		{unlocked, endsMeeting},
		{unlocked, reopens},
	}
	t.Run("founded before", func(t *testing.T) {
		o := newOutage(t, 3, situations...)
		o.open("b")
		o.cut()
		time.Sleep(longOutage)
		o.latecomersAct()
		o.heal()
		o.judge()
	})
	// The node that is cut off cannot know these meetings, so every trial ends in a merge of two.
	t.Run("founded meanwhile", func(t *testing.T) {
		o := newOutage(t, 3, situations...)
		o.cut()
		o.open("b")
		o.latecomersAct()
		for m, trial := range o.trials {
			if !trial.acted {
				t.Errorf("room %s: the latecomer does not moderate a room of its own", m.room)
			}
		}
		o.heal()
		o.judge()
	})
}

// TestStrangerDuringInterruption needs five nodes, because each of three is a directory server of every room.
func TestStrangerDuringInterruption(t *testing.T) {
	t.Run("3s", func(t *testing.T) {
		o := newOutage(t, 5, situation{lobbyRule, waits})
		o.open("a")
		o.cut()
		o.latecomersArrive()
		time.Sleep(3 * time.Second)
		o.heal()
		o.judge()
	})
	t.Run("until the joins are answered", func(t *testing.T) {
		o := newOutage(t, 5, situation{password, setsPassword})
		o.open("b")
		o.cut()
		o.latecomersAct()
		o.heal()
		o.judge()
	})
}

// TestStrangerAfterCrash kills the only node of the meetings. The short absence is the control.
func TestStrangerAfterCrash(t *testing.T) {
	for _, absence := range []time.Duration{5 * time.Second, longOutage} {
		t.Run(absence.String(), func(t *testing.T) {
			o := newOutage(t, 3, situation{password, waits}, situation{lobby, waits})
			o.open("a")
			time.Sleep(2 * time.Second) // a change reaches a session's standby within a second
			o.Member("a").Kill()
			time.Sleep(absence)
			o.each(func(m *meeting) error { return m.resume(o.Member("a"), o.Member("b")) })
			o.latecomersArrive()
			o.judge()
		})
	}
}
