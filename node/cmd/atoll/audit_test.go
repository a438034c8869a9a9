package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// The node is killed amid requests. Each that was answered must be in the trail afterwards.
func TestAuditTrailSurvivesKill(t *testing.T) {
	dir, err := os.MkdirTemp("", "audit") //nolint:usetesting // the path of a socket is limited to about 100 bytes
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	socket, settings := filepath.Join(dir, "admin"), testfile.Temp(t, "atoll.yaml", "audit: on\n")
	start := func() *process {
		p := new(process)
		p.start(t, "run", "--config", settings, "--data", filepath.Join(dir, "data"), "--http", "127.0.0.1:0", "--media", "127.0.0.1:0", "--mesh", "off",
			"--turn", "off", "--admin", "unix:"+socket)
		waitFor(t, waitTimeout, "the node is up", func() bool { return strings.Contains(p.log.String(), "node is up") })
		return p
	}
	search := func(flags ...string) string {
		t.Helper()
		code, out, errs := atoll(t, append([]string{"audit", "--admin", "unix:" + socket}, flags...)...)
		if code != 0 {
			t.Fatalf("exit code %d: %s", code, errs)
		}
		return out
	}

	p, client := start(), adminClient{config.Addr{Socket: socket}}
	answered := make(chan string, 1000)
	var clients sync.WaitGroup
	for c := range 4 {
		clients.Go(func() {
			for i := range cap(answered) / 4 {
				var room struct{ ID string }
				if client.call(waitTimeout, http.MethodPost, "/api/v1/stored-rooms", strings.NewReader(fmt.Sprintf(`{"name": "r%d-%d"}`, c, i)), &room) != nil {
					return
				}
				answered <- room.ID
			}
		})
	}
	waitFor(t, waitTimeout, "rooms are stored", func() bool { return len(answered) >= 20 })
	if err := p.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = p.cmd.Wait()
	clients.Wait()
	close(answered)

	testfile.WriteAll(t, settings, "audit: off\n")
	start()
	var found admin.AuditEntries
	if err := json.Unmarshal([]byte(search("--json", "--actor", "operator", "--action", "room", "--since", "1h", "--limit", "1000")), &found); err != nil {
		t.Fatal(err)
	}
	actors := make(map[string]audit.Party)
	for _, e := range found.Entries {
		actors[e.Target.ID] = e.Actor
	}
	want := audit.Party{Kind: audit.Operator, Method: "admin"}
	if me, err := user.Current(); err == nil && runtime.GOOS == "linux" {
		want = audit.Party{Kind: audit.Operator, ID: me.Username, Method: "socket"}
	}
	for id := range answered {
		if actors[id] != want {
			t.Errorf("the room %s was stored by %+v, want %+v", id, actors[id], want)
		}
	}
	if out := search("--limit", "2"); !strings.Contains(out, "audit.off") || !strings.Contains(out, "settings.reload") || !strings.Contains(out, "file:"+settings) {
		t.Errorf("the edit is missing:\n%s", out)
	}
}

func TestAuditTableKeepsNamesAsText(t *testing.T) {
	const typed = "x\n2026-03-04 10:00:00\toperator\x1b[2K\u202e"
	p := audit.Party{Kind: audit.Guest, Session: "0123456789abcdef", DisplayName: typed}
	e := audit.Entry{Node: typed, Actor: p, Action: audit.Kick, Target: audit.Party{Kind: audit.User, ID: "token:app:" + typed}, Room: typed, Detail: typed}
	for _, e := range []audit.Entry{e, e.Clean()} { // a peer may not have cleaned it
		table := auditTable([]audit.Entry{e}, nil)
		if strings.Count(table, "\n") != 2 || strings.ContainsAny(table, "\t\x1b\u202e") || !strings.Contains(table, `guest:0123456789ab "x\`) {
			t.Errorf("got %q", table)
		}
	}
}

func TestAuditRefusesWhatCannotMatch(t *testing.T) {
	for _, flags := range [][]string{{"--action", "kik"}, {"--outcome", "no"}, {"--limit", "0"}, {"--at", "soon"}} {
		if code := execute(append([]string{"audit", "--admin", "off"}, flags...), streams{io.Discard, io.Discard}); code != exitUsage {
			t.Errorf("%s: exit code %d", flags, code)
		}
	}
}
