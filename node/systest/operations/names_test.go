package operations

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/registry/api"
)

func TestGeneratedNameStaysBehindItsTitle(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		ann := (&visit{w: w}).logIn("ann")
		var room api.Room
		w.call(w.a, ann, "POST "+api.RoomsPath, `{"title":"Maths 7b","access":"open"}`, &room)
		time.Sleep(time.Second)
		link, err := url.Parse(room.Links.Viewer)
		w.must(err)
		byName := &visit{w: w, at: w.c, room: room.Name}
		byAlias := &visit{w: w, at: w.c, room: link.Query().Get("room")}
		wantViewers := func(withKey, without string) {
			t.Helper()
			for _, v := range []*visit{byName, byAlias} {
				v.expect(v.watch(room.Keys.Viewer), withKey)
				v.expect(v.watch(""), without)
			}
		}
		wantViewers("409", "409")
		host := byName.arrive(w.b, ann, "")
		host.broadcast("start")
		host.record("start")
		time.Sleep(2 * time.Second)
		wantViewers(in, in)

		w.call(w.a, ann, "PATCH "+api.RoomsPath+"/"+room.ID, `{"name":""}`, nil)
		time.Sleep(time.Second)
		wantViewers(in, "410")
		for _, path := range []string{"rooms", "cluster/rooms", "cluster/meeting?room=" + byName.jid()} {
			w.wantAdmin(w.b, "GET /api/v1/"+path, http.StatusOK, "Maths 7b")
		}
		host.record("stop")
		byName.hangUp(host)
		time.Sleep(5 * time.Second)
		wantViewers("410", "410")
		for _, path := range []string{"calls", "audit", "recordings"} {
			w.wantAdmin(w.c, "GET /api/v1/"+path+"?room=maths+7B", http.StatusOK, "Maths 7b")
		}
	}, "--audit", "on", "--calls-retention", "1d", "--recordings", t.TempDir(), "--login", staffLogin(t))
}
