//go:build lab && linux

package locked_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// lock is what keeps strangers out of a meeting.
type lock string

const (
	password  lock = "password"
	lobby     lock = "lobby"
	lobbyRule lock = "lobbyrule" // --lobby
)

const (
	hostPassword = "sesame"
	historyText  = "said at the start"
	chatText     = "said later"
)

type meeting struct {
	ctx     context.Context
	room    string
	lock    lock
	network *lab.Namespace
	clients sync.WaitGroup

	occupants []*client // those with a right to be inside, the moderator first
	err       error     // the first failure, after which the meeting takes no more steps
}

func (c *cluster) newMeeting(l lock) *meeting {
	n := len(c.meetings)
	m := &meeting{ctx: c.t.Context(), room: fmt.Sprintf("%s-%d", l, n), lock: l, network: c.lab.Clients(region)[n%addresses]}
	c.t.Cleanup(m.clients.Wait)
	c.meetings = append(c.meetings, m)
	return m
}

// each takes a step in all meetings at once, except for those that have failed.
func (c *cluster) each(step func(*meeting) error) {
	var steps sync.WaitGroup
	for _, m := range c.meetings {
		if m.err == nil {
			steps.Go(func() { m.err = step(m) })
		}
	}
	steps.Wait()
}

// require ends the test unless the steps succeed in every meeting.
func (c *cluster) require(what string, steps ...func(*meeting) error) {
	c.t.Helper()
	for _, step := range steps {
		c.each(step)
	}
	var errs []error
	for _, m := range c.meetings {
		if m.err != nil {
			errs = append(errs, fmt.Errorf("%s: room %s: %w", what, m.room, m.err))
		}
	}
	c.must(errors.Join(errs...))
}

func (m *meeting) host() *client { return m.occupants[0] }

// open has a host create and lock the room, and lets one guest in at each of the other nodes given.
func (m *meeting) open(hostAt *lab.Member, guestsAt ...*lab.Member) error {
	host := m.arrive("host", hostAt, credentials{})
	err := host.awaitJoin()
	switch {
	case err != nil:
	case m.lock == password:
		err = host.configure(m.ctx, "roomsecret", hostPassword)
	case m.lock == lobby:
		err = host.configure(m.ctx, "membersonly", "1")
	}
	if err != nil {
		return err
	}
	m.occupants = []*client{host}
	host.Chat(historyText)
	return m.addGuests(guestsAt...)
}

// addGuests lets one guest in at each node, with the password or through the lobby.
func (m *meeting) addGuests(nodes ...*lab.Member) error {
	with := credentials{password: m.password(), knock: m.lock == lobby || m.lock == lobbyRule}
	for _, node := range nodes {
		guest := m.arrive("guest "+rand.Text()[:4], node, with)
		if with.knock {
			if err := m.host().admit(m.ctx, guest); err != nil {
				return err
			}
		}
		if err := guest.awaitJoin(); err != nil {
			return err
		}
		m.occupants = append(m.occupants, guest)
	}
	return nil
}

func (m *meeting) password() string {
	if m.lock == password {
		return hostPassword
	}
	return ""
}

// awaitAll waits until a check holds for all occupants at once.
func (m *meeting) awaitAll(check func(*client) error) error {
	return lab.Eventually(m.ctx, timeout, func(context.Context) error {
		for _, c := range m.occupants {
			if err := check(c); err != nil {
				return err
			}
		}
		return nil
	})
}

// checkRunning checks that the occupants agree on roster and moderator, and that chat and new audio reach all of them.
func (m *meeting) checkRunning() error {
	if err := m.awaitAll(func(c *client) error { return c.checkRoster(m.occupants) }); err != nil {
		return err
	}
	if err := m.host().askAsOwner(m.ctx, "get", ""); err != nil {
		return err
	}
	before := map[[2]*client]int{}
	for _, c := range m.occupants {
		for _, sender := range m.occupants {
			before[[2]*client{c, sender}] = c.packetsFrom(sender)
		}
	}
	text := chatText + rand.Text()
	m.host().Chat(text)
	return m.awaitAll(func(c *client) error {
		if !c.hasReceived(text) {
			return fmt.Errorf("%s gets no chat", c.name)
		}
		for _, sender := range m.occupants {
			if sender != c && c.packetsFrom(sender) < before[[2]*client{c, sender}]+2 {
				return errors.Join(fmt.Errorf("%s does not hear %s", c.name, sender.name), c.Err(), sender.Err())
			}
		}
		return c.checkRoster(m.occupants)
	})
}

// disclosed lists what a client has ever received of the meeting.
func (m *meeting) disclosed(c *client) (kinds []string) {
	for kind, received := range map[string]bool{
		"roster":  slices.ContainsFunc(m.occupants, func(o *client) bool { return c.hasReceived(o.Endpoint()) }),
		"audio":   slices.ContainsFunc(m.occupants, func(o *client) bool { return c.packetsFrom(o) > 0 }),
		"history": c.hasReceived(historyText),
		"chat":    c.hasReceived(chatText),
	} {
		if received {
			kinds = append(kinds, kind)
		}
	}
	slices.Sort(kinds)
	return kinds
}

func (m *meeting) checkOutside(c *client) error {
	if kinds := m.disclosed(c); len(kinds) > 0 {
		return fmt.Errorf("%s has received %v", c.name, kinds)
	}
	if c.isOccupant() {
		return fmt.Errorf("%s is in a room of that name", c.name)
	}
	return nil
}

// checkRefused checks that the meeting's own lock has refused a join.
func (m *meeting) checkRefused(c *client) error {
	condition := "registration-required"
	if m.lock == password {
		condition = "not-authorized"
	}
	switch err := c.awaitJoin(); {
	case err == nil:
		return fmt.Errorf("%s is admitted", c.name)
	case !strings.Contains(err.Error(), condition):
		return fmt.Errorf("want %s: %w", condition, err)
	}
	return m.checkOutside(c)
}

// checkLocked checks that each of the nodes refuses a stranger.
func (m *meeting) checkLocked(nodes ...*lab.Member) error {
	var errs []error
	for _, node := range nodes {
		errs = append(errs, m.checkRefused(m.arrive("stranger", node, credentials{})))
	}
	return errors.Join(errs...)
}

// resume moves all occupants of one node to another at once.
func (m *meeting) resume(from, to *lab.Member) error {
	errs := make([]error, len(m.occupants))
	var resuming sync.WaitGroup
	for i, c := range m.occupants {
		if c.node == from {
			resuming.Go(func() { errs[i] = c.resume(m.ctx, to) })
		}
	}
	resuming.Wait()
	return errors.Join(errs...)
}
