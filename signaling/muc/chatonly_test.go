package muc

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
)

// Nodes before version 10 know only the login element, and would make a bot the automatic owner.
func TestOlderNodesAreToldThatABotFollows(t *testing.T) {
	f := newFixture(t, func(c *Config) {
		c.Rights = func(string) (Rights, bool) { return Rights{Open: true, Enter: true, ChatOnly: true}, true }
	})
	f.join(bob)
	o := f.room.roster.jids[bob]
	if !f.room.parseCredentials(f.room.parsePresence(o.jid, o.nick, o.presence)).follower {
		t.Errorf("the presence is %s", o.presence)
	}
}

func TestRecordingEndsWhenOnlyChatIsLeft(t *testing.T) {
	f := newFixture(t, withRecorder, func(c *Config) {
		c.Rights = func(jid string) (Rights, bool) { return Rights{Open: true, Enter: true, ChatOnly: jid == bob}, false }
	})
	f.join(bob, alice)
	f.jibri(alice, startFile)
	f.turnOn(module.File)
	f.take(f.room.Tick(f.now.Add(time.Second)))
	if !f.recording(module.File).IsActive() {
		t.Fatal("the first participant with media cannot record beside a bot")
	}
	f.take(f.room.Remove(f.now, alice, ByItself))
	f.take(f.room.Tick(f.now.Add(time.Minute)))
	if f.recording(module.File).IsActive() {
		t.Error("a bot keeps the recording going")
	}
}
