package chaos

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// The tests in this file each play one scene of a meeting that uses the room modules.

func (s *session) wantRoom(room string) {
	s.c.w.T.Helper()
	if s.c.current() != s || !s.InRoom() || s.RoomJID() != room {
		s.errorf("is in %s (inside: %v, same session: %v), want %s", s.RoomJID(), s.InRoom(), s.c.current() == s, room)
	}
}

// toBreakoutRoom moves sessions into the first breakout room and returns its JID.
func toBreakoutRoom(all ...*session) (room string) {
	for _, jid := range all[0].rooms() {
		if room == "" && strings.Contains(jid, "@breakout.") {
			room = jid
		}
	}
	for _, s := range all {
		s.Switch(room)
	}
	time.Sleep(3 * time.Second)
	return room
}

func roleRequest(s interface{ Endpoint() string }, role string) string {
	return `<query xmlns="http://jabber.org/protocol/muc#admin"><item nick="` + s.Endpoint() + `" role="` + role + `"/></query>`
}

// intrudeFor fails the test if an uninvited guest gets in at any node, or learns anything of the meeting.
func (w *world) intrudeFor(d time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	defer cancel()
	w.intrude(ctx, true)
}

// The clients of this package ignore the requests to mute.
func TestModerationStopsEverySource(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		a, b, c := w.Machines[0], w.Machines[1], w.Machines[2]
		all := w.hostedMeeting(a, b, b, c)
		host, guest := all[0], all[1]
		guest.c.change(func(i *intent) { i.camera, i.screen = true, true })
		time.Sleep(2 * time.Second)
		wantKinds := func(want ...string) {
			t.Helper()
			time.Sleep(time.Second)
			began := time.Now()
			time.Sleep(checkWindow)
			for _, s := range []*session{host, all[2], all[3]} {
				got := map[string]bool{}
				for _, track := range s.takeWindow().tracks {
					if name, ok := strings.CutPrefix(track.source, guest.Endpoint()+"-"); ok && track.lastArrival.After(began) {
						got[name] = true
					}
				}
				for _, name := range want {
					if !got[name] {
						s.errorf("lacks the guest's %s", name)
					}
				}
				if len(got) > len(want) {
					s.errorf("gets %v of the guest, want %v", got, want)
				}
			}
		}
		moderate := func(mediaType, attribute string) {
			host.must("avmoderation.localhost", fmt.Sprintf(`<av_moderation mediaType="%s" %s/>`, mediaType, attribute))
		}
		wantKinds("a0", "v0", "v1")
		moderate("desktop", `enable="true"`)
		wantKinds("a0", "v0")
		moderate("video", `enable="true"`)
		wantKinds("a0")
		moderate("audio", `enable="true"`)
		wantKinds()

		w.kill(b)
		time.Sleep(5 * time.Second)
		wantKinds()
		moderate("video", `jidToWhitelist="`+mainRoom+"/"+guest.Endpoint()+`"`)
		wantKinds("v0")
		moderate("video", `jidToBlacklist="`+mainRoom+"/"+guest.Endpoint()+`"`)
		wantKinds()
	})
}

func TestModerationFollowsTheRoleInABreakoutRoom(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		all := w.hostedMeeting(w.Machines[0], w.Machines[1], w.Machines[1])
		host, deputy := all[0], all[1]
		room := toBreakoutRoom(all...)
		host.must("avmoderation.localhost", moderationRequest(`enable="true"`))
		host.must(room, roleRequest(deputy, "moderator"))
		time.Sleep(time.Second)
		wantOnlyFrom(all, host, deputy)
		host.must(room, roleRequest(deputy, "participant"))
		time.Sleep(time.Second)
		wantOnlyFrom(all, host)
	})
}

func TestHostAdmitsAGuestAtAnotherNode(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		all := w.hostedMeeting(w.Machines[0])
		guest := w.joinModules(w.Machines[1])
		time.Sleep(3 * time.Second)
		if s := guest.current(); s == nil || s.at != socket(w.Machines[1]) {
			t.Fatal("the guest is not in at its own node")
		}
		all = append(all, guest.current())
		wantOnlyFrom(all, all...)
	})
}

// stranger joins with a client that does only what the test tells it.
func (w *world) stranger(at *machine, cfg participant.Config) *participant.Participant {
	w.T.Helper()
	cfg.URL, cfg.Domain, cfg.Room, cfg.Network = at.WebSocket(), "localhost", "large", networkOf(w.intruder)
	ctx, cancel := context.WithTimeout(context.Background(), joinTimeout)
	defer cancel()
	p, err := participant.Join(ctx, cfg)
	if err != nil {
		w.T.Fatal(err)
	}
	return p
}

func TestLobbyStaysShutInAPartition(t *testing.T) {
	tier.Sim(t)
	for alone, name := range []string{"the sequencer is cut off", "another node is cut off"} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				w.hostedMeeting(w.Machines...)
				w.partition(w.Machines[alone])
				w.intrudeFor(80 * time.Second)
				w.heal()
				w.intrudeFor(20 * time.Second)
			})
		})
	}
}

// A node that is cut off and has none of the participants opens a provisional meeting, once its copy of the room has expired.
func TestLobbyRemovesWhoOpenedTheRoomInAPartition(t *testing.T) {
	tier.Sim(t)
	inWorld(t, 1, func(w *world) {
		all := w.hostedMeeting(w.Machines[0], w.Machines[1])
		w.partition(w.Machines[2])
		time.Sleep(2 * time.Minute)
		p := w.stranger(w.Machines[2], participant.Config{
			Name:  "intruder",
			OnRTP: func(*rtp.Header, []byte, time.Time) { w.errorf("the intruder gets media") },
			OnStanza: func(raw []byte, st *stanza.Element) {
				for _, s := range all {
					if strings.Contains(string(raw), s.Endpoint()) {
						w.errorf("the intruder gets %s", raw)
					}
				}
			},
		})
		defer p.Leave()
		time.Sleep(10 * time.Second)
		w.heal()
		time.Sleep(20 * time.Second)
		if _, present := p.State().Occupants[p.Endpoint()]; present {
			t.Error("the intruder stays in the room")
		}
		w.intrudeFor(3 * time.Second)
		w.check()
	})
}

func TestLobbyStaysShutAfterARestart(t *testing.T) {
	tier.Sim(t)
	for _, orderly := range []bool{true, false} {
		t.Run(fmt.Sprintf("orderly=%v", orderly), func(t *testing.T) {
			inWorld(t, 1, func(w *world) {
				w.hostedMeeting(w.Machines[0], w.Machines[1])
				w.restart(orderly, time.Second)
				time.Sleep(restoreTime + time.Second)
				w.intrudeFor(12 * time.Second)
				w.check()
			})
		})
	}
}

func TestBreakoutRoomOutlivesItsNodes(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		a, b, c := w.Machines[0], w.Machines[1], w.Machines[2]
		all := w.hostedMeeting(c, a, b, a)
		host, group := all[0], all[1:]
		room := toBreakoutRoom(group...)
		w.kill(a)
		time.Sleep(5 * time.Second)
		w.drain(b, 5*time.Second)
		for _, s := range group {
			s.wantRoom(room)
		}
		wantOnlyFrom(group, group...)
		wantOnlyFrom([]*session{host})

		host.must(mainRoom, roleRequest(group[2], "none"))
		group[2].c.hangUp()
		host.must("breakout.localhost", breakoutRequest("recall", ""))
		time.Sleep(recallTime)
		host.wantListed(group[2], false)
		wantOnlyFrom(all[:3], all[:3]...)
	})
}

func TestClosedRoomKeepsItsPeopleAndRulesWhenItsSequencerDies(t *testing.T) {
	tier.Sim(t)
	inWorld(t, 1, func(w *world) {
		a, b, c := w.Machines[0], w.Machines[1], w.Machines[2]
		all := w.hostedMeeting(c, a, b)
		host, group := all[0], all[1:]
		host.must("avmoderation.localhost", moderationRequest(`enable="true"`))
		room := toBreakoutRoom(group[0])
		toBreakoutRoom(group[1])
		host.must("breakout.localhost", breakoutRequest("close", `on="true"`))
		wantOnlyFrom(group)

		w.kill(a)
		time.Sleep(5 * time.Second)
		wantOnlyFrom(group)
		host.must("breakout.localhost", breakoutRequest("talk", `on="true"`))
		group[1].Switch(mainRoom)
		time.Sleep(recallTime)
		for _, s := range group {
			s.wantRoom(room)
		}
		wantOnlyFrom(group, group...)
	})
}

func TestReloadGivesNoSecondVoteInABreakoutRoom(t *testing.T) {
	tier.Sim(t)
	inWorld(t, 1, func(w *world) {
		all := w.hostedMeeting(w.Machines[0], w.Machines[1])
		host, voter := all[0], all[1].c
		toBreakoutRoom(all...)
		host.tellPolls(map[string]any{"command": "new-poll", "pollId": "group", "question": "?", "answers": []map[string]string{{"name": "a"}, {"name": "b"}}})
		vote := func(answers ...bool) {
			time.Sleep(2 * time.Second)
			voter.current().tellPolls(map[string]any{"command": "answer-poll", "pollId": "group", "answers": answers})
			time.Sleep(2 * time.Second)
		}
		vote(true, false)
		voter.change(func(i *intent) { i.reload = true })
		time.Sleep(3 * time.Second)
		toBreakoutRoom(voter.current())
		vote(false, true)
		host.mu.Lock()
		defer host.mu.Unlock()
		if votes := host.modules.votes["group"]; len(votes) != 1 || votes[all[1].Endpoint()].number != 2 {
			t.Errorf("the votes are %v, want one for the second answer", votes)
		}
	})
}

func TestVoteIsAcknowledgedOnceASecondNodeHasIt(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		a, b := w.Machines[0], w.Machines[1]
		w.Network.Connect(a.Host, b.Host, simnet.Link{Delay: 100 * time.Millisecond})
		all := w.hostedMeeting(a, b)
		voter := all[0]
		voter.vote(0)
		time.Sleep(100 * time.Millisecond)
		w.hosted.Lock()
		if len(w.hosted.acknowledged) > 0 {
			t.Error("the vote is acknowledged although only one node has it")
		}
		w.hosted.Unlock()
		time.Sleep(500 * time.Millisecond)
		w.kill(a)
		voter.disappear()
		time.Sleep(5 * time.Second)
		all[1].checkVotes()
	})
}

func TestPollStaysInItsRoom(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		all := w.hostedMeeting(w.Machines[0], w.Machines[0], w.Machines[1])
		w.Machines[1].Host.Stall() // the poll waits for this node's confirmation
		all[0].createPoll(0)
		toBreakoutRoom(all[1])
		w.Machines[1].Host.Wake()
		time.Sleep(2 * time.Second)
		all[1].mu.Lock()
		defer all[1].mu.Unlock()
		if votes := all[1].modules.votes; len(votes) > 0 {
			t.Errorf("the breakout room has the polls %v", votes)
		}
	})
}

func TestRefusedJoinsDoNotProlongATransit(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		host := w.hostedMeeting(w.Machines[0])[0]
		lurker := w.stranger(w.Machines[0], participant.Config{Name: "lurker", Knock: true, SignallingOnly: true})
		defer lurker.Leave()
		room := toBreakoutRoom(host)
		lurker.Switch(room)
		time.Sleep(time.Second)
		lurker.Stream().Send(`<presence to="` + room + "/" + lurker.Endpoint() + `" type="unavailable" xmlns="jabber:client"/>`)
		for range 3 {
			time.Sleep(6 * time.Second)
			lurker.Stream().Send(`<presence to="` + room + `/wrong" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"/></presence>`)
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		if answer, err := host.Stream().Request(ctx, mainRoom, "set", roleRequest(lurker, "moderator")); err != nil || answer.Attr("type") != "error" {
			t.Errorf("the lurker is still in the meeting: %v %v", answer, err)
		}
	})
}

func TestEndForAllReachesBreakoutRooms(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		host := w.hostedMeeting(w.Machines[0])[0]
		room := toBreakoutRoom(host)
		var guests []*participant.Participant
		for k, m := range []*machine{w.Machines[1], w.Machines[1], w.Machines[2]} {
			p := w.stranger(m, participant.Config{Name: "guest", Knock: true, SignallingOnly: true})
			defer p.Leave()
			if guests = append(guests, p); k > 0 {
				p.Switch(room)
			}
		}
		time.Sleep(2 * time.Second)
		if last := guests[2]; len(last.State().Occupants) != 4 {
			t.Fatalf("%s has %v, want the host, two guests and the focus", last.RoomJID(), last.State().Occupants)
		}
		host.tell("endconference.localhost", "<end_conference/>")
		host.c.hangUp()
		time.Sleep(time.Second)
		for _, p := range guests {
			if _, present := p.State().Occupants[p.Endpoint()]; present {
				t.Errorf("a guest is still in %s", p.RoomJID())
			}
		}
	})
}

func TestRestartedNodeKeepsTheLobbyShut(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		a := w.Machines[0]
		w.hostedMeeting(w.Machines[1], w.Machines[2])
		w.kill(a)
		for _, m := range w.Machines[1:] { // links take longer to come up than a claim waits
			w.Network.Connect(a.Host, m.Host, simnet.Link{Delay: 60 * time.Millisecond})
		}
		time.Sleep(5 * time.Second)
		w.boot(a)
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		defer cancel()
		w.intrude(ctx, false)
	})
}

func TestStalledNodeForgetsAVisitorWhoHasMovedOn(t *testing.T) {
	tier.Sim(t)
	inWorld(t, 1, func(w *world) {
		a, b := w.Machines[0], w.Machines[1]
		all := w.hostedMeeting(b, a, a)
		toBreakoutRoom(all[1:]...)
		a.Host.Stall()
		time.Sleep(5 * time.Second)
		all[0].must("breakout.localhost", breakoutRequest("recall", ""))
		time.Sleep(2 * time.Second)
		a.Host.Wake()
		time.Sleep(4 * time.Second)
		w.kill(b)
		time.Sleep(10 * time.Second)
		for _, s := range all {
			s.wantRoom(mainRoom)
		}
		wantOnlyFrom(all, all...)
	})
}

func TestStalledNodeWakesWithAnEarlierVisit(t *testing.T) {
	tier.Sim(t)
	inWorld(t, 1, func(w *world) {
		a, b := w.Machines[0], w.Machines[1]
		all := w.hostedMeeting(b, a, a)
		group := all[1:]
		room := toBreakoutRoom(group...)
		a.Host.Stall()
		time.Sleep(5 * time.Second)
		for _, s := range group {
			s.Switch(mainRoom)
		}
		time.Sleep(2 * time.Second)
		toBreakoutRoom(group...)
		a.Host.Wake()
		time.Sleep(5 * time.Second)
		for _, s := range group {
			s.wantRoom(room)
		}
		wantOnlyFrom(group, group...)
	})
}
