package module

import "github.com/atoll-mesh/atoll/cascade/room"

// MaxEnrolled is how many occupants become members when a room turns members-only. One commit holds 256 writes.
const MaxEnrolled = 200

const formMembersOnly = "muc#roomconfig_membersonly"

// FieldMembersOnly admits only people with an affiliation.
var FieldMembersOnly = room.Field[bool]{Key: "membersonly", Codec: room.Bool, Rank: room.Prefer(false, true), Restricts: true}

// membersOnly is the members-only room of XEP-0045 7.2.6.
var membersOnly = Module{
	Fields: []room.Rule{FieldMembersOnly.Rule()},

	Features: func(r Room) []string {
		if FieldMembersOnly.Get(r.State) {
			return []string{"muc_membersonly"}
		}
		return []string{"muc_open"}
	},

	Form: func(r Room) []FormField {
		return []FormField{Checkbox(formMembersOnly, FieldMembersOnly.Get(r.State))}
	},

	Configure: func(r Room, form Form) ([]room.Write, *Refusal) {
		before := FieldMembersOnly.Get(r.State)
		after, refusal := form.Bool(formMembersOnly, before)
		switch {
		case refusal != nil || after == before:
			return nil, refusal
		case after:
			return append(enroll(r.Occupants()), FieldMembersOnly.Set(true)), nil
		}
		return []room.Write{FieldMembersOnly.Set(false)}, nil
	},

	Admit: func(r Room, a Applicant) *Refusal {
		if FieldMembersOnly.Get(r.State) && a.Affiliation == "none" {
			return &Refusal{Type: "auth", Condition: "registration-required"}
		}
		return nil
	},
}

// enroll makes the earliest occupants members, so that they can rejoin. The others may stay, but cannot rejoin.
func enroll(occupants []Occupant) []room.Write {
	var writes []room.Write
	for _, o := range occupants {
		if o.Affiliation == "none" && len(writes) < MaxEnrolled {
			writes = append(writes, room.FieldAffiliation.Of(o.Person).Set("member"))
		}
	}
	return writes
}
