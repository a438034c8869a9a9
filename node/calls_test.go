package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/calls"
	"github.com/atoll-mesh/atoll/node/calls/summary"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

// attend holds a call of some seconds at the machine, and returns its participant.
func (m *fleetMachine) attend(f *fleet, room string) *participant.Participant {
	m.t.Helper()
	p, err := participant.Join(m.t.Context(), participant.Config{
		URL: m.machine.WebSocket(), Domain: "localhost", Room: room, Name: "Ann", SignallingOnly: true, Network: testcluster.ClientNetwork{Host: f.Outside},
	})
	if err != nil {
		m.t.Fatal(err)
	}
	time.Sleep(2 * time.Second)
	return p
}

func leave(p *participant.Participant) {
	p.Leave()
	time.Sleep(time.Second)
}

// findsCalls expects the rooms of the calls, and then the sorted answers of the nodes.
func (m *fleetMachine) findsCalls(query, want string) (found admin.Calls) {
	m.t.Helper()
	_, body, err := testcluster.Fetch(m.machine.Host, http.MethodGet, m.machine.AdminURL("/api/v1/calls"+query), "")
	if err = errors.Join(err, json.Unmarshal([]byte(body), &found)); err != nil {
		m.t.Fatalf("%s: %v: %s", query, err, body)
	}
	var rooms, answers []string
	for _, call := range found.Calls {
		rooms = append(rooms, strings.TrimSuffix(call.Room, "@conference.localhost"))
	}
	for _, n := range found.Nodes {
		answers = append(answers, n.Status+map[bool]string{true: "+withheld"}[n.Withheld])
	}
	if slices.Sort(answers); fmt.Sprint(rooms, answers) != want {
		m.t.Fatalf("%q: got %v %v, want %s", query, rooms, answers, want)
	}
	return found
}

func (f *fleet) wantNoCallsOnDisk() {
	f.T.Helper()
	for _, m := range f.machines {
		if _, err := os.Stat(filepath.Join(m.cfg.Data, "calls")); !errors.Is(err, fs.ErrNotExist) {
			f.T.Fatalf("the folder of calls at %s: %v", m.machine.Addr(), err)
		}
	}
}

func TestCallsAreKeptOnlyWhileTheOperatorWants(t *testing.T) {
	inFleet(t, 3, func(t *testing.T, f *fleet) {
		a, b, c := f.machines[0], f.machines[1], f.machines[2]
		keep := func(period string) {
			a.answers("POST 9090/api/v1/settings/apply", "calls-retention: "+period, "200 OK")
			time.Sleep(3 * time.Second)
		}
		f.found("")
		leave(b.attend(f, "unkept"))
		a.findsCalls("", "[] [off off off]")
		f.wantNoCallsOnDisk()

		keep("1d")
		leave(b.attend(f, "first"))
		at := url.QueryEscape(time.Now().Format(time.RFC3339))
		p := c.attend(f, "second")
		leave(p)
		a.findsCalls("", "[second first] [ok ok ok]")
		a.findsCalls("?user="+p.Endpoint(), "[second] [ok ok ok]")
		a.findsCalls("?room=first&at=2000-01-01T01:00:00Z", "[] [ok ok ok]")
		first := c.findsCalls("?room=http://localhost/First&at="+at, "[first] [ok ok ok]").Calls[0]
		a.findsCalls("/"+strings.ToUpper(calls.ShortID(first.ID)), "[first] [ok ok ok]")
		a.answers("GET 9090/api/v1/calls?room=100%", "", "400 Bad Request")
		b.answers("GET 9090/metrics", "", `atoll_history_records{log="calls"} 1`)

		b.crash()
		time.Sleep(10 * time.Second)
		a.findsCalls("", "[second] [dead ok ok]")
		b.boot(a)
		time.Sleep(10 * time.Second)
		a.findsCalls("", "[second first] [ok ok ok]")

		leave(a.attend(f, "third"))
		keep("15s")
		a.findsCalls("", "[third] [ok ok ok]")
		b.answers("GET 9090/metrics", "", `atoll_history_bytes{log="calls"} 0`)
		keep("off")
		f.wantNoCallsOnDisk()
	})
}

func TestANodeThatWaitsForItsSettingsDeletesNoCalls(t *testing.T) {
	inFleet(t, 2, func(t *testing.T, f *fleet) {
		a, b := f.machines[0], f.machines[1]
		f.found("calls-retention: 1d\n")
		leave(b.attend(f, "kept"))
		a.crash()
		b.crash()
		files, _ := filepath.Glob(filepath.Join(b.cfg.Data, "table*"))
		for _, file := range append(files, filepath.Join(b.cfg.Data, config.StateFile)) {
			if err := os.Remove(file); err != nil {
				t.Fatal(err)
			}
		}
		b.boot(a)
		if time.Sleep(2 * time.Second); b.settings.Ready() == nil {
			t.Fatal("the node does not wait")
		}
		a.boot()
		time.Sleep(30 * time.Second)
		b.findsCalls("", "[kept] [ok ok]")
	})
}

func TestCallsOfBoundRoomsStayInTheirRegion(t *testing.T) {
	inFleet(t, 2, func(_ *testing.T, f *fleet) {
		eu, us := f.machines[0], f.machines[1]
		eu.save("region: eu\ncalls-retention: 1d\n").boot()
		us.save("region: us\n").boot(eu)
		time.Sleep(5 * time.Second)
		excluded := us.attend(f, "board")
		defer excluded.Abort()
		eu.answers("POST 9090/api/v1/settings/apply", "regions: {rooms: {name: board, region: eu}}", "200 OK")
		time.Sleep(5 * time.Second)
		eu.calls().Keep(summary.Summary{ID: "abcd", Room: "board@conference.localhost", Start: time.Now(), End: time.Now()})
		leave(eu.attend(f, "open"))

		us.answers("GET 9090/metrics", "", `atoll_history_records{log="calls"} 0`, "atoll_participants 0")
		eu.findsCalls("?id=abcd", "[board] [ok ok]")
		us.findsCalls("?room=open", "[open] [ok ok]")
		us.findsCalls("", "[open] [ok ok+withheld]")
		us.findsCalls("?id=abcd", "[] [ok ok+withheld]")
		us.findsCalls("?user=nobody", "[] [ok ok+withheld]")
	})
}
