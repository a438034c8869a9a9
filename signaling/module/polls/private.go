package polls

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// substituteAnswer is the only answer of a private poll for clients that do not know such polls.
const substituteAnswer = "This app cannot vote in this poll. Reload the page, or open the meeting in a browser."

// privacy makes a poll private: anonymous, or with hidden results, or both.
type privacy struct {
	Answers   []string `json:"answers"`
	Anonymous bool     `json:"anonymous,omitempty"`
	// Hidden says that nobody gets the results until the poll is closed.
	Hidden bool `json:"hidden,omitempty"`
}

// fieldPrivateVote is one person's vote in a private poll, by [poll.votePrefix] and the digest of the seat that voted
// first (with the account, if another account has voted there).
var fieldPrivateVote = room.Field[privateVote]{
	Key: "vote/", Codec: room.Codec[privateVote]{Encode: privateVote.encode, Decode: decodePrivateVote},
	Confirmed: true, Expendable: 2,
	Combine: func(earlier, later privateVote) privateVote {
		if earlier.at > later.at {
			return earlier
		}
		return later
	},
}

// privateVote has one length in an anonymous poll, whoever votes and whatever for, because every client sees the length
// of the room state in its ticket. For the same reason each vote is a field of its own.
type privateVote struct {
	vote
	seat, account string // digests
	// id and name are empty in an anonymous poll.
	id, name string
}

const (
	digestLength = 8
	noAccount    = "........"
)

// digest names a seat or an account. Seats are taken by their JID, because a client can choose another's former nick.
func digest(name string) string {
	sum := sha256.Sum256([]byte(name))
	return base64.RawURLEncoding.EncodeToString(sum[:])[:digestLength]
}

func (v privateVote) encode() string {
	return fmt.Sprintf("%05x%016x%s%s%s %s", v.choices, v.at, v.seat, v.account, v.id, v.name)
}

func decodePrivateVote(text string) (privateVote, bool) {
	const at, seat, account, id = 5, 21, 21 + digestLength, 21 + 2*digestLength
	if len(text) < id {
		return privateVote{}, false
	}
	choices, err1 := strconv.ParseUint(text[:at], 16, 64)
	when, err2 := strconv.ParseUint(text[at:seat], 16, 64)
	v := privateVote{vote: vote{choices, when}, seat: text[seat:account], account: text[account:id]}
	v.id, v.name, _ = strings.Cut(text[id:], " ")
	return v, err1 == nil && err2 == nil
}

// votePrefix differs by kind, so that no anonymous vote is ever read as one of another poll with the same id.
func (p poll) votePrefix() string {
	if p.Private.Anonymous {
		return pollKey(p.ID) + "?"
	}
	return pollKey(p.ID) + "!"
}

// pollOfVote returns the key of the poll that a subject of [fieldPrivateVote] belongs to.
func pollOfVote(subject string) string { return subject[:max(0, strings.IndexAny(subject, "?!"))] }

// ballotBox holds the votes of a private poll.
type ballotBox struct {
	poll
	closed bool
	// votes are in the order of their subjects.
	votes    []privateVote
	subjects []string
	// holders gives, by the digest of an account or of a guest's seat, the index of its latest vote.
	holders map[string]int
}

func openBallotBox(state room.Values, p poll) ballotBox {
	box := ballotBox{poll: p, closed: FieldClosed.Of(pollKey(p.ID)).Get(state), holders: make(map[string]int)}
	family := fieldPrivateVote.Of(p.votePrefix())
	for _, first := range family.Subjects(state) {
		v := family.Of(first).Get(state)
		box.votes = append(box.votes, v)
		box.subjects = append(box.subjects, first)
		holders := []string{v.account} // the seat may pass to the browser's next user
		if v.account == noAccount {
			holders = []string{first, v.seat}
		}
		for _, holder := range holders {
			if i, known := box.holders[holder]; !known || v.at > box.votes[i].at {
				box.holders[holder] = len(box.votes) - 1
			}
		}
	}
	return box
}

// find returns the index of an occupant's vote.
func (box ballotBox) find(o module.Occupant) (int, bool) {
	if i, ok := box.holders[digest(o.User)]; ok && o.User != "" {
		return i, true
	}
	i, ok := box.holders[digest(o.Person)]
	return i, ok
}

// wasCastAt reports whether the vote with an index was first or last cast at one of the seats.
func (box ballotBox) wasCastAt(i int, seats ...string) bool {
	return slices.Contains(seats, box.subjects[i]) || slices.Contains(seats, box.votes[i].seat)
}

// newSubject returns where the vote of an occupant who has none goes. Logging out gives no further vote.
func (box ballotBox) newSubject(o module.Occupant) (string, *module.Refusal) {
	seat := digest(o.Person)
	for i := range box.votes {
		if o.User == "" && box.wasCastAt(i, seat) {
			return "", &module.Refusal{
				Type: "auth", Condition: "registration-required",
				Text: "an account has voted in this browser: log in to vote",
			}
		}
	}
	if slices.Contains(box.subjects, seat) {
		return digest(o.Person + " " + o.User), nil
	}
	return seat, nil
}

func (box ballotBox) voteOf(o module.Occupant) vote {
	if i, ok := box.find(o); ok {
		return box.votes[i].vote
	}
	return vote{}
}

func (box ballotBox) choicesOf(o module.Occupant) uint64 { return box.voteOf(o).choices }

// counted returns the votes that count. Of those that an account has cast on the two sides of a partition, the latest does.
func (box ballotBox) counted() (votes []privateVote) {
	for i, v := range box.votes {
		if v.choices != 0 && (v.account == noAccount || box.holders[v.account] == i) {
			votes = append(votes, v)
		}
	}
	return votes
}

func castPrivateVote(r module.Room, req *module.Request, p poll, request pollRequest) ([]room.Write, *module.Refusal) {
	choices, refusal := request.choices(len(p.Private.Answers))
	if refusal != nil {
		return nil, refusal
	}
	box, from := openBallotBox(r.State, p), req.From
	cast := privateVote{seat: digest(from.Person), account: noAccount}
	subject, before := "", vote{}
	if i, hasVoted := box.find(from); hasVoted {
		subject, before = box.subjects[i], box.votes[i].vote
		if box.votes[i].seat != cast.seat {
			before.at = 0 // the clocks of two devices cannot be compared
		}
	} else {
		subject, refusal = box.newSubject(from)
		if refusal != nil {
			return nil, refusal
		}
	}
	if isRepeated, refusal := request.check(r.State, p, before, choices); isRepeated || refusal != nil {
		return nil, refusal
	}
	cast.vote = request.vote(req.Now, before, choices)
	if from.User != "" {
		cast.account = digest(from.User)
	}
	if !p.Private.Anonymous {
		cast.id = from.ID
		cast.name = from.Name
	}
	family := fieldPrivateVote.Of(p.votePrefix())
	writes := []room.Write{family.Of(subject).Set(cast)}
	seats := []string{cast.seat}
	for _, device := range devicesOf(r, from) {
		seats = append(seats, digest(device.Person))
	}
	for i, v := range box.votes {
		isOwn := v.account == cast.account
		if v.account == noAccount {
			isOwn = box.wasCastAt(i, seats...)
		}
		if isOwn && box.subjects[i] != subject {
			writes = append(writes, family.Of(box.subjects[i]).Set(privateVote{}))
		}
	}
	return writes, checkPollSpace(r.State, writes[0])
}

// forgetPrivateVotes removes the votes of the poll with a key, and those that have outlived their poll.
func forgetPrivateVotes(state room.Values, key string) (writes []room.Write) {
	for _, subject := range fieldPrivateVote.Subjects(state) {
		if of := pollOfVote(subject); of == key || fieldPoll.Of(of).Get(state) == "" {
			writes = append(writes, fieldPrivateVote.Of(subject).Set(privateVote{}))
		}
	}
	return writes
}

// totals returns all that everybody may know of the votes.
func (box ballotBox) totals() module.Object {
	votes := box.counted()
	content := module.Object{"pollId": box.ID, "voted": len(votes)}
	if box.Private.Hidden && !box.closed {
		return content
	}
	counts, voters := make([]int, len(box.Private.Answers)), []module.Object{}
	for _, v := range votes {
		answers := chosenAnswers(v.choices, len(counts))
		for i, yes := range answers {
			if yes {
				counts[i]++
			}
		}
		if !box.Private.Anonymous {
			voters = append(voters, module.Object{"id": v.id, "name": v.name, "answers": answers})
		}
	}
	content["counts"] = counts
	if !box.Private.Anonymous {
		content["voters"] = voters
	}
	return content
}

// greet returns the messages that follow the poll itself.
func (box ballotBox) greet(to module.Occupant) []*stanza.Element {
	messages := []*stanza.Element{pollCommand("poll-totals", box.totals())}
	if choices := box.choicesOf(to); choices != 0 {
		messages = append(messages, ownVote(box.ID, choices, len(box.Private.Answers)))
	}
	return messages
}

// changes tells everybody the totals if they differ, and each voter of its own vote. A nil state has no poll yet.
func (box ballotBox) changes(state room.Values) (notices []module.Notice) {
	before := openBallotBox(state, box.poll)
	if totals := box.totals(); state == nil || module.EncodeJSON(totals) != module.EncodeJSON(before.totals()) {
		notices = append(notices, module.NewNotice(nil, pollCommand("poll-totals", totals)))
	}
	return append(notices, module.Notice{
		To: func(o module.Occupant) bool { return box.voteOf(o) != before.voteOf(o) },
		Personal: func(o module.Occupant) *stanza.Element {
			return ownVote(box.ID, box.choicesOf(o), len(box.Private.Answers))
		},
	})
}

// privatePollsChanged returns the notices for the private polls that are among the keys, or whose votes are.
func privatePollsChanged(r module.Room, before room.Values, keys []string) (notices []module.Notice) {
	var touched []string
	for _, changed := range keys {
		if subject, ok := fieldPrivateVote.Subject(changed); ok {
			touched = append(touched, pollOfVote(subject))
		} else if key, ok := FieldClosed.Subject(changed); ok {
			touched = append(touched, key)
		} else if key, ok := fieldPoll.Subject(changed); ok {
			touched = append(touched, key)
		}
	}
	slices.Sort(touched)
	for _, key := range slices.Compact(touched) {
		p, exists := readPoll(r.State, key)
		switch field := fieldPoll.Of(key); {
		case !exists || p.Private == nil:
		case field.Get(before) != field.Get(r.State):
			notices = append(notices, openBallotBox(r.State, p).changes(nil)...)
		default:
			notices = append(notices, openBallotBox(r.State, p).changes(before)...)
		}
	}
	return notices
}
