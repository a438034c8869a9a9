package lobby

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

const invitation = "message " + roomJID + " invite " + venue

func TestGuestSeesOnlyItself(t *testing.T) {
	onEitherNode(t, "", func(f *fixture, node int) {
		f.join(node, carol)
		f.advance(time.Minute)
		f.want(alice, shown(carol))
		f.want(bob)
		f.want(carol)
		f.wantWaiting(2)
	})
}

func TestLateHostSeesGuestsInTheOrderOfKnocking(t *testing.T) {
	f := newFixture(t)
	var want []string
	for i := range 9 {
		jid := fmt.Sprintf("%08x@meet.test/1", 9-i)
		f.join(i%2, jid)
		want = append(want, shown(jid))
	}
	f.join(0, alice)
	f.want(alice, want...)
}

func TestHostSeesOnlyNameAndEmailOfAGuest(t *testing.T) {
	onEitherNode(t, "", func(f *fixture, node int) {
		name := "B" + strings.Repeat("ж", 99) // one more letter would end at byte 201
		f.send(node, bob, `<presence to="%s/bbbbbbbb"><nick xmlns="%s">%sж</nick><email>b@example.org</email><status>hi</status></presence>`, lobbyJID, nsNick, name)
		f.want(alice, shown(bob)+" "+name+" email b@example.org")
	})
}

func TestEndOfWaiting(t *testing.T) {
	for _, c := range []struct {
		name      string
		event     func(f *fixture, node int)
		bob, host []string
	}{
		{
			"denied", func(f *fixture, _ int) { f.send(0, alice, "%s", denial("bbbbbbbb")) },
			[]string{dismissed(bob, "307")},
			[]string{"iq result", gone(bob)},
		},
		{
			"banned", func(f *fixture, _ int) { f.standings[bob] = Standing{Banned: true} },
			[]string{dismissed(bob, "307")},
			[]string{gone(bob)},
		},
		{
			"entered the room", func(f *fixture, _ int) { f.standings[bob] = Standing{Occupant: true, Member: true} },
			[]string{dismissed(bob, "")},
			[]string{gone(bob)},
		},
		{
			"left", func(f *fixture, node int) {
				f.send(node, bob, `<presence to="%s/bbbbbbbb" type="unavailable"/>`, lobbyJID)
			},
			[]string{dismissed(bob, "")},
			[]string{gone(bob)},
		},
		{
			"session ended", func(f *fixture, node int) { f.apply(node, f.nodes[node].Remove(bob)) },
			nil,
			[]string{gone(bob)},
		},
		{
			"lobby switched off", func(f *fixture, _ int) { f.status.On = false },
			[]string{dismissed(bob, "destroy "+venue)},
			[]string{dismissed(alice, "destroy "+venue)},
		},
		{
			"meeting ended", func(f *fixture, _ int) { f.status, f.standings = Status{Ended: room.At(f.now)}, nil },
			[]string{dismissed(bob, "destroy")},
			nil,
		},
	} {
		onEitherNode(t, c.name, func(f *fixture, node int) {
			c.event(f, node)
			f.settle()
			f.want(bob, c.bob...)
			f.want(alice, c.host...)
			f.wantWaiting(0)
			f.advance(time.Second)
			for _, l := range f.nodes {
				if due := l.Next(); !due.IsZero() {
					f.Errorf("an empty lobby has a timer at %v", due)
				}
			}
		})
	}
}

func TestMemberIsInvitedOnceWithThePassword(t *testing.T) {
	for password, want := range map[string]string{"": invitation, "coral": invitation + " password coral"} {
		onEitherNode(t, password, func(f *fixture, node int) {
			f.join(node, carol)
			f.status.Password, f.standings[bob] = password, Standing{Member: true}
			f.advance(time.Minute)
			f.want(bob, want)
			f.want(carol)
		})
	}
}

func TestReturningMemberIsNotToldThePassword(t *testing.T) {
	f := newFixture(t)
	f.status.Password, f.standings[bob] = "coral", Standing{Member: true}
	f.join(0, bob)
	f.want(bob, invitation)
}

func TestGuestOfAnEmptyRoomWaitsFifteenSeconds(t *testing.T) {
	f := newFixture(t)
	f.status.Ended = room.At(f.now) - 1 // an earlier meeting
	f.join(0, bob, carol)
	f.status.Occupied, f.standings[bob] = false, Standing{Member: true}
	f.advance(15*time.Second - 1)
	f.want(bob)
	f.status.Occupied = true
	f.advance(time.Second)
	f.want(bob, invitation)

	f.status = Status{}
	f.advance(15*time.Second - 1)
	f.want(carol)
	f.advance(1)
	f.want(carol, dismissed(carol, "destroy"))
}

func TestRefusals(t *testing.T) {
	for _, c := range []struct {
		name     string
		standing Standing
		stanza   string
		want     []string
	}{
		{"nick of another guest", Standing{}, joinAs("bbbbbbbb", ""), []string{"presence bbbbbbbb error conflict"}},
		{"malformed nick", Standing{}, joinAs("carol", ""), []string{"presence carol error not-acceptable"}},
		{"banned", Standing{Banned: true}, joinAs("cccccccc", ""), []string{"presence cccccccc error forbidden"}},
		{"participant", Standing{Occupant: true}, joinAs("cccccccc", ""), []string{"presence cccccccc error forbidden"}},
		{"denial by a participant", Standing{Occupant: true}, denial("bbbbbbbb"), []string{"iq error forbidden"}},
		{"denial of nobody", Standing{Occupant: true, Moderator: true}, denial("dddddddd"), []string{"iq error item-not-found"}},
		{
			"message to a guest",
			Standing{Occupant: true, Moderator: true},
			`<message to="` + lobbyJID + `/bbbbbbbb" type="chat"><body>hi</body></message>`,
			[]string{"message bbbbbbbb error service-unavailable"},
		},
		{"presence without a join", Standing{}, `<presence to="` + lobbyJID + `/cccccccc"/>`, nil},
		{"error", Standing{}, `<message to="` + lobbyJID + `" type="error"/>`, nil},
	} {
		onEitherNode(t, c.name, func(f *fixture, _ int) {
			f.standings[carol] = c.standing
			f.send(0, carol, "%s", c.stanza)
			f.want(carol, c.want...)
			f.want(alice)
			f.want(bob)
			f.wantWaiting(1)
		})
	}
}

func TestLobbyThatIsOffCannotBeJoined(t *testing.T) {
	f := newFixture(t)
	f.status.On = false
	for _, jid := range []string{alice, bob} {
		f.send(0, jid, "%s", joinAs("00000001", ""))
		f.want(jid, "presence 00000001 error not-allowed room-does-not-exist")
	}
}

func TestTwoHundredGuestsWaitAcrossAllNodes(t *testing.T) {
	f := newFixture(t)
	for i := range 199 {
		f.join(i%2, fmt.Sprintf("%08x@meet.test/1", i))
	}
	f.join(1, bob, bob, alice)
	f.send(0, carol, "%s", joinAs("cccccccc", ""))
	f.want(carol, "presence cccccccc error service-unavailable")
	f.wantWaiting(200)
	if got := len(f.inbox[alice]); got != 200 {
		t.Errorf("the host sees %d guests", got)
	}
	f.send(1, alice, "%s", denial("bbbbbbbb"))
	f.join(0, carol)
}

func TestDemotedHostSeesNoMoreGuests(t *testing.T) {
	onEitherNode(t, "", func(f *fixture, node int) {
		f.standings[alice] = Standing{Occupant: true}
		f.join(node, carol)
		f.want(alice, dismissed(alice, "destroy "+venue))
		f.wantWaiting(2)
	})
}

func TestSuspendedGuestIsHidden(t *testing.T) {
	onEitherNode(t, "", func(f *fixture, node int) {
		f.nodes[node].SetSuspended(bob, true)
		f.settle()
		f.want(alice, gone(bob))
		f.nodes[node].SetSuspended(bob, false)
		f.settle()
		f.want(alice, shown(bob))
	})
}

func TestGuestsOfASilentNodeVanishAfterSixSeconds(t *testing.T) {
	f := newFixture(t)
	f.join(1, bob)
	f.cut = true
	f.join(0, alice)
	f.advance(6*time.Second - 2*minPublishInterval - 1)
	f.want(alice, shown(bob))
	f.advance(1)
	f.want(alice, gone(bob))
	f.cut = false
	f.advance(2 * time.Second)
	f.want(alice, shown(bob))
}

func TestLostDenialIsRepeatedButSparesANewKnock(t *testing.T) {
	f := newFixture(t)
	f.join(1, bob, carol)
	f.cut = true
	f.send(0, alice, "%s", denial("bbbbbbbb"))
	f.send(0, alice, "%s", denial("cccccccc"))
	f.apply(1, f.nodes[1].Remove(carol))
	f.join(1, carol)
	f.cut = false
	f.apply(0, f.nodes[0].Tick(f.now.Add(publishInterval)))
	f.want(bob, dismissed(bob, "307"))
	f.want(carol)
}

func TestHostThatMovesToAnotherNodeMissesNothing(t *testing.T) {
	onEitherNode(t, "", func(f *fixture, node int) {
		exported := f.nodes[0].Export(alice)
		f.apply(0, f.nodes[0].Remove(alice))
		f.apply(node, f.nodes[node].Remove(bob))
		f.join(node, carol)
		f.nodes[1].Import(alice, exported)
		f.settle()
		f.want(alice, gone(bob), shown(carol))
	})
}
