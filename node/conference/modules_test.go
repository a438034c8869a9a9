package conference

import (
	"bytes"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

var fieldLecture = room.Field[bool]{Key: "lecture", Codec: room.Bool, Restricts: true}

// lecture lets moderators forbid everybody else to send.
var lecture = module.Module{
	Address: "lecture",
	Fields:  []room.Rule{fieldLecture.Rule()},
	Handle: func(_ module.Room, req *module.Request) ([]room.Write, *module.Refusal) {
		if !req.From.Moderator {
			return nil, &module.Refusal{Type: "auth", Condition: "forbidden"}
		}
		return []room.Write{fieldLecture.Set(req.Stanza.Child("*", "on") != nil)}, nil
	},
	Changed: func(module.Room, room.Values, []string) []module.Notice {
		return []module.Notice{{Children: []*stanza.Element{stanza.New("urn:test", "changed")}}}
	},
	MaySend: func(r module.Room, o module.Occupant, _ room.Source) bool {
		return o.Moderator || !fieldLecture.Get(r.State)
	},
}

// askLecture sends a request to the module and returns the answer's type, or the condition of its error.
func (c *client) askLecture(id, request string) string {
	c.send(`<iq to="lecture.example.org" type="set" id="` + id + `" xmlns="jabber:client">` + request + `</iq>`)
	wait(time.Second)
	answer := "no answer"
	c.count(func(st *stanza.Element) bool {
		if st.Attr("id") == id {
			answer = st.Attr("type")
			if e := st.Child("*", "error"); e != nil {
				answer = e.Child("*", "*").Local
			}
		}
		return false
	})
	return answer
}

func (c *client) wasTold(text string) bool {
	return c.count(func(st *stanza.Element) bool { return bytes.Contains(st.Bytes(), []byte(text)) }) > 0
}

func TestModuleVetoesSendersAtEveryNode(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		for _, n := range c.nodes {
			n.rooms.cfg.Modules = module.NewList(lecture)
		}
		founder, teacher, pupil, neighbour := c.at(0), c.at(1), c.at(2), c.at(2)
		founder.send(`<iq to="` + testRoom + `" type="set" id="grant" xmlns="jabber:client"><query xmlns="http://jabber.org/protocol/muc#admin">` +
			`<item nick="` + string(teacher.id) + `" role="moderator"/></query></iq>`)
		wait(2 * time.Second)
		wantHeard := func(when string, want bool) {
			t.Helper()
			wait(time.Second)
			got := talk(2*time.Second, teacher, pupil, neighbour)
			for _, n := range []int{got[teacher][pupil], got[neighbour][pupil]} {
				if want && n < 90 || !want && n > 0 {
					t.Errorf("%s: %d of the pupil's 100 packets arrive", when, n)
				}
			}
			if n := got[pupil][teacher]; n < 90 {
				t.Errorf("%s: %d of the teacher's 100 packets arrive", when, n)
			}
		}
		wantHeard("before", true)

		for request, want := range map[string]string{
			`<on xmlns="urn:test"/>`: "forbidden", `<on xmlns="urn:test" room="other@conference.example.org"/>`: "item-not-found",
		} {
			if got := pupil.askLecture(want, request); got != want {
				t.Errorf("the pupil's %s: %s, want %s", request, got, want)
			}
		}
		if got := teacher.askLecture("on", `<on xmlns="urn:test" room="`+testRoom+`"/>`); got != "result" || !pupil.wasTold("<changed") {
			t.Fatalf("the teacher's request through another node: %s", got)
		}
		wantHeard("during the lecture", false)

		c.kill(c.nodes[0])
		wait(10 * time.Second)
		wantHeard("after the sequencer's death", false)
		if got := teacher.askLecture("off", `<off xmlns="urn:test"/>`); got != "result" {
			t.Fatalf("the request to the next sequencer: %s", got)
		}
		wantHeard("after the lecture", true)
	})
}

func TestRoomSizeHoldsAtEveryNode(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		c.nodes[0].rooms.cfg.Settings = module.Settings{"max-room-size": "3"}
		first, second, third := c.at(0), c.at(1), c.at(1)
		wantFull := func(nodes ...int) {
			t.Helper()
			for _, i := range nodes {
				if extra := c.at(i); extra.sees(extra) || !extra.wasTold("the room is full") {
					t.Errorf("node %d admits a fourth", i)
				}
			}
		}
		wantFull(0, 1, 2)

		first.send(`<presence type="unavailable" to="` + testRoom + `/` + string(first.id) + `" xmlns="jabber:client"/>`)
		wait(5 * time.Second)
		if next := c.at(2); !next.sees(second) || !third.sees(next) {
			t.Error("the free place is not given")
		}
		wantFull(1, 2) // although the node with the setting has left the room
	})
}

func TestVetoedSenderStaysSilentAfterAHandOver(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		for _, n := range c.nodes {
			n.rooms.cfg.Modules = module.NewList(lecture)
		}
		teacher, pupil := c.at(0), c.at(1)
		wait(2 * time.Second)
		teacher.askLecture("on", `<on xmlns="urn:test"/>`)

		from, to := c.nodes[1], c.nodes[0]
		released, err := from.rooms.HandOver(t.Context(), testRoom, pupil.id, to.mesh.Name())
		if err != nil {
			t.Fatal(err)
		}
		pupil.rig = to.rig
		open := func(receiver TransportReceiver) (Transport, error) {
			transport, _, err := to.Open(receiver)
			return transport, err
		}
		to.mustAdopt(Arrival{Participant: released.Participant, Session: pupil, Open: open})
		to.router.Resumed(pupil)
		wait(2 * time.Second)
		if got := talk(2*time.Second, teacher, pupil); got[teacher][pupil] > 0 || got[pupil][teacher] < 90 {
			t.Errorf("of 100 packets, %d of the pupil arrive and %d of the teacher", got[teacher][pupil], got[pupil][teacher])
		}

		teacher.askLecture("off", `<off xmlns="urn:test"/>`)
		if got := talk(2*time.Second, teacher, pupil); got[teacher][pupil] < 90 {
			t.Errorf("after the lecture %d of the pupil's 100 packets arrive", got[teacher][pupil])
		}
	})
}
