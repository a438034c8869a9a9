package module

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/room"
)

const lobbyJID = "demo@lobby.meet.test"

func (f *fixture) switchLobby(value string) {
	f.Helper()
	writes, refusal := component("lobby").Configure(f.room, Form{"muc#roomconfig_membersonly": value})
	if refusal != nil {
		f.Fatal(describe(refusal))
	}
	f.commit(writes...)
}

// wantLobby checks what the service discovery says.
func (f *fixture) wantLobby(on bool) {
	f.Helper()
	features, info := []string{"muc_open"}, []FormField(nil)
	if on {
		features, info = []string{"muc_membersonly"}, []FormField{{"muc#roominfo_lobbyroom", "text-single", lobbyJID}}
	}
	if !slices.Equal(component("lobby").Features(f.room), features) || !slices.Equal(component("lobby").Info(f.room), info) {
		f.Errorf("features %v and form %v, want %v and %v", component("lobby").Features(f.room), component("lobby").Info(f.room), features, info)
	}
}

func TestLobbyAdmission(t *testing.T) {
	const wait = "registration-required"
	guest := Occupant{Affiliation: "none"}
	for _, c := range []struct {
		name           string
		switched, rule bool
		who            Occupant
		ahead          int
		want           string
	}{
		{"no lobby", false, false, guest, 1, accepted},
		{"guest", true, false, guest, 1, wait},
		{"guest in an empty room", true, false, guest, 0, wait},
		{"member", true, false, Occupant{Affiliation: "member"}, 1, accepted},
		{"owner", true, false, Occupant{Affiliation: "owner"}, 1, accepted},
		{"host by login", true, false, Occupant{Affiliation: "none", Host: true}, 1, accepted},
		{"rule, first to come", false, true, guest, 0, accepted},
		{"rule, second to come", false, true, guest, 1, wait},
		{"rule, first but may not moderate", false, true, Occupant{Affiliation: "none", Follower: true}, 0, "not-allowed: the host is not here yet"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t, component("lobby"))
			f.commit(FieldMembersOnly.Set(c.switched))
			if c.rule {
				f.room.Settings = Settings{"lobby": "demo"}
			}
			refusal := component("lobby").Admit(f.room, Applicant{Occupant: c.who, Ahead: c.ahead})
			if got := describe(refusal); got != c.want {
				t.Fatalf("got %q, want %q", got, c.want)
			}
			if c.want == wait && (!refusal.Detail.Is(nsJitmeet, "lobbyroom") || refusal.Detail.Text != lobbyJID) {
				t.Errorf("the guest is sent to %s", refusal.Detail.Bytes())
			}
		})
	}
}

func TestSwitchingTheLobbyOnEnrolsTheOccupants(t *testing.T) {
	f := newFixture(t, component("lobby"))
	f.wantLobby(false)
	f.switchLobby("true")
	f.wantLobby(true)
	if diff := cmp.Diff(room.Values{"membersonly": "1", "aff/b@meet.test": "member", "aff/c@meet.test": "member"}, f.room.State); diff != "" {
		t.Errorf("state (-want +got):\n%s", diff)
	}
	for value, want := range map[string]string{"1": accepted, "maybe": "not-acceptable: not a boolean"} {
		if writes, refusal := component("lobby").Configure(f.room, Form{formMembersOnly: value}); len(writes) > 0 || describe(refusal) != want {
			t.Errorf("%s: writes %v, refusal %q", value, writes, describe(refusal))
		}
	}
}

func TestLobbyOfTheRuleStaysOffOnceSwitchedOff(t *testing.T) {
	f := newFixture(t, component("lobby"))
	f.room.Settings = Settings{"lobby": "demo"}
	f.wantLobby(true)
	f.tick()
	if !FieldMembersOnly.Get(f.room.State) || room.FieldAffiliation.Of(bob.Person).Get(f.room.State) != "member" {
		t.Errorf("state %q", f.room.State)
	}
	f.switchLobby("0")
	f.wantLobby(false)
	if due := component("lobby").Next(f.room); !due.IsZero() {
		t.Errorf("the rule is due again at %v", due)
	}
}

func TestLobbyRuleSelectsRooms(t *testing.T) {
	rule, err := settingLobby.Parse("Standup, board-*, Clinic.example/*, Büro 1")
	if err != nil {
		t.Fatal(err)
	}
	for local, want := range map[string]bool{
		"standup": true, "board-2027": true, "[clinic_example]anna": true, "b%c3%bcro%201": true,
		"standup2": false, "board": false, "clinic_example": false, "[team]standup": false,
	} {
		if got := HasLobby(Room{JID: local + "@conference.meet.test", Settings: Settings{"lobby": rule}}); got != want {
			t.Errorf("%s has a lobby: %v", local, got)
		}
	}
}

func TestLobbySettingIsMadeCanonical(t *testing.T) {
	for typed, want := range map[string]string{" ": "", "*": "*", " A , /b/C*/ ": "a,b/c*", "Büro 1": "b%c3%bcro%201"} {
		for _, value := range []string{typed, want} {
			if got, err := settingLobby.Parse(value); got != want || err != nil {
				t.Errorf("%q is read as %q, %v; want %q", value, got, err, want)
			}
		}
	}
	for _, typed := range []string{"a,,b", "/", "a/b/c", "https://meet.test/a"} {
		if got, err := settingLobby.Parse(typed); err == nil {
			t.Errorf("%q is read as %q", typed, got)
		}
	}
}
