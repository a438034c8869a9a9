// Package interpretation is the room module that assigns interpreters to languages.
//
// A moderator sends the component interpretation <assign id="person" language="es"/> or <unassign id="person"/>, and an
// interpreter <floor on="true|false"/> to speak to everybody for a while, all in urn:atoll:interpretation. A person is an
// [module.Occupant].ID. Everybody gets {"interpreters": [{"id", "language", "floor"}]}. A listener asks for the microphones of a
// language by name, with ReceiverAudioSubscription on the bridge channel; nobody else gets them. Audio moderation does not
// apply to a language's channel. A kick or a ban ends the assignment. Each breakout room has its own interpreters.
package interpretation

import (
	"regexp"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Namespace is the namespace of requests about interpreters.
const Namespace = "urn:atoll:interpretation"

const (
	identity        = "interpretation"
	maxInterpreters = 32
	floorSuffix     = ":floor"
)

// channelLanguage is the syntax of a language tag (BCP 47) with at most three subtags.
var channelLanguage = regexp.MustCompile(`^[a-z]{2,3}(-[A-Za-z0-9]{2,8}){0,3}$`)

// Field lists the interpreters as id:language, separated by spaces. [Current] reads it.
var Field = room.Field[string]{Key: "interpreters", Codec: room.String}

// Interpreter is a person who is assigned to a language, whether present or not.
type Interpreter struct {
	// ID is the person's [module.Occupant].ID, so the assignment outlasts a reload.
	ID       string `json:"id"`
	Language string `json:"language"`
	// OnFloor says that the person speaks to everybody for now, as any participant does.
	OnFloor bool `json:"floor,omitempty"`
}

// Module keeps who interprets into which language. node/conference sets their microphones aside.
var Module = module.Module{
	Fields:         []room.Rule{Field.Rule()},
	UpdatesTickets: true, // an outdated ticket would put interpreters on the floor
	Address:        identity, Identity: identity,

	Handle: handle,
	Changed: func(r module.Room, _ room.Values, _ []string) []module.Notice {
		return []module.Notice{module.NewNotice(nil, interpretersMessage(r.State))}
	},

	GreetsEarly: true, // an interpreter who returns must know its role before it learns of audio moderation
	Greet: func(r module.Room, _ module.Occupant, g module.Greeting) []*stanza.Element {
		if g.Occasion == module.Resumed || g.Occasion == module.Entered && Field.Get(r.State) != "" {
			return []*stanza.Element{interpretersMessage(r.State)}
		}
		return nil
	},
}

// Assignments lists interpreters in the order of their assignment.
type Assignments []Interpreter

// Current returns those of a room.
func Current(state room.Reader) Assignments {
	all := Assignments{}
	for entry := range strings.FieldsSeq(Field.Get(state)) {
		entry, onFloor := strings.CutSuffix(entry, floorSuffix)
		if id, language, ok := strings.Cut(entry, ":"); ok && len(all) < maxInterpreters {
			all = append(all, Interpreter{id, language, onFloor})
		}
	}
	return all
}

// IsInterpreting reports whether the person with an ID speaks on a language's channel, and not on the floor.
func (all Assignments) IsInterpreting(id string) bool {
	at := all.index(id)
	return at >= 0 && !all[at].OnFloor
}

// IsOnChannel reports whether an occupant speaks on a language's channel.
func IsOnChannel(state room.Reader, o module.Occupant) bool {
	return Current(state).IsInterpreting(o.ID)
}

func (all Assignments) index(id string) int {
	return slices.IndexFunc(all, func(i Interpreter) bool { return i.ID == id })
}

func (all Assignments) writes() []room.Write {
	entries := make([]string, len(all))
	for at, i := range all {
		entries[at] = i.ID + ":" + i.Language
		if i.OnFloor {
			entries[at] += floorSuffix
		}
	}
	return []room.Write{Field.Set(strings.Join(entries, " "))}
}

func interpretersMessage(state room.Reader) *stanza.Element {
	return module.JSONMessage(identity, module.Object{"interpreters": Current(state)})
}

func handle(r module.Room, req *module.Request) ([]room.Write, *module.Refusal) {
	switch e := req.Stanza.Child(Namespace, "*"); {
	case e == nil:
	case e.Local == "floor":
		return switchFloor(r.State, req.From.ID, e.Attr("on") == "true")
	case !req.From.Moderator:
		return nil, module.ModeratorsOnly()
	case e.Local == "assign":
		return assign(r, Interpreter{ID: e.Attr("id"), Language: e.Attr("language")})
	case e.Local == "unassign":
		return Unassign(r.State, e.Attr("id")), nil
	}
	return nil, module.BadRequest("want assign, unassign or floor")
}

func assign(r module.Room, assigned Interpreter) ([]room.Write, *module.Refusal) {
	all := Current(r.State)
	isPresent := slices.ContainsFunc(r.Occupants(), func(o module.Occupant) bool {
		return o.ID == assigned.ID && !o.ChatOnly
	})
	switch at := all.index(assigned.ID); {
	case !channelLanguage.MatchString(assigned.Language):
		return nil, module.NotAcceptable("want a language tag, such as es or pt-BR")
	case at >= 0:
		all[at] = assigned
	case !isPresent:
		return nil, module.NotFound("no such participant")
	case len(all) >= maxInterpreters:
		return nil, module.OverLimit("a meeting has at most %d interpreters", maxInterpreters)
	default:
		all = append(all, assigned)
	}
	return all.writes(), nil
}

// Unassign returns the writes that end a person's assignment, if there is one.
func Unassign(state room.Reader, id string) []room.Write {
	all := Current(state)
	if at := all.index(id); at >= 0 {
		return slices.Delete(all, at, at+1).writes()
	}
	return nil
}

func switchFloor(state room.Reader, id string, on bool) ([]room.Write, *module.Refusal) {
	all := Current(state)
	at := all.index(id)
	if at < 0 {
		return nil, module.NotAllowed("you are not an interpreter")
	}
	all[at].OnFloor = on
	return all.writes(), nil
}
