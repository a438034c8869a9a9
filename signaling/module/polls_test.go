package module

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	noSuchPoll  = "item-not-found: no such poll"
	noPollSpace = "resource-constraint: the room has no space for more polls and votes: remove a poll"
)

func pollRequestOf(command, id string, content object) *stanza.Element {
	content["command"], content["pollId"] = command, id
	return jsonMessage("polls", content)
}

func newPoll(id, question string, names ...string) *stanza.Element {
	var answers []object
	for _, name := range names {
		answers = append(answers, object{"name": name})
	}
	return pollRequestOf("new-poll", id, object{"question": question, "answers": answers})
}

func lunchPoll(id string) *stanza.Element { return newPoll(id, "Lunch?", "Soup", "Salad") }

func answerPoll(sentAt int, answers ...bool) *stanza.Element {
	return pollRequestOf("answer-poll", "p", object{"answers": answers, "sentAt": sentAt})
}

// newPollFixture has the poll "p" by bob.
func newPollFixture(t *testing.T) *fixture {
	f := newFixture(t, polls)
	f.request(bob, lunchPoll("p"), accepted)
	return f
}

// wantVoters checks the ids of those who chose each answer of the poll "p".
func (f *fixture) wantVoters(want ...string) {
	f.Helper()
	type result struct {
		Polls []struct {
			Answers []struct{ Voters []struct{ ID string } }
		}
	}
	whole, _ := jsonCodec[result]().Decode(f.content(polls.Greet(f.room, alice, Greeting{})[1]))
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
		empty := newFixture(t, polls)
		empty.request(bob, newPoll("p", "?", names...), accepted)
		return newPoll("p", strings.Repeat("?", 1+size-len(fieldPoll.Of(pollKey("p")).Get(empty.room.State))), names...)
	}
	for _, c := range []struct {
		name    string
		request *stanza.Element
		want    string
	}{
		{"id of 64 bytes", lunchPoll(letters(32)), accepted},
		{"id of 65 bytes", lunchPoll(letters(32) + "x"), badID},
		{"no id", lunchPoll(""), badID},
		{"no JSON", stanza.New(nsJitmeet, "json-message").WithText("{"), badID},
		{"another element", stanza.New(nsJitmeet, "poll"), badID},
		{"question of 300 characters", newPoll("p", letters(300), "a", "b"), accepted},
		{"question of 301 characters", newPoll("p", letters(301), "a", "b"), "resource-constraint: a question has at most 300 characters"},
		{"blank question", newPoll("p", " \n", "a", "b"), incomplete},
		{"answer of 100 characters", newPoll("p", "?", "a", letters(100)), accepted},
		{"answer of 101 characters", newPoll("p", "?", "a", letters(101)), "resource-constraint: an answer has at most 100 characters"},
		{"no answers", newPoll("p", "?"), incomplete},
		{"one answer", newPoll("p", "?", "a"), accepted},
		{"20 answers", newPoll("p", "?", answers(20)...), accepted},
		{"21 answers", newPoll("p", "?", answers(21)...), "resource-constraint: a poll has at most 20 answers"},
		{"4096 bytes", ofSize(4096), accepted},
		{"4097 bytes", ofSize(4097), "resource-constraint: a poll has at most 4096 bytes"},
		{"characters that XML lacks", newPoll("p", "\x00\ufffe\uffff", "<a>", "&"), accepted},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t, polls)
			f.request(bob, c.request, c.want)
			if announced := len(f.inbox[carol.Nick]) == 1; announced != (c.want == accepted) {
				t.Errorf("notices %q", f.inbox[carol.Nick])
			}
		})
	}
}

func TestRoomHoldsFiftyPolls(t *testing.T) {
	f := newFixture(t, polls)
	for i := range 50 {
		f.request(bob, lunchPoll(strconv.Itoa(i)), accepted)
	}
	f.request(bob, lunchPoll("p"), "resource-constraint: a room has at most 50 polls: remove one")
	f.request(bob, pollRequestOf("remove-poll", "7", object{}), accepted)
	f.request(bob, lunchPoll("p"), accepted)
}

func TestFullRoomTakesOnlyChangedVotes(t *testing.T) {
	f := newPollFixture(t)
	f.request(carol, answerPoll(0, true, false), accepted)
	free := 224 << 10
	for key, value := range f.room.State {
		if key != fieldHadPolls.Key {
			free -= len(key) + len(value) + fieldOverhead
		}
	}
	others := fieldBallot.Of("others").Key
	f.room.State[others] = strings.Repeat("x", free-len(others)-fieldOverhead)

	f.request(carol, answerPoll(0, false, true), accepted)
	f.request(bob, answerPoll(0, true, false), noPollSpace)
	f.request(bob, lunchPoll("q"), noPollSpace)
	f.room.State[others] += "x"
	f.request(carol, answerPoll(0, true, false), noPollSpace)
}

func TestRepeatedNewPollChangesNothing(t *testing.T) {
	f := newPollFixture(t)
	f.wantNotices(carol, `{"answers":[{"name":"Soup"},{"name":"Salad"}],"command":"new-poll","pollId":"p","question":"Lunch?","senderId":"b","senderName":"Bob"}`)
	f.request(carol, answerPoll(0, true, false), accepted)
	f.now = f.now.Add(time.Second)
	f.request(bob, lunchPoll("p"), accepted)
	f.wantNotices(carol)
	f.request(carol, lunchPoll("p"), "conflict: the poll exists already")
	f.request(bob, newPoll("p", "Dinner?", "Soup", "Salad"), "conflict: the poll exists already")
	f.wantVoters("c", "")
}

func TestPollIDsWithOneChecksumAreNotConfused(t *testing.T) {
	const id, twin = "plumless", "buckeroo"
	f := newFixture(t, polls)
	f.request(bob, lunchPoll(id), accepted)
	f.request(bob, lunchPoll(twin), "conflict: the poll exists already")
	f.request(bob, pollRequestOf("remove-poll", twin, object{}), noSuchPoll)
}

func TestRestrictedPollsAreCreatedByModeratorsOnly(t *testing.T) {
	f := newFixture(t, polls)
	f.commit(fieldMetadata.Of("permissions").Set(`{"pollCreationRestricted":true}`))
	f.request(bob, lunchPoll("p"), forbidden)
	f.request(alice, lunchPoll("p"), accepted)
	f.request(bob, answerPoll(0, true, false), accepted)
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
		{"a vote replaces the earlier one", answerPoll(0, soup...), answerPoll(0, salad...), accepted, "[false,true]", []string{"", "c"}},
		{"several answers", answerPoll(0, soup...), answerPoll(0, both...), accepted, "[true,true]", []string{"c", "c"}},
		{"withdrawn", answerPoll(0, both...), answerPoll(0, none...), accepted, "[false,false]", []string{"", ""}},
		{"repeated", answerPoll(5, soup...), answerPoll(5, soup...), accepted, "", []string{"c", ""}},
		{"sent later", answerPoll(5, soup...), answerPoll(6, salad...), accepted, "[false,true]", []string{"", "c"}},
		{"sent at the same time", answerPoll(5, soup...), answerPoll(5, salad...), outdated, "", []string{"c", ""}},
		{"sent earlier", answerPoll(5, soup...), answerPoll(4, salad...), outdated, "", []string{"c", ""}},
		{"sent before a withdrawal", answerPoll(5, none...), answerPoll(4, soup...), outdated, "", []string{"", ""}},
		{"without a time after one from the future", answerPoll(1<<50, soup...), answerPoll(0, salad...), accepted, "[false,true]", []string{"", "c"}},
		{"too few answers", answerPoll(0, soup...), answerPoll(0, true), "bad-request: want true or false for each answer", "", []string{"c", ""}},
		{"too many answers", answerPoll(0, soup...), answerPoll(0, false, false, true), "bad-request: want true or false for each answer", "", []string{"c", ""}},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newPollFixture(t)
			f.request(carol, c.first, accepted)
			reloaded := carol
			reloaded.Nick = "carol2"
			f.request(reloaded, c.second, c.refusal)
			var want []string
			if c.announced != "" {
				want = []string{`{"answers":` + c.announced + `,"command":"answer-poll","pollId":"p","senderId":"c","senderName":"Carol"}`}
			}
			f.wantNotices(bob, want...)
			f.wantVoters(c.voters...)
		})
	}
}

func TestSingleAnswerPollRefusesTwoAnswers(t *testing.T) {
	f := newFixture(t, polls)
	f.request(bob, pollRequestOf("new-poll", "p", object{"question": "?", "answers": []object{{"name": "x"}, {"name": "y"}}, "singleAnswer": true}), accepted)
	f.wantNotices(carol, `{"answers":[{"name":"x"},{"name":"y"}],"command":"new-poll","pollId":"p","question":"?","senderId":"b","senderName":"Bob","singleAnswer":true}`)
	f.request(bob, answerPoll(0, false, true), accepted)
	f.request(carol, answerPoll(0, false, true), accepted)
	f.request(carol, answerPoll(0, true, true), "bad-request: the poll takes one answer")
	f.wantVoters("", "bc")
}

func TestClosedPollKeepsItsVotes(t *testing.T) {
	const closed = "not-allowed: the poll is closed"
	f := newPollFixture(t)
	f.request(carol, answerPoll(5, true, false), accepted)
	f.request(bob, pollRequestOf("close-poll", "p", object{}), accepted)
	f.request(alice, answerPoll(6, true, false), closed)
	f.request(carol, answerPoll(6, false, false), closed)
	f.request(carol, answerPoll(5, true, false), accepted) // sent again after a failover
	f.wantVoters("c", "")
}

func TestOnlyAuthorAndModeratorsCloseOrRemoveAPoll(t *testing.T) {
	for _, command := range []string{"close-poll", "remove-poll"} {
		for _, from := range []Occupant{alice, bob} {
			t.Run(command+" by "+from.Nick, func(t *testing.T) {
				f := newPollFixture(t)
				f.request(carol, pollRequestOf(command, "p", object{}), forbidden)
				f.request(from, pollRequestOf(command, "q", object{}), noSuchPoll)
				f.request(from, pollRequestOf("reopen-poll", "p", object{}), "bad-request: unknown command")
				f.request(from, pollRequestOf(command, "p", object{}), accepted)
				f.wantNotices(carol, `{"command":"`+command+`","pollId":"p"}`)
			})
		}
	}
}

func TestRemovedPollLeavesNothingBehind(t *testing.T) {
	f := newPollFixture(t)
	f.request(carol, answerPoll(0, true, false), accepted)
	f.request(bob, pollRequestOf("close-poll", "p", object{}), accepted)
	f.request(bob, pollRequestOf("remove-poll", "p", object{}), accepted)
	if len(f.room.State) != 1 {
		t.Errorf("state %q", f.room.State)
	}
	f.request(carol, answerPoll(0, true, false), noSuchPoll)
	f.wantGreeting(carol, Resumed, `{"command":"poll-list","pollIds":[]}`)
}

func TestGreetingListsPollsOldestFirst(t *testing.T) {
	f := newFixture(t, polls)
	f.wantGreeting(carol, Entered)
	for _, id := range []string{"q", "p", "r"} {
		f.request(bob, lunchPoll(id), accepted)
		f.now = f.now.Add(time.Millisecond)
	}
	f.request(carol, answerPoll(0, false, true), accepted)
	f.request(bob, pollRequestOf("close-poll", "p", object{}), accepted)
	const whole = `{"command":"old-polls","polls":[{"answers":[{"name":"Soup"},{"name":"Salad"%s}],%s"pollId":%q,"question":"Lunch?","senderId":"b","senderName":"Bob"}]}`
	f.wantGreeting(alice, Entered, `{"command":"poll-list","pollIds":["q","p","r"]}`,
		fmt.Sprintf(whole, "", "", "q"), fmt.Sprintf(whole, `,"voters":[{"id":"c","name":"Carol"}]`, `"closed":true,`, "p"), fmt.Sprintf(whole, "", "", "r"))
	f.wantGreeting(alice, Promoted)
}

func TestManyVotesAtOnceAreSentAsWholePolls(t *testing.T) {
	for votes, want := range map[int]string{100: "100 answer-poll", 101: "1 old-polls"} {
		f := newPollFixture(t)
		var writes []room.Write
		for i := range votes {
			writes = append(writes, fieldBallot.Of(strconv.Itoa(i)).Set(ballot{votes: map[string]vote{pollKey("p"): {1, 1}}}.encode()))
		}
		f.commit(writes...)
		first, _ := jsonCodec[pollRequest]().Decode(f.inbox[bob.Nick][0])
		if got := fmt.Sprint(len(f.inbox[bob.Nick]), " ", first.Command); got != want {
			t.Errorf("%d votes are announced by %s, want %s", votes, got, want)
		}
	}
}
