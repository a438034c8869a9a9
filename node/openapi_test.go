package node

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/registry/api"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

const (
	publicPort, adminPort = "public port", "admin port" // as the servers are described
	testAPIKey            = "0123456789abcdef0123456789abcdef"
)

var pathParameter = regexp.MustCompile(`\{(\w+)\}`)

// description is the OpenAPI file, and a client that holds requests and responses to it.
type description struct {
	t         *testing.T
	spec      *openapi3.T
	node      *Node
	token     string
	values    map[string]string // of path parameters
	succeeded map[string]bool   // by "port: METHOD path"
}

func readDescription(t *testing.T) *description {
	t.Helper()
	spec, err := openapi3.NewLoader().LoadFromData(testfile.Read(t, "../deploy/docs/reference/openapi.yaml"))
	if err == nil {
		err = spec.Validate(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	return &description{t: t, spec: spec, values: map[string]string{}, succeeded: map[string]bool{}}
}

// forbidOtherFields makes a field that the file does not describe an error. The file itself leaves room for later releases.
func forbidOtherFields(ref *openapi3.SchemaRef) {
	if ref == nil {
		return
	}
	s := ref.Value
	if len(s.Properties) > 0 {
		s.AdditionalProperties.Has = new(false)
	}
	for _, inner := range append(slices.Collect(maps.Values(s.Properties)), s.Items, s.AdditionalProperties.Schema) {
		forbidOtherFields(inner)
	}
}

// operations returns those of the file as "port: METHOD path".
func (d *description) operations() (all []string) {
	for path, item := range d.spec.Paths.Map() {
		servers := item.Servers
		if servers == nil {
			servers = d.spec.Servers
		}
		for _, server := range servers {
			for method := range item.Operations() {
				all = append(all, server.Description+": "+method+" "+path)
			}
		}
	}
	return slices.Sorted(slices.Values(all))
}

// patterns collects the routes of the admin API.
type patterns []string

func (p *patterns) Handle(pattern string, _ http.Handler) { *p = append(*p, pattern) }

func (p *patterns) HandleFunc(pattern string, _ func(http.ResponseWriter, *http.Request)) {
	p.Handle(pattern, nil)
}

// routesOf returns a node's routes in the form of [description.operations].
func routesOf(n *Node) (all []string) {
	public := feature.Lookup[*api.Server](n.env).Patterns()
	ownLogin := []string{"POST /api/v1/session/password", "DELETE /api/v1/session/all"}
	for _, pattern := range slices.Concat(public, ownLogin, []string{"GET /api/v1/session", "POST /api/v1/session", "DELETE /api/v1/session", "GET /about/health"}) {
		all = append(all, publicPort+": "+pattern)
		if strings.Contains(pattern, api.RoomsPath) {
			all = append(all, adminPort+": "+pattern)
		}
	}
	var own patterns
	n.admin.AddRoutes(&own)
	for _, pattern := range own {
		if strings.HasPrefix(pattern, "GET /debug/pprof/") {
			pattern = "GET /debug/pprof/{profile}"
		}
		if !strings.HasPrefix(pattern, api.RoomsPath) {
			all = append(all, adminPort+": "+pattern)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

// call sends "METHOD path?query body", with the path as the file has it, and returns the fields of the response.
func (d *description) call(port string, status int, request string) (fields map[string]any) {
	d.t.Helper()
	method, rest, _ := strings.Cut(request, " ")
	target, body, _ := strings.Cut(rest, " ")
	path, _, _ := strings.Cut(target, "?")
	target = pathParameter.ReplaceAllStringFunc(target, func(name string) string { return d.values[strings.Trim(name, "{}")] })
	newRequest := func() *http.Request {
		r := httptest.NewRequestWithContext(d.t.Context(), method, "https://localhost"+target, strings.NewReader(body))
		if body != "" {
			r.Header.Set("Content-Type", "application/json")
		}
		if d.token != "" {
			r.Header.Set("Authorization", "Bearer "+d.token)
		}
		return r
	}
	w := httptest.NewRecorder()
	map[string]http.Handler{publicPort: d.node.public, adminPort: admin.NewHandler(d.node.admin)}[port].ServeHTTP(w, newRequest())
	if w.Code != status {
		d.t.Fatalf("%s: %s: %d %s, want %d", port, request, w.Code, w.Body, status)
	}
	_ = json.Unmarshal(w.Body.Bytes(), &fields) // not every response is JSON

	item := d.spec.Paths.Value(path)
	input := &openapi3filter.RequestValidationInput{
		Request: newRequest(), PathParams: d.values, Route: &routers.Route{Spec: d.spec, Path: path, PathItem: item, Method: method, Operation: item.GetOperation(method)},
		Options: &openapi3filter.Options{AuthenticationFunc: openapi3filter.NoopAuthenticationFunc, IncludeResponseStatus: true},
	}
	if status < http.StatusBadRequest {
		d.succeeded[port+": "+method+" "+path] = true
		if err := openapi3filter.ValidateRequest(d.t.Context(), input); err != nil || input.Route.Operation.Responses.Status(status) == nil {
			d.t.Errorf("%s, with status %d, is not described: %v", request, status, err)
		}
	}
	if err := validateResponse(input, w); err != nil {
		d.t.Errorf("%s: %s: %v", port, request, err)
	}
	return fields
}

func validateResponse(input *openapi3filter.RequestValidationInput, w *httptest.ResponseRecorder) error {
	for _, response := range input.Route.Operation.Responses.Map() {
		for _, content := range response.Value.Content {
			forbidOtherFields(content.Schema)
		}
	}
	mediaType, _, _ := mime.ParseMediaType(w.Header().Get("Content-Type"))
	w.Header().Set("Content-Type", mediaType)
	return openapi3filter.ValidateResponse(input.Request.Context(), &openapi3filter.ResponseValidationInput{
		RequestValidationInput: input, Status: w.Code, Header: w.Header(), Body: io.NopCloser(w.Body), Options: input.Options,
	})
}

// TestOpenAPI wants every route in the file, and a successful request to every operation of the file.
func TestOpenAPI(t *testing.T) {
	d := readDescription(t)
	t.Run("routes", func(t *testing.T) { // the doctor's probes use real sockets
		d.t = t
		d.node, _ = startNode(t)
		if diff := cmp.Diff(d.operations(), routesOf(d.node)); diff != "" {
			t.Fatalf("-file +node:\n%s", diff)
		}
		d.values["profile"] = "cmdline"
		for _, path := range []string{"/api/v1/doctor", "/debug/pprof/{profile}", "/about/health", "/about/ready", "/about/live", "/metrics", "/api/v1/backup"} {
			d.call(adminPort, http.StatusOK, "GET "+path)
		}
		d.call(adminPort, http.StatusOK, "GET /api/v1/cluster/doctor?node="+string(d.node.name))
		d.call(publicPort, http.StatusOK, "GET /about/health")
	})
	ann, err := account.New("ann", "correct horse", nil, "Ann")
	if err != nil {
		t.Fatal(err)
	}
	inLiveCluster(t, "eu eu", func(t *testing.T, c *liveCluster) {
		d.t, d.node = t, c.nodes[0]
		d.changeSettings()
		c.set(fmt.Sprintf(`--audit on --calls-retention 1d --api-keys %s --recordings %s --login {"accounts":%q}`, testAPIKey, t.TempDir(), testfile.Temp(t, "accounts", ann.String()+"\n")))
		time.Sleep(5 * time.Second)
		d.manageRooms(adminPort)
		d.call(publicPort, http.StatusOK, "GET /api/v1/session")
		d.call(publicPort, http.StatusUnauthorized, `POST /api/v1/session {"name":"ann","password":"wrong"}`)
		d.token, _ = d.call(publicPort, http.StatusOK, `POST /api/v1/session {"name":"ann","password":"correct horse"}`)["token"].(string)
		d.call(publicPort, http.StatusOK, "GET /api/v1/session")
		d.manageRooms(publicPort)
		d.holdMeeting(c)
		d.searchCalls()
		d.manageRecordings()
		d.call(publicPort, http.StatusNoContent, "DELETE /api/v1/session")
		for _, request := range []string{
			`POST /api/v1/session {"name":"ann","password":"correct horse"}`,
			`POST /api/v1/session/password {"password":"correct horse","new_password":"battery staple"}`,
		} {
			d.token, _ = d.call(publicPort, http.StatusOK, request)["token"].(string)
		}
		d.call(publicPort, http.StatusNoContent, "DELETE /api/v1/session/all")
		d.call(adminPort, http.StatusOK, `POST /api/v1/users/logout {"person":"ann"}`)
		d.call(adminPort, http.StatusOK, `POST /api/v1/users/remove {"person":"directory:cy","successor":"ann"}`)
		d.call(adminPort, http.StatusOK, `POST /api/v1/users/readmit {"person":"directory:cy"}`)
		d.call(adminPort, http.StatusOK, "GET /api/v1/audit")
		d.call(adminPort, http.StatusOK, "POST /api/v1/accept/clock")
		d.call(adminPort, http.StatusOK, "POST /api/v1/accept/data-loss")
		d.call(adminPort, http.StatusOK, "POST /api/v1/accept/separation")
		other := c.Add("--lobby", "board").Start().Node
		other.mesh.List().Contact(d.node.mesh.Addr())
		d.call(adminPort, http.StatusOK, "POST /api/v1/accept/cluster?node="+string(other.name))
		d.call(adminPort, http.StatusOK, "POST /api/v1/drain?deadline=1s")
		if diff := cmp.Diff(d.operations(), slices.Sorted(maps.Keys(d.succeeded))); diff != "" {
			t.Errorf("-file +called:\n%s", diff)
		}
	})
}

func (d *description) changeSettings() {
	d.call(adminPort, http.StatusOK, `POST /api/v1/settings/diff {"settings":"max-viewers: 5\nhttp: :80"}`)
	d.call(adminPort, http.StatusOK, `POST /api/v1/settings/apply {"settings":"store-rooms: users"}`)
	d.call(adminPort, http.StatusConflict, `POST /api/v1/settings/apply?if_version=0 {"settings":"max-viewers: 6"}`)
	d.call(adminPort, http.StatusOK, "GET /api/v1/settings")
	d.call(adminPort, http.StatusOK, "POST /api/v1/settings/rollback")
	d.call(adminPort, http.StatusOK, "GET /api/v1/settings/history")
	time.Sleep(5 * time.Second)
}

func (d *description) manageRooms(port string) {
	const rooms, room = api.RoomsPath, api.RoomsPath + "/{id}"
	d.values["id"], _ = d.call(port, http.StatusCreated, "POST "+rooms)["id"].(string)
	d.call(port, http.StatusCreated, "POST "+rooms+` {"title":"Maths","co_hosts":["bob"],"controls":{"restrict_chat":true},"expires":"2999-01-01T00:00:00Z"}`)
	d.call(port, http.StatusBadRequest, "POST "+rooms+` {"access":"some"}`)
	d.call(port, http.StatusOK, "GET "+rooms+"?limit=1")
	d.call(port, http.StatusOK, "PATCH "+room+` {"name":"","access":"login","recordings_need_login":true,"expires":null}`)
	d.call(port, http.StatusOK, "POST "+room+`/revoke {"keys":["host"]}`)
	d.call(port, http.StatusOK, "GET "+room)
	d.call(port, http.StatusOK, "GET "+room+"/invitation.ics?start=2030-03-25T09:00&zone=Europe/Berlin&minutes=45&weekly=true&count=10")
	d.call(port, http.StatusNoContent, "DELETE "+room)
	d.call(port, http.StatusNotFound, "GET "+room)
}

// holdMeeting leaves two recordings in a stored room.
func (d *description) holdMeeting(c *liveCluster) {
	t := d.t
	d.call(publicPort, http.StatusCreated, "POST "+api.RoomsPath+` {"name":"moving","title":"Art"}`)
	d.call(publicPort, http.StatusOK, "GET /api/v1/invitation?room=moving")
	time.Sleep(time.Second)
	var both [2]*client
	for i := range both {
		both[i] = join(t.Context(), t, c.nodes[i].url()+"?token="+d.token, "ann", uint32(1000*(i+1)), func(cfg *participant.Config) { cfg.Network = c.sockets() })
		c.clients = append(c.clients, both[i].Participant)
	}
	host := both[0]
	host.publish(t.Context(), t)
	defer host.stop()
	for _, action := range []string{"start", "stop", "start", "stop"} {
		time.Sleep(3 * time.Second)
		answer, err := host.Stream().Request(t.Context(), host.RoomJID()+"/focus", "set", `<jibri xmlns="http://jitsi.org/protocol/jibri" recording_mode="file" action="`+action+`"/>`)
		if err != nil || answer.Attr("type") != "result" {
			t.Fatalf("%s a recording: %v, %v", action, answer, err)
		}
	}
	for _, path := range []string{"/api/v1/cluster", "/api/v1/rooms", "/api/v1/cluster/rooms", "/colibri/stats", api.RoomsPath} {
		d.call(adminPort, http.StatusOK, "GET "+path)
	}
	for _, path := range []string{"nodes", "settings", "meeting?room=" + host.RoomJID()} {
		d.call(adminPort, http.StatusOK, "GET /api/v1/cluster/"+path)
	}
	d.call(adminPort, http.StatusOK, "POST /api/v1/cluster/rooms/remove?room=moving&participant="+both[1].Endpoint())
	d.call(adminPort, http.StatusOK, "POST /api/v1/cluster/rooms/end?room=moving&reason=done")
	time.Sleep(5 * time.Second)
}

func (d *description) searchCalls() {
	list, _ := d.call(adminPort, http.StatusOK, "GET /api/v1/calls?room=moving&user=ann&from=1999-01-01T00:00:00Z&limit=1")["calls"].([]any)
	if len(list) != 1 {
		d.t.Fatalf("the calls are %v", list)
	}
	d.values["id"] = list[0].(map[string]any)["id"].(string)
	d.call(adminPort, http.StatusOK, "GET /api/v1/calls/{id}")
	d.call(adminPort, http.StatusBadRequest, "GET /api/v1/calls?at=10:00")
}

func (d *description) manageRecordings() {
	const owned = "/api/v1/owned-recordings"
	d.call(adminPort, http.StatusOK, "GET /api/v1/recordings")
	newest := func() string {
		list, _ := d.call(publicPort, http.StatusOK, "GET "+owned+"?limit=1")["recordings"].([]any)
		if len(list) != 1 {
			d.t.Fatalf("the recordings are %v", list)
		}
		return list[0].(map[string]any)["id"].(string)
	}
	d.values["id"] = newest()
	d.call(publicPort, http.StatusOK, "PATCH "+owned+`/{id} {"need_login":true,"title":"Fractions"}`)
	d.call(publicPort, http.StatusOK, "GET "+owned+"/{id}")
	d.values["token"], _ = d.call(publicPort, http.StatusOK, "POST "+owned+`/{id}/links {"revoke_others":true,"lifetime_seconds":600}`)["token"].(string)
	d.call(publicPort, http.StatusOK, "POST /api/v1/recordings/{token}/session")
	d.call(publicPort, http.StatusNoContent, "DELETE "+owned+"/{id}")

	d.values["id"] = newest()
	for _, d.values["file"] = range []string{"info.json", "video.webm", "speakers.vtt", "captions.vtt", "timeline.jsonl"} {
		d.call(adminPort, http.StatusOK, "GET /api/v1/recordings/{id}/{file}")
	}
	d.call(adminPort, http.StatusOK, "POST /api/v1/recordings/{id}/link?lifetime_seconds=600")
	d.call(adminPort, http.StatusOK, "DELETE /api/v1/recordings/{id}")
}
