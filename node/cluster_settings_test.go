package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// fleet is machines with settings files in virtual time, 200 ms of round trip apart.
type fleet struct {
	*testcluster.Cluster[*Node]
	machines []*fleetMachine
}

type fleetMachine struct {
	*Node
	t       *testing.T
	machine *testcluster.Machine[*Node]
	file    string
}

func inFleet(t *testing.T, size int, test func(*testing.T, *fleet)) {
	t.Parallel()
	testcluster.Run(t, 100*time.Millisecond, StartOn, func(t *testing.T, c *testcluster.Cluster[*Node]) {
		f := &fleet{Cluster: c}
		for range size {
			m := &fleetMachine{t: t, machine: c.Add(), file: filepath.Join(t.TempDir(), "atoll.yaml")}
			f.machines = append(f.machines, m.save(""))
		}
		defer testcluster.Together(f.machines, (*fleetMachine).crash)
		test(t, f)
	})
}

// found starts the first machine with a file, and the others with its address alone.
func (f *fleet) found(text string) {
	f.machines[0].save(text).boot()
	testcluster.Together(f.machines[1:], func(m *fleetMachine) { m.boot(f.machines[0]) })
	time.Sleep(5 * time.Second)
}

func (m *fleetMachine) save(text string) *fleetMachine {
	testfile.Write(m.t, m.file, text)
	return m
}

func (m *fleetMachine) boot(seeds ...*fleetMachine) {
	flags := []string{"--advertise", m.machine.Addr(), "--config", m.file}
	for _, seed := range seeds {
		flags = append(flags, "--join", seed.machine.Addr())
	}
	m.Node = m.machine.Start(flags...).Node
}

func (m *fleetMachine) crash() { m.machine.PowerOff() }

// answers sends a request such as "GET 8080/config.js", and expects each of the texts in the status and the body.
func (m *fleetMachine) answers(request, body string, texts ...string) {
	t := m.t
	t.Helper()
	method, target, _ := strings.Cut(request, " ")
	response, contents, err := testcluster.Fetch(m.machine.Host, method, "http://"+m.machine.Addr()+":"+target, body)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range texts {
		if got := response.Status + " " + strings.Join(strings.Fields(contents), " "); !strings.Contains(got, text) {
			t.Errorf("%s at %s: want %q in %.1500s", request, m.machine.Addr(), text, got)
		}
	}
}

// converge returns how long all nodes take to have one version with a title.
func (f *fleet) converge(title string, limit time.Duration) time.Duration {
	f.T.Helper()
	lags := func(m *fleetMachine) bool {
		return m.current().Client.Title != title || m.settings.Status().Version != f.machines[0].settings.Status().Version
	}
	start := time.Now()
	for ; slices.ContainsFunc(f.machines, lags); time.Sleep(10 * time.Millisecond) {
		if time.Since(start) >= limit {
			m := f.machines[slices.IndexFunc(f.machines, lags)]
			f.T.Fatalf("after %v, %v has the title %q and %+v; want %q", limit, m.machine.Addr(), m.current().Client.Title, m.settings.Status(), title)
		}
	}
	return time.Since(start)
}

func TestEditReaches24Nodes(t *testing.T) {
	tier.Sim(t)
	size := 24
	if testing.Short() { // the race detector
		size = 4
	}
	inFleet(t, size, func(t *testing.T, f *fleet) {
		f.found("client: {title: First}\n")
		f.converge("First", 0)
		for i, title := range []string{"Second", "Third"} {
			f.machines[1+i].save("client: {title: " + title + "}\n")
			t.Logf("in force at %d nodes %v after the file was saved", size, f.converge(title, 2*time.Second))
		}
		f.machines[size-1].answers("GET 8080/config.js", "", "Third")
	})
}

func TestEditsOnBothSidesOfAPartition(t *testing.T) {
	inFleet(t, 4, func(t *testing.T, f *fleet) {
		m := f.machines
		f.found("client: {title: First}\n")
		f.Network.Partition([]simnet.Site{m[0].machine.Host, m[1].machine.Host}, []simnet.Site{m[2].machine.Host, m[3].machine.Host})
		m[1].save("client: {title: West}\nlobby: board\n")
		time.Sleep(time.Minute)
		m[2].answers("POST 9090/api/v1/settings/apply?if_version=1", "client: {title: East}", "200 OK")
		m[0].answers("GET 8080/config.js", "", "West")
		west := m[0].settings.Status().Version
		f.Network.Heal()
		t.Logf("one version %v after the partition", f.converge("East", 15*time.Second))
		for _, one := range m {
			one.answers("GET 9090/api/v1/settings", "", `"lobby": "board"`)
			one.answers("GET 9090/api/v1/settings/history", "", west, "West", "East", "merge")
		}
		m[3].answers("POST 9090/api/v1/settings/apply?if_version="+west, "lobby: off", "409")
		m[3].answers("POST 9090/api/v1/settings/apply?ifversion="+west, "lobby: off", "400")
		m[3].answers("POST 9090/api/v1/settings/rollback?version=2", "", "404", "ambiguous")
		m[3].answers("POST 9090/api/v1/settings/rollback?version="+west, "", "200 OK")
		f.converge("West", 2*time.Second)
	})
}

func TestNodeWithoutSettingsServesNobody(t *testing.T) {
	inFleet(t, 3, func(t *testing.T, f *fleet) {
		a, b, c := f.machines[0], f.machines[1], f.machines[2]
		b.boot(a)
		c.save("lobby: annex\n").boot(b)
		time.Sleep(30 * time.Second)
		for _, m := range []*fleetMachine{b, c} {
			for _, path := range []string{"8080/", "8080/xmpp-websocket", "8080/about/health", "9090/about/health", "9090/api/v1/settings"} {
				m.answers("GET "+path, "", "503")
			}
			m.answers("GET 9090/about/live", "", "200")
			if m.zone.Ready() || !m.cluster.Draining() {
				t.Error("a node without settings offers itself")
			}
		}
		a.save("client: {title: First}\nlobby: board\n").boot()
		f.converge("First", 15*time.Second)
		time.Sleep(10 * time.Second)
		if len(a.cluster.ServingPeers()) != 2 {
			t.Errorf("serving: %v", a.cluster.ServingPeers())
		}
		c.answers("GET 8080/config.js", "", "200 OK", "First")
		a.answers("GET 9090/api/v1/cluster", "", `"access": [ "lobby" ]`)
		c.answers("GET 9090/metrics", "", fmt.Sprintf(`atoll_settings_own_access_rule{key="lobby",node=%q} 1`, c.name))
	})
}

func TestWaitingNodeRestartsForItsDomain(t *testing.T) {
	inFleet(t, 2, func(t *testing.T, f *fleet) {
		a, b := f.machines[0], f.machines[1]
		b.boot(a)
		a.save("domain: meet.test\n").boot()
		ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
		defer cancel()
		if err := b.Wait(ctx); !errors.Is(err, ErrRestart) {
			t.Fatalf("the node ends with %v", err)
		}
		b.answers("GET 8080/", "", "503")
		testcluster.Together(f.machines, (*fleetMachine).crash)
		b.boot(a)
		b.answers("GET 8080/config.js", "", "200 OK", "conference.meet.test")
	})
}

func TestNodesThatJoinEachOtherFoundOnce(t *testing.T) {
	inFleet(t, 5, func(t *testing.T, f *fleet) {
		f.machines[3].save("client: {title: First}\n")
		testcluster.Together(f.machines, func(m *fleetMachine) { m.boot(f.machines[(slices.Index(f.machines, m)+1)%5]) })
		f.converge("First", 30*time.Second)
		if history := f.machines[0].settings.History(); len(history) != 1 {
			t.Errorf("history: %v", history)
		}
	})
}

func TestFirstNodeWithoutItsFolderRevertsNothing(t *testing.T) {
	inFleet(t, 2, func(t *testing.T, f *fleet) {
		a, b := f.machines[0], f.machines[1]
		f.found("lobby: old\n")
		b.save("lobby: new\nclient: {title: Edited}\n")
		f.converge("Edited", 2*time.Second)
		a.crash()
		if err := os.RemoveAll(a.machine.Data); err != nil {
			t.Fatal(err)
		}
		a.boot()
		a.restarts()
		f.converge("Edited", time.Minute)
		a.answers("GET 9090/api/v1/settings", "", `"lobby": "new" }, "local": { "lobby": "old"`)
	})
}

func TestEditWaitsForTheFileThatItNames(t *testing.T) {
	inFleet(t, 2, func(t *testing.T, f *fleet) {
		f.found("")
		logo := filepath.Join(t.TempDir(), "logo")
		f.machines[1].save("client: {title: Branded, logo: " + logo + "}\n")
		time.Sleep(time.Minute)
		f.machines[0].answers("GET 9090/api/v1/cluster", "", "no such file")
		testfile.Write(t, logo, "GIF89a")
		f.converge("Branded", 10*time.Second)
	})
}
