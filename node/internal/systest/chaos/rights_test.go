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
	// tied says that another joined in the same millisecond as the moderator. Either may come first after a reload.
	tied bool
}

func lacksPassword(err error) bool { return strings.Contains(err.Error(), "<not-authorized") }

// takeReload reports whether the person has asked for a reload since the last call.
func (c *client) takeReload() (asked bool) {
	c.change(func(i *intent) {
		asked, i.reload = i.reload, false
		c.reloaded = c.reloaded || asked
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
	if w.founding.moderator == nil {
		return
	}
	s := w.founding.moderator.current()
	w.founding.tied = slices.ContainsFunc(w.founding.members, func(c *client) bool {
		return c != s.c && c.current().joined.Sub(s.joined).Abs() < time.Millisecond
	})
	if !lock {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), resumeTimeout)
	defer cancel()
	if _, err := s.Stream().Request(ctx, s.RoomJID(), "set", `<query xmlns="http://jabber.org/protocol/muc#owner"><x xmlns="jabber:x:data" type="submit">`+
		`<field var="FORM_TYPE"><value>http://jabber.org/protocol/muc#roomconfig</value></field>`+
		`<field var="muc#roomconfig_roomsecret"><value>`+password+`</value></field></x></query>`); err != nil {
		s.errorf("cannot lock the room: %v", err)
	}
	w.founding.locked = true
}

// checkRights wants the password and the moderator of the first meeting, if one of its founders has stayed all the time.
func (w *world) checkRights() {
	f := w.founding
	if !slices.ContainsFunc(f.members, func(c *client) bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		return !c.reloaded && !c.intent.gone
	}) {
		return
	}
	if c := f.moderator; c != nil && !c.wants().gone && !f.tied {
		if s := c.current(); s != nil {
			s.wantRole(s, "moderator")
		}
	}
	for _, m := range w.machines {
		if f.locked && m.process != nil {
			w.checkLocked(m)
		}
	}
}

func (w *world) checkLocked(m *machine) {
	ctx, cancel := context.WithTimeout(context.Background(), resumeTimeout)
	defer cancel()
	p, err := participant.Join(ctx, participant.Config{
		URL: m.socket() + "/xmpp-websocket", Domain: "localhost", Room: "large", Network: clientNetwork{w.founding.members[0].host}, SSRCs: ownSSRCs,
	})
	if err == nil {
		p.Leave()
	}
	if err == nil || !lacksPassword(err) {
		w.errorf("a join at %s without the password gives %v", m.name, err)
	}
}
