package module_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
)

const lobbyJID = "demo@lobby.meet.test"

func switchLobby(f *Fixture, value string) {
	f.Helper()
	writes, refusal := Component("lobby").Configure(f.Room, module.Form{"muc#roomconfig_membersonly": value})
	if refusal != nil {
		f.Fatal(Describe(refusal))
	}
	f.Commit(writes...)
}

// wantLobby checks what the service discovery says.
func wantLobby(f *Fixture, on bool) {
	f.Helper()
	features, info := []string{"muc_open"}, []module.FormField(nil)
	if on {
		features, info = []string{"muc_membersonly"}, []module.FormField{{"muc#roominfo_lobbyroom", "text-single", lobbyJID}}
	}
	if !slices.Equal(Component("lobby").Features(f.Room), features) || !slices.Equal(Component("lobby").Info(f.Room), info) {
		f.Errorf("features %v and form %v, want %v and %v", Component("lobby").Features(f.Room), Component("lobby").Info(f.Room), features, info)
	}
}

func TestLobbyAdmission(t *testing.T) {
	const wait = "registration-required"
	guest := module.Occupant{Affiliation: "none"}
	for _, c := range []struct {
		name           string
		switched, rule bool
		who            module.Occupant
		ahead          int
		want           string
	}{
		{"no lobby", false, false, guest, 1, Accepted},
		{"guest", true, false, guest, 1, wait},
		{"guest in an empty room", true, false, guest, 0, wait},
		{"member", true, false, module.Occupant{Affiliation: "member"}, 1, Accepted},
		{"owner", true, false, module.Occupant{Affiliation: "owner"}, 1, Accepted},
		{"host by login", true, false, module.Occupant{Affiliation: "none", Host: true}, 1, Accepted},
		{"rule, first to come", false, true, guest, 0, Accepted},
		{"rule, second to come", false, true, guest, 1, wait},
		{"rule, first but may not moderate", false, true, module.Occupant{Affiliation: "none", Follower: true}, 0, "not-allowed: the host is not here yet"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := NewFixture(t, Component("lobby"))
			f.Commit(module.FieldMembersOnly.Set(c.switched))
			if c.rule {
				f.Room.Settings = module.Settings{"lobby": "demo"}
			}
			refusal := Component("lobby").Admit(f.Room, module.Applicant{Occupant: c.who, Ahead: c.ahead})
			if got := Describe(refusal); got != c.want {
				t.Fatalf("got %q, want %q", got, c.want)
			}
			if c.want == wait && (!refusal.Detail.Is(module.NSJitmeet, "lobbyroom") || refusal.Detail.Text != lobbyJID) {
				t.Errorf("the guest is sent to %s", refusal.Detail.Bytes())
			}
		})
	}
}

func TestSwitchingTheLobbyOnEnrolsTheOccupants(t *testing.T) {
	f := NewFixture(t, Component("lobby"))
	wantLobby(f, false)
	switchLobby(f, "true")
	wantLobby(f, true)
	if diff := cmp.Diff(room.Values{"membersonly": "1", "aff/b@meet.test": "member", "aff/c@meet.test": "member"}, f.Room.State); diff != "" {
		t.Errorf("state (-want +got):\n%s", diff)
	}
	for value, want := range map[string]string{"1": Accepted, "maybe": "not-acceptable: not a boolean"} {
		if writes, refusal := Component("lobby").Configure(f.Room, module.Form{module.FormMembersOnly: value}); len(writes) > 0 || Describe(refusal) != want {
			t.Errorf("%s: writes %v, refusal %q", value, writes, Describe(refusal))
		}
	}
}

func TestLobbyOfTheRuleStaysOffOnceSwitchedOff(t *testing.T) {
	f := NewFixture(t, Component("lobby"))
	f.Room.Settings = module.Settings{"lobby": "demo"}
	wantLobby(f, true)
	f.Tick()
	if !module.FieldMembersOnly.Get(f.Room.State) || room.FieldAffiliation.Of(Bob.Person).Get(f.Room.State) != "member" {
		t.Errorf("state %q", f.Room.State)
	}
	switchLobby(f, "0")
	wantLobby(f, false)
	if due := Component("lobby").Next(f.Room); !due.IsZero() {
		t.Errorf("the rule is due again at %v", due)
	}
}

func TestLobbyRuleSelectsRooms(t *testing.T) {
	rule, err := module.SettingLobby.Parse("Standup, board-*, Clinic.example/*, Büro 1")
	if err != nil {
		t.Fatal(err)
	}
	for local, want := range map[string]bool{
		"standup": true, "board-2027": true, "[clinic_example]anna": true, "b%c3%bcro%201": true,
		"standup2": false, "board": false, "clinic_example": false, "[team]standup": false,
	} {
		if got := module.HasLobby(module.Room{JID: local + "@conference.meet.test", Settings: module.Settings{"lobby": rule}}); got != want {
			t.Errorf("%s has a lobby: %v", local, got)
		}
	}
}

func TestLobbySettingIsMadeCanonical(t *testing.T) {
	for typed, want := range map[string]string{" ": "", "*": "*", " A , /b/C*/ ": "a,b/c*", "Büro 1": "b%c3%bcro%201"} {
		for _, value := range []string{typed, want} {
			if got, err := module.SettingLobby.Parse(value); got != want || err != nil {
				t.Errorf("%q is read as %q, %v; want %q", value, got, err, want)
			}
		}
	}
	for _, typed := range []string{"a,,b", "/", "a/b/c", "https://meet.test/a"} {
		if got, err := module.SettingLobby.Parse(typed); err == nil {
			t.Errorf("%q is read as %q", typed, got)
		}
	}
}
