package conference

import (
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/conference/ticket"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const ourCheck, otherCheck = "AAAAAAAAAAAAAAAAAAAA_w", "BBBBBBBBBBBBBBBBBBBB-w"

// sendJoin sends a join with a check value, or none, and with children of the MUC element.
func (c *client) sendJoin(to, check, children string) {
	if check != "" {
		check = `<e2ee xmlns="urn:atoll:e2ee" v="1" check="` + check + `" key="k" mac="m"/>`
	}
	c.send(`<presence to="` + to + `/` + string(c.id) + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc">` + children + `</x>` + check + `</presence>`)
}

func (c *client) joinWithCheck(check string) *client {
	c.sendJoin(testRoom, check, "")
	wait(time.Second)
	return c
}

// returnWithCheck joins with the last ticket of another client. With nil it asks for a first ticket.
func (c *client) returnWithCheck(check string, before *client) *client {
	text := ""
	if before != nil {
		before.count(func(st *stanza.Element) bool {
			if e := st.Child(ticket.Namespace, "ticket"); e != nil {
				text = e.Text
			}
			return false
		})
	}
	c.sendJoin(testRoom, check, `<ticket xmlns="`+ticket.Namespace+`">`+text+`</ticket>`)
	wait(time.Second)
	return c
}

func (c *client) wasRefusedAs(reason string) bool { return c.wasTold(`reason="` + reason + `"`) }

func (c *cluster) wantEncrypted(t *testing.T, nodes ...int) {
	t.Helper()
	for _, i := range nodes {
		n := c.nodes[i]
		plain, other, member := n.client().joinWithCheck(""), n.client().joinWithCheck(otherCheck), n.client().joinWithCheck(ourCheck)
		if !plain.wasRefusedAs("required") || !other.wasRefusedAs("mismatch") || !member.sees(member) {
			t.Errorf("node %d admits without a key: %t, with another: %t, with the right one: %t", i, plain.sees(plain), other.sees(other), member.sees(member))
		}
		if shares, _ := n.rooms.Shares(t.Context(), []string{testRoom}); len(shares) != 1 || !shares[0].Encrypted {
			t.Errorf("node %d has the shares %+v", i, shares)
		}
		if reports := n.rooms.Reports(t.Context()); len(reports) != 1 || !reports[0].Encrypted {
			t.Errorf("node %d reports %+v", i, reports)
		}
	}
}

func TestEncryptionOutlivesFounderAndSequencer(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		c.nodes[0].client().joinWithCheck(ourCheck)
		c.wantEncrypted(t, 0, 1)
		c.kill(c.nodes[0])
		wait(afterGracePeriod)
		c.wantEncrypted(t, 1, 2)
	})
}

func TestRoomIsReopenedWithAnotherLink(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		for i, check := range []string{ourCheck, otherCheck, "", ourCheck} {
			first, second := c.nodes[i%3].client().joinWithCheck(check), c.nodes[(i+1)%3].client().joinWithCheck(check)
			if !first.sees(second) || !second.sees(first) {
				t.Fatalf("meeting %d does not begin", i)
			}
			first.rig.router.Closed(first, true)
			second.rig.router.Closed(second, true)
			wait(time.Second)
		}
	})
}

func TestEncryptedMeetingSurvivesHandOver(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		from, to := c.nodes[0], c.nodes[1]
		mover, witness := from.client().joinWithCheck(ourCheck), to.client().joinWithCheck(ourCheck)
		released, err := from.rooms.HandOver(t.Context(), testRoom, mover.id, to.mesh.Name())
		if err != nil {
			t.Fatal(err)
		}
		mover.rig = to.rig
		open := func(receiver TransportReceiver) (Transport, error) {
			transport, _, err := to.Open(receiver)
			return transport, err
		}
		to.mustAdopt(Arrival{Participant: released.Participant, Session: mover, Open: open})
		to.router.Resumed(mover)
		wait(10 * time.Second)
		if !witness.sees(mover) || !mover.sees(mover) {
			t.Error("the participant was removed")
		}
		c.wantEncrypted(t, 0, 1)
	})
}

func TestMeetingsOfOneNameMerge(t *testing.T) {
	for name, test := range map[string]struct{ older, younger string }{
		"two keys":             {ourCheck, otherCheck},
		"the older encrypts":   {ourCheck, ""},
		"the younger encrypts": {"", ourCheck},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 4, 2, func(t *testing.T, c *cluster) {
				c.net.Partition(sites(c.nodes[:1]), sites(c.nodes[1:]))
				wait(afterGracePeriod)
				older, younger := c.nodes[0].client().joinWithCheck(test.older), c.nodes[1].client().joinWithCheck(test.younger)
				wait(5 * time.Second)
				if !older.sees(older) || !younger.sees(younger) {
					t.Fatal("the two sides do not both meet")
				}
				c.net.Heal()
				wait(time.Minute)
				if !older.sees(older) || younger.sees(younger) || older.sees(younger) {
					t.Errorf("the older stays: %t, the younger: %t", older.sees(older), younger.sees(younger))
				}
				if test.older != "" {
					c.wantEncrypted(t, 0, 1)
				}
			})
		})
	}
}

func TestStrangerWhomANodeHasAdmittedIsRemoved(t *testing.T) {
	for _, checks := range [][2]string{{ourCheck, ""}, {ourCheck, otherCheck}, {"", ourCheck}} {
		inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
			c.nodes[1].rooms.cfg.Modules = module.NewList() // so that it admits anybody
			founder, member := c.nodes[0].client().joinWithCheck(checks[0]), c.nodes[1].client().joinWithCheck(checks[0])
			stranger := c.nodes[1].client().joinWithCheck(checks[1])
			if !founder.sees(member) || !member.sees(founder) || founder.sees(stranger) || stranger.sees(stranger) || !stranger.wasTold("This meeting is") {
				t.Errorf("%q: the members meet: %t, the stranger stays: %t", checks, founder.sees(member), stranger.sees(stranger))
			}
		})
	}
}

func TestTicketsRestoreEncryption(t *testing.T) {
	for _, checks := range [][2]string{{ourCheck, ""}, {ourCheck, otherCheck}, {"", ourCheck}} {
		inBubble(t, func(t *testing.T, r *rig) {
			r.issueTickets()
			host := r.client().returnWithCheck(checks[0], nil)
			_ = r.rooms.post(testRoom, false, func(*Conference, time.Time) { inject() })
			wait(time.Second)
			r.expectPanics(1)

			first := r.client().returnWithCheck(checks[1], nil)
			back := r.client().returnWithCheck(checks[0], host)
			late := r.client().returnWithCheck(checks[1], nil)
			if !back.sees(back) || first.unavailable(first) != 1 || late.sees(late) {
				t.Errorf("%q: the host is back: %t, the strangers are in: %t and %t", checks, back.sees(back), first.sees(first), late.sees(late))
			}
		})
	}
}

func TestTicketDoesNotForceItsKeyOnTheNextMeeting(t *testing.T) {
	for _, checks := range [][2]string{{ourCheck, ""}, {ourCheck, otherCheck}, {"", ourCheck}} {
		inBubble(t, func(t *testing.T, r *rig) {
			r.issueTickets()
			host := r.client().returnWithCheck(checks[0], nil)
			r.router.Closed(host, true)
			wait(time.Second)
			if again := r.client().returnWithCheck(checks[1], host); !again.sees(again) {
				t.Errorf("%q: the host cannot open the room again", checks)
			}
		})
	}
}

func (r *rig) issueTickets() {
	r.rooms.tickets = newTicketAuthority(Config{Node: "abcdefghij", TicketKeys: identity.FixedKeys(make([]byte, 32))})
	r.rooms.cfg.Node = "abcdefghij"
	wait(room.RestoreWindow)
}

func TestLobbyAndBreakoutRoomsFollowTheMainRoom(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		c.nodes[0].rooms.cfg.Settings = module.Settings{"lobby": "*"}
		names := mapper.Mapper{Domain: "example.org"}
		isIn := func(cl *client, jid string) bool {
			return cl.count(func(st *stanza.Element) bool {
				return st.Local == "presence" && st.Attr("type") == "" && st.Attr("from") == names.Public(jid)+"/"+string(cl.id)
			}) > 0
		}
		try := func(cl *client, jid string) {
			t.Helper()
			for _, check := range []string{"", otherCheck, ourCheck} {
				cl.sendJoin(names.Public(jid), check, "")
				wait(time.Second)
				if isIn(cl, jid) != (check == ourCheck) {
					t.Errorf("%s with %q: admitted: %t", jid, check, isIn(cl, jid))
				}
			}
			if !cl.wasRefusedAs("required") || !cl.wasRefusedAs("mismatch") {
				t.Errorf("%s does not say why it refuses", jid)
			}
		}
		host := c.nodes[0].client().joinWithCheck(ourCheck)
		try(c.nodes[1].client(), names.Lobby(testRoom))

		try(host, host.leaveForBreakoutRoom())
	})
}

func TestRequiringARecordingEndsAnEncryptedMeeting(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, c *cluster) {
		host := c.nodes[0].client().joinWithCheck(ourCheck)
		for removals, setting := range []module.Setting{recording.Setting, module.SettingRecordRequired} {
			c.nodes[0].rooms.Reconfigure(module.Settings{setting.Name: "*"})
			wait(3 * time.Second)
			if got := host.count(func(st *stanza.Element) bool {
				return st.Attr("type") == "unavailable" && strings.Contains(string(st.Bytes()), "must be recorded")
			}); got != removals {
				t.Errorf("%s: %d removals", setting.Name, got)
			}
		}
	})
}
