package captions_test

import (
	"testing"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/module/outputs"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func typedRequest(action, nick string) *stanza.Element {
	return stanza.New(captions.Namespace, "captions", "action", action, "id", nick)
}

func TestTypistStaysAfterAReloadAndNotAfterARemoval(t *testing.T) {
	f := NewFixture(t, captions.Module)
	typist, reloaded := Bob, Bob
	typist.ID, reloaded.ID, reloaded.Nick = "seat", "seat", "0a0a0a0a"
	f.Occupants = []module.Occupant{Alice, typist}
	f.Request(Alice, typedRequest("appoint", Bob.Nick), Accepted)
	f.Occupants, f.Module = []module.Occupant{Alice, reloaded}, captions.Typists
	f.Tick()
	if state := f.Room.State; !captions.IsTypist(state, "seat") || captions.ReadTypists(state)[0].Nick != reloaded.Nick || captions.IsTypist(state, Alice.ID) || !captions.Typists.Next(f.Room).IsZero() {
		t.Errorf("after the reload: %v", captions.ReadTypists(state))
	}
	f.Commit(outputs.Withdraw(f.Now, f.Room, reloaded, "")...)
	if captions.InUse(f.Room.State) {
		t.Errorf("after the removal: %v", captions.ReadTypists(f.Room.State))
	}
}

func TestCaptionKeyEndsLikeTheStreamKey(t *testing.T) {
	for name, c := range map[string]struct {
		maker module.Occupant
		event func(f *Fixture)
		stays bool
	}{
		"a guest is removed": {Alice, func(f *Fixture) { f.Commit(outputs.Withdraw(f.Now, f.Room, Carol, "")...) }, true},
		"a former moderator is removed": {Alice, func(f *Fixture) {
			f.Commit(outputs.NoteKeyHolders(f.Room)...)
			demoted := Alice
			demoted.Moderator = false
			f.Commit(outputs.Withdraw(f.Now, f.Room, demoted, "")...)
		}, false},
		"the host returns": {StandingIn(Bob), func(f *Fixture) {
			f.Module = outputs.StandIns
			f.Tick()
		}, false},
		"a ticket is outdated": {Alice, func(f *Fixture) { f.Commit(outputs.Forget(f.Now, f.Room.State)...) }, false},
	} {
		f := NewFixture(t, captions.Module)
		f.Request(c.maker, typedRequest("create-key", ""), Accepted)
		key, sum := captions.Key(f.Room.State), outputs.Sum(f.Room.State)
		c.event(f)
		if key == "" || captions.IsKey(f.Room.State, key) != c.stays || (outputs.Sum(f.Room.State) == sum) != c.stays {
			t.Errorf("%s: the key was %q and is %q", name, key, captions.Key(f.Room.State))
		}
	}
}
