package module

import (
	"regexp"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// NSInterpretation is the namespace of requests about interpreters.
const NSInterpretation = "urn:atoll:interpretation"

const (
	interpretationIdentity = "interpretation"
	maxInterpreters        = 32
	floorSuffix            = ":floor"
)

// channelLanguage is the syntax of a language tag (BCP 47) with at most three subtags.
var channelLanguage = regexp.MustCompile(`^[a-z]{2,3}(-[A-Za-z0-9]{2,8}){0,3}$`)

// FieldInterpreters lists the interpreters as id:language, separated by spaces. [Interpreters] reads it.
var FieldInterpreters = room.Field[string]{Key: "interpreters", Codec: room.String}

// Interpreter is a person who is assigned to a language, whether present or not.
type Interpreter struct {
	// ID is the person's [Occupant].ID, so the assignment outlasts a reload.
	ID       string `json:"id"`
	Language string `json:"language"`
	// OnFloor says that the person speaks to everybody for now, as any participant does.
	OnFloor bool `json:"floor,omitempty"`
}

// interpretation keeps who interprets into which language. node/conference sets their microphones aside.
var interpretation = Module{
	Fields:         []room.Rule{FieldInterpreters.Rule()},
	UpdatesTickets: true, // an outdated ticket would put interpreters on the floor
	Address:        interpretationIdentity, Identity: interpretationIdentity,

	Handle: handleInterpretation,
	Changed: func(r Room, _ room.Values, _ []string) []Notice {
		return []Notice{notice(nil, interpretersMessage(r.State))}
	},

	GreetsEarly: true, // an interpreter who returns must know its role before it learns of audio moderation
	Greet: func(r Room, _ Occupant, g Greeting) []*stanza.Element {
		if g.Occasion == Resumed || g.Occasion == Entered && FieldInterpreters.Get(r.State) != "" {
			return []*stanza.Element{interpretersMessage(r.State)}
		}
		return nil
	},
}

// Assignments lists interpreters in the order of their assignment.
type Assignments []Interpreter

// Interpreters returns those of a room.
func Interpreters(state room.Reader) Assignments {
	all := Assignments{}
	for entry := range strings.FieldsSeq(FieldInterpreters.Get(state)) {
		entry, onFloor := strings.CutSuffix(entry, floorSuffix)
		if id, language, ok := strings.Cut(entry, ":"); ok && len(all) < maxInterpreters {
			all = append(all, Interpreter{id, language, onFloor})
		}
	}
	return all
}

// IsInterpreting reports whether the person with an [Occupant].ID speaks on a language's channel, and not on the floor.
func (all Assignments) IsInterpreting(id string) bool {
	at := all.index(id)
	return at >= 0 && !all[at].OnFloor
}

// IsOnChannel reports whether an occupant speaks on a language's channel.
func IsOnChannel(state room.Reader, o Occupant) bool { return Interpreters(state).IsInterpreting(o.ID) }

func (all Assignments) index(id string) int {
	return slices.IndexFunc(all, func(i Interpreter) bool { return i.ID == id })
}

func (all Assignments) writes() []room.Write {
	entries := make([]string, len(all))
	for at, i := range all {
		if entries[at] = i.ID + ":" + i.Language; i.OnFloor {
			entries[at] += floorSuffix
		}
	}
	return []room.Write{FieldInterpreters.Set(strings.Join(entries, " "))}
}

func interpretersMessage(state room.Reader) *stanza.Element {
	return jsonMessage(interpretationIdentity, object{"interpreters": Interpreters(state)})
}

func handleInterpretation(r Room, req *Request) ([]room.Write, *Refusal) {
	switch e := req.Stanza.Child(NSInterpretation, "*"); {
	case e == nil:
	case e.Local == "floor":
		return switchFloor(r.State, req.From.ID, e.Attr("on") == "true")
	case !req.From.Moderator:
		return nil, moderatorsOnly()
	case e.Local == "assign":
		return assignInterpreter(r, Interpreter{ID: e.Attr("id"), Language: e.Attr("language")})
	case e.Local == "unassign":
		return unassignInterpreter(r.State, e.Attr("id")), nil
	}
	return nil, badRequest("want assign, unassign or floor")
}

func assignInterpreter(r Room, assigned Interpreter) ([]room.Write, *Refusal) {
	all := Interpreters(r.State)
	isPresent := slices.ContainsFunc(r.Occupants(), func(o Occupant) bool { return o.ID == assigned.ID && !o.ChatOnly })
	switch at := all.index(assigned.ID); {
	case !channelLanguage.MatchString(assigned.Language):
		return nil, NotAcceptable("want a language tag, such as es or pt-BR")
	case at >= 0:
		all[at] = assigned
	case !isPresent:
		return nil, notFound("no such participant")
	case len(all) >= maxInterpreters:
		return nil, OverLimit("a meeting has at most %d interpreters", maxInterpreters)
	default:
		all = append(all, assigned)
	}
	return all.writes(), nil
}

func unassignInterpreter(state room.Reader, id string) []room.Write {
	all := Interpreters(state)
	if at := all.index(id); at >= 0 {
		return slices.Delete(all, at, at+1).writes()
	}
	return nil
}

func switchFloor(state room.Reader, id string, on bool) ([]room.Write, *Refusal) {
	all := Interpreters(state)
	at := all.index(id)
	if at < 0 {
		return nil, notAllowed("you are not an interpreter")
	}
	all[at].OnFloor = on
	return all.writes(), nil
}
