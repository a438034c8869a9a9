package polls

import (
	"cmp"
	"encoding/json"
	"hash/crc32"
	"maps"
	"math/bits"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

const (
	identity = "polls"

	maxPolls          = 50
	maxPollID         = 64 // bytes
	maxAnswers        = 20
	maxQuestionLength = 300 // characters
	maxAnswerLength   = 100
	// maxPollsBytes is the share of the room state that polls and ballots may take, with the overhead of each field.
	maxPollsBytes = 224 << 10
)

var (
	// fieldPoll is a [poll] as JSON, by the key of its id.
	fieldPoll = room.Field[string]{Key: "poll/", Codec: room.String, Confirmed: true, Expendable: 1}
	// FieldClosed says, by the same key, that a poll takes no more votes.
	FieldClosed   = room.Field[bool]{Key: "poll-closed/", Codec: room.Bool, Confirmed: true}
	fieldHadPolls = room.Field[bool]{Key: "had-polls", Codec: room.Bool}
)

type poll struct {
	ID         string   `json:"id"`
	Author     string   `json:"author"`
	AuthorName string   `json:"name"`
	Question   string   `json:"question"`
	Answers    []string `json:"answers"`
	Single     bool     `json:"single,omitempty"`
	Created    int64    `json:"created"` // Unix milliseconds
	// Private is nil for an open poll. Otherwise Answers is the [substituteAnswer].
	Private *privacy `json:"private,omitempty"`
}

// pollKey shortens the id that a client chose, because every vote repeats it.
func pollKey(id string) string { return strconv.FormatUint(uint64(crc32.ChecksumIEEE([]byte(id))), 36) }

func readPoll(state room.Values, key string) (poll, bool) {
	p, ok := module.JSONCodec[poll]().Decode(fieldPoll.Of(key).Get(state))
	return p, ok && len(p.Answers) <= maxAnswers && len(p.choices()) <= maxAnswers
}

// readPolls returns all polls, the oldest first.
func readPolls(state room.Values) []poll {
	var all []poll
	for _, key := range fieldPoll.Subjects(state) {
		if p, ok := readPoll(state, key); ok {
			all = append(all, p)
		}
	}
	slices.SortStableFunc(all, func(a, b poll) int { return cmp.Compare(a.Created, b.Created) })
	return all
}

// Module is Jitsi's polls component, with the additional commands close-poll and remove-poll, and with private polls.
var Module = module.Module{
	Fields: []room.Rule{
		fieldPoll.Rule(), FieldClosed.Rule(), fieldHadPolls.Rule(),
		fieldBallot.Rule(), fieldVoterAccount.Rule(), fieldPrivateVote.Rule(),
	},
	Address: "polls", Identity: identity,
	Handle: handle, Changed: pollsChanged, Greet: greet,
}

type pollRequest struct {
	Command, PollID, Question string
	SingleAnswer              bool
	// Anonymous and Hidden are the kind of a private poll. A vote repeats Anonymous, as its voter was promised.
	Anonymous, Hidden bool
	Answers           json.RawMessage
	// SentAt orders the votes of one client, in Unix milliseconds. A stalled node can apply a vote long after the client
	// has sent it again to another node, and changed it there. Jitsi's clients do not send it.
	SentAt uint64
}

func handle(r module.Room, req *module.Request) ([]room.Write, *module.Refusal) {
	var request pollRequest
	e := req.Stanza.Child("*", "json-message")
	isJSON := e != nil && json.Unmarshal([]byte(e.Text), &request) == nil
	if !isJSON || request.PollID == "" || len(request.PollID) > maxPollID {
		return nil, module.BadRequest("want a JSON object with a command and a short pollId")
	}
	if request.Command == "new-poll" || request.Command == "new-private-poll" {
		return createPoll(req.Now, r.State, req.From, request)
	}
	key := pollKey(request.PollID)
	p, ok := readPoll(r.State, key)
	switch {
	case !ok || p.ID != request.PollID:
		return nil, module.NotFound("no such poll")
	case request.Command == "answer-poll" && p.Private == nil:
		return castVote(r, req, p, request)
	case request.Command == "answer-private-poll" && p.Private != nil && request.Anonymous == p.Private.Anonymous:
		return castPrivateVote(r, req, p, request)
	case request.Command == "answer-poll", request.Command == "answer-private-poll":
		return nil, module.NotAllowed("the poll is of another kind")
	case !req.From.Moderator && req.From.ID != p.Author:
		return nil, module.ModeratorsOnly()
	case request.Command == "close-poll":
		return []room.Write{FieldClosed.Of(key).Set(true)}, nil
	case request.Command == "remove-poll":
		return removePoll(r.State, key), nil
	}
	return nil, module.BadRequest("unknown command")
}

func (p poll) repeats(other poll) bool {
	if p.ID != other.ID || p.Author != other.Author {
		return false
	}
	return p.Question == other.Question && reflect.DeepEqual(p.Private, other.Private)
}

func createPoll(now time.Time, state room.Values, from module.Occupant, request pollRequest) ([]room.Write, *module.Refusal) {
	var answers []struct{ Name string }
	if json.Unmarshal(request.Answers, &answers) != nil || len(answers) == 0 || strings.TrimSpace(request.Question) == "" {
		return nil, module.BadRequest("a poll needs a question and answers")
	}
	p := poll{ID: request.PollID, Author: from.ID, AuthorName: from.Name, Question: request.Question, Single: request.SingleAnswer, Created: now.UnixMilli()}
	var names []string
	for _, a := range answers {
		names = append(names, a.Name)
	}
	p.Answers = names
	if isPrivate := request.Anonymous || request.Hidden; isPrivate != (request.Command == "new-private-poll") {
		return nil, module.BadRequest("a private poll, and no other, is anonymous or hidden")
	} else if isPrivate {
		p.Answers = []string{substituteAnswer}
		p.Private = &privacy{names, request.Anonymous, request.Hidden}
	}
	key := pollKey(p.ID)
	write := fieldPoll.Of(key).Set(module.EncodeJSON(p))
	existing, exists := readPoll(state, key)
	switch {
	case exists && p.repeats(existing):
		return nil, nil // the request was repeated after a failover
	case exists:
		return nil, &module.Refusal{Type: "cancel", Condition: "conflict", Text: "the poll exists already"}
	case !from.Moderator && module.Restricted(state).Polls:
		return nil, module.ModeratorsOnly()
	case len(names) > maxAnswers:
		return nil, module.OverLimit("a poll has at most %d answers", maxAnswers)
	case utf8.RuneCountInString(p.Question) > maxQuestionLength:
		return nil, module.OverLimit("a question has at most %d characters", maxQuestionLength)
	case slices.ContainsFunc(names, func(a string) bool { return utf8.RuneCountInString(a) > maxAnswerLength }):
		return nil, module.OverLimit("an answer has at most %d characters", maxAnswerLength)
	case len(write.Value) > room.MaxFieldValue:
		return nil, module.OverLimit("a poll has at most %d bytes", room.MaxFieldValue)
	case len(fieldPoll.Subjects(state)) >= maxPolls:
		return nil, module.OverLimit("a room has at most %d polls: remove one", maxPolls)
	}
	return append(forgetPrivateVotes(state, key), write, fieldHadPolls.Set(true)), checkPollSpace(state, write)
}

// choices returns one bit for each of n answers.
func (request pollRequest) choices(n int) (choices uint64, _ *module.Refusal) {
	var chosen []bool
	if json.Unmarshal(request.Answers, &chosen) != nil || len(chosen) != n {
		return 0, module.BadRequest("want true or false for each answer")
	}
	for i, yes := range chosen {
		if yes {
			choices |= 1 << i
		}
	}
	return choices, nil
}

// check decides whether the choices may replace a vote.
func (request pollRequest) check(state room.Values, p poll, before vote, choices uint64) (isRepeated bool, _ *module.Refusal) {
	switch {
	case choices == before.choices && request.SentAt <= before.at:
		return true, nil
	case request.SentAt != 0 && request.SentAt <= before.at:
		return false, &module.Refusal{Type: "cancel", Condition: "conflict", Text: "a later vote is counted"}
	case FieldClosed.Of(pollKey(p.ID)).Get(state):
		return false, module.NotAllowed("the poll is closed")
	case p.Single && bits.OnesCount64(choices) > 1:
		return false, module.BadRequest("the poll takes one answer")
	}
	return false, nil
}

func (request pollRequest) vote(now time.Time, before vote, choices uint64) vote {
	return vote{choices, cmp.Or(request.SentAt, max(uint64(max(now.UnixMilli(), 0)), before.at+1))}
}

func castVote(r module.Room, req *module.Request, p poll, request pollRequest) ([]room.Write, *module.Refusal) {
	choices, refusal := request.choices(len(p.Answers))
	if refusal != nil {
		return nil, refusal
	}
	key, from := pollKey(p.ID), req.From
	b := readBallot(r.State, from.ID)
	if isRepeated, refusal := request.check(r.State, p, b.votes[key], choices); isRepeated || refusal != nil {
		return nil, refusal
	}
	maps.DeleteFunc(b.votes, func(key string, _ vote) bool { return fieldPoll.Of(key).Get(r.State) == "" })
	b.name = from.Name
	b.votes[key] = request.vote(req.Now, b.votes[key], choices)
	writes := []room.Write{fieldBallot.Of(from.ID).Set(b.encode())}
	if from.User != "" {
		writes = append(writes, fieldVoterAccount.Of(from.ID).Set(digest(from.User)))
	}
	return append(withdrawElsewhere(r, from, key), writes...), checkPollSpace(r.State, writes...)
}

func removePoll(state room.Values, key string) []room.Write {
	writes := []room.Write{
		fieldPoll.Of(key).Set(""), FieldClosed.Of(key).Set(false), FieldViewerTally.Of(key).Set(viewerTally{}),
	}
	for _, id := range fieldBallot.Subjects(state) {
		b := readBallot(state, id)
		if _, voted := b.votes[key]; !voted {
			continue
		}
		delete(b.votes, key)
		writes = append(writes, fieldBallot.Of(id).Set(b.encode()))
		if len(b.votes) == 0 {
			writes = append(writes, fieldVoterAccount.Of(id).Set(""))
		}
	}
	return append(writes, forgetPrivateVotes(state, key)...)
}

func checkPollSpace(state room.Values, writes ...room.Write) *module.Refusal {
	size := 0
	for _, w := range writes {
		size += len(w.Key) + len(w.Value) + module.FieldOverhead
	}
	families := []string{fieldPoll.Key, fieldBallot.Key, fieldVoterAccount.Key, fieldPrivateVote.Key}
	for key, value := range state {
		isCounted := slices.ContainsFunc(families, func(family string) bool { return strings.HasPrefix(key, family) })
		if isCounted && !slices.ContainsFunc(writes, func(w room.Write) bool { return w.Key == key }) {
			size += len(key) + len(value) + module.FieldOverhead
		}
	}
	if size > maxPollsBytes {
		return module.OverLimit("the room has no space for more polls and votes: remove a poll")
	}
	return nil
}
