package polls

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// fieldBallot holds all votes of one person, by the person's id, so that nobody is counted twice. Two sequencers can
// write a ballot concurrently, and then every poll keeps its later vote.
var fieldBallot = room.Field[string]{
	Key: "ballot/", Codec: room.String, Confirmed: true, Expendable: 2,
	Combine: func(earlier, later string) string {
		merged := decodeBallot(later)
		for key, v := range decodeBallot(earlier).votes {
			if kept, ok := merged.votes[key]; !ok || v.at > kept.at {
				merged.votes[key] = v
			}
		}
		return merged.encode()
	},
}

// ballot is encoded as "<poll key>:<choices>:<time>" for each vote, separated by commas, then a space and the name.
// The numbers are in base 36.
type ballot struct {
	name  string
	votes map[string]vote // by the poll's key
}

type vote struct {
	choices uint64 // one bit for each answer
	at      uint64 // Unix milliseconds, by the client's clock if it sent that
}

func decodeBallot(text string) ballot {
	votes, name, _ := strings.Cut(text, " ")
	b := ballot{name: name, votes: make(map[string]vote)}
	for entry := range strings.SplitSeq(votes, ",") {
		key, rest, _ := strings.Cut(entry, ":")
		first, second, _ := strings.Cut(rest, ":")
		choices, err1 := strconv.ParseUint(first, 36, 64)
		at, err2 := strconv.ParseUint(second, 36, 64)
		if err1 == nil && err2 == nil {
			b.votes[key] = vote{choices, at}
		}
	}
	return b
}

func (b ballot) encode() string {
	if len(b.votes) == 0 {
		return ""
	}
	var entries []string
	for _, key := range slices.Sorted(maps.Keys(b.votes)) {
		v := b.votes[key]
		entries = append(entries, key+":"+strconv.FormatUint(v.choices, 36)+":"+strconv.FormatUint(v.at, 36))
	}
	return strings.Join(entries, ",") + " " + b.name
}

// voter is a person with its ballot.
type voter struct {
	id string
	ballot
}

func readBallot(state room.Values, id string) ballot {
	return decodeBallot(fieldBallot.Of(id).Get(state))
}

// chosenAnswers returns for each of n answers whether it is among the choices.
func chosenAnswers(choices uint64, n int) []bool {
	answers := make([]bool, n)
	for i := range answers {
		answers[i] = choices&(1<<i) != 0
	}
	return answers
}
