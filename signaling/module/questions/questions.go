package questions

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/polls"
)

const identity = "viewers"

// The limits of viewers' questions.
const (
	MaxLength      = 300 // characters
	MaxNameLength  = 50
	MaxStored      = 100 // in the room
	MaxPendingEach = 3   // of one viewer

	maxQuestionRef = 32 // bytes
	// maxQuestionsBytes is the share of the room state that questions may take.
	maxQuestionsBytes = 40 << 10
	// maxStateForViewers is the size of the room state from which viewers add nothing to it.
	maxStateForViewers = 320 << 10
)

// State says what moderators have done with a question.
type State string

// The states of a question.
const (
	Pending   State = "pending"
	Published State = "published"
	Answered  State = "answered"
	Dismissed State = "dismissed"
)

// Question is a viewer's question.
type Question struct {
	Viewer uint64 `json:"viewer"`
	// Ref is the viewer's own name for it, which makes a repetition harmless.
	Ref string `json:"ref"`
	// User is the viewer's [module.Occupant].User.
	User  string `json:"user,omitempty"`
	Name  string `json:"name,omitempty"`
	Text  string `json:"text"`
	At    int64  `json:"at"` // Unix milliseconds
	State State  `json:"state"`
	// Public says that everybody sees it. One that was answered without being published is not.
	Public bool `json:"public,omitempty"`
}

// ID names a question without revealing its viewer.
func (q Question) ID() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %s", q.Viewer, q.Ref))
	return hex.EncodeToString(sum[:8])
}

var (
	fieldQuestion = room.Field[Question]{Key: "question/", Codec: module.JSONCodec[Question](), Expendable: 4}
	// fieldQuestionsOff says that viewers cannot ask.
	fieldQuestionsOff = room.Field[bool]{Key: "questions-off", Codec: room.Bool}
	// fieldHadViewers says that the module has had anything to tell.
	fieldHadViewers = room.Field[bool]{Key: "had-viewers", Codec: room.Bool}
)

// Module is the meeting's side of what the viewers of its broadcast send: questions, and votes in polls.
var Module = module.Module{
	Fields: []room.Rule{
		fieldQuestion.Rule(), fieldQuestionsOff.Rule(), fieldHadViewers.Rule(), fieldInvitations.Rule(),
		polls.FieldViewerTally.Rule(),
	},
	Reads:   []room.Rule{polls.FieldClosed.Rule()},
	Address: "viewers", Identity: identity,
	Handle: handle, Changed: changed, Greet: greet,
	Next: nextInvitationEnd,
	Tick: func(now time.Time, r module.Room) ([]room.Write, []module.Expulsion) {
		return []room.Write{setInvitations(Invitations(now, r.State))}, nil
	},
}

type viewersRequest struct{ Command, ID, Grant string }

func handle(r module.Room, req *module.Request) ([]room.Write, *module.Refusal) {
	var request viewersRequest
	if e := req.Stanza.Child("*", "json-message"); e == nil || json.Unmarshal([]byte(e.Text), &request) != nil {
		return nil, module.BadRequest("want a JSON object with a command")
	}
	switch {
	case request.Command == commandRedeem:
		return redeemInvitation(req.Now, r, req.From, request.Grant), nil
	case !req.From.Moderator:
		return nil, module.ModeratorsOnly()
	case request.Command == "open-poll":
		writes, refusal := polls.OpenToViewers(r.State, request.ID)
		if len(writes) > 0 {
			writes = append(writes, fieldHadViewers.Set(true))
		}
		return writes, refusal
	case request.Command == "questions-on", request.Command == "questions-off":
		return []room.Write{fieldQuestionsOff.Set(request.Command == "questions-off"), fieldHadViewers.Set(true)}, nil
	case request.Command == "dismiss-pending":
		return dismissPending(req.Now, r.State), nil
	}
	field := fieldQuestion.Of(request.ID)
	q := field.Get(r.State)
	if q.State == "" {
		return nil, module.NotFound("no such question")
	}
	switch request.Command {
	case "publish":
		q.State = Published
		q.Public = true
	case "answered":
		q.State = Answered
	case "dismiss":
		q.State = Dismissed
		q.Public = false
		return []room.Write{field.Set(q), withdrawInvitation(req.Now, r.State, q)}, nil
	case "invite":
		return inviteAsker(req.Now, r, q)
	case "withdraw-invitation":
		return []room.Write{withdrawInvitation(req.Now, r.State, q)}, nil
	default:
		return nil, module.BadRequest("unknown command")
	}
	return []room.Write{field.Set(q)}, nil
}

// dismissPending spares the questions whose askers are invited.
func dismissPending(now time.Time, state room.Values) (writes []room.Write) {
	invited := Invitations(now, state)
	for _, q := range All(state) {
		if q.State == Pending && !isInvited(invited, q) {
			q.State = Dismissed
			writes = append(writes, fieldQuestion.Of(q.ID()).Set(q))
		}
	}
	return writes
}

// All returns all questions, the oldest first.
func All(state room.Values) []Question {
	var all []Question
	for _, id := range fieldQuestion.Subjects(state) {
		if q := fieldQuestion.Of(id).Get(state); q.State != "" && !module.EndedSince(state, time.UnixMilli(q.At)) {
			all = append(all, q)
		}
	}
	slices.SortStableFunc(all, func(a, b Question) int { return cmp.Compare(a.At, b.At) })
	return all
}

// Has reports whether a question is in the room state.
func Has(state room.Reader, q Question) bool {
	return state.Value(fieldQuestion.Of(q.ID()).Key) != ""
}

// HadViewers reports whether the room has had a question, or a poll for viewers.
func HadViewers(state room.Reader) bool { return fieldHadViewers.Get(state) }

// AreOpen reports whether viewers may ask.
func AreOpen(state room.Reader) bool { return !fieldQuestionsOff.Get(state) }

// Refusal says why a question is not taken. Viewers get it as a code.
type Refusal string

// The refusals.
const (
	Invalid Refusal = "invalid"
	TooLong Refusal = "too-long"
	Off     Refusal = "off"
	TooMany Refusal = "too-many"
	Full    Refusal = "full"
)

// Tidy returns a viewer's question as one line of plain text, or why it cannot be taken.
func (q Question) Tidy() (Question, Refusal) {
	q.Name = oneLine(q.Name)
	q.Text = oneLine(q.Text)
	switch {
	case q.Text == "", q.Ref == "", len(q.Ref) > maxQuestionRef:
		return q, Invalid
	case utf8.RuneCountInString(q.Text) > MaxLength, utf8.RuneCountInString(q.Name) > MaxNameLength:
		return q, TooLong
	}
	return q, ""
}

// oneLine also drops the characters that would turn the text around it.
func oneLine(text string) string {
	return strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		switch {
		case r >= 0x202a && r <= 0x202e, r >= 0x2066 && r <= 0x2069:
			return -1
		case unicode.IsControl(r):
			return ' '
		}
		return r
	}, text)), " ")
}

// Add returns the writes that store new questions, and for each of them a refusal or "". Dismissed and then
// answered questions make way, the oldest first.
func Add(now time.Time, state room.Values, asked []Question) ([]room.Write, []Refusal) {
	list, refusals := newQuestionList(now, state), make([]Refusal, len(asked))
	for i, q := range asked {
		q, refusals[i] = q.Tidy()
		if refusals[i] == "" {
			q.At = module.AfterLastEnd(now, state) + int64(i)
			q.State = Pending
			q.Public = false
			refusals[i] = list.add(q)
		}
	}
	return list.writes, refusals
}

// questionList is the room's questions while some are added.
type questionList struct {
	isOn    bool
	sizes   map[string]int // by id
	pending map[uint64]int // by viewer
	spare   []string       // the ids that may make way, in that order
	free    int            // bytes
	writes  []room.Write
}

func newQuestionList(now time.Time, state room.Values) *questionList {
	l := &questionList{isOn: AreOpen(state), sizes: map[string]int{}, pending: map[uint64]int{}}
	used, total := 0, 0
	for key, value := range state {
		size := len(key) + len(value) + module.FieldOverhead
		if id, ok := fieldQuestion.Subject(key); ok {
			l.sizes[id], used = size, used+size
			if module.EndedSince(state, time.UnixMilli(fieldQuestion.Decode(value).At)) {
				l.spare = append(l.spare, id)
			}
		}
		total += size
	}
	l.free = min(maxQuestionsBytes-used, maxStateForViewers-total)
	all, invited := All(state), Invitations(now, state)
	for _, done := range [...]State{Dismissed, Answered} {
		for _, q := range all {
			if q.State == done && !isInvited(invited, q) {
				l.spare = append(l.spare, q.ID())
			}
		}
	}
	for _, q := range all {
		if q.State == Pending {
			l.pending[q.Viewer]++
		}
	}
	return l
}

func (l *questionList) add(q Question) Refusal {
	id := q.ID()
	switch {
	case l.sizes[id] != 0:
		return ""
	case !l.isOn:
		return Off
	case l.pending[q.Viewer] >= MaxPendingEach:
		return TooMany
	}
	write := fieldQuestion.Of(id).Set(q)
	size := len(write.Key) + len(write.Value) + module.FieldOverhead
	free, evicted := l.free, 0
	for ; free < size || len(l.sizes)-evicted >= MaxStored; evicted++ {
		if evicted == len(l.spare) {
			return Full
		}
		free += l.sizes[l.spare[evicted]]
	}
	for _, old := range l.spare[:evicted] {
		delete(l.sizes, old)
		l.writes = append(l.writes, fieldQuestion.Of(old).Set(Question{}))
	}
	if len(l.writes) == evicted {
		l.writes = append(l.writes, fieldHadViewers.Set(true))
	}
	l.spare = l.spare[evicted:]
	l.free = free - size
	l.sizes[id] = size
	l.writes = append(l.writes, write)
	l.pending[q.Viewer]++
	return ""
}
