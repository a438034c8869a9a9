package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	nsUser    = "http://jabber.org/protocol/muc#user"
	nsJitmeet = "http://jitsi.org/jitmeet"

	// A vote is a number, one bit for each answer. A person's numbers grow, so a lost vote shows as a lower number.
	pollAnswers = 12
	maxPolls    = 4
)

// moduleView is what the modules have told one session. It is guarded by the session's lock.
type moduleView struct {
	votes     map[string]map[string]tally // by poll and voter id
	room      string                      // the one that it has joined last
	rooms     []string                    // JIDs, sorted
	knocks    []*stanza.Element           // the presence of guests that wait for a decision
	guests    map[string]bool             // nicks
	moderator bool
	inLobby   bool
}

type tally struct {
	name   string
	number int
}

// ballots records what each person has sent and what was acknowledged, by poll and name.
type ballots struct {
	sync.Mutex
	polls              int
	sent, acknowledged map[[2]string]int
}

func newBallots() *ballots {
	return &ballots{sent: map[[2]string]int{}, acknowledged: map[[2]string]int{}}
}

func lobbyForm(on bool) string {
	return fmt.Sprintf(`<query xmlns="http://jabber.org/protocol/muc#owner"><x xmlns="jabber:x:data" type="submit">`+
		`<field var="muc#roomconfig_membersonly"><value>%t</value></field></x></query>`, on)
}

func breakoutRequest(action, attributes string) string {
	return fmt.Sprintf(`<breakout_rooms type="features/breakout-rooms/%s" %s/>`, action, attributes)
}

func moderationRequest(attributes string) string {
	return `<av_moderation mediaType="audio" ` + attributes + `/>`
}

// must sends a request and waits for its result.
func (s *session) must(to, payload string) {
	s.c.w.T.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 2*resumeTimeout)
	defer cancel()
	if answer, err := s.Stream().Request(ctx, to, "set", payload); err != nil || answer.Attr("type") != "result" {
		s.errorf("sends %s to %s: %v %v", payload, to, err, answer)
	}
}

// tell sends a request as Jitsi's clients do.
func (s *session) tell(to, payload string) {
	s.Stream().Send(`<message to="` + to + `" xmlns="jabber:client">` + payload + `</message>`)
}

func (s *session) tellPolls(request map[string]any) {
	request["type"] = "polls"
	raw, err := json.Marshal(request)
	if err != nil {
		panic(err)
	}
	s.tell("polls.localhost", `<json-message xmlns="`+nsJitmeet+`">`+string(raw)+`</json-message>`)
}

// withSession lets the client act if it is in a room.
func (c *client) withSession(draw uint32, act func(*session, uint32)) {
	if s := c.current(); s != nil && s.InRoom() {
		act(s, draw)
	}
}

func (s *session) isModerator() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.modules.moderator
}

func (s *session) createPoll(uint32) {
	b := s.c.w.hosted
	b.Lock()
	defer b.Unlock()
	if s.RoomJID() == mainRoom && b.polls < maxPolls {
		b.polls++
		answers := slices.Repeat([]map[string]string{{"name": "bit"}}, pollAnswers)
		s.tellPolls(map[string]any{"command": "new-poll", "pollId": fmt.Sprint("p", b.polls), "question": "?", "answers": answers})
	}
}

func (s *session) vote(draw uint32) {
	s.mu.Lock()
	polls := slices.Sorted(maps.Keys(s.modules.votes))
	s.mu.Unlock()
	if len(polls) == 0 || s.RoomJID() != mainRoom {
		return
	}
	poll, b := polls[int(draw)%len(polls)], s.c.w.hosted
	b.Lock()
	b.sent[[2]string{poll, s.c.name}]++
	number := b.sent[[2]string{poll, s.c.name}]
	b.Unlock()
	answers := make([]bool, pollAnswers)
	for i := range answers {
		answers[i] = number&(1<<i) != 0
	}
	s.c.logf("votes %d in %s", number, poll)
	s.tellPolls(map[string]any{"command": "answer-poll", "pollId": poll, "answers": answers, "sentAt": time.Now().UnixMilli() + int64(number)})
}

func (s *session) rooms() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.modules.rooms
}

func (s *session) wander(draw uint32) {
	if rooms := s.rooms(); len(rooms) > 0 {
		s.c.logf("goes to %s", rooms[int(draw)%len(rooms)])
		s.Switch(rooms[int(draw)%len(rooms)])
	}
}

func (s *session) moderate(draw uint32) {
	if !s.isModerator() {
		return
	}
	requests := [][2]string{
		{"breakout", breakoutRequest("assign", "")},
		{"breakout", breakoutRequest("recall", "")},
		{"breakout", breakoutRequest("recall", "")},
		{"breakout", breakoutRequest("timer", `seconds="2"`)},
		{"breakout", breakoutRequest("broadcast", `text="to all"`)},
		{"avmoderation", moderationRequest(`enable="true"`)},
		{"avmoderation", moderationRequest(`enable="false"`)},
		{"metadata", fmt.Sprintf(`<room_metadata xmlns="%s">{"key":"startMuted","data":{"audio":%t}}</room_metadata>`, nsJitmeet, draw%2 == 0)},
	}
	request := requests[int(draw)%len(requests)]
	s.c.logf("sends %s", request[1])
	s.tell(request[0]+".localhost", request[1])
}

// serveLobby admits everybody but the intruder, whom it denies.
func (s *session) serveLobby() {
	if o := s.c.w.access; o != nil && (s.c.stranger || !o.lock.isLobby()) {
		return
	}
	s.mu.Lock()
	joins, knocks := s.modules.moderator && !s.modules.inLobby, s.modules.knocks
	s.modules.inLobby, s.modules.knocks = s.modules.inLobby || joins, nil
	s.mu.Unlock()
	if joins {
		s.JoinLobby("large@lobby.localhost")
	}
	for _, knock := range knocks {
		_, nick, _ := strings.Cut(knock.Attr("from"), "/")
		switch name := knock.Child("*", "nick").Text; {
		case strings.HasPrefix(name, "intruder") && nick[0] < '8':
			s.Stream().Send(`<iq to="large@lobby.localhost" type="set" id="deny" xmlns="jabber:client">` +
				`<query xmlns="http://jabber.org/protocol/muc#admin"><item nick="` + nick + `" role="none"/></query></iq>`)
		case !strings.HasPrefix(name, "intruder"):
			s.c.logf("admits %s", name)
			s.tell(mainRoom, `<x xmlns="`+nsUser+`"><invite to="`+knock.Child(nsUser, "x").Child(nsUser, "item").Attr("jid")+`"/></x>`)
		}
	}
}

// isFromFormerRoom reports whether st is a late presence or IQ of a room that the client has left. A node that revives a
// session from before the change of rooms repeats those.
func (s *session) isFromFormerRoom(st *stanza.Element) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	room, _, _ := strings.Cut(st.Attr("from"), "/")
	return st.Local != "message" && room != s.modules.room && (room == mainRoom || strings.Contains(room, "@breakout."))
}

// onModuleStanza reports whether st is nothing for the roster.
func (s *session) onModuleStanza(st *stanza.Element) (consumed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	room, nick, _ := strings.Cut(st.Attr("from"), "/")
	view, x, left := &s.modules, st.Child(nsUser, "x"), st.Attr("type") == "unavailable"
	switch {
	case st.Local == "message":
		if e := st.Child(nsJitmeet, "json-message"); e != nil {
			s.onComponent(e.Text)
		}
	case st.Local != "presence":
	case strings.Contains(room, "@lobby."):
		if view.guests == nil {
			view.guests = map[string]bool{}
		}
		switch {
		case st.Attr("type") == "error", left && nick == s.endpoint:
			view.inLobby = false
			clear(view.guests)
		case left:
			delete(view.guests, nick)
		case nick != s.endpoint:
			view.knocks, view.guests[nick] = append(view.knocks, st), true
		}
		return true
	case x == nil || nick != s.endpoint:
	case left && st.Child(stanza.Client, "status") != nil: // it changes rooms
		s.roster, view.votes = newRoster(), nil
		clear(s.presence)
		return true
	case !left:
		view.moderator = x.Child(nsUser, "item").Attr("role") == "moderator"
	}
	return false
}

func (s *session) onComponent(text string) {
	var m struct {
		Command, PollID, SenderID, SenderName string
		Answers                               json.RawMessage
		Polls                                 []struct {
			PollID  string
			Answers []struct{ Voters []struct{ ID, Name string } }
		}
		Rooms map[string]struct{ JID string }
	}
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		s.c.w.errorf("%s gets %s: %v", s.c.name, text, err)
	}
	view := &s.modules
	if view.votes == nil || m.Command == "poll-list" {
		view.votes = map[string]map[string]tally{}
	}
	if m.Rooms != nil {
		view.rooms = nil
		for _, r := range m.Rooms {
			view.rooms = append(view.rooms, r.JID)
		}
		slices.Sort(view.rooms)
	}
	switch m.Command {
	case "new-poll":
		view.votes[m.PollID] = map[string]tally{}
	case "remove-poll":
		delete(view.votes, m.PollID)
	case "answer-poll":
		var answers []bool
		_ = json.Unmarshal(m.Answers, &answers) // what cannot be read is missed by the checks
		t := tally{name: m.SenderName}
		for i, yes := range answers {
			if yes {
				t.number |= 1 << i
			}
		}
		if view.votes[m.PollID] != nil {
			view.votes[m.PollID][m.SenderID] = t
		}
		if t.name == s.c.name {
			s.c.w.hosted.acknowledge(m.PollID, t)
		}
	case "old-polls":
		for _, p := range m.Polls {
			votes := map[string]tally{}
			for i, answer := range p.Answers {
				for _, v := range answer.Voters {
					votes[v.ID] = tally{v.Name, votes[v.ID].number | 1<<i}
				}
			}
			view.votes[p.PollID] = votes
		}
	}
}

func (b *ballots) acknowledge(poll string, t tally) {
	b.Lock()
	defer b.Unlock()
	key := [2]string{poll, t.name}
	b.acknowledged[key] = max(b.acknowledged[key], t.number)
}

// checkVotes wants every person counted at most once in each poll, with a vote no older than its last acknowledged one.
func (s *session) checkVotes() {
	counted := map[[2]string][]int{}
	s.mu.Lock()
	for poll, votes := range s.modules.votes {
		for _, t := range votes {
			if t.number != 0 {
				counted[[2]string{poll, t.name}] = append(counted[[2]string{poll, t.name}], t.number)
			}
		}
	}
	s.mu.Unlock()
	b := s.c.w.hosted
	b.Lock()
	sent, acknowledged := maps.Clone(b.sent), maps.Clone(b.acknowledged)
	b.Unlock()
	if len(acknowledged) == 0 {
		s.errorf("finds that no vote was acknowledged")
	}
	for key, last := range sent {
		switch numbers := counted[key]; {
		case len(numbers) > 1:
			s.errorf("counts %s more than once in %s: %v", key[1], key[0], numbers)
		case len(numbers) == 0 && acknowledged[key] > 0, len(numbers) == 1 && (numbers[0] < acknowledged[key] || numbers[0] > last):
			s.errorf("counts %v for %s in %s, want %s", numbers, key[1], key[0], strconv.Itoa(acknowledged[key])+" to "+strconv.Itoa(last))
		}
	}
}
