package polls

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const otherKind = "not-allowed: the poll is of another kind"

var (
	laptop = module.Occupant{Nick: "laptop", ID: "l", Name: "Dora", Person: "l@meet.test", User: "dora"}
	phone  = module.Occupant{Nick: "phone", ID: "m", Name: "Dora's phone", Person: "m@meet.test", User: "dora"}
)

func privatePoll(anonymous, hidden bool) *stanza.Element {
	answers := []module.Object{{"name": "Soup"}, {"name": "Salad"}}
	return pollRequestOf("new-private-poll", "p", module.Object{"question": "Lunch?", "answers": answers, "anonymous": anonymous, "hidden": hidden})
}

func answerPrivately(anonymous bool, sentAt int, answers ...bool) *stanza.Element {
	return pollRequestOf("answer-private-poll", "p", module.Object{"answers": answers, "sentAt": sentAt, "anonymous": anonymous})
}

func newPrivateFixture(t *testing.T, anonymous, hidden bool) *Fixture {
	f := NewFixture(t, Module)
	f.Occupants = append(f.Occupants, laptop, phone)
	f.Request(Alice, privatePoll(anonymous, hidden), Accepted)
	return f
}

func greeting(f *Fixture, to module.Occupant) (messages []string) {
	for _, message := range Module.Greet(f.Room, to, module.Greeting{}) {
		messages = append(messages, f.Content(message))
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

func wantTotals(f *Fixture, counts string, voted int) {
	f.Helper()
	if got, want := greeting(f, Alice)[2], totalsOf(counts, voted); got != want {
		f.Errorf("totals %s, want %s", got, want)
	}
}

func TestAnonymousPollTellsOnlyTotalsAndTheOwnVote(t *testing.T) {
	f := newPrivateFixture(t, true, false)
	f.WantNotices(Bob, `{"answers":[{"name":"`+substituteAnswer+`"}],"command":"new-poll","pollId":"p",`+
		`"private":{"anonymous":true,"answers":["Soup","Salad"]},"question":"Lunch?","senderId":"a","senderName":"Alice"}`, totalsOf("0,0", 0))
	f.Request(Carol, answerPrivately(true, 1, true, false), Accepted)
	f.WantNotices(Alice, totalsOf("1,0", 1))
	f.WantNotices(Carol, totalsOf("1,0", 1), ownOf("true,false"))

	reloaded, impostor := Carol, Bob
	reloaded.Nick, impostor.ID = "carol2", Carol.ID
	if got := greeting(f, reloaded)[3:]; !slices.Equal(got, []string{ownOf("true,false")}) || len(greeting(f, impostor)) != 3 {
		t.Errorf("the voter is greeted with %q, and somebody with its id with %q", got, greeting(f, impostor))
	}
	f.Request(reloaded, answerPrivately(true, 3, false, true), Accepted)
	f.Request(Carol, answerPrivately(true, 2, true, false), "conflict: a later vote is counted")
	wantTotals(f, "0,1", 1)
	f.Request(Carol, answerPrivately(true, 4, false, false), Accepted)
	f.WantNotices(Carol, totalsOf("0,0", 0), ownOf("false,false"))
}

func TestHiddenResultsReachNobodyBeforeTheClose(t *testing.T) {
	f := newPrivateFixture(t, false, true)
	f.Request(Carol, answerPrivately(false, 1, true, false), Accepted)
	f.WantNotices(Alice, totalsOf("", 1))
	f.Request(Carol, answerPrivately(false, 2, false, true), Accepted)
	f.WantNotices(Alice)
	f.WantNotices(Carol, ownOf("false,true"))
	wantTotals(f, "", 1)
	f.Request(Alice, pollRequestOf("close-poll", "p", module.Object{}), Accepted)
	f.WantNotices(Bob, `{"command":"poll-totals","counts":[0,1],"pollId":"p","voted":1,"voters":[{"answers":[false,true],"id":"c","name":"Carol"}]}`,
		`{"command":"close-poll","pollId":"p"}`)
	f.Request(Bob, answerPrivately(false, 3, true, false), "not-allowed: the poll is closed")
	f.Request(Alice, pollRequestOf("remove-poll", "p", module.Object{}), Accepted)
	if len(f.Room.State) != 1 {
		t.Errorf("state %q", f.Room.State)
	}
}

// The moderator sees the same, down to the length of the room state in its ticket, whoever has cast which vote.
func TestAnonymousVotesLookAlikeWhoeverCastsThem(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		hidden, voters := rapid.Bool().Draw(rt, "hidden"), []module.Occupant{Bob, Carol, laptop}
		choices := rapid.SliceOfN(rapid.IntRange(1, 3), 3, 3).Draw(rt, "choices")
		observe := func(voters []module.Occupant, choices []int) (seen []string) {
			f := newPrivateFixture(t, true, hidden)
			for i, o := range voters {
				f.Request(o, answerPrivately(true, rapid.IntRange(0, 1<<60).Draw(rt, "clock"), choices[i]&1 != 0, choices[i]&2 != 0), Accepted)
				size := 0
				for key, value := range f.Room.State {
					size += len(key) + len(value) + module.FieldOverhead
				}
				seen = slices.Concat(seen, f.Inbox[Alice.Nick], greeting(f, Alice), []string{strconv.Itoa(size)})
			}
			f.Request(Alice, pollRequestOf("close-poll", "p", module.Object{}), Accepted)
			return slices.Concat(seen, f.Inbox[Alice.Nick], greeting(f, Alice))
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
	before := maps.Clone(f.Room.State)
	f.Request(laptop, answerPrivately(false, 1, true, false), Accepted)
	for key, value := range f.Room.State {
		if before[key] != value && strings.HasPrefix(key, fieldBallot.Key) {
			t.Errorf("the vote has written %s", key)
		}
	}
	f.Commit(fieldBallot.Of("b").Set(pollKey("p") + ":1:1 Bob")) // as a restored state may have
	f.WantNotices(Alice)
	if got := strings.Join(greeting(f, Alice), ""); strings.Contains(got, "Bob") {
		t.Errorf("greeted with %s", got)
	}
}

func TestVoteIsRefusedByAPollOfAnotherKind(t *testing.T) {
	f := newPrivateFixture(t, true, false)
	f.Request(Carol, answerPoll(1, true), otherKind)
	f.Request(Carol, answerPrivately(true, 1, true), "bad-request: want true or false for each answer")
	f.Request(Alice, privatePoll(false, true), "conflict: the poll exists already")
	f.Request(Carol, answerPrivately(true, 1, true, false), Accepted)

	f.Commit(fieldPoll.Of(pollKey("p")).Set("")) // a restored state may have left the votes behind
	f.Request(Alice, privatePoll(false, true), Accepted)
	if left := fieldPrivateVote.Subjects(f.Room.State); len(left) > 0 {
		t.Errorf("the votes %q remain", left)
	}
	f.Request(Carol, answerPrivately(true, 2, true, false), otherKind)

	const mixed = "bad-request: a private poll, and no other, is anonymous or hidden"
	f = newPollFixture(t)
	f.Request(Carol, answerPrivately(true, 2, true, false), otherKind)
	f.Request(Alice, privatePoll(false, false), mixed)
	f.Request(Alice, pollRequestOf("new-poll", "q", module.Object{"question": "?", "answers": []module.Object{{"name": "x"}}, "anonymous": true}), mixed)
}

func TestAccountHasOneVoteInAPrivatePoll(t *testing.T) {
	f := newPrivateFixture(t, true, false)
	f.Request(laptop, answerPrivately(true, 900, true, false), Accepted)
	f.WantNotices(phone, totalsOf("1,0", 1), ownOf("true,false"))
	f.Request(phone, answerPrivately(true, 5, false, true), Accepted)
	f.WantNotices(laptop, totalsOf("0,1", 1), ownOf("false,true"))

	f.Request(Bob, answerPrivately(true, 1, true, false), Accepted)
	loggedIn := Bob
	loggedIn.User = "dora"
	f.Request(loggedIn, answerPrivately(true, 2, true, true), Accepted)
	wantTotals(f, "1,1", 1)
}

func TestSharedBrowserKeepsTheVotesOfAccountsApart(t *testing.T) {
	const loggedOut = "registration-required: an account has voted in this browser: log in to vote"
	f := newPrivateFixture(t, true, false)
	guest, emil := laptop, laptop
	guest.User, emil.User = "", "emil"
	wantOwn := func(o module.Occupant, want ...string) {
		t.Helper()
		if got := greeting(f, o)[3:]; !slices.Equal(got, want) {
			t.Errorf("%q is greeted with %q, want %q", o.User, got, want)
		}
	}
	f.Request(guest, answerPrivately(true, 1, false, true), Accepted)
	f.Request(laptop, answerPrivately(true, 2, true, false), Accepted)
	wantTotals(f, "1,0", 1)
	wantOwn(emil)
	wantOwn(guest)
	f.Request(guest, answerPrivately(true, 3, false, true), loggedOut)

	for sentAt := range 2 {
		f.Request(emil, answerPrivately(true, 4+sentAt, false, true), Accepted)
		wantTotals(f, "1,1", 2)
	}
	f.Occupants[3] = emil // whose page has forgotten the choice at a logout
	f.Request(emil, answerPrivately(true, 6, false, true), Accepted)
	f.WantNotices(emil, ownOf("false,true"))
	wantOwn(laptop, ownOf("true,false"))
	wantOwn(emil, ownOf("false,true"))

	f.Request(phone, answerPrivately(true, 1, true, true), Accepted)
	f.WantNotices(emil, totalsOf("1,2", 2))
	f.Request(guest, answerPrivately(true, 6, false, true), loggedOut)
	f.Request(laptop, answerPrivately(true, 7, true, false), Accepted)
	wantTotals(f, "1,1", 2)
}

func TestAccountHasOneVoteInAnOpenPoll(t *testing.T) {
	f := newPollFixture(t)
	f.Request(laptop, answerPoll(900, true, false), Accepted)
	if got := greeting(f, phone)[2:]; !slices.Equal(got, []string{ownOf("true,false")}) {
		t.Errorf("the other device is greeted with %q", got)
	}
	f.Request(phone, answerPoll(5, false, true), Accepted)
	f.WantNotices(Bob, `{"answers":[false,false],"command":"answer-poll","pollId":"p","senderId":"l","senderName":"Dora"}`,
		`{"answers":[false,true],"command":"answer-poll","pollId":"p","senderId":"m","senderName":"Dora's phone"}`)
	wantVoters(f, "", "m")

	f.Request(Carol, answerPoll(0, true, false), Accepted)
	f.Occupants[2].User = "dora" // carol logs in
	f.Request(laptop, answerPoll(901, true, false), Accepted)
	wantVoters(f, "l", "")
	f.Request(Bob, pollRequestOf("remove-poll", "p", module.Object{}), Accepted)
	if len(f.Room.State) != 1 {
		t.Errorf("state %q", f.Room.State)
	}
}

func TestAccountHasOneVoteAfterAPartition(t *testing.T) {
	heal := func(a, b *Fixture) {
		var writes []room.Write
		for key, value := range b.Room.State {
			writes = append(writes, room.Write{Key: key, Value: value})
		}
		a.Commit(writes...)
	}
	a, b := newPollFixture(t), newPollFixture(t)
	a.Request(laptop, answerPoll(1, true, false), Accepted)
	b.Request(phone, answerPoll(2, false, true), Accepted)
	heal(a, b)
	wantVoters(a, "", "m")
	if len(a.Inbox[Bob.Nick]) != 2 {
		t.Errorf("notices %q, want a withdrawal and a vote", a.Inbox[Bob.Nick])
	}

	a, b = newPrivateFixture(t, true, false), newPrivateFixture(t, true, false)
	a.Request(laptop, answerPrivately(true, 1, true, false), Accepted)
	b.Request(phone, answerPrivately(true, 2, false, true), Accepted)
	heal(a, b)
	a.WantNotices(laptop, totalsOf("0,1", 1), ownOf("false,true"))
}

func TestRoomHoldsFifteenHundredPrivateVotes(t *testing.T) {
	f := newPrivateFixture(t, true, true)
	f.Request(Carol, answerPrivately(true, 1, true, false), Accepted)
	family := fieldPrivateVote.Of(pollKey("p") + "?")
	value, votes := family.Of(digest(Carol.Person)).Get(f.Room.State), 1
	for w := family.Of(digest("0")).Set(value); checkPollSpace(f.Room.State, w) == nil; w = family.Of(digest(strconv.Itoa(votes))).Set(value) {
		f.Room.State.With(w)
		votes++
	}
	f.Request(Bob, answerPrivately(true, 1, true, false), noPollSpace)
	if votes < 1500 {
		t.Errorf("the room is full at %d votes", votes)
	}
}

func TestMalformedPrivateVotesAreSkipped(t *testing.T) {
	f := newPrivateFixture(t, true, false)
	key := fieldPrivateVote.Key + pollKey("p")
	f.Commit(room.Write{Key: key + "?x", Value: "1"}, room.Write{Key: key + "?y", Value: strings.Repeat("z", 50)}, room.Write{Key: key, Value: "1"})
	wantTotals(f, "0,0", 0)
}
