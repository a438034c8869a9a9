package module

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// MaxEnrolled is how many occupants become members when the lobby is switched on: all of a full room, with the
// reserves that signaling/muc adds.
const MaxEnrolled = maxRoomSize + 60

const formMembersOnly = "muc#roomconfig_membersonly"

var (
	// FieldMembersOnly admits only people with an affiliation. The others wait in the lobby.
	FieldMembersOnly = room.Field[bool]{Key: "membersonly", Codec: room.Bool, Rank: room.Prefer(false, true), Restricts: true}
	// fieldRuleApplied says that the operator's rule or the stored room has switched the lobby on, so that a moderator can switch it off.
	fieldRuleApplied = room.Field[bool]{Key: "lobbyrule", Codec: room.Bool}
)

var settingLobby = RoomsSetting("lobby", "rooms that start with their lobby on")

// Lobby is the members-only room of XEP-0045 7.2.6, which Jitsi's clients show as a lobby. A moderator admits a guest
// by an invitation, which makes it a member. signaling/lobby serves the guests while they wait.
// ask may refuse a guest with a question before it is sent there.
func Lobby(ask func(Room, Applicant) *Refusal) Module {
	return Module{
		Meeting:  true,
		Fields:   []room.Rule{FieldMembersOnly.Rule(), fieldRuleApplied.Rule()},
		Settings: []Setting{settingLobby},
		Address:  "lobby", Identity: "lobbyrooms",
		// Nodes pass no messages between a waiting guest and the moderators.
		ClientConfig: map[string]any{"lobby": Object{"enableChat": false}},

		Features: func(r Room) []string {
			if CallersWait.Get(r) && !HasLobby(r) { // Jitsi's clients watch only the lobby of a members-only room
				return append(LobbyFeatures(true), featureOnlyCallers)
			}
			return LobbyFeatures(HasLobby(r))
		},
		Info: func(r Room) []FormField { return LobbyInfo(r, HasLobby(r) || CallersWait.Get(r)) },
		Form: func(r Room) []FormField { return []FormField{Checkbox(formMembersOnly, FieldMembersOnly.Get(r.State))} },

		Configure: func(r Room, form Form) ([]room.Write, *Refusal) {
			before := FieldMembersOnly.Get(r.State)
			after, refusal := form.Bool(formMembersOnly, before)
			switch {
			case refusal != nil || after == before:
				return nil, refusal
			case after:
				return closeLobby(r), nil
			}
			return []room.Write{FieldMembersOnly.Set(false)}, nil
		},

		Lock: true,
		Admit: func(r Room, a Applicant) *Refusal {
			switch {
			case !HasLobby(r), a.Affiliation != "none", a.Host && LastRemoval(r.State, a.User).At == 0:
				return nil
			case a.Ahead > 0, FieldMembersOnly.Get(r.State):
				if question := ask(r, a); question != nil { // so that nobody is admitted who then declines
					return question
				}
				detail := stanza.New(NSJitmeet, "lobbyroom").WithText(r.Names.Lobby(r.JID))
				return &Refusal{Type: "auth", Condition: "registration-required", Detail: detail}
			case a.Follower:
				return NoHost()
			}
			return nil // the first to come moderates
		},

		Next: func(r Room) time.Time { return DueIf(isRuleDue(r)) },
		Tick: func(_ time.Time, r Room) ([]room.Write, []Expulsion) {
			return append(closeLobby(r), fieldRuleApplied.Set(true)), nil
		},
	}
}

// HasLobby reports whether guests must wait to be admitted.
func HasLobby(r Room) bool { return FieldMembersOnly.Get(r.State) || isRuleDue(r) }

func isRuleDue(r Room) bool {
	isStoredWithLobby := r.Stored != nil && r.Stored.Lobby
	return !fieldRuleApplied.Get(r.State) && (r.IsListed(settingLobby) || isStoredWithLobby)
}

// closeLobby makes the occupants members, so that they can rejoin, and then the room members-only. A stored room's
// hosts are left out, or they would pass the lobby after their link was revoked.
func closeLobby(r Room) []room.Write {
	var writes []room.Write
	for _, o := range r.Occupants() {
		hostsStoredRoom := o.Host && r.Stored != nil
		if o.Affiliation == "none" && !hostsStoredRoom && len(writes) < MaxEnrolled {
			writes = append(writes, room.FieldAffiliation.Of(o.Person).Set("member"))
		}
	}
	return append(writes, FieldMembersOnly.Set(true))
}

// LobbyFeatures returns what service discovery says of a room with or without a lobby.
func LobbyFeatures(on bool) []string {
	if on {
		return []string{"muc_membersonly"}
	}
	return []string{"muc_open"}
}

// LobbyInfo returns the form field that names the lobby, if it is on.
func LobbyInfo(r Room, on bool) []FormField {
	if !on {
		return nil
	}
	return []FormField{{"muc#roominfo_lobbyroom", "text-single", r.Names.Lobby(r.JID)}}
}
