package operations

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/admin/history"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/registry/recordings"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// auditor reads the cluster's trail at node a.
type auditor struct {
	*cluster
	seen  map[string]bool
	names *strings.Replacer
}

func newAuditor(w *cluster) *auditor {
	a := &auditor{cluster: w, seen: map[string]bool{}}
	a.names = strings.NewReplacer("token:app:", "", "operator:"+w.Outside.Addr().String(), "operator", "@conference.localhost", "")
	return a
}

func (w *cluster) audit(at *server, query string) (found admin.AuditEntries) {
	w.T.Helper()
	w.decode(at, "GET /api/v1/audit?"+query, &found)
	return found
}

// ids matches what differs between runs.
var ids = regexp.MustCompile(`\b(guest|jid|link|recording|stored-room|settings|file|host-key):[^ ,]+`)

// want checks the entries since its last call, in any order.
func (a *auditor) want(entries ...string) {
	a.T.Helper()
	time.Sleep(time.Second)
	var got []string
	for _, e := range a.audit(a.a, "limit=1000").Entries {
		if key := fmt.Sprint(e.Node, e.Time); !a.seen[key] {
			a.seen[key] = true
			line := fmt.Sprintln(e.Actor, e.Action, e.Target, e.Room, either(e.Outcome == audit.OK, "", e.Outcome), e.Detail)
			got = append(got, strings.Join(strings.Fields(ids.ReplaceAllString(a.names.Replace(line), "$1")), " "))
		}
	}
	if diff := cmp.Diff(slices.Sorted(slices.Values(entries)), slices.Sorted(slices.Values(got))); diff != "" {
		a.T.Errorf("entries (-want +got):\n%s", diff)
	}
}

func (a *auditor) wantOn() { a.want("system audit.on", "system audit.on", "system audit.on") }

func named(name string) string {
	return `<nick xmlns="http://jabber.org/protocol/nick">` + name + `</nick>`
}

// The sequencer is at a. Neither the moderator nor those whom she removes are.
func TestAuditOfAMeetingAcrossNodes(t *testing.T) {
	inXMPPCluster(t, func(t *testing.T, w *cluster) {
		trail, v := newAuditor(w), &visit{w: w, at: w.b, room: "demo"}
		trail.wantOn()
		eve, ann := v.arrive(w.a, v.logIn("eve"), ""), v.arrive(w.b, v.logIn("ann@example.org"), "")
		const annID = "ann@example.org"
		trail.want("eve user.login", annID+" user.login", "system role.grant eve demo owner, on joining", "system role.grant "+annID+" demo owner, on joining")

		tag := ann.latest(`tag="([^"]+)"`)
		if raw, _ := base64.RawURLEncoding.DecodeString(tag); tag == "" || strings.Contains(string(raw)+eve.heard, annID) {
			t.Errorf("the tag %q is missing or readable", tag)
		}
		v.payload = named("operator") + `<login xmlns="urn:atoll:login" as="host" tag="` + tag + `"/>`
		mimic := v.arrive(w.c, "", "")
		v.payload = ""
		bob := v.arrive(w.c, v.logIn("bob", "moderator", "false"), "")
		v.administer(ann, mimic, `role="moderator"`)
		v.administer(ann, mimic, `role="moderator"`)
		v.administer(mimic, bob, `role="visitor"`)
		v.administer(ann, mimic, `role="participant"`)
		trail.want("bob user.login", annID+` role.grant guest "operator" demo moderator, was participant`,
			`guest "operator" role.revoke bob demo visitor, was participant`, annID+` role.revoke guest "operator" demo participant, was moderator`)
		if found := w.audit(w.c, "actor=operator").Entries; len(found) > 0 {
			t.Errorf("the guest passes for the operator: %+v", found)
		}

		v.administer(ann, bob, `affiliation="outcast"`)
		v.administer(ann, mimic, `role="none"`)
		trail.want(annID+" participant.ban bob demo", annID+` participant.kick guest "operator" demo`)
		kick, left := w.audit(w.b, "action=participant.kick").Entries[0], w.receiver.departure(mimic.nick)
		if left.Session != kick.Target.Session || left.User != "" || left.By != "token:app:"+annID || w.receiver.departure(bob.nick).User != "token:app:bob" {
			t.Errorf("the entry %+v, the webhook %+v", kick, left)
		}

		v.host = ann
		v.configure("membersonly", "1")
		for _, name := range []string{"in", "out"} {
			c := v.dial(w.c, "")
			v.expect(c.try(`<presence xmlns="jabber:client" to="demo@lobby.localhost/`+c.nick+`">`+mucX+named(name)+`</presence>`, `"110"`), in)
			time.Sleep(3 * time.Second)
			if name == "out" {
				v.expect(ann.set("demo@lobby.localhost", adminXML(`nick="`+c.nick+`" role="none"`)), in)
				continue
			}
			for range 2 {
				ann.write(`<message xmlns="jabber:client" to="` + v.jid() + `"><x xmlns="http://jabber.org/protocol/muc#user"><invite to="` +
					c.latest(`<jid[^>]*>([^<]+)`) + `"/></x></message>`)
			}
		}
		trail.want(annID+` lobby.admit jid "in" demo`, annID+` lobby.deny jid "out" demo`)

		bot := v.dialTCP(v.logIn("bot"))
		v.expect(bot.join("", "", ""), in)
		v.expect(bot.set(v.jid(), adminXML(`nick="`+eve.nick+`" role="none"`)), in)
		trail.want("bot user.login", `system role.grant bot "Client 1" demo owner, on joining`, `bot "Client 1" participant.kick eve demo`)

		ann.write(`<message xmlns="jabber:client" to="endconference.localhost"><end_conference/></message>`)
		trail.want(annID + " meeting.end demo")
	}, "--audit", "on", "--login", staffLogin(t))
}

func TestAuditOfTheOperatorAndOfBoundRooms(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		trail := newAuditor(w)
		trail.wantOn()
		first := w.join(w.a, "board")
		w.join(w.b, "board")
		w.wantAdmin(w.c, remove+"board&reason=spam&participant="+first.Endpoint(), http.StatusOK, "")
		trail.want(`system role.grant guest "Ann Example" board owner, on joining`, `operator participant.kick guest "Ann Example" board spam`,
			`system role.grant guest "Ann Example" board owner, was participant`)
		w.wantAdmin(w.c, end+"board", http.StatusOK, "")
		w.wantAdmin(w.c, "GET /api/v1/backup", http.StatusOK, "")
		trail.want("operator meeting.end board", "operator node.backup")

		founder := w.join(w.c, "demo")
		w.join(w.a, "demo")
		w.join(w.b, "demo")
		w.must(founder.Stream().Resume(t.Context(), w.a.WebSocket())) // the founder and the sequencer move
		w.wantAdmin(w.c, "POST /api/v1/drain", http.StatusOK, "")
		time.Sleep(5 * time.Second)
		trail.want(`system role.grant guest "Ann Example" demo owner, on joining`, "operator node.drain")
		w.wantAdmin(w.b, remove+"demo&participant="+founder.Endpoint(), http.StatusOK, "")
		trail.want(`operator participant.kick guest "Ann Example" demo`, `system role.grant guest "Ann Example" demo owner, was participant`)

		w.a.WriteSecrets(w.Secret, identity.NewSecret().Reveal())
		time.Sleep(6 * time.Second)
		if found := w.audit(w.a, "action=node.secrets&actor=file").Entries; len(found) != 1 || strings.Contains(found[0].Detail, "atoll1-") {
			t.Errorf("got %+v", found)
		}

		outside := w.audit(w.c, "room=board")
		if len(outside.Entries) > 0 || outside.Complete || !slices.ContainsFunc(outside.Nodes, func(n history.NodeAnswer) bool { return n.Withheld }) {
			t.Errorf("outside the region: %+v", outside)
		}
		b := w.name(w.b)
		w.b.PowerOff()
		time.Sleep(10 * time.Second)
		if found := w.audit(w.a, "actor=operator&room=board"); found.Complete || !slices.Contains(found.Nodes, history.NodeAnswer{Name: b, Status: "dead"}) {
			t.Errorf("with a dead node: %+v", found)
		}
		for _, query := range []string{"action=kik", "actor=", "user=ann", "outcome=no", "limit=0"} {
			w.wantAdmin(w.a, "GET /api/v1/audit?"+query, http.StatusBadRequest, "")
		}
	}, "--audit", "on")
}

func TestAuditIsSwitchedDuringAMeeting(t *testing.T) {
	inCluster(t, func(t *testing.T, w *cluster) {
		trail, v := newAuditor(w), &visit{w: w, room: "demo"}
		eve, ann, bob := v.arrive(w.a, v.logIn("eve"), ""), v.arrive(w.b, v.logIn("ann"), ""), v.arrive(w.c, v.logIn("bob"), "")
		early := v.arrive(w.c, v.logIn("early"), "")
		v.administer(ann, early, `role="none"`)
		trail.want()
		files, _ := filepath.Glob(filepath.Join(w.a.Data, "audit*"))
		if left := w.receiver.departure(early.nick); len(files) > 0 || left.Reason != "removed" || left.User+left.By != "" {
			t.Errorf("while it is off: files %v, the webhook %+v", files, left)
		}

		const secret = "a-key-that-must-never-be-in-the-trail"
		if response, body := w.Fetch(http.MethodPost, w.c.AdminURL("/api/v1/settings/apply"), "audit: on\napi-keys: "+secret+"\n"); response.StatusCode != http.StatusOK {
			t.Fatal(body)
		}
		time.Sleep(2 * time.Second)
		v.administer(ann, bob, `role="none"`)
		trail.want("operator settings.apply settings api-keys-file, audit", "system audit.on", "system audit.on", "system audit.on", "ann participant.kick bob demo")

		w.wantAdmin(w.b, "POST /api/v1/settings/rollback", http.StatusOK, "")
		time.Sleep(2 * time.Second)
		v.administer(ann, eve, `role="none"`)
		trail.want("operator settings.rollback settings api-keys-file, audit", "system audit.off", "system audit.off", "system audit.off")
	}, "--login", staffLogin(t))
}

func TestAuditOfAccountsAndLogins(t *testing.T) {
	line := func(name, password string, groups ...string) string {
		a, err := account.New(name, password, groups, "")
		if err != nil {
			t.Fatal(err)
		}
		return a.String() + "\n"
	}
	ann, bob := line("ann", "first secret"), line("bob", "bob's secret")
	path := testfile.Temp(t, "accounts", bob+ann)
	inCluster(t, func(t *testing.T, w *cluster) { // the nodes share the file, as they would a ConfigMap
		trail := newAuditor(w)
		trail.want("system audit.on", "system audit.on", "system audit.on", "file account.add account:ann groups none", "file account.add account:bob groups none")

		logIn := func(name, password string) {
			w.Fetch(http.MethodPost, w.b.URL("/api/v1/session"), fmt.Sprintf(`{"name": %q, "password": %q}`, name, password))
		}
		var session struct{ Token string }
		w.call(w.b, "", "POST /api/v1/session", `{"name": "Ann", "password": "first secret"}`, &session)
		logIn("ann", "wrong")
		logIn("x\ny", "wrong")
		w.Fetch(http.MethodGet, w.b.URL("/api/v1/session"), "", "Authorization", "Bearer a.b.c")
		w.call(w.c, session.Token, "GET /api/v1/session", "", nil)
		w.call(w.c, session.Token, "DELETE /api/v1/session", "", nil)
		trail.want("account:ann user.login", "guest user.login name:ann refused wrong_password", `guest user.login name:x\ny refused wrong_password`,
			"guest user.login refused token_malformed", "account:ann user.logout")
		if found := w.audit(w.c, "actor=ann&action=user.login").Entries; len(found) != 1 || found[0].Actor.Method != "account" || found[0].Actor.Address == "" {
			t.Errorf("got %+v", found)
		}

		w.call(w.b, "", "POST /api/v1/session", `{"name": "bob", "password": "bob's secret"}`, &session)
		(&visit{w: w, room: "demo"}).arrive(w.a, session.Token, "")
		trail.want("account:bob user.login", "system role.grant account:bob demo owner, on joining")

		w.b.Stop()
		w.c.Stop()
		edit := func(text string) {
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			time.Sleep(10 * time.Second)
		}
		edit(bob + strings.Replace(ann, " - ", " staff ", 1))
		trail.want("file account.groups account:ann staff, was none")
		edit(line("ann", "second secret", "staff"))
		w.b.Start()
		time.Sleep(5 * time.Second)
		trail.want("file account.password account:ann", "file account.remove account:bob", "system participant.kick account:bob demo log in to enter")
	}, "--audit", "on", "--login", fmt.Sprintf(`{"accounts": %q}`, path))
}

func TestAuditOfStoredRoomsAndRecordings(t *testing.T) {
	tier.Sim(t)
	inCluster(t, func(t *testing.T, w *cluster) {
		trail := newAuditor(w)
		trail.wantOn()
		ann, bob := (&visit{w: w}).logIn("ann"), (&visit{w: w}).logIn("bob")
		var room struct{ ID string }
		w.call(w.b, ann, "POST /api/v1/stored-rooms", `{"name":"maths"}`, &room)
		roomPath := "/api/v1/stored-rooms/" + room.ID
		w.call(w.b, ann, "PATCH "+roomPath, `{"title":"Maths","co_hosts":["bob"]}`, nil)
		w.call(w.b, ann, "POST "+roomPath+"/revoke", `{"keys":["host"]}`, nil)
		trail.want("ann user.login", "ann room.create stored-room maths owner [ann]; access lobby", "ann room.change stored-room maths title; co_hosts [bob]",
			"ann room.revoke stored-room maths host")

		v := &visit{w: w, room: "maths"}
		host := v.arrive(w.b, bob, "")
		for _, action := range []string{"start", "pause", "resume", "stop"} {
			v.expect(host.record(action), in)
			time.Sleep(2 * time.Second)
		}
		for _, action := range []string{"start", "replace-viewer-key", "stop"} {
			v.expect(host.broadcast(action), in)
		}
		ofMeeting := host.was("token")
		v.hangUp(host)
		time.Sleep(15 * time.Second)
		trail.want("bob recording.pause recording maths", "bob recording.resume recording maths",
			"bob broadcast.start maths", "bob room.revoke stored-room maths viewer", "bob broadcast.stop maths",
			"bob user.login", "system role.grant bob maths owner, on joining", "bob recording.start recording maths", "bob recording.stop recording maths",
			"bob recording.link recording maths link, given in the meeting", "system recording.store recording maths link, sent by webhook")

		get := func(token, file string, headers ...string) {
			if response, _ := w.Fetch(http.MethodGet, w.c.URL("/api/v1/recordings/"+token+"/"+file), "", headers...); response.StatusCode/100 != 2 {
				t.Errorf("%s: %s", file, response.Status)
			}
		}
		get(ofMeeting, "info.json")
		trail.want()
		get(ofMeeting, "speakers.vtt")
		for from := range 20 {
			get(ofMeeting, "video.webm", "Range", fmt.Sprintf("bytes=%d-", from))
		}
		trail.want("link recording.play recording maths")
		given, played := w.audit(w.a, "actor=bob&action=recording.link").Entries[0], w.audit(w.a, "action=recording.play").Entries[0]
		if !strings.HasPrefix(given.Detail, played.Actor.Label()+",") || played.Actor.Address == "" {
			t.Errorf("%+v does not lead to %+v", played, given)
		}

		listed := w.owned(w.b, ann)[0]
		get(listed.Token, "video.webm?download")
		get(w.owned(w.b, bob)[0].Token, "video.webm", "Range", "bytes=0-")
		w.wantAdmin(w.a, "GET /api/v1/recordings/"+listed.ID+"/video.webm", http.StatusOK, "")
		trail.want("ann recording.download recording maths video.webm", "bob recording.play recording maths", "operator recording.download recording maths video.webm")

		var shared recordings.Link
		w.call(w.b, ann, "POST "+ownedPath+"/"+listed.ID+"/links", `{}`, &shared)
		w.wantAdmin(w.c, "POST /api/v1/recordings/"+listed.ID+"/link", http.StatusOK, "")
		w.call(w.b, ann, "DELETE "+ownedPath+"/"+listed.ID, "", nil)
		w.wantAdmin(w.c, "DELETE "+roomPath, http.StatusNoContent, "")
		trail.want("ann recording.link recording maths link", "operator recording.link recording maths link", "ann recording.delete recording maths",
			"operator room.delete stored-room maths")

		w.recordMeeting("other", bob)
		time.Sleep(3 * time.Minute)
		if found := w.audit(w.a, "action=recording.expire").Entries; len(found) != 1 || found[0].Actor != audit.BySystem {
			t.Errorf("got %+v", found)
		}
	}, "--audit", "on", "--recordings", t.TempDir(), "--recordings-max-age", "2min", "--login", staffLogin(t))
}
