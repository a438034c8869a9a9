package polls

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

// MaxViewerPolls is how many polls can take viewers' votes at once. Every node keeps their ballots in memory.
const MaxViewerPolls = 5

// Tally is the result of a poll.
type Tally struct {
	Voters int
	Counts [maxAnswers]int
	// Ballots also counts the viewers who have withdrawn their vote, so it only grows.
	Ballots int
}

// viewerTally is set, by the poll's key, for a poll that is open to viewers.
type viewerTally struct {
	Tally
	Shown bool // always true: the zero value is a poll without viewers
}

// FieldViewerTally holds the viewers' result in each poll. Package questions declares and announces it.
var FieldViewerTally = room.Field[viewerTally]{
	Key: "viewer-tally/", Codec: room.Codec[viewerTally]{Encode: viewerTally.encode, Decode: decodeViewerTally},
	Expendable: 1,
	Rank:       func(t viewerTally) int { return t.Ballots },
}

// tallyDigits is the width of each number. Every client sees the length of the room state in its ticket, which must not
// give a hidden result away.
const tallyDigits = 4

func (t viewerTally) encode() string {
	var text []byte
	for _, n := range append([]int{t.Voters, t.Ballots}, t.Counts[:]...) {
		text = fmt.Appendf(text, "%0*x", tallyDigits, min(max(n, 0), math.MaxUint16))
	}
	return string(text)
}

func decodeViewerTally(text string) (viewerTally, bool) {
	var numbers [2 + maxAnswers]int
	if len(text) < len(numbers)*tallyDigits {
		return viewerTally{}, false
	}
	for i := range numbers {
		n, err := strconv.ParseUint(text[i*tallyDigits:][:tallyDigits], 16, 16)
		if err != nil {
			return viewerTally{}, false
		}
		numbers[i] = int(n)
	}
	return viewerTally{Tally{Voters: numbers[0], Ballots: numbers[1], Counts: [maxAnswers]int(numbers[2:])}, true}, true
}

// ViewerPoll is a poll that is open to viewers.
type ViewerPoll struct {
	Key, ID, Question string
	Answers           []string
	Single, Closed    bool
	// Hidden says that nobody may know the counts yet.
	Hidden                bool
	Viewers, Participants Tally
}

// ForViewers returns the polls that are open to viewers, the oldest first.
func ForViewers(state room.Values) (all []ViewerPoll) {
	if len(FieldViewerTally.Subjects(state)) == 0 {
		return nil
	}
	voters := readElectorate(state).voters()
	for _, p := range readPolls(state) {
		key := pollKey(p.ID)
		t := FieldViewerTally.Of(key).Get(state)
		if !t.Shown {
			continue
		}
		v := ViewerPoll{
			Key: key, ID: p.ID, Question: p.Question, Answers: p.choices(), Single: p.Single,
			Closed: FieldClosed.Of(key).Get(state), Hidden: hidesCounts(state, p), Viewers: t.Tally,
		}
		if p.Private != nil {
			for _, vote := range openBallotBox(state, p).counted() {
				v.Participants.Add(vote.choices, 1)
			}
		} else {
			for _, voter := range voters {
				v.Participants.Add(voter.votes[key].choices, 1)
			}
		}
		all = append(all, v)
	}
	return all
}

func hidesCounts(state room.Reader, p poll) bool {
	return p.Private != nil && p.Private.Hidden && !FieldClosed.Of(pollKey(p.ID)).Get(state)
}

// choices returns the answers that voters see.
func (p poll) choices() []string {
	if p.Private != nil {
		return p.Private.Answers
	}
	return p.Answers
}

// Add counts the choices of one voter n times, which may be negative.
func (t *Tally) Add(choices uint64, n int) {
	if choices != 0 {
		t.Voters += n
	}
	for i := range t.Counts {
		if choices&(1<<i) != 0 {
			t.Counts[i] += n
		}
	}
}

// SetViewerTally returns the write of the viewers' result in a poll that is open to them.
func SetViewerTally(key string, t Tally) room.Write {
	return FieldViewerTally.Of(key).Set(viewerTally{t, true})
}

// OpenToViewers returns the writes that let viewers vote in a poll.
func OpenToViewers(state room.Values, id string) ([]room.Write, *module.Refusal) {
	key := pollKey(id)
	p, ok := readPoll(state, key)
	switch {
	case !ok || p.ID != id:
		return nil, module.NotFound("no such poll")
	case FieldViewerTally.Of(key).Get(state).Shown:
		return nil, nil
	case !webcast.Current(state).On:
		return nil, module.NotAllowed(webcast.ErrOff.Error())
	case FieldClosed.Of(key).Get(state):
		return nil, module.NotAllowed("the poll is closed")
	case len(slices.DeleteFunc(ForViewers(state), func(p ViewerPoll) bool { return p.Closed })) >= MaxViewerPolls:
		return nil, module.OverLimit("at most %d polls are open to viewers at once: close one", MaxViewerPolls)
	}
	return []room.Write{SetViewerTally(key, Tally{})}, nil
}

// ChangedTallies also describes the polls that were closed, whose counts may have been hidden.
func ChangedTallies(state room.Values, keys []string) []module.Object {
	var changed []string
	for _, key := range keys {
		if subject, ok := FieldViewerTally.Subject(key); ok {
			changed = append(changed, subject)
		} else if subject, ok := FieldClosed.Subject(key); ok {
			changed = append(changed, subject)
		}
	}
	return DescribeTallies(state, changed)
}

// DescribeTallies returns what occupants may know of the viewers' results in the polls with the keys.
func DescribeTallies(state room.Values, keys []string) []module.Object {
	all := []module.Object{}
	for _, key := range keys {
		t := FieldViewerTally.Of(key).Get(state)
		if p, ok := readPoll(state, key); ok && t.Shown {
			content := module.Object{"pollId": p.ID, "voters": t.Voters}
			if !hidesCounts(state, p) {
				content["counts"] = t.Counts[:len(p.choices())]
			}
			all = append(all, content)
		}
	}
	return all
}
