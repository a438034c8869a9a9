package module

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const otherKind = "not-allowed: the poll is of another kind"

var (
	laptop = Occupant{Nick: "laptop", ID: "l", Name: "Dora", Person: "l@meet.test", User: "dora"}
	phone  = Occupant{Nick: "phone", ID: "m", Name: "Dora's phone", Person: "m@meet.test", User: "dora"}
)

func privatePoll(anonymous, hidden bool) *stanza.Element {
	answers := []object{{"name": "Soup"}, {"name": "Salad"}}
	return pollRequestOf("new-private-poll", "p", object{"question": "Lunch?", "answers": answers, "anonymous": anonymous, "hidden": hidden})
}

func answerPrivately(anonymous bool, sentAt int, answers ...bool) *stanza.Element {
	return pollRequestOf("answer-private-poll", "p", object{"answers": answers, "sentAt": sentAt, "anonymous": anonymous})
}

func newPrivateFixture(t *testing.T, anonymous, hidden bool) *fixture {
	f := newFixture(t, polls)
	f.occupants = append(f.occupants, laptop, phone)
	f.request(alice, privatePoll(anonymous, hidden), accepted)
	return f
}

func (f *fixture) greeting(to Occupant) (messages []string) {
	for _, message := range polls.Greet(f.room, to, Greeting{}) {
		messages = append(messages, f.content(message))
	}
	return messages
}

func totalsOf(counts string, voted int) string {
	if counts != "" {
		counts = `"counts":[` + counts + `],`
	}
	return `{"command":"poll-totals",` + counts + `"pollId":"p","voted":` + strconv.Itoa(voted) + `}`
}

func ownOf(answers string) string {
	return `{"answers":[` + answers + `],"command":"own-vote","pollId":"p"}`
}

func (f *fixture) wantTotals(counts string, voted int) {
	f.Helper()
	if got, want := f.greeting(alice)[2], totalsOf(counts, voted); got != want {
		f.Errorf("totals %s, want %s", got, want)
	}
}

func TestAnonymousPollTellsOnlyTotalsAndTheOwnVote(t *testing.T) {
	f := newPrivateFixture(t, true, false)
	f.wantNotices(bob, `{"answers":[{"name":"`+substituteAnswer+`"}],"command":"new-poll","pollId":"p",`+
		`"private":{"anonymous":true,"answers":["Soup","Salad"]},"question":"Lunch?","senderId":"a","senderName":"Alice"}`, totalsOf("0,0", 0))
	f.request(carol, answerPrivately(true, 1, true, false), accepted)
	f.wantNotices(alice, totalsOf("1,0", 1))
	f.wantNotices(carol, totalsOf("1,0", 1), ownOf("true,false"))

	reloaded, impostor := carol, bob
	reloaded.Nick, impostor.ID = "carol2", carol.ID
	if got := f.greeting(reloaded)[3:]; !slices.Equal(got, []string{ownOf("true,false")}) || len(f.greeting(impostor)) != 3 {
		t.Errorf("the voter is greeted with %q, and somebody with its id with %q", got, f.greeting(impostor))
	}
	f.request(reloaded, answerPrivately(true, 3, false, true), accepted)
	f.request(carol, answerPrivately(true, 2, true, false), "conflict: a later vote is counted")
	f.wantTotals("0,1", 1)
	f.request(carol, answerPrivately(true, 4, false, false), accepted)
	f.wantNotices(carol, totalsOf("0,0", 0), ownOf("false,false"))
}

func TestHiddenResultsReachNobodyBeforeTheClose(t *testing.T) {
	f := newPrivateFixture(t, false, true)
	f.request(carol, answerPrivately(false, 1, true, false), accepted)
	f.wantNotices(alice, totalsOf("", 1))
	f.request(carol, answerPrivately(false, 2, false, true), accepted)
	f.wantNotices(alice)
	f.wantNotices(carol, ownOf("false,true"))
	f.wantTotals("", 1)
	f.request(alice, pollRequestOf("close-poll", "p", object{}), accepted)
	f.wantNotices(bob, `{"command":"poll-totals","counts":[0,1],"pollId":"p","voted":1,"voters":[{"answers":[false,true],"id":"c","name":"Carol"}]}`,
		`{"command":"close-poll","pollId":"p"}`)
	f.request(bob, answerPrivately(false, 3, true, false), "not-allowed: the poll is closed")
	f.request(alice, pollRequestOf("remove-poll", "p", object{}), accepted)
	if len(f.room.State) != 1 {
		t.Errorf("state %q", f.room.State)
	}
}

// The moderator sees the same, down to the length of the room state in its ticket, whoever has cast which vote.
func TestAnonymousVotesLookAlikeWhoeverCastsThem(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		hidden, voters := rapid.Bool().Draw(rt, "hidden"), []Occupant{bob, carol, laptop}
		choices := rapid.SliceOfN(rapid.IntRange(1, 3), 3, 3).Draw(rt, "choices")
		observe := func(voters []Occupant, choices []int) (seen []string) {
			f := newPrivateFixture(t, true, hidden)
			for i, o := range voters {
				f.request(o, answerPrivately(true, rapid.IntRange(0, 1<<60).Draw(rt, "clock"), choices[i]&1 != 0, choices[i]&2 != 0), accepted)
				size := 0
				for key, value := range f.room.State {
					size += len(key) + len(value) + fieldOverhead
				}
				seen = slices.Concat(seen, f.inbox[alice.Nick], f.greeting(alice), []string{strconv.Itoa(size)})
			}
			f.request(alice, pollRequestOf("close-poll", "p", object{}), accepted)
			return slices.Concat(seen, f.inbox[alice.Nick], f.greeting(alice))
		}
		others := choices
		if hidden {
			others = rapid.Permutation(choices).Draw(rt, "order")
		}
		if a, b := observe(voters, choices), observe(rapid.Permutation(voters).Draw(rt, "voters"), others); !slices.Equal(a, b) {
			rt.Errorf("%q\ndiffers from\n%q", a, b)
		}
	})
}

func TestPrivateVotesStayOutOfTheOpenBallots(t *testing.T) {
	f := newPrivateFixture(t, false, true)
	before := maps.Clone(f.room.State)
	f.request(laptop, answerPrivately(false, 1, true, false), accepted)
	for key, value := range f.room.State {
		if before[key] != value && strings.HasPrefix(key, fieldBallot.Key) {
			t.Errorf("the vote has written %s", key)
		}
	}
	f.commit(fieldBallot.Of("b").Set(pollKey("p") + ":1:1 Bob")) // as a restored state may have
	f.wantNotices(alice)
	if got := strings.Join(f.greeting(alice), ""); strings.Contains(got, "Bob") {
		t.Errorf("greeted with %s", got)
	}
}

func TestVoteIsRefusedByAPollOfAnotherKind(t *testing.T) {
	f := newPrivateFixture(t, true, false)
	f.request(carol, answerPoll(1, true), otherKind)
	f.request(carol, answerPrivately(true, 1, true), "bad-request: want true or false for each answer")
	f.request(alice, privatePoll(false, true), "conflict: the poll exists already")
	f.request(carol, answerPrivately(true, 1, true, false), accepted)

	f.commit(fieldPoll.Of(pollKey("p")).Set("")) // an older sequencer leaves the votes behind
	f.request(alice, privatePoll(false, true), accepted)
	if left := fieldPrivateVote.Subjects(f.room.State); len(left) > 0 {
		t.Errorf("the votes %q remain", left)
	}
	f.request(carol, answerPrivately(true, 2, true, false), otherKind)

	const mixed = "bad-request: a private poll, and no other, is anonymous or hidden"
	f = newPollFixture(t)
	f.request(carol, answerPrivately(true, 2, true, false), otherKind)
	f.request(alice, privatePoll(false, false), mixed)
	f.request(alice, pollRequestOf("new-poll", "q", object{"question": "?", "answers": []object{{"name": "x"}}, "anonymous": true}), mixed)
}

func TestAccountHasOneVoteInAPrivatePoll(t *testing.T) {
	f := newPrivateFixture(t, true, false)
	f.request(laptop, answerPrivately(true, 900, true, false), accepted)
	f.wantNotices(phone, totalsOf("1,0", 1), ownOf("true,false"))
	f.request(phone, answerPrivately(true, 5, false, true), accepted)
	f.wantNotices(laptop, totalsOf("0,1", 1), ownOf("false,true"))

	f.request(bob, answerPrivately(true, 1, true, false), accepted)
	loggedIn := bob
	loggedIn.User = "dora"
	f.request(loggedIn, answerPrivately(true, 2, true, true), accepted)
	f.wantTotals("1,1", 1)
}

func TestSharedBrowserKeepsTheVotesOfAccountsApart(t *testing.T) {
	const loggedOut = "registration-required: an account has voted in this browser: log in to vote"
	f := newPrivateFixture(t, true, false)
	guest, emil := laptop, laptop
	guest.User, emil.User = "", "emil"
	wantOwn := func(o Occupant, want ...string) {
		t.Helper()
		if got := f.greeting(o)[3:]; !slices.Equal(got, want) {
			t.Errorf("%q is greeted with %q, want %q", o.User, got, want)
		}
	}
	f.request(guest, answerPrivately(true, 1, false, true), accepted)
	f.request(laptop, answerPrivately(true, 2, true, false), accepted)
	f.wantTotals("1,0", 1)
	wantOwn(emil)
	wantOwn(guest)
	f.request(guest, answerPrivately(true, 3, false, true), loggedOut)

	for sentAt := range 2 {
		f.request(emil, answerPrivately(true, 4+sentAt, false, true), accepted)
		f.wantTotals("1,1", 2)
	}
	f.occupants[3] = emil // whose page has forgotten the choice at a logout
	f.request(emil, answerPrivately(true, 6, false, true), accepted)
	f.wantNotices(emil, ownOf("false,true"))
	wantOwn(laptop, ownOf("true,false"))
	wantOwn(emil, ownOf("false,true"))

	f.request(phone, answerPrivately(true, 1, true, true), accepted)
	f.wantNotices(emil, totalsOf("1,2", 2))
	f.request(guest, answerPrivately(true, 6, false, true), loggedOut)
	f.request(laptop, answerPrivately(true, 7, true, false), accepted)
	f.wantTotals("1,1", 2)
}

func TestAccountHasOneVoteInAnOpenPoll(t *testing.T) {
	f := newPollFixture(t)
	f.request(laptop, answerPoll(900, true, false), accepted)
	if got := f.greeting(phone)[2:]; !slices.Equal(got, []string{ownOf("true,false")}) {
		t.Errorf("the other device is greeted with %q", got)
	}
	f.request(phone, answerPoll(5, false, true), accepted)
	f.wantNotices(bob, `{"answers":[false,false],"command":"answer-poll","pollId":"p","senderId":"l","senderName":"Dora"}`,
		`{"answers":[false,true],"command":"answer-poll","pollId":"p","senderId":"m","senderName":"Dora's phone"}`)
	f.wantVoters("", "m")

	f.request(carol, answerPoll(0, true, false), accepted)
	f.occupants[2].User = "dora" // carol logs in
	f.request(laptop, answerPoll(901, true, false), accepted)
	f.wantVoters("l", "")
	f.request(bob, pollRequestOf("remove-poll", "p", object{}), accepted)
	if len(f.room.State) != 1 {
		t.Errorf("state %q", f.room.State)
	}
}

func TestAccountHasOneVoteAfterAPartition(t *testing.T) {
	heal := func(a, b *fixture) {
		var writes []room.Write
		for key, value := range b.room.State {
			writes = append(writes, room.Write{Key: key, Value: value})
		}
		a.commit(writes...)
	}
	a, b := newPollFixture(t), newPollFixture(t)
	a.request(laptop, answerPoll(1, true, false), accepted)
	b.request(phone, answerPoll(2, false, true), accepted)
	heal(a, b)
	a.wantVoters("", "m")
	if len(a.inbox[bob.Nick]) != 2 {
		t.Errorf("notices %q, want a withdrawal and a vote", a.inbox[bob.Nick])
	}

	a, b = newPrivateFixture(t, true, false), newPrivateFixture(t, true, false)
	a.request(laptop, answerPrivately(true, 1, true, false), accepted)
	b.request(phone, answerPrivately(true, 2, false, true), accepted)
	heal(a, b)
	a.wantNotices(laptop, totalsOf("0,1", 1), ownOf("false,true"))
}

func TestRoomHoldsFifteenHundredPrivateVotes(t *testing.T) {
	f := newPrivateFixture(t, true, true)
	f.request(carol, answerPrivately(true, 1, true, false), accepted)
	family := fieldPrivateVote.Of(pollKey("p") + "?")
	value, votes := family.Of(digest(carol.Person)).Get(f.room.State), 1
	for w := family.Of(digest("0")).Set(value); checkPollSpace(f.room.State, w) == nil; w = family.Of(digest(strconv.Itoa(votes))).Set(value) {
		f.room.State.With(w)
		votes++
	}
	f.request(bob, answerPrivately(true, 1, true, false), noPollSpace)
	if votes < 1500 {
		t.Errorf("the room is full at %d votes", votes)
	}
}

func TestMalformedPrivateVotesAreSkipped(t *testing.T) {
	f := newPrivateFixture(t, true, false)
	key := fieldPrivateVote.Key + pollKey("p")
	f.commit(room.Write{Key: key + "?x", Value: "1"}, room.Write{Key: key + "?y", Value: strings.Repeat("z", 50)}, room.Write{Key: key, Value: "1"})
	f.wantTotals("0,0", 0)
}
