package module

import (
	"testing"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func typedRequest(action, nick string) *stanza.Element {
	return stanza.New(NSCaptions, "captions", "action", action, "id", nick)
}

func TestTypistStaysAfterAReloadAndNotAfterARemoval(t *testing.T) {
	f := newFixture(t, captions)
	typist, reloaded := bob, bob
	typist.ID, reloaded.ID, reloaded.Nick = "seat", "seat", "0a0a0a0a"
	f.occupants = []Occupant{alice, typist}
	f.request(alice, typedRequest("appoint", bob.Nick), accepted)
	f.occupants, f.module = []Occupant{alice, reloaded}, typists
	f.tick()
	if state := f.room.State; !IsTypist(state, "seat") || readTypists(state)[0].Nick != reloaded.Nick || IsTypist(state, alice.ID) || !typists.Next(f.room).IsZero() {
		t.Errorf("after the reload: %v", readTypists(state))
	}
	f.commit(Withdraw(f.now, f.room, reloaded, "")...)
	if HasCaptions(f.room.State) {
		t.Errorf("after the removal: %v", readTypists(f.room.State))
	}
}

func TestCaptionKeyEndsLikeTheStreamKey(t *testing.T) {
	for name, c := range map[string]struct {
		maker Occupant
		event func(f *fixture)
		stays bool
	}{
		"a guest is removed": {alice, func(f *fixture) { f.commit(Withdraw(f.now, f.room, carol, "")...) }, true},
		"a former moderator is removed": {alice, func(f *fixture) {
			f.commit(NoteKeyHolders(f.room)...)
			demoted := alice
			demoted.Moderator = false
			f.commit(Withdraw(f.now, f.room, demoted, "")...)
		}, false},
		"the host returns": {standingIn(bob), func(f *fixture) {
			f.module = standIns
			f.tick()
		}, false},
		"a ticket is outdated": {alice, func(f *fixture) { f.commit(ForgetOutputs(f.now, f.room.State)...) }, false},
	} {
		f := newFixture(t, captions)
		f.request(c.maker, typedRequest("create-key", ""), accepted)
		key, sum := CaptionKey(f.room.State), OutputSum(f.room.State)
		c.event(f)
		if key == "" || IsCaptionKey(f.room.State, key) != c.stays || (OutputSum(f.room.State) == sum) != c.stays {
			t.Errorf("%s: the key was %q and is %q", name, key, CaptionKey(f.room.State))
		}
	}
}
