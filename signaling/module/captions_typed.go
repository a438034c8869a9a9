package module

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/errcode"
)

// MaxTypists is how many occupants may type captions.
const MaxTypists = 8

var (
	// fieldTypist lets the occupant with an ID type captions.
	fieldTypist = room.Field[bool]{Key: "typist/", Codec: room.Bool, Merge: room.LastWins, MinVersion: CaptionsVersion}
	// fieldCaptionKey admits a captioner's software.
	fieldCaptionKey = room.Field[key]{Key: "captionkey", Codec: jsonCodec[key](), Merge: room.LastWins, MinVersion: CaptionsVersion}
)

// CaptionKey returns the key of the captioner's URL, "" if there is none.
func CaptionKey(state room.Reader) string { return currentKey(state, fieldCaptionKey) }

func hadTypedCaptions(state room.Values) bool {
	return state[fieldCaptionKey.Key] != "" || len(fieldTypist.Subjects(state)) > 0
}

// typists returns the nicks of the appointed occupants.
func typists(r Room) []string {
	nicks := []string{}
	for o := range r.Roles {
		if fieldTypist.Of(o.ID).Get(r.State) {
			nicks = append(nicks, o.Nick)
		}
	}
	return nicks
}

// appointTypist also forgets the typists who have left.
func appointTypist(r Room, nick string, appointed bool) (writes []room.Write, _ *Refusal) {
	all := r.Occupants()
	i := slices.IndexFunc(all, func(o Occupant) bool { return o.Nick == nick })
	if i < 0 {
		return nil, notFound("nobody has that id")
	}
	if present := typists(r); appointed && len(present) >= MaxTypists && !slices.Contains(present, nick) {
		return nil, OverLimit("a room has at most %d typists", MaxTypists)
	}
	for _, id := range fieldTypist.Subjects(r.State) {
		if !slices.ContainsFunc(all, func(o Occupant) bool { return o.ID == id }) {
			writes = append(writes, fieldTypist.Of(id).Set(false))
		}
	}
	return append(writes, fieldTypist.Of(all[i].ID).Set(appointed)), nil
}

func writeCaptionKey(r Room, req *Request, action string) ([]room.Write, *Refusal) {
	switch {
	case action == "revoke-key":
		return []room.Write{fieldCaptionKey.Set(key{})}, nil
	case r.IsEncrypted():
		return nil, notAllowed("the meeting is encrypted end to end").because(errcode.CaptionsEncrypted)
	case action == "create-key" && CaptionKey(r.State) != "":
		return nil, nil
	}
	return []room.Write{fieldCaptionKey.Set(newCaptionKey(req.Now, r, req.From.standingIn()))}, nil
}

func newCaptionKey(now time.Time, r Room, standIn string) key {
	return key{Secret: r.NewSecret(), Since: afterLastEnd(now, r.State), StandIn: standIn}
}

func addTypedStatus(r Room, to Occupant, status object) {
	status["typists"], status["captioner"] = typists(r), CaptionKey(r.State) != ""
	if to.Moderator {
		status["key"] = keyFor(r.State, fieldCaptionKey, to)
	}
}
