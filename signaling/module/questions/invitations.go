package questions

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	// InvitationLifetime leaves a viewer time to set up a microphone.
	InvitationLifetime = 10 * time.Minute
	maxInvitations     = 10

	commandRedeem = "redeem"
)

// InvitationState says what has become of an invitation.
type InvitationState string

// The states of an invitation.
const (
	Invited  InvitationState = "invited"
	Declined InvitationState = "declined"
	Joined   InvitationState = "joined"
)

// Invitation lets the asker of a question join once, past the lobby and the password.
type Invitation struct {
	Question string          `json:"question"`
	Viewer   uint64          `json:"viewer"`
	User     string          `json:"user,omitempty"`
	State    InvitationState `json:"state"`
	// Grant is the secret that only this viewer is told. It is "" unless State is Invited.
	Grant string `json:"grant,omitempty"`
	At    int64  `json:"at"` // Unix milliseconds
	// Key and Broadcast are when the viewer key was made and the broadcast began. The invitation ends with either.
	Key       int64 `json:"key"`
	Broadcast int64 `json:"broadcast"`
}

func (i Invitation) end() time.Time { return time.UnixMilli(i.At).Add(InvitationLifetime) }

func (i Invitation) isVoid(state room.Reader) bool {
	b := webcast.Current(state)
	return !b.On || b.Since != i.Broadcast || i.Key != webcast.FieldViewerKey.Get(state).Since
}

// fieldInvitations is a JSON list. The latest write wins, so that a concurrent one cannot outlast a withdrawal.
var fieldInvitations = room.Field[string]{Key: "stage-invitations", Codec: room.String, Merge: room.LastWins}

func storedInvitations(state room.Reader) []Invitation {
	text := fieldInvitations.Get(state)
	if text == "" {
		return nil
	}
	all, _ := module.JSONCodec[[]Invitation]().Decode(text)
	return all
}

func setInvitations(all []Invitation) room.Write {
	if len(all) == 0 {
		return fieldInvitations.Set("")
	}
	return fieldInvitations.Set(module.EncodeJSON(all))
}

// Invitations returns those that have not ended.
func Invitations(now time.Time, state room.Reader) []Invitation {
	return slices.DeleteFunc(storedInvitations(state), func(i Invitation) bool { return !now.Before(i.end()) || i.isVoid(state) })
}

func nextInvitationEnd(r module.Room) (next time.Time) {
	for _, i := range storedInvitations(r.State) {
		if i.isVoid(r.State) {
			return module.Immediately
		}
		if next.IsZero() || i.end().Before(next) {
			next = i.end()
		}
	}
	return next
}

func isInvited(all []Invitation, q Question) bool {
	id := q.ID()
	return slices.ContainsFunc(all, func(i Invitation) bool { return i.Question == id && i.State == Invited })
}

func inviteAsker(now time.Time, r module.Room, q Question) ([]room.Write, *module.Refusal) {
	all := Invitations(now, r.State)
	switch {
	case !webcast.Current(r.State).On:
		return nil, module.NotAllowed(webcast.ErrOff.Error())
	case isInvited(all, q):
		return nil, nil
	}
	all = slices.DeleteFunc(all, func(i Invitation) bool { return i.Viewer == q.Viewer })
	if len(all) >= maxInvitations {
		over := slices.IndexFunc(all, func(i Invitation) bool { return i.State != Invited })
		if over < 0 {
			return nil, module.OverLimit("at most %d viewers can be invited at once", maxInvitations)
		}
		all = slices.Delete(all, over, over+1)
	}
	return []room.Write{setInvitations(append(all, Invitation{
		Question: q.ID(), Viewer: q.Viewer, User: q.User, State: Invited, Grant: r.NewSecret(),
		At:  module.AfterLastEnd(now, r.State),
		Key: webcast.FieldViewerKey.Get(r.State).Since, Broadcast: webcast.Current(r.State).Since,
	}))}, nil
}

func withdrawInvitation(now time.Time, state room.Reader, q Question) room.Write {
	id := q.ID()
	return setInvitations(slices.DeleteFunc(Invitations(now, state), func(i Invitation) bool { return i.Question == id }))
}

// DeclineInvitations returns the write that ends the invitations for some questions.
func DeclineInvitations(now time.Time, state room.Reader, questions []string) room.Write {
	all := Invitations(now, state)
	for n, i := range all {
		if i.State == Invited && slices.Contains(questions, i.Question) {
			all[n].State = Declined
			all[n].Grant = ""
		}
	}
	return setInvitations(all)
}

// GrantOf returns the grant in the MUC element of a join, or "".
func GrantOf(x *stanza.Element) string {
	if e := x.Child(webcast.Namespace, "invitation"); e != nil {
		return e.Text
	}
	return ""
}

// IsGranted reports whether a grant lets a user in. A viewer who was logged in must be so as the same user.
func IsGranted(now time.Time, state room.Reader, grant, user string) bool {
	return grant != "" && indexOfGrant(Invitations(now, state), state, grant, user) >= 0
}

func indexOfGrant(all []Invitation, state room.Reader, grant, user string) int {
	return slices.IndexFunc(all, func(i Invitation) bool {
		isForUser := i.User == "" || i.User == user
		return module.MatchesSecret(i.Grant, grant) && isForUser && module.LastRemoval(state, user).At < i.At
	})
}

// Redemption returns the request that a node makes for an occupant who has joined by a grant, and its module.
func Redemption(domain, grant string) (*module.Module, *stanza.Element) {
	request := stanza.New("jabber:client", "message", "to", Module.JID(domain))
	command := module.JSONMessage(identity, module.Object{"command": commandRedeem, "grant": grant})
	request.Children = append(request.Children, command)
	return &Module, request
}

// redeemInvitation uses a grant up, and makes its holder a member as an admission from the lobby would.
func redeemInvitation(now time.Time, r module.Room, from module.Occupant, grant string) []room.Write {
	all := Invitations(now, r.State)
	n := indexOfGrant(all, r.State, grant, from.User)
	if n < 0 {
		return nil
	}
	all[n].State = Joined
	all[n].Grant = ""
	writes := []room.Write{setInvitations(all)}
	if module.HasLobby(r) && from.Affiliation == "none" {
		writes = append(writes, room.FieldAffiliation.Of(from.Person).Set("member"))
	}
	return writes
}
