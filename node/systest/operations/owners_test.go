package operations

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/registry/recordings"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const ownedPath = "/api/v1/owned-recordings"

// call sends a request such as "GET /path" to a node's public port, and decodes the response into result, unless that is nil.
func (w *cluster) call(at *server, bearer, request, body string, result any) {
	w.T.Helper()
	method, path, _ := strings.Cut(request, " ")
	response, text := w.Fetch(method, at.URL(path), body, "Authorization", "Bearer "+bearer)
	if response.StatusCode/100 != 2 || result != nil && json.Unmarshal([]byte(text), result) != nil {
		w.T.Fatalf("%s: %d %s", request, response.StatusCode, text)
	}
}

func (w *cluster) owned(at *server, bearer string) []recordings.Recording {
	w.T.Helper()
	var list recordings.List
	w.call(at, bearer, "GET "+ownedPath, "", &list)
	return list.Recordings
}

// wantVideo checks the status of a token's video at a, b and c.
func (w *cluster) wantVideo(want, token string) {
	w.T.Helper()
	var got []string
	for _, at := range []*server{w.a, w.b, w.c} {
		got = append(got, w.download(at, token)[:3])
	}
	if strings.Join(got, " ") != want {
		w.T.Errorf("got %s, want %s", got, want)
	}
}

// recordMeeting returns the link that the host was given in the meeting.
func (w *cluster) recordMeeting(room, user string) (token string) {
	v := &visit{w: w, room: room}
	host := v.arrive(w.b, user, "")
	v.expect(host.record("start"), in)
	time.Sleep(3 * time.Second)
	v.expect(host.record("stop"), in)
	token = host.was("token")
	v.hangUp(host)
	return token
}

func TestRoomsRecordingIsGuardedAtEveryNode(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(t *testing.T, w *cluster) {
		ann, bob := (&visit{w: w}).logIn("ann"), (&visit{w: w}).logIn("bob")
		var room struct{ ID string }
		w.call(w.a, ann, "POST /api/v1/stored-rooms", `{"name":"maths","title":"Maths 7b","co_hosts":["bob"]}`, &room)
		time.Sleep(time.Second)
		ofMeeting := w.recordMeeting("maths", bob)
		time.Sleep(15 * time.Second)
		list := w.owned(w.c, ann)
		if len(list) != 1 || list[0].RoomID != room.ID || list[0].State != "ready" || list[0].Role != "owner" || list[0].Seconds < 2 {
			t.Fatalf("got %+v", list)
		}
		path := ownedPath + "/" + list[0].ID
		w.wantVideo("200 200 200", ofMeeting)

		w.call(w.a, ann, "PATCH /api/v1/stored-rooms/"+room.ID, `{"recordings_need_login":true}`, nil)
		time.Sleep(time.Second)
		for _, m := range w.Machines {
			m.Kill()
		}
		for _, m := range w.Machines {
			m.Start(w.JoinFlags(m)...)
		}
		time.Sleep(5 * time.Second)
		w.wantVideo("401 401 401", ofMeeting)
		var pass, renewed recordings.Link
		w.call(w.c, bob, "POST /api/v1/recordings/"+ofMeeting+"/session", "", &pass)
		w.wantVideo("200 200 200", pass.Token)

		w.Network.Partition([]simnet.Site{w.a.Host}, []simnet.Site{w.b.Host, w.c.Host})
		w.call(w.a, ann, "POST "+path+"/links", `{"revoke_others":true}`, &renewed)
		w.call(w.b, ann, "PATCH "+path, `{"need_login":false}`, nil)
		w.Network.Heal()
		time.Sleep(10 * time.Second)
		w.wantVideo("403 403 403", pass.Token)
		w.wantVideo("403 403 403", ofMeeting)
		w.wantVideo("200 200 200", renewed.Token)

		w.call(w.b, ann, "DELETE /api/v1/stored-rooms/"+room.ID, "", nil)
		time.Sleep(time.Second)
		if ofAnn, ofBob := w.owned(w.c, ann), w.owned(w.c, bob); len(ofAnn) != 1 || ofAnn[0].Room != "maths" || len(ofBob) != 0 {
			t.Errorf("after the room: %+v and %+v", ofAnn, ofBob)
		}
		w.call(w.c, ann, "DELETE "+path, "", nil)
		w.wantAdmin(w.a, "GET /api/v1/recordings", http.StatusOK, `"recordings": []`)
		w.wantVideo("404 404 404", renewed.Token)
	}, "--recordings", t.TempDir(), "--login", staffLogin(t))
}

// The room "board" is bound to the region of a and b.
func TestHostsRecordingOfABoundRoom(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(t *testing.T, w *cluster) {
		ann := (&visit{w: w}).logIn("ann")
		ofMeeting := w.recordMeeting("board", ann)
		time.Sleep(15 * time.Second)
		inside, outside := w.owned(w.a, ann), w.owned(w.c, ann)
		if len(inside) != 1 || inside[0].Room != "board" || len(outside) != 1 || outside[0].State != "ready" || strings.Contains(fmt.Sprint(outside), "board") {
			t.Fatalf("inside %+v, outside %+v", inside, outside)
		}
		w.call(w.c, ann, "PATCH "+ownedPath+"/"+inside[0].ID, `{"need_login":true}`, nil)
		time.Sleep(time.Second)
		w.wantVideo("401 401 401", ofMeeting)
		w.wantVideo("200 200 307", outside[0].Token)

		time.Sleep(time.Minute)
		w.wantVideo("404 404 404", ofMeeting) // and not 401: the age limit has taken the record too
		if list := w.owned(w.c, ann); len(list) != 0 {
			t.Errorf("got %+v", list)
		}
	}, "--recordings", t.TempDir(), "--recordings-max-age", "1min", "--login", staffLogin(t))
}

func TestDisplacedRoomKeepsItsRecordings(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(t *testing.T, w *cluster) {
		ann, bob := (&visit{w: w}).logIn("ann"), (&visit{w: w}).logIn("bob")
		w.Network.Partition([]simnet.Site{w.a.Host}, []simnet.Site{w.b.Host, w.c.Host})
		time.Sleep(10 * time.Second)
		var first, second struct{ ID, State string }
		w.call(w.a, ann, "POST /api/v1/stored-rooms", `{"name":"maths"}`, &first)
		time.Sleep(time.Second)
		w.call(w.b, bob, "POST /api/v1/stored-rooms", `{"name":"maths"}`, &second)
		w.recordMeeting("maths", bob)
		w.Network.Heal()
		time.Sleep(time.Minute)
		for _, at := range []*server{w.a, w.b, w.c} {
			w.call(at, ann, "GET /api/v1/stored-rooms/"+first.ID, "", &first)
			w.call(at, bob, "GET /api/v1/stored-rooms/"+second.ID, "", &second)
			ofAnn, ofBob := w.owned(at, ann), w.owned(at, bob)
			if first.State != "active" || second.State != "displaced" || len(ofAnn) != 0 || len(ofBob) != 1 {
				t.Fatalf("ann's room is %s with %+v, and bob's %s with %+v", first.State, ofAnn, second.State, ofBob)
			}
			w.wantVideo("200 200 200", ofBob[0].Token)
		}
	}, "--recordings", t.TempDir(), "--login", staffLogin(t))
}

func TestMeetingNotesTheObligationAndTheMakersOfLinks(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(t *testing.T, w *cluster) {
		v := &visit{w: w, room: "maths"}
		ann, bob := v.logIn("ann"), v.logIn("bob")
		var room struct{ ID string }
		w.call(w.a, ann, "POST /api/v1/stored-rooms", `{"name":"maths","co_hosts":["bob"]}`, &room)
		time.Sleep(time.Second)
		host := v.arrive(w.b, bob, "")
		time.Sleep(5 * time.Second)
		token := host.was("token")
		v.hangUp(host)
		time.Sleep(time.Minute)
		w.wantVideo("200 200 200", token)
		w.call(w.a, ann, "PATCH /api/v1/stored-rooms/"+room.ID, `{"co_hosts":[]}`, nil)
		time.Sleep(time.Second)
		w.wantVideo("403 403 403", token)
		_, metrics := w.admin(w.c, "GET /metrics")
		if list := w.owned(w.c, ann); len(list) != 1 || list[0].MayDelete {
			t.Errorf("got %+v", list)
		}
		if strings.Contains(metrics, `atoll_table_bytes{kind="recording-label"} 0`) {
			t.Error("the obligation would end with the rule")
		}
	}, "--recordings", t.TempDir(), "--login", staffLogin(t), "--record-required", "maths")
}
