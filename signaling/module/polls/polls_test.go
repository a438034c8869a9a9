package polls

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	noSuchPoll  = "item-not-found: no such poll"
	noPollSpace = "resource-constraint: the room has no space for more polls and votes: remove a poll"
)

func pollRequestOf(command, id string, content module.Object) *stanza.Element {
	content["command"], content["pollId"] = command, id
	return module.JSONMessage("polls", content)
}

func newPoll(id, question string, names ...string) *stanza.Element {
	var answers []module.Object
	for _, name := range names {
		answers = append(answers, module.Object{"name": name})
	}
	return pollRequestOf("new-poll", id, module.Object{"question": question, "answers": answers})
}

func lunchPoll(id string) *stanza.Element { return newPoll(id, "Lunch?", "Soup", "Salad") }

func answerPoll(sentAt int, answers ...bool) *stanza.Element {
	return pollRequestOf("answer-poll", "p", module.Object{"answers": answers, "sentAt": sentAt})
}

// newPollFixture has the poll "p" by bob.
func newPollFixture(t *testing.T) *Fixture {
	f := NewFixture(t, Module)
	f.Request(Bob, lunchPoll("p"), Accepted)
	return f
}

// wantVoters checks the ids of those who chose each answer of the poll "p".
func wantVoters(f *Fixture, want ...string) {
	f.Helper()
	type result struct {
		Polls []struct {
			Answers []struct{ Voters []struct{ ID string } }
		}
	}
	whole, _ := module.JSONCodec[result]().Decode(f.Content(Module.Greet(f.Room, Alice, module.Greeting{})[1]))
	var got []string
	for _, answer := range whole.Polls[0].Answers {
		ids := ""
		for _, v := range answer.Voters {
			ids += v.ID
		}
		got = append(got, ids)
	}
	if !slices.Equal(got, want) {
		f.Errorf("voters %q, want %q", got, want)
	}
}

func TestNewPollLimits(t *testing.T) {
	const (
		badID      = "bad-request: want a JSON object with a command and a short pollId"
		incomplete = "bad-request: a poll needs a question and answers"
	)
	letters := func(n int) string { return strings.Repeat("ж", n) }
	answers := func(n int) []string { return slices.Repeat([]string{"a"}, n) }
	ofSize := func(size int) *stanza.Element {
		names := slices.Repeat([]string{letters(94)}, 20)
		empty := NewFixture(t, Module)
		empty.Request(Bob, newPoll("p", "?", names...), Accepted)
		return newPoll("p", strings.Repeat("?", 1+size-len(fieldPoll.Of(pollKey("p")).Get(empty.Room.State))), names...)
	}
	for _, c := range []struct {
		name    string
		request *stanza.Element
		want    string
	}{
		{"id of 64 bytes", lunchPoll(letters(32)), Accepted},
		{"id of 65 bytes", lunchPoll(letters(32) + "x"), badID},
		{"no id", lunchPoll(""), badID},
		{"no JSON", stanza.New(module.NSJitmeet, "json-message").WithText("{"), badID},
		{"another element", stanza.New(module.NSJitmeet, "poll"), badID},
		{"question of 300 characters", newPoll("p", letters(300), "a", "b"), Accepted},
		{"question of 301 characters", newPoll("p", letters(301), "a", "b"), "resource-constraint: a question has at most 300 characters"},
		{"blank question", newPoll("p", " \n", "a", "b"), incomplete},
		{"answer of 100 characters", newPoll("p", "?", "a", letters(100)), Accepted},
		{"answer of 101 characters", newPoll("p", "?", "a", letters(101)), "resource-constraint: an answer has at most 100 characters"},
		{"no answers", newPoll("p", "?"), incomplete},
		{"one answer", newPoll("p", "?", "a"), Accepted},
		{"20 answers", newPoll("p", "?", answers(20)...), Accepted},
		{"21 answers", newPoll("p", "?", answers(21)...), "resource-constraint: a poll has at most 20 answers"},
		{"4096 bytes", ofSize(4096), Accepted},
		{"4097 bytes", ofSize(4097), "resource-constraint: a poll has at most 4096 bytes"},
		{"characters that XML lacks", newPoll("p", "\x00\ufffe\uffff", "<a>", "&"), Accepted},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := NewFixture(t, Module)
			f.Request(Bob, c.request, c.want)
			if announced := len(f.Inbox[Carol.Nick]) == 1; announced != (c.want == Accepted) {
				t.Errorf("notices %q", f.Inbox[Carol.Nick])
			}
		})
	}
}

func TestRoomHoldsFiftyPolls(t *testing.T) {
	f := NewFixture(t, Module)
	for i := range 50 {
		f.Request(Bob, lunchPoll(strconv.Itoa(i)), Accepted)
	}
	f.Request(Bob, lunchPoll("p"), "resource-constraint: a room has at most 50 polls: remove one")
	f.Request(Bob, pollRequestOf("remove-poll", "7", module.Object{}), Accepted)
	f.Request(Bob, lunchPoll("p"), Accepted)
}

func TestFullRoomTakesOnlyChangedVotes(t *testing.T) {
	f := newPollFixture(t)
	f.Request(Carol, answerPoll(0, true, false), Accepted)
	free := 224 << 10
	for key, value := range f.Room.State {
		if key != fieldHadPolls.Key {
			free -= len(key) + len(value) + module.FieldOverhead
		}
	}
	others := fieldBallot.Of("others").Key
	f.Room.State[others] = strings.Repeat("x", free-len(others)-module.FieldOverhead)

	f.Request(Carol, answerPoll(0, false, true), Accepted)
	f.Request(Bob, answerPoll(0, true, false), noPollSpace)
	f.Request(Bob, lunchPoll("q"), noPollSpace)
	f.Room.State[others] += "x"
	f.Request(Carol, answerPoll(0, true, false), noPollSpace)
}

func TestRepeatedNewPollChangesNothing(t *testing.T) {
	f := newPollFixture(t)
	f.WantNotices(Carol, `{"answers":[{"name":"Soup"},{"name":"Salad"}],"command":"new-poll","pollId":"p","question":"Lunch?","senderId":"b","senderName":"Bob"}`)
	f.Request(Carol, answerPoll(0, true, false), Accepted)
	f.Now = f.Now.Add(time.Second)
	f.Request(Bob, lunchPoll("p"), Accepted)
	f.WantNotices(Carol)
	f.Request(Carol, lunchPoll("p"), "conflict: the poll exists already")
	f.Request(Bob, newPoll("p", "Dinner?", "Soup", "Salad"), "conflict: the poll exists already")
	wantVoters(f, "c", "")
}

func TestPollIDsWithOneChecksumAreNotConfused(t *testing.T) {
	const id, twin = "plumless", "buckeroo"
	f := NewFixture(t, Module)
	f.Request(Bob, lunchPoll(id), Accepted)
	f.Request(Bob, lunchPoll(twin), "conflict: the poll exists already")
	f.Request(Bob, pollRequestOf("remove-poll", twin, module.Object{}), noSuchPoll)
}

func TestRestrictedPollsAreCreatedByModeratorsOnly(t *testing.T) {
	f := NewFixture(t, Module)
	f.Commit(module.FieldMetadata.Of("permissions").Set(`{"pollCreationRestricted":true}`))
	f.Request(Bob, lunchPoll("p"), Forbidden)
	f.Request(Alice, lunchPoll("p"), Accepted)
	f.Request(Bob, answerPoll(0, true, false), Accepted)
}

func TestVotesOfOnePerson(t *testing.T) {
	const outdated = "conflict: a later vote is counted"
	soup, salad, both, none := []bool{true, false}, []bool{false, true}, []bool{true, true}, []bool{false, false}
	for _, c := range []struct {
		name          string
		first, second *stanza.Element
		refusal       string
		announced     string
		voters        []string
	}{
		{"a vote replaces the earlier one", answerPoll(0, soup...), answerPoll(0, salad...), Accepted, "[false,true]", []string{"", "c"}},
		{"several answers", answerPoll(0, soup...), answerPoll(0, both...), Accepted, "[true,true]", []string{"c", "c"}},
		{"withdrawn", answerPoll(0, both...), answerPoll(0, none...), Accepted, "[false,false]", []string{"", ""}},
		{"repeated", answerPoll(5, soup...), answerPoll(5, soup...), Accepted, "", []string{"c", ""}},
		{"sent later", answerPoll(5, soup...), answerPoll(6, salad...), Accepted, "[false,true]", []string{"", "c"}},
		{"sent at the same time", answerPoll(5, soup...), answerPoll(5, salad...), outdated, "", []string{"c", ""}},
		{"sent earlier", answerPoll(5, soup...), answerPoll(4, salad...), outdated, "", []string{"c", ""}},
		{"sent before a withdrawal", answerPoll(5, none...), answerPoll(4, soup...), outdated, "", []string{"", ""}},
		{"without a time after one from the future", answerPoll(1<<50, soup...), answerPoll(0, salad...), Accepted, "[false,true]", []string{"", "c"}},
		{"too few answers", answerPoll(0, soup...), answerPoll(0, true), "bad-request: want true or false for each answer", "", []string{"c", ""}},
		{"too many answers", answerPoll(0, soup...), answerPoll(0, false, false, true), "bad-request: want true or false for each answer", "", []string{"c", ""}},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newPollFixture(t)
			f.Request(Carol, c.first, Accepted)
			reloaded := Carol
			reloaded.Nick = "carol2"
			f.Request(reloaded, c.second, c.refusal)
			var want []string
			if c.announced != "" {
				want = []string{`{"answers":` + c.announced + `,"command":"answer-poll","pollId":"p","senderId":"c","senderName":"Carol"}`}
			}
			f.WantNotices(Bob, want...)
			wantVoters(f, c.voters...)
		})
	}
}

func TestSingleAnswerPollRefusesTwoAnswers(t *testing.T) {
	f := NewFixture(t, Module)
	f.Request(Bob, pollRequestOf("new-poll", "p", module.Object{"question": "?", "answers": []module.Object{{"name": "x"}, {"name": "y"}}, "singleAnswer": true}), Accepted)
	f.WantNotices(Carol, `{"answers":[{"name":"x"},{"name":"y"}],"command":"new-poll","pollId":"p","question":"?","senderId":"b","senderName":"Bob","singleAnswer":true}`)
	f.Request(Bob, answerPoll(0, false, true), Accepted)
	f.Request(Carol, answerPoll(0, false, true), Accepted)
	f.Request(Carol, answerPoll(0, true, true), "bad-request: the poll takes one answer")
	wantVoters(f, "", "bc")
}

func TestClosedPollKeepsItsVotes(t *testing.T) {
	const closed = "not-allowed: the poll is closed"
	f := newPollFixture(t)
	f.Request(Carol, answerPoll(5, true, false), Accepted)
	f.Request(Bob, pollRequestOf("close-poll", "p", module.Object{}), Accepted)
	f.Request(Alice, answerPoll(6, true, false), closed)
	f.Request(Carol, answerPoll(6, false, false), closed)
	f.Request(Carol, answerPoll(5, true, false), Accepted) // sent again after a failover
	wantVoters(f, "c", "")
}

func TestOnlyAuthorAndModeratorsCloseOrRemoveAPoll(t *testing.T) {
	for _, command := range []string{"close-poll", "remove-poll"} {
		for _, from := range []module.Occupant{Alice, Bob} {
			t.Run(command+" by "+from.Nick, func(t *testing.T) {
				f := newPollFixture(t)
				f.Request(Carol, pollRequestOf(command, "p", module.Object{}), Forbidden)
				f.Request(from, pollRequestOf(command, "q", module.Object{}), noSuchPoll)
				f.Request(from, pollRequestOf("reopen-poll", "p", module.Object{}), "bad-request: unknown command")
				f.Request(from, pollRequestOf(command, "p", module.Object{}), Accepted)
				f.WantNotices(Carol, `{"command":"`+command+`","pollId":"p"}`)
			})
		}
	}
}

func TestRemovedPollLeavesNothingBehind(t *testing.T) {
	f := newPollFixture(t)
	f.Request(Carol, answerPoll(0, true, false), Accepted)
	f.Request(Bob, pollRequestOf("close-poll", "p", module.Object{}), Accepted)
	f.Request(Bob, pollRequestOf("remove-poll", "p", module.Object{}), Accepted)
	if len(f.Room.State) != 1 {
		t.Errorf("state %q", f.Room.State)
	}
	f.Request(Carol, answerPoll(0, true, false), noSuchPoll)
	f.WantGreeting(Carol, module.Resumed, `{"command":"poll-list","pollIds":[]}`)
}

func TestGreetingListsPollsOldestFirst(t *testing.T) {
	f := NewFixture(t, Module)
	f.WantGreeting(Carol, module.Entered)
	for _, id := range []string{"q", "p", "r"} {
		f.Request(Bob, lunchPoll(id), Accepted)
		f.Now = f.Now.Add(time.Millisecond)
	}
	f.Request(Carol, answerPoll(0, false, true), Accepted)
	f.Request(Bob, pollRequestOf("close-poll", "p", module.Object{}), Accepted)
	const whole = `{"command":"old-polls","polls":[{"answers":[{"name":"Soup"},{"name":"Salad"%s}],%s"pollId":%q,"question":"Lunch?","senderId":"b","senderName":"Bob"}]}`
	f.WantGreeting(Alice, module.Entered, `{"command":"poll-list","pollIds":["q","p","r"]}`,
		fmt.Sprintf(whole, "", "", "q"), fmt.Sprintf(whole, `,"voters":[{"id":"c","name":"Carol"}]`, `"closed":true,`, "p"), fmt.Sprintf(whole, "", "", "r"))
	f.WantGreeting(Alice, module.Promoted)
}

func TestManyVotesAtOnceAreSentAsWholePolls(t *testing.T) {
	for votes, want := range map[int]string{100: "100 answer-poll", 101: "1 old-polls"} {
		f := newPollFixture(t)
		var writes []room.Write
		for i := range votes {
			writes = append(writes, fieldBallot.Of(strconv.Itoa(i)).Set(ballot{votes: map[string]vote{pollKey("p"): {1, 1}}}.encode()))
		}
		f.Commit(writes...)
		first, _ := module.JSONCodec[pollRequest]().Decode(f.Inbox[Bob.Nick][0])
		if got := fmt.Sprint(len(f.Inbox[Bob.Nick]), " ", first.Command); got != want {
			t.Errorf("%d votes are announced by %s, want %s", votes, got, want)
		}
	}
}
