package module

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/errcode"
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
	// fieldCaptionKey admits a captioner's software.
	fieldCaptionKey = room.Field[key]{Key: "captionkey", Codec: jsonCodec[key](), Merge: room.LastWins}
)

func readTypists(state room.Reader) (all []typist) {
	if text := fieldTypist.Get(state); text != "" {
		all, _ = jsonCodec[[]typist]().Decode(text)
	}
	return all
}

func writeTypists(all []typist) room.Write { return fieldTypist.Set(encodeJSON(all)) }

// CaptionKey returns the key of the captioner's URL, "" if there is none.
func CaptionKey(state room.Reader) string { return currentKey(state, fieldCaptionKey) }

// IsCaptionKey reports, in constant time, whether a token is the key of the captioner's URL. An encrypted meeting has none.
func IsCaptionKey(state room.Reader, token string) bool {
	return matches(CaptionKey(state), token) && StoredCheck(state) == ""
}

// IsTypist reports whether the occupant with an [Occupant].ID may type captions.
func IsTypist(state room.Reader, id string) bool {
	return slices.ContainsFunc(readTypists(state), func(t typist) bool { return t.ID == id })
}

// HasCaptions reports whether automatic captions run, or somebody may type any.
func HasCaptions(state room.Reader) bool {
	return CurrentCaptions(state).On || CaptionKey(state) != "" || len(readTypists(state)) > 0
}

func hadTypedCaptions(state room.Values) bool {
	return state[fieldCaptionKey.Key] != "" || state[fieldTypist.Key] != ""
}

// presentTypists returns the appointed occupants, with the nicks that they have now.
func presentTypists(r Room) (present []typist) {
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

// typists notes the new nick of a typist who has reloaded the page.
var typists = Module{
	Next: func(r Room) time.Time { return dueIf(renamedTypists(r) != nil) },
	Tick: func(_ time.Time, r Room) ([]room.Write, []Expulsion) {
		if all := renamedTypists(r); all != nil {
			return []room.Write{writeTypists(all)}, nil
		}
		return nil, nil
	},
}

// renamedTypists returns nil if no nick has changed.
func renamedTypists(r Room) []typist {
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
func appointTypist(r Room, nick string, appointed bool) ([]room.Write, *Refusal) {
	occupants := r.Occupants()
	i := slices.IndexFunc(occupants, func(o Occupant) bool { return o.Nick == nick })
	if i < 0 {
		return nil, notFound("nobody has that id")
	}
	all := typistsWithout(r.State, occupants[i].ID)
	if appointed && len(all) >= MaxTypists {
		all = slices.DeleteFunc(all, func(t typist) bool {
			return !slices.ContainsFunc(occupants, func(o Occupant) bool { return o.ID == t.ID })
		})
	}
	if appointed {
		all = append(all, typist{occupants[i].ID, nick})
	}
	if len(all) > MaxTypists {
		return nil, OverLimit("a room has at most %d typists", MaxTypists)
	}
	return []room.Write{writeTypists(all)}, nil
}

// dismissTypist returns the writes that end the appointment of an [Occupant].ID, if it has one.
func dismissTypist(state room.Reader, id string) []room.Write {
	if !IsTypist(state, id) {
		return nil
	}
	return []room.Write{writeTypists(typistsWithout(state, id))}
}

func typistsWithout(state room.Reader, id string) []typist {
	return slices.DeleteFunc(slices.Clone(readTypists(state)), func(t typist) bool { return t.ID == id })
}

func writeCaptionKey(r Room, req *Request, action string) ([]room.Write, *Refusal) {
	switch _, place := r.Names.Main(r.JID); {
	case place != "":
		return nil, notAllowed("only the main room has a URL for a captioner")
	case action == "revoke-key":
		return []room.Write{fieldCaptionKey.Set(key{})}, nil
	case r.IsEncrypted():
		return nil, notAllowed("the meeting is encrypted end to end").Because(errcode.CaptionsEncrypted)
	case action == "create-key" && CaptionKey(r.State) != "":
		return nil, nil
	}
	return []room.Write{fieldCaptionKey.Set(newCaptionKey(req.Now, r, req.From.StandingIn()))}, nil
}

func newCaptionKey(now time.Time, r Room, standIn string) key {
	return key{Secret: r.NewSecret(), Since: afterLastEnd(now, r.State), StandIn: standIn}
}

func addTypedStatus(r Room, to Occupant, status object) {
	nicks := []string{}
	for _, t := range presentTypists(r) {
		nicks = append(nicks, t.Nick)
	}
	status["typists"], status["captioner"] = nicks, CaptionKey(r.State) != ""
	if to.Moderator {
		status["key"] = keyFor(r.State, fieldCaptionKey, to)
	}
}
