//go:build lab && long && linux

package clusterrules_test

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/fake/pebble"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/release"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

var (
	fixtureProgram = flag.String("fixture.program", released, "the release that writes the fixture")
	fixtureFolder  = flag.String("fixture.folder", "", "absolute path of a new folder in which to keep the fixture")
)

// TestWriteFixture has a release store all that it can, for node/systest/releases. Its paths are relative, and its
// addresses are those of package testcluster.
func TestWriteFixture(t *testing.T) {
	f := newFixture(t)
	f.configure()
	f.start()
	if f.has("login") {
		f.changeAccounts()
		f.noteText(release.Answer{About: "title", Path: "/team"}, title)
	}
	if f.has("store-rooms") {
		f.storeRoom()
		f.logOut()
	}
	if f.has("recordings") {
		f.holdMeeting()
		f.noteRecording()
	}
	if f.has("audit") {
		f.noteHistory()
		f.first.atoll("backup", "backup")
	}
	f.stop()
	if *fixtureFolder != "" {
		must(t, os.Mkdir(*fixtureFolder, 0o750))
		must(t, os.CopyFS(*fixtureFolder, os.DirFS(".")))
	}
}

type fixture struct {
	release.Manifest
	t             *testing.T
	first, second *node
	help          string
	session       string // Ann's token
}

func newFixture(t *testing.T) *fixture {
	program, err := filepath.Abs(*fixtureProgram)
	must(t, err)
	t.Chdir(t.TempDir())
	machine := func(folder, region, ip string) *node {
		must(t, os.Mkdir(folder, 0o700))
		n := newNodeAt(t, region, netip.MustParseAddr(ip))
		n.program = program
		n.folder = folder
		return n
	}
	f := &fixture{t: t, first: machine("first", "eu", "127.0.1.1"), second: machine("second", "us", "127.0.1.2")}
	f.help = f.first.atoll("run", "--help")
	return f
}

// has reports whether the release has a setting.
func (f *fixture) has(setting string) bool { return strings.Contains(f.help, "--"+setting) }

func (f *fixture) configure() {
	for _, n := range []*node{f.first, f.second} {
		settings := "domain: " + domain + "\n"
		if f.has("login") {
			settings += "login: {accounts: " + n.path("data/accounts") + ", rooms: [{enter: users}]}\n"
			settings += "client: {title: " + title + "}\n"
		}
		if f.has("recordings") {
			settings += "recordings: recordings\nrecord: minutes\n"
		}
		if n == f.second {
			settings += "secret-file: " + f.first.path("data/secret") + "\n"
		}
		n.write("atoll.yaml", settings)
	}
}

func (f *fixture) start() {
	if f.has("acme") {
		ca := pebble.Start(f.t, pebble.Config{Resolver: f.first.dns})
		f.t.Setenv("SSL_CERT_FILE", ca.Root)
		f.first.flags = []string{"--acme", ca.URL, "--records", testfile.Temp(f.t, "zone", `@ TXT "proof"`+"\n")}
		f.first.start()
		f.first.awaitCertificate(ca, nil)
		f.first.flags = []string{"--acme", "off"} // whoever opens the fixture must not look for this authority
	}
	f.first.replace(f.first.program)
	f.second.flags = []string{"--join", f.first.mesh}
	f.second.start()
	awaitCluster(f.first, f.second)
	if f.has("audit") {
		f.first.atoll("settings", "apply", testfile.Temp(f.t, "change.yaml", "audit: on\ncalls-retention: 14d\n"))
	}
}

func (f *fixture) changeAccounts() {
	file := f.first.path("data/accounts")
	f.first.atoll("user", "add", ann, "--groups", "staff", "--file", file)
	f.first.atoll("user", "add", bob, "--file", file)
	f.second.awaitAccount(bob, true)
	f.first.atoll("user", "remove", bob, "--file", file)
	f.second.awaitAccount(bob, false)
	f.Passwords = map[string]string{ann: password}
	f.Removed = map[string]string{bob: password}
}

// awaitAccount reads the node's inherited file, because failed logins would be throttled and audited.
func (n *node) awaitAccount(name string, want bool) {
	eventually(n.t, func() error {
		text, err := os.ReadFile(n.path("data/accounts"))
		if strings.Contains(string(text), "\n"+name+" ") != want {
			return fmt.Errorf("%s has the accounts %q", n.region, text)
		}
		return err
	})
}

func (f *fixture) logIn() (token string) {
	credentials := fmt.Sprintf(`{"name": %q, "password": %q}`, ann, password)
	return f.post(release.Answer{Path: "/api/v1/session"}, credentials)["token"].(string)
}

func (f *fixture) storeRoom() {
	const rooms = "/api/v1/stored-rooms"
	f.session = f.logIn()
	room := f.post(release.Answer{Path: rooms, Bearer: f.session}, `{"name": "minutes", "title": "Board"}`)
	path := rooms + "/" + room["id"].(string)
	hostKey := room["keys"].(map[string]any)["host"].(string)
	f.noteFields(release.Answer{About: "stored room", Path: path, Bearer: f.session}, "name", "access", "role", "keys")
	f.noteFields(release.Answer{About: "host key", Path: path, Bearer: hostKey}, "title", "role")
}

func (f *fixture) logOut() {
	ended := release.Answer{About: "logout", Path: "/api/v1/session", Bearer: f.logIn()}
	f.request(http.MethodDelete, ended, "")
	f.note(ended, http.StatusUnauthorized)
	f.noteFields(release.Answer{About: "session", Path: ended.Path, Bearer: f.session}, "user")
}

// holdMeeting has Ann speak in a recorded room, and end the meeting for all.
func (f *fixture) holdMeeting() {
	ctx, cancel := context.WithTimeout(f.t.Context(), timeout)
	defer cancel()
	p, err := participant.Join(ctx, participant.Config{
		URL: "ws://" + f.first.http + "/xmpp-websocket", Domain: domain, Room: "minutes", Name: "Ann",
		User: ann, UserPassword: password, Ticket: new(string), SSRCs: participant.SSRCs{Audio: 1}, IgnoreStaleAcks: true,
	})
	must(f.t, err)
	defer p.Leave()
	must(f.t, p.AwaitMedia(ctx))
	voice := load.NewPublisher(1, 2, 1)
	for range 3 * load.OpusPerSecond {
		must(f.t, p.Transport().WriteRTP(voice.Opus(time.Now())))
		time.Sleep(time.Second / load.OpusPerSecond)
	}
	p.Stream().Send(`<message to="endconference.` + domain + `" xmlns="jabber:client"><end_conference/></message>`)
	f.await(release.Answer{Admin: true, Path: "/api/v1/recordings"}, `"ready"`)
}

func (f *fixture) noteRecording() {
	list := release.Answer{About: "recordings", Admin: true, Path: "/api/v1/recordings"}
	id := f.decode(f.request(http.MethodGet, list, ""))["recordings"].([]any)[0].(map[string]any)["id"].(string)
	f.noteText(list, id)
	link := list.Path + "/" + f.post(release.Answer{Admin: true, Path: list.Path + "/" + id + "/link"}, "")["token"].(string)
	f.noteFields(release.Answer{About: "link", Path: link + "/info.json"}, "id", "state", "seconds", "expires")
	for _, file := range []string{"video.webm", "timeline.jsonl", "speakers.vtt"} {
		a, r := f.note(release.Answer{About: file, Path: link + "/" + file}, http.StatusOK)
		a.SHA256 = fmt.Sprintf("%x", sha256.Sum256([]byte(r.body)))
	}
	if f.session != "" {
		f.noteText(release.Answer{About: "owner of a recording", Path: "/api/v1/owned-recordings", Bearer: f.session}, id)
	}
}

func (f *fixture) noteHistory() {
	calls := release.Answer{About: "calls", Admin: true, Local: true, Path: "/api/v1/calls"}
	f.await(calls, "minutes")
	f.noteFields(calls, "calls")
	trail := "/api/v1/audit?room=minutes&to=" + time.Now().UTC().Format(time.RFC3339Nano) // readers add entries
	f.noteFields(release.Answer{About: "audit trail", Admin: true, Local: true, Path: trail}, "entries")
	f.noteFields(release.Answer{About: "settings", Admin: true, Path: "/api/v1/settings"}, "version", "settings")
	f.noteFields(release.Answer{About: "history of settings", Admin: true, Path: "/api/v1/settings/history"}, "versions")
}

func (f *fixture) stop() {
	for _, n := range []*node{f.first, f.second} {
		r, err := n.get(n.admin + "/api/v1/cluster")
		must(f.t, err)
		f.Nodes = append(f.Nodes, f.decode(r)["self"].(string))
		shown, err := n.certificate(&tls.Config{InsecureSkipVerify: true})
		must(f.t, err)
		f.Certificates = append(f.Certificates, fmt.Sprintf("%x", sha256.Sum256(shown.Raw)))
	}
	f.first.signal(syscall.SIGTERM)
	f.second.signal(syscall.SIGTERM)
	f.Stopped = time.Now().UTC()
	manifest, err := json.MarshalIndent(f.Manifest, "", "\t")
	must(f.t, err)
	testfile.Write(f.t, release.ManifestFile, append(manifest, '\n'))
}

func (f *fixture) request(method string, a release.Answer, body string) response {
	host := f.first.http
	if a.Admin {
		host = f.first.admin
	}
	r, err := f.first.request(method, host+a.Path, a.Bearer, body)
	must(f.t, err)
	return r
}

func (f *fixture) decode(r response) (fields map[string]any) {
	f.t.Helper()
	if err := json.Unmarshal([]byte(r.body), &fields); err != nil || r.status >= http.StatusBadRequest {
		f.t.Fatalf("%d %s: %v", r.status, r.body, err)
	}
	return fields
}

func (f *fixture) post(a release.Answer, body string) map[string]any {
	return f.decode(f.request(http.MethodPost, a, body))
}

func (f *fixture) await(a release.Answer, text string) {
	eventually(f.t, func() error {
		if r := f.request(http.MethodGet, a, ""); !strings.Contains(r.body, text) {
			return fmt.Errorf("%s lacks %s: %s", a.Path, text, r.body)
		}
		return nil
	})
}

// note adds an answer to the manifest, and returns it for the caller to describe its body.
func (f *fixture) note(a release.Answer, status int) (*release.Answer, response) {
	r := f.request(http.MethodGet, a, "")
	if r.status != status {
		f.t.Fatalf("%s: %d %s, want %d", a.About, r.status, r.body, status)
	}
	a.Status = status
	f.Answers = append(f.Answers, a)
	return &f.Answers[len(f.Answers)-1], r
}

func (f *fixture) noteText(a release.Answer, text string) {
	f.await(a, text)
	a.Text = text
	f.note(a, http.StatusOK)
}

func (f *fixture) noteFields(a release.Answer, names ...string) {
	noted, r := f.note(a, http.StatusOK)
	noted.Fields = map[string]any{}
	fields := f.decode(r)
	for _, name := range names {
		if fields[name] == nil {
			f.t.Fatalf("%s lacks %s: %s", a.About, name, r.body)
		}
		noted.Fields[name] = fields[name]
	}
}
