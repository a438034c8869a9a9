package module

import (
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// maxVoteNotices is how many votes of one change are announced one by one. After a larger change, such as the end of a
// partition, the polls are sent whole.
const maxVoteNotices = 100

func pollsChanged(r Room, before room.Values, keys []string) (notices []Notice) {
	var created, closed, votes []*stanza.Element
	for _, changed := range keys {
		if key, ok := fieldPoll.Subject(changed); ok {
			if p, exists := readPoll(r.State, key); exists {
				created = append(created, pollCommand("new-poll", p.describe(nil)))
			} else if p, existed := readPoll(before, key); existed {
				closed = append(closed, pollCommand("remove-poll", object{"pollId": p.ID}))
			}
		}
		if key, ok := fieldPollClosed.Subject(changed); ok && r.State[changed] != "" {
			if p, exists := readPoll(r.State, key); exists {
				closed = append(closed, pollCommand("close-poll", object{"pollId": p.ID}))
			}
		}
		if id, ok := fieldBallot.Subject(changed); ok {
			votes = append(votes, changedVotes(r.State, id, decodeBallot(before[changed]))...)
		}
	}
	if len(votes) > maxVoteNotices {
		votes = wholePolls(r.State, readPolls(r.State))
	}
	for _, message := range slices.Concat(created, votes, closed) {
		notices = append(notices, notice(nil, message))
	}
	return notices
}

func changedVotes(state room.Values, id string, before ballot) (messages []*stanza.Element) {
	after := decodeBallot(fieldBallot.Of(id).Get(state))
	either := maps.Clone(before.votes)
	maps.Copy(either, after.votes)
	for _, key := range slices.Sorted(maps.Keys(either)) {
		choices := after.votes[key].choices
		if choices == before.votes[key].choices {
			continue
		}
		if p, ok := readPoll(state, key); ok {
			answers := make([]bool, len(p.Answers))
			for i := range answers {
				answers[i] = choices&(1<<i) != 0
			}
			messages = append(messages, pollCommand("answer-poll", object{"pollId": p.ID, "senderId": id, "senderName": after.name, "answers": answers}))
		}
	}
	return messages
}

func greetWithPolls(r Room, _ Occupant, g Greeting) []*stanza.Element {
	if g.Occasion == Promoted || !fieldHadPolls.Get(r.State) {
		return nil
	}
	all, ids := readPolls(r.State), []string{}
	for _, p := range all {
		ids = append(ids, p.ID)
	}
	return append([]*stanza.Element{pollCommand("poll-list", object{"pollIds": ids})}, wholePolls(r.State, all)...)
}

// wholePolls returns one message for each poll, with its votes.
func wholePolls(state room.Values, all []poll) (messages []*stanza.Element) {
	voters := readVoters(state)
	for _, p := range all {
		content := p.describe(voters)
		if fieldPollClosed.Of(pollKey(p.ID)).Get(state) {
			content["closed"] = true
		}
		messages = append(messages, pollCommand("old-polls", object{"polls": []object{content}}))
	}
	return messages
}

// describe returns the poll as Jitsi's clients read it.
func (p poll) describe(voters []voter) object {
	type person struct {
		ID   string `json:"id"`
		Name string `json:"name"`
	}
	type answer struct {
		Name   string   `json:"name"`
		Voters []person `json:"voters,omitempty"`
	}
	key, answers := pollKey(p.ID), make([]answer, len(p.Answers))
	for i, name := range p.Answers {
		answers[i].Name = name
	}
	for _, v := range voters {
		choices := v.votes[key].choices
		for i := range answers {
			if choices&(1<<i) != 0 {
				answers[i].Voters = append(answers[i].Voters, person{v.id, v.name})
			}
		}
	}
	content := object{"pollId": p.ID, "senderId": p.Author, "senderName": p.AuthorName, "question": p.Question, "answers": answers}
	if p.Single {
		content["singleAnswer"] = true
	}
	return content
}

func pollCommand(command string, content object) *stanza.Element {
	content["command"] = command
	return jsonMessage(pollsIdentity, content)
}
