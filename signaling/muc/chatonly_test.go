package muc

import "testing"

// Nodes before version 10 know only the login element, and would let a bot moderate.
func TestOlderNodesAreToldThatABotFollows(t *testing.T) {
	f := newFixture(t, func(c *Config) {
		c.Rights = func(string) (Rights, bool) { return Rights{Open: true, Enter: true, ChatOnly: true}, true }
	})
	f.join(bob)
	o := f.room.roster.jids[bob]
	if !parseCredentials(&f.room.cfg, parsePresence(&f.room.cfg, o.jid, o.nick, o.presence)).follower {
		t.Errorf("the presence is %s", o.presence)
	}
}
