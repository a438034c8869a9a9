package captions

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// MaxTypists is how many occupants may type captions.
const MaxTypists = 8

// typist is an appointed occupant. The nick is kept only so that a reload changes the state, which tells everybody.
type typist struct {
	ID   string `json:"id"`
	Nick string `json:"nick"`
}

var (
	// fieldTypist lists who may type captions, in JSON.
	fieldTypist = room.Field[string]{Key: "typists", Codec: room.String, Merge: room.LastWins}
	// FieldKey admits a captioner's software.
	FieldKey = room.Field[module.Key]{Key: "captionkey", Codec: module.JSONCodec[module.Key](), Merge: room.LastWins}
)

func readTypists(state room.Reader) (all []typist) {
	if text := fieldTypist.Get(state); text != "" {
		all, _ = module.JSONCodec[[]typist]().Decode(text)
	}
	return all
}

func writeTypists(all []typist) room.Write { return fieldTypist.Set(module.EncodeJSON(all)) }

// Key returns the key of the captioner's URL, "" if there is none.
func Key(state room.Reader) string { return module.CurrentKey(state, FieldKey) }

// IsKey reports, in constant time, whether a token is the key of the captioner's URL. An encrypted meeting has none.
func IsKey(state room.Reader, token string) bool {
	return module.MatchesSecret(Key(state), token) && module.StoredCheck(state) == ""
}

// IsTypist reports whether the occupant with a [module.Occupant].ID may type captions.
func IsTypist(state room.Reader, id string) bool {
	return slices.ContainsFunc(readTypists(state), func(t typist) bool { return t.ID == id })
}

// InUse reports whether automatic captions run, or somebody may type any.
func InUse(state room.Reader) bool {
	return Current(state).On || Key(state) != "" || len(readTypists(state)) > 0
}

func hadTypedCaptions(state room.Values) bool {
	return state[FieldKey.Key] != "" || state[fieldTypist.Key] != ""
}

// presentTypists returns the appointed occupants, with the nicks that they have now.
func presentTypists(r module.Room) (present []typist) {
	all := readTypists(r.State)
	if len(all) == 0 {
		return nil
	}
	for o := range r.Roles {
		if slices.ContainsFunc(all, func(t typist) bool { return t.ID == o.ID }) {
			present = append(present, typist{o.ID, o.Nick})
		}
	}
	return present
}

// Typists notes the new nick of a typist who has reloaded the page.
var Typists = module.Module{
	Next: func(r module.Room) time.Time { return module.DueIf(renamedTypists(r) != nil) },
	Tick: func(_ time.Time, r module.Room) ([]room.Write, []module.Expulsion) {
		if all := renamedTypists(r); all != nil {
			return []room.Write{writeTypists(all)}, nil
		}
		return nil, nil
	},
}

// renamedTypists returns nil if no nick has changed.
func renamedTypists(r module.Room) []typist {
	before := readTypists(r.State)
	after := slices.Clone(before)
	for _, t := range presentTypists(r) {
		after[slices.IndexFunc(after, func(old typist) bool { return old.ID == t.ID })] = t
	}
	if slices.Equal(before, after) {
		return nil
	}
	return after
}

// appointTypist forgets the typists who have left only to make room, because they may be reloading.
func appointTypist(r module.Room, nick string, appointed bool) ([]room.Write, *module.Refusal) {
	occupants := r.Occupants()
	i := slices.IndexFunc(occupants, func(o module.Occupant) bool { return o.Nick == nick })
	if i < 0 {
		return nil, module.NotFound("nobody has that id")
	}
	all := typistsWithout(r.State, occupants[i].ID)
	if appointed && len(all) >= MaxTypists {
		all = slices.DeleteFunc(all, func(t typist) bool {
			return !slices.ContainsFunc(occupants, func(o module.Occupant) bool { return o.ID == t.ID })
		})
	}
	if appointed {
		all = append(all, typist{occupants[i].ID, nick})
	}
	if len(all) > MaxTypists {
		return nil, module.OverLimit("a room has at most %d typists", MaxTypists)
	}
	return []room.Write{writeTypists(all)}, nil
}

// DismissTypist returns the writes that end the appointment of a [module.Occupant].ID, if it has one.
func DismissTypist(state room.Reader, id string) []room.Write {
	if !IsTypist(state, id) {
		return nil
	}
	return []room.Write{writeTypists(typistsWithout(state, id))}
}

func typistsWithout(state room.Reader, id string) []typist {
	return slices.DeleteFunc(slices.Clone(readTypists(state)), func(t typist) bool { return t.ID == id })
}

func writeKey(r module.Room, req *module.Request, action string) ([]room.Write, *module.Refusal) {
	switch _, place := r.Names.Main(r.JID); {
	case place != "":
		return nil, module.NotAllowed("only the main room has a URL for a captioner")
	case action == "revoke-key":
		return []room.Write{FieldKey.Set(module.Key{})}, nil
	case r.IsEncrypted():
		return nil, module.NotAllowed("the meeting is encrypted end to end").Because(errcode.CaptionsEncrypted)
	case action == "create-key" && Key(r.State) != "":
		return nil, nil
	}
	return []room.Write{FieldKey.Set(module.NewKey(req.Now, r, req.From))}, nil
}

func addTypedStatus(r module.Room, to module.Occupant, status module.Object) {
	nicks := []string{}
	for _, t := range presentTypists(r) {
		nicks = append(nicks, t.Nick)
	}
	status["typists"], status["captioner"] = nicks, Key(r.State) != ""
	if to.Moderator {
		status["key"] = module.KeyFor(r.State, FieldKey, to)
	}
}
