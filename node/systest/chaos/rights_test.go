package chaos

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/participant"
)

const (
	password = "coral"
	// moderatorWait is the 30 s for which a restored room keeps its moderator's role, and the time until the first client is back.
	moderatorWait = 35 * time.Second
)

// founding is the large room as it was before the storm.
type founding struct {
	members   []*client
	moderator *client
	locked    bool
	// witness never hangs up, so that the meeting goes on and checkRights has a password or a moderator to check.
	witness *client
}

func passwordForm(secret string) string {
	return `<query xmlns="http://jabber.org/protocol/muc#owner"><x xmlns="jabber:x:data" type="submit">` +
		`<field var="FORM_TYPE"><value>http://jabber.org/protocol/muc#roomconfig</value></field>` +
		`<field var="muc#roomconfig_roomsecret"><value>` + secret + `</value></field></x></query>`
}

func lacksPassword(err error) bool { return strings.Contains(err.Error(), "<not-authorized") }

// reload is the time for which a client is out of its room. It takes seconds while a directory server is silent.
type reload struct{ left, back time.Time }

// covers allows for the time in which the other nodes learn of the return.
func (r reload) covers(at time.Time) bool {
	return at.After(r.left) && (r.back.IsZero() || at.Sub(r.back) < 500*time.Millisecond)
}

func (c *client) endReload() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(c.reloads); n > 0 && c.reloads[n-1].back.IsZero() {
		c.reloads[n-1].back = time.Now()
	}
}

// takeReload reports whether the person has asked for a reload since the last call.
func (c *client) takeReload() (asked bool) {
	c.change(func(i *intent) {
		if asked, i.reload = i.reload, false; asked {
			c.reloads = append(c.reloads, reload{left: time.Now()})
		}
	})
	return asked
}

// noteFounders notes who is in the large room, and has its moderator set a password if lock says so.
func (w *world) noteFounders(lock bool) {
	for _, c := range w.clients {
		s := c.current()
		if s == nil || c.room != "large" {
			continue
		}
		w.founding.members = append(w.founding.members, c)
		if s.roles()[s.Endpoint()] == "moderator" {
			w.founding.moderator = c
		}
	}
	f := &w.founding
	if f.moderator == nil {
		w.T.Fatalf("none of %d founders moderates", len(f.members))
	}
	f.witness, f.locked = f.moderator, lock
	if lock {
		f.witness = f.members[len(f.members)-1]
		f.moderator.current().must(mainRoom, passwordForm(password))
	}
}

func (w *world) noteOpening() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.openings = append(w.openings, time.Now())
}

// overtakenReloads returns the client's reloads during which a newcomer has found the room empty.
func (c *client) overtakenReloads() []reload {
	c.mu.Lock()
	reloads := slices.Clone(c.reloads)
	c.mu.Unlock()
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	return slices.DeleteFunc(reloads, func(r reload) bool { return !slices.ContainsFunc(c.w.openings, r.covers) })
}

// checkRights wants the meeting's password, and its first moderator unless that has hung up.
func (w *world) checkRights() {
	f := w.founding
	if len(f.witness.overtakenReloads()) > 0 {
		w.excuse(roomTaken)
		return
	}
	if s := f.moderator.current(); !f.moderator.wants().gone {
		s.wantRole(s, "moderator")
	}
	for _, m := range w.Machines {
		if f.locked && m.Running() {
			w.checkLocked(m)
		}
	}
}

func (w *world) checkLocked(m *machine) {
	ctx, cancel := context.WithTimeout(context.Background(), resumeTimeout)
	defer cancel()
	p, err := participant.Join(ctx, participant.Config{
		URL: m.WebSocket(), Domain: "localhost", Room: "large", Network: networkOf(w.founding.members[0].host), SSRCs: ownSSRCs,
	})
	if err == nil {
		p.Leave()
	}
	if err == nil || !lacksPassword(err) {
		w.errorf("a join at %s without the password gives %v", m.Name, err)
	}
}
