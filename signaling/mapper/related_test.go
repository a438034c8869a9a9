package mapper

import "testing"

func TestRelatedAddresses(t *testing.T) {
	const id = "0123abcd"
	for _, c := range []struct{ main, public, breakout, lobby string }{
		{"room@conference.meet.test", "room@conference.meet.test", id + ".room@breakout.meet.test", "room@lobby.meet.test"},
		{"v1.2@conference.meet.test", "v1.2@conference.meet.test", id + ".v1.2@breakout.meet.test", "v1.2@lobby.meet.test"},
		{"[team]room@conference.meet.test", "room@conference.team.meet.test", id + ".[team]room@breakout.meet.test", "[team]room@lobby.meet.test"},
	} {
		t.Run(c.main, func(t *testing.T) {
			breakout := meet.Breakout(c.main, id)
			for address, want := range map[string]struct{ id, public string }{c.main: {"", c.public}, breakout: {id, c.breakout}} {
				if main, id := meet.Main(address); main != c.main || id != want.id {
					t.Errorf("%s is room %q of %s", address, id, main)
				}
				if public, lobby := meet.Public(address), meet.Lobby(address); public != want.public || lobby != c.lobby {
					t.Errorf("%s is shown as %s, with the lobby %s", address, public, lobby)
				}
				if got, ok, err := meet.Find(want.public + "/Nick"); !ok || err != nil || got.JID.String() != address+"/Nick" || got.As != want.public {
					t.Errorf("%s is found as %+v, %v, %v", want.public, got, ok, err)
				}
			}
			if main, ok := meet.FindLobby(c.lobby + "/Nick"); !ok || main != c.main {
				t.Errorf("%s is the lobby of %s, %v", c.lobby, main, ok)
			}
		})
	}
}

func TestRelatedAddressesIgnoreCase(t *testing.T) {
	if main, ok := meet.FindLobby("Room@Lobby.Meet.test"); !ok || main != "room@conference.meet.test" {
		t.Errorf("the lobby of %s, %v", main, ok)
	}
	if got, _, err := meet.Find("0123abcd.Room@Breakout.Meet.test"); err != nil || got.As != "0123abcd.room@breakout.meet.test" {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestWhatIsNoLobby(t *testing.T) {
	for _, address := range []string{"", "lobby.meet.test", "@lobby.meet.test", "a b@lobby.meet.test", "room@conference.meet.test", "room@lobby.meet.test.evil", "a/room@lobby.meet.test"} {
		if main, ok := meet.FindLobby(address); ok {
			t.Errorf("%q is the lobby of %s", address, main)
		}
	}
}

func TestWhatIsNoBreakoutRoom(t *testing.T) {
	for _, local := range []string{"", "room", "0123abcd", "0123abcd.", "0123abc.room", "0123abcg.room", "0123abcd.a b"} {
		if got, ok, err := meet.Find(local + "@breakout.meet.test"); !ok || err == nil {
			t.Errorf("%q is found as %+v, %v", local, got, ok)
		}
	}
	for _, address := range []string{"room@team.breakout.meet.test", "room@0123abcd.breakout.other.test"} {
		if main, id := meet.Main(address); main != address || id != "" {
			t.Errorf("%s is room %q of %s", address, id, main)
		}
	}
}
