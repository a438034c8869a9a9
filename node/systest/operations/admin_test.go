package operations

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const (
	list   = "GET /api/v1/cluster/rooms"
	end    = "POST /api/v1/cluster/rooms/end?room="
	remove = "POST /api/v1/cluster/rooms/remove?room="
)

func (w *cluster) name(s *server) string {
	var c admin.Cluster
	_, body := w.admin(s, "GET /api/v1/cluster")
	if err := json.Unmarshal([]byte(body), &c); err != nil {
		w.T.Fatal(err)
	}
	return c.Self
}

func (w *cluster) list(at *server) (rooms admin.ClusterRooms) {
	_, body := w.admin(at, list)
	if err := json.Unmarshal([]byte(body), &rooms); err != nil || strings.Contains(body, "Ann Example") {
		w.T.Fatalf("%s: %v", body, err)
	}
	return rooms
}

func (w *cluster) wantRemoved(c *client, parts ...string) {
	w.T.Helper()
	_, got := c.last()
	if slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(got, part) }) {
		w.T.Errorf("unavailable presence %q, want %q", got, parts)
	}
}

func TestListFromAnyNode(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		w.wantAdmin(w.c, list, http.StatusOK, `{ "rooms": [], "complete": true`)
		a, b := w.name(w.a), w.name(w.b)
		ann, bob := w.join(w.a, "demo"), w.join(w.b, "demo")
		want := []admin.Occupant{{ID: ann.Endpoint(), Node: a, Moderator: true}, {ID: bob.Endpoint(), Node: b}}
		slices.SortFunc(want, func(x, y admin.Occupant) int { return strings.Compare(x.ID, y.ID) })
		for _, at := range []*server{w.a, w.b, w.c} {
			if got := w.list(at); !got.Complete || len(got.Nodes) != 3 || fmt.Sprint(got.Rooms) != fmt.Sprint([]admin.ClusterRoom{{Name: "demo@conference.localhost", Participants: want}}) {
				t.Errorf("got %+v, want %v", got, want)
			}
		}

		w.join(w.a, "board")
		w.wantAdmin(w.b, list+"?limit=1", http.StatusOK, `"next": "board@conference.localhost", "complete": true`)
		if got := w.list(w.c); got.Complete || len(got.Rooms) != 1 || !slices.Contains(got.Nodes, admin.NodeAnswer{Name: a, Status: "ok", Withheld: 1}) {
			t.Errorf("outside the region: %+v", got)
		}

		w.b.PowerOff()
		time.Sleep(10 * time.Second)
		if got := w.list(w.a); got.Complete || len(got.Rooms) != 2 || !slices.Contains(got.Nodes, admin.NodeAnswer{Name: b, Status: "dead"}) {
			t.Errorf("with a dead node: %+v", got)
		}
		w.wantAdmin(w.a, end+"unknown", http.StatusServiceUnavailable, b+" (dead)")
	})
}

// The rooms fill several tasks at the gossip port, for the list and for the leases.
func TestManyRooms(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(t *testing.T, w *cluster) {
		var rooms []string
		for i := range 600 {
			rooms = append(rooms, fmt.Sprintf("%s%03d", strings.Repeat("long", 20), i))
		}
		for k, some := range slices.Collect(slices.Chunk(rooms, 8)) { // a stream may be in eight rooms
			w.Outside = w.Network.Host(fmt.Sprintf("127.0.4.%d", k+1))
			c := w.join(w.a, some[0])
			for _, room := range some[1:] {
				c.Stream().Send(`<presence xmlns="jabber:client" to="` + room + `@conference.localhost/` + c.Endpoint() + `"><x xmlns="http://jabber.org/protocol/muc"/></presence>`)
			}
		}
		time.Sleep(5 * time.Second)
		if got := w.list(w.c); !got.Complete || len(got.Rooms) != len(rooms) {
			t.Errorf("%d rooms from %v", len(got.Rooms), got.Nodes)
		}
		w.a.PowerOff()
		time.Sleep(lossTime + 10*time.Second)
		w.receiver.wantAllEnded()
	})
}

func TestRemoveAndEndFromANodeWithoutTheRoom(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		owner, bob, eve := w.join(w.a, "board"), w.join(w.b, "board"), w.join(w.b, "board")
		cat := w.join(w.a, "board")
		w.receiver.want(opened, joined(owner), joined(bob), joined(eve), joined(cat))
		for _, c := range []*client{eve, owner} { // at another node than the sequencer, and at the sequencer
			w.wantAdmin(w.c, remove+"Board&reason=Spam&participant="+c.Endpoint(), http.StatusOK, `"room": "board@conference.localhost", "removed": 1`)
			time.Sleep(time.Second)
			w.wantRemoved(c, `"307"`, ">Spam<")
			ticket, _ := c.last()
			if _, err := w.tryJoin(w.b, "board", ticket); err == nil || !strings.Contains(err.Error(), "forbidden") {
				t.Errorf("a join with the ticket of a removed participant: %v", err)
			}
		}
		w.wantAdmin(w.b, remove+"board&participant="+eve.Endpoint(), http.StatusNotFound, "has no participant")
		w.receiver.want(left(eve, "removed"), left(owner, "removed"))

		w.wantAdmin(w.c, end+"board@conference.localhost&reason=Time+is+up", http.StatusOK, `"removed": 2`)
		time.Sleep(closeTime)
		w.wantRemoved(bob, "<destroy", ">Time is up<")
		w.wantRemoved(cat, "<destroy")
		w.receiver.want(left(bob, "ended"), left(cat, "ended"), closed)
		w.receiver.wantAllEnded()
		w.wantAdmin(w.c, end+"board", http.StatusNotFound, "there is no meeting in board@")
	})
}

func TestEndJustAfterTheSequencerDied(t *testing.T) {
	inCluster(t, func(_ *testing.T, w *cluster) {
		w.join(w.a, "[team]standup")
		bob := w.join(w.b, "[team]standup")
		w.a.Host.Close()
		w.wantAdmin(w.c, end+"Team/Standup", http.StatusOK, `"removed": 2`)
		w.wantRemoved(bob, "<destroy")
		w.a.PowerOff()
	})
}

func TestOnlyTheSequencerRemoves(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		w.join(w.a, "demo")
		bob := w.join(w.b, "demo")
		w.Network.Cut(w.c.Host, w.a.Host)
		w.wantAdmin(w.c, remove+"demo&participant="+bob.Endpoint(), http.StatusServiceUnavailable, "the sequencer of demo@")
		if _, unavailable := bob.last(); unavailable != "" {
			t.Error(unavailable)
		}
		w.Network.Heal()
	})
}

func TestBadRequestsRemoveNobody(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		ann := w.join(w.a, "demo")
		for request, text := range map[string]string{
			end:                               "room: want",
			end + "demo@example.org":          "room: want",
			end + "demo&reason=%00":           "reason: want",
			end + "demo&reason=%zz":           "URL-encoded",
			end + "demo&participant=":         "ends the whole meeting",
			remove + "demo":                   "participant: want",
			remove + "demo&participant=+":     "participant: want",
			remove + "demo&participant=focus": "participant: want",
			end + "demo&reason=" + strings.Repeat("x", 1025): "reason: want",
			list + "?limit=0": "limit: want",
		} {
			w.wantAdmin(w.a, request, http.StatusBadRequest, text)
		}
		w.wantAdmin(w.a, strings.Replace(end, "POST", "GET", 1)+"demo", http.StatusMethodNotAllowed, "")
		if _, unavailable := ann.last(); unavailable != "" {
			t.Error(unavailable)
		}
	})
}
