package polls

import (
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// maxVoteNotices is how many votes of one change are announced one by one. After a larger change, such as the end of a
// partition, the polls are sent whole.
const maxVoteNotices = 100

func pollsChanged(r module.Room, before room.Values, keys []string) (notices []module.Notice) {
	var created, closed []*stanza.Element
	var ids []string
	for _, changed := range keys {
		if key, ok := fieldPoll.Subject(changed); ok {
			if p, exists := readPoll(r.State, key); exists {
				created = append(created, pollCommand("new-poll", p.describe(nil)))
			} else if p, existed := readPoll(before, key); existed {
				closed = append(closed, pollCommand("remove-poll", module.Object{"pollId": p.ID}))
			}
		}
		if key, ok := FieldClosed.Subject(changed); ok && r.State[changed] != "" {
			if p, exists := readPoll(r.State, key); exists {
				closed = append(closed, pollCommand("close-poll", module.Object{"pollId": p.ID}))
			}
		}
		if id, ok := fieldBallot.Subject(changed); ok {
			ids = append(ids, id)
		} else if id, ok := fieldVoterAccount.Subject(changed); ok {
			ids = append(ids, id)
		}
	}
	return slices.Concat(toAll(created), ballotsChanged(r.State, before, ids), privatePollsChanged(r, before, keys), toAll(closed))
}

func toAll(messages []*stanza.Element) (notices []module.Notice) {
	for _, message := range messages {
		notices = append(notices, module.NewNotice(nil, message))
	}
	return notices
}

// ballotsChanged returns the notices for the open polls after the ballots with the ids have changed.
func ballotsChanged(state, before room.Values, changed []string) []module.Notice {
	if len(changed) == 0 {
		return nil
	}
	is, was, ids := readElectorate(state), readElectorate(before), slices.Clone(changed)
	for _, id := range changed {
		ids = append(append(ids, is.siblings(id)...), was.siblings(id)...)
	}
	slices.Sort(ids)
	var votes []*stanza.Element
	var own []module.Notice
	for _, id := range slices.Compact(ids) {
		after, account := is.counted(id), fieldVoterAccount.Of(id).Get(state)
		for _, p := range changedPolls(state, was.counted(id), after) {
			key := pollKey(p.ID)
			answers := chosenAnswers(after.votes[key].choices, len(p.Answers))
			content := module.Object{"pollId": p.ID, "senderId": id, "senderName": after.name, "answers": answers}
			votes = append(votes, pollCommand("answer-poll", content))
			if account != "" {
				isDevice := func(o module.Occupant) bool { return o.User != "" && digest(o.User) == account }
				own = append(own, module.NewNotice(isDevice, ownVote(p.ID, is.choicesOf(account, key), len(p.Answers))))
			}
		}
	}
	if len(votes) > maxVoteNotices {
		votes = nil
		voters := is.voters()
		for _, p := range readPolls(state) {
			if p.Private == nil {
				votes = append(votes, wholePoll(state, p, voters))
			}
		}
	}
	return append(toAll(votes), own...)
}

// changedPolls returns the open polls in which two ballots differ.
func changedPolls(state room.Values, before, after ballot) (all []poll) {
	either := maps.Clone(before.votes)
	maps.Copy(either, after.votes)
	for _, key := range slices.Sorted(maps.Keys(either)) {
		if after.votes[key].choices == before.votes[key].choices {
			continue
		}
		if p, ok := readPoll(state, key); ok && p.Private == nil {
			all = append(all, p)
		}
	}
	return all
}

func greet(r module.Room, to module.Occupant, g module.Greeting) []*stanza.Element {
	if g.Occasion == module.Promoted || !fieldHadPolls.Get(r.State) {
		return nil
	}
	var messages []*stanza.Element
	e := readElectorate(r.State)
	voters, ids := e.voters(), []string{}
	for _, p := range readPolls(r.State) {
		ids, messages = append(ids, p.ID), append(messages, wholePoll(r.State, p, voters))
		if p.Private != nil {
			messages = append(messages, openBallotBox(r.State, p).greet(to)...)
		} else if choices := e.choicesOf(digest(to.User), pollKey(p.ID)); choices != 0 {
			messages = append(messages, ownVote(p.ID, choices, len(p.Answers)))
		}
	}
	return append([]*stanza.Element{pollCommand("poll-list", module.Object{"pollIds": ids})}, messages...)
}

// wholePoll returns the message for a poll and, if it is an open one, its votes.
func wholePoll(state room.Values, p poll, voters []voter) *stanza.Element {
	if p.Private != nil {
		voters = nil // a restored state may have some for the substitute answer
	}
	content := p.describe(voters)
	if FieldClosed.Of(pollKey(p.ID)).Get(state) {
		content["closed"] = true
	}
	return pollCommand("old-polls", module.Object{"polls": []module.Object{content}})
}

// ownVote tells a voter of a vote that the poll does not show under the voter's id.
func ownVote(id string, choices uint64, answers int) *stanza.Element {
	return pollCommand("own-vote", module.Object{"pollId": id, "answers": chosenAnswers(choices, answers)})
}

// describe returns the poll as Jitsi's clients read it.
func (p poll) describe(voters []voter) module.Object {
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
	content := module.Object{
		"pollId": p.ID, "senderId": p.Author, "senderName": p.AuthorName, "question": p.Question, "answers": answers,
	}
	if p.Single {
		content["singleAnswer"] = true
	}
	if p.Private != nil {
		content["private"] = p.Private
	}
	return content
}

func pollCommand(command string, content module.Object) *stanza.Element {
	content["command"] = command
	return module.JSONMessage(identity, content)
}
