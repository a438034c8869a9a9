package web

import (
	"io/fs"
	"net/http"
	"strings"
	"testing"
)

func TestRoomPathsOpenThePage(t *testing.T) {
	all, other := services, http.NotFoundHandler()
	all.BOSH, all.Login, all.Recordings, all.WHIP, all.WHEP = other, other, other, other, other
	h := Public(Config{Domain: "localhost", Log: discardLog}, all)
	page := request(h, "GET", "/room", nil).Body.String()
	names := append(strings.Fields("a v1 whip whep health xmpp-websocket colibri-ws conference-request config.js watch.html"), append(reservedFiles, reservedFolders...)...)
	files, _ := fs.ReadDir(builtIn().files, ".")
	for _, f := range files {
		names = append(names, f.Name())
	}
	for _, tenant := range append([]string{""}, names...) {
		for _, name := range names {
			path := strings.TrimPrefix(tenant+"/"+name, "/")
			if opens := request(h, "GET", "/"+path, nil, "Accept: text/html").Body.String() == page; opens != IsRoomPath(path) {
				t.Errorf("%s opens the page: %v, and IsRoomPath says otherwise", path, opens)
			}
		}
	}
}

func TestAPIFollowsTheOriginPolicy(t *testing.T) {
	all := services
	all.Routes = map[string]http.Handler{"/api/v1/stored-rooms": echo("api"), "/api/v1/stored-rooms/": echo("api")}
	h := newPublicHandler(Config{Domain: "localhost", Origins: parseOrigins(t, "https://lms.example"), Log: discardLog}, all, newPage(testFiles))
	if w := request(h, "POST", "/api/v1/stored-rooms", nil, "Origin: https://other.example"); w.Code != http.StatusForbidden {
		t.Errorf("another origin gets %d", w.Code)
	}
	w := request(h, "OPTIONS", "/team/api/v1/stored-rooms/1", nil, "Origin: https://lms.example")
	if w.Code != http.StatusNoContent || !strings.Contains(w.Header().Get("Access-Control-Allow-Headers"), "If-Match") {
		t.Errorf("the preflight gets %d, %v", w.Code, w.Header())
	}
}
