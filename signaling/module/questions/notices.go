package questions

import (
	"slices"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/polls"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func changed(r module.Room, before room.Values, keys []string) (notices []module.Notice) {
	for _, moderator := range [...]bool{true, false} {
		content := changedQuestions(r.State, before, keys, moderator)
		if moderator && (slices.Contains(keys, fieldInvitations.Key) || slices.Contains(keys, fieldQuestionsOff.Key)) {
			describeModeration(content, r.State)
		}
		if tallies := polls.ChangedTallies(r.State, keys); len(tallies) > 0 {
			content["polls"] = tallies
		}
		if len(content) > 0 {
			to := func(o module.Occupant) bool { return o.Moderator == moderator }
			notices = append(notices, module.NewNotice(to, module.JSONMessage(identity, content)))
		}
	}
	return notices
}

func changedQuestions(state, before room.Values, keys []string, moderator bool) module.Object {
	var shown []module.Object
	var removed []string
	for _, key := range keys {
		id, ok := fieldQuestion.Subject(key)
		if !ok {
			continue
		}
		if q := fieldQuestion.Decode(state[key]); q.isShown(moderator) {
			shown = append(shown, q.Describe())
		} else if fieldQuestion.Decode(before[key]).isShown(moderator) {
			removed = append(removed, id)
		}
	}
	content := module.Object{}
	if shown != nil {
		content["questions"] = shown
	}
	if removed != nil {
		content["removed"] = removed
	}
	return content
}

func greet(r module.Room, to module.Occupant, _ module.Greeting) []*stanza.Element {
	if !fieldHadViewers.Get(r.State) {
		return nil
	}
	shown := []module.Object{}
	for _, q := range All(r.State) {
		if q.isShown(to.Moderator) {
			shown = append(shown, q.Describe())
		}
	}
	tallies := polls.DescribeTallies(r.State, polls.FieldViewerTally.Subjects(r.State))
	content := module.Object{"all": true, "questions": shown, "polls": tallies}
	if to.Moderator {
		describeModeration(content, r.State)
	}
	return []*stanza.Element{module.JSONMessage(identity, content)}
}

func (q Question) isShown(moderator bool) bool {
	isListed := q.State == Pending || q.State == Answered
	return q.Public || moderator && isListed
}

// Describe returns what others may know of a question.
func (q Question) Describe() map[string]any {
	return module.Object{"id": q.ID(), "name": q.Name, "text": q.Text, "at": q.At, "state": q.State, "public": q.Public}
}

func describeModeration(content module.Object, state room.Values) {
	invitations := module.Object{}
	for _, i := range storedInvitations(state) {
		invitations[i.Question] = i.State
	}
	content["asking"], content["invitations"] = AreOpen(state), invitations
}
