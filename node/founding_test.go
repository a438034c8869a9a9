package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/xmpptest"
)

// restarts waits until the node asks for a restart, and does what the command does.
func (m *fleetMachine) restarts(seeds ...*fleetMachine) {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), 30*time.Second)
	defer cancel()
	if err := m.Wait(ctx); !errors.Is(err, ErrRestart) {
		m.t.Fatalf("the node ends with %v", err)
	}
	m.answers("GET 8080/config.js", "", "503")
	m.reboot(seeds...)
}

func (m *fleetMachine) reboot(seeds ...*fleetMachine) {
	m.machine.Stop()
	m.boot(seeds...)
}

func (m *fleetMachine) loses(files ...string) {
	m.crash()
	for _, file := range files {
		if err := os.RemoveAll(filepath.Join(m.machine.Data, file)); err != nil {
			m.t.Fatal(err)
		}
	}
}

// withLogin saves settings with a title, and with accounts whose password is that title.
func (m *fleetMachine) withLogin(title string, names ...string) *fleetMachine {
	var lines []byte
	for _, name := range names {
		a, err := account.New(name, title, nil, "")
		if err != nil {
			m.t.Fatal(err)
		}
		lines = fmt.Appendln(lines, a.String())
	}
	testfile.Write(m.t, m.file+".accounts", string(lines))
	return m.save("audit: on\nclient: {title: " + title + "}\nlogin: {accounts: " + m.file + ".accounts}\n")
}

func (m *fleetMachine) stores(name, title string) {
	m.t.Helper()
	m.answers("POST 9090/api/v1/stored-rooms", fmt.Sprintf(`{"name": %q, "title": %q}`, name, title), "201")
}

func (m *fleetMachine) is(want string) {
	m.t.Helper()
	board, _ := m.registry.Named(time.Now(), "board")
	got := fmt.Sprintf("serves %t, %d alive, %d problems, %d rooms, board %s",
		m.gate.Err() == nil, len(m.cluster.Alive()), len(m.founding.Problems()), m.registry.Len(), board.Title)
	if got != want {
		m.t.Errorf("%s: %s; want %s\n%v %v", m.machine.Name, got, want, m.gate.Err(), m.founding.Problems())
	}
}

func (m *fleetMachine) admits(name, password string, want bool) {
	m.t.Helper()
	if _, err := m.login.TryPassword(m.t.Context(), name, password); (err == nil) != want {
		m.t.Errorf("%s logs in with %s: %v", name, password, err)
	}
}

func TestFoundingsStayApartUntilTheOperatorChooses(t *testing.T) {
	inFleet(t, 4, func(t *testing.T, f *fleet) {
		trial, second, main, both := f.machines[0], f.machines[1], f.machines[2], f.machines[3]
		trial.withLogin("Trial", "eve").boot()
		trial.stores("board", "trial")
		second.boot(trial)
		main.withLogin("Main", "ann").boot()
		main.stores("board", "main")
		time.Sleep(2 * time.Second)
		second.reboot(main)
		time.Sleep(25 * time.Second)
		second.is("serves true, 2 alive, 1 problems, 1 rooms, board trial")
		main.is("serves true, 1 alive, 2 problems, 1 rooms, board main")
		if err := second.table.SyncWith(t.Context(), main.cluster.Gossiped()[0]); err == nil {
			t.Error("the tables have synced")
		}

		second.answers("POST 9090/api/v1/accept/cluster?node="+string(trial.name), "", "409")
		second.answers("POST 9090/api/v1/accept/cluster?node="+string(main.name), "", "200")
		second.restarts()
		both.boot(trial, main)
		time.Sleep(5 * time.Second)
		both.machine.Stop()
		time.Sleep(80 * time.Second)
		trial.is("serves true, 1 alive, 0 problems, 1 rooms, board trial")
		second.is("serves true, 2 alive, 0 problems, 1 rooms, board main")
		second.admits("eve", "Trial", false)
		second.admits("ann", "Main", true)
		main.answers("GET 9090/api/v1/audit?action=node.cluster", "", "leaves for", "set-aside-")
		if kept, _ := filepath.Glob(second.machine.Data + "/set-aside-*/table.log"); len(kept) != 1 {
			t.Errorf("set aside: %v", kept)
		}
	})
}

func TestFoundingOfASingleServerEndsWithJoin(t *testing.T) {
	inFleet(t, 3, func(t *testing.T, f *fleet) {
		single, main, open := f.machines[0], f.machines[1], f.machines[2]
		open.save("max-room-size: 5\n").boot()
		single.withLogin("Single", "ann", "bob").boot()
		single.stores("board", "single")
		single.stores("annex", "single")
		single.reboot(open)
		time.Sleep(3 * time.Second)
		single.is("serves true, 1 alive, 1 problems, 2 rooms, board single")

		single.reboot(main)
		single.is("serves false, 1 alive, 1 problems, 2 rooms, board single")
		main.withLogin("Main", "ann").boot()
		main.stores("board", "main")
		single.restarts(main)
		time.Sleep(5 * time.Second)
		main.is("serves true, 2 alive, 0 problems, 3 rooms, board main")
		single.admits("ann", "Main", true)
		main.admits("bob", "Single", true)

		open.reboot(main)
		open.admits("ann", "Main", true)
	})
}

func TestFoundingTwiceHealsByItself(t *testing.T) {
	inFleet(t, 2, func(t *testing.T, f *fleet) {
		a, b := f.machines[0], f.machines[1]
		a.withLogin("Same", "ann").boot(a, b)
		time.Sleep(5 * time.Second)
		a.crash()
		b.withLogin("Same", "ann").boot(a, b)
		time.Sleep(5 * time.Second)
		a.boot(a, b)
		b.restarts(a, b)
		f.converge("Same", time.Second)
	})
}

func TestFoundingsOfAnUpgradeMerge(t *testing.T) {
	inFleet(t, 2, func(t *testing.T, f *fleet) {
		a, b := f.machines[0], f.machines[1]
		f.found("client: {title: First}\n")
		testcluster.Together(f.machines, (*fleetMachine).crash)
		for _, m := range []*fleetMachine{b, a} {
			b.crash()
			m.loses("table.log", "table.last", "settings.json", "cluster.json")
			m.boot()
		}
		b.boot()
		f.converge("First", 10*time.Second)
		time.Sleep(5 * time.Second)
		b.is("serves true, 2 alive, 0 problems, 0 rooms, board ")
	})
}

func TestFoundingNeverReplacesLostSettings(t *testing.T) {
	inFleet(t, 1, func(t *testing.T, f *fleet) {
		a := f.machines[0]
		a.withLogin("First").boot()
		a.loses("table.log", "table.last", "settings.json", "node.key")
		a.save("").boot()
		time.Sleep(3 * time.Second)
		a.answers("GET 9090/api/v1/settings", "", "503")
		a.answers("POST 9090/api/v1/accept/data-loss", "", "200")
		time.Sleep(3 * time.Second)
		a.answers("GET 8080/config.js", "", "200")
	})
}

func TestReturningWithAnEvictedSecret(t *testing.T) {
	inFleet(t, 2, func(t *testing.T, f *fleet) {
		const alone, closed = "serves true, 1 alive, 0 problems, 0 rooms, board ", "serves false, 1 alive, 1 problems, 0 rooms, board "
		evicted, survivor := f.machines[0], f.machines[1]
		f.found("")
		testcluster.Together(f.machines, (*fleetMachine).crash)
		evicted.boot()
		evicted.is(alone)
		next := identity.NewSecret().Reveal()
		survivor.machine.WriteSecrets(next)
		survivor.boot(evicted)
		time.Sleep(10 * time.Second)
		survivor.is(alone)
		evicted.is(closed)
		evicted.machine.WriteSecrets(f.Secret, next) // only the first step of the rotation
		evicted.reboot()
		evicted.is(closed)
		survivor.crash()
		evicted.reboot()
		evicted.is(closed)
		survivor.boot(evicted)
		evicted.answers("POST 9090/api/v1/accept/separation", "", "true")
		evicted.reboot(survivor)
		time.Sleep(10 * time.Second)
		evicted.is(alone)
	})
}

func TestReturningToAStrangerWithAnotherSecret(t *testing.T) {
	inFleet(t, 2, func(t *testing.T, f *fleet) {
		a, b := f.machines[0], f.machines[1]
		f.found("")
		a.loses("node.key")
		a.machine.WriteSecrets(identity.NewSecret().Reveal())
		a.boot()
		b.reboot(a)
		time.Sleep(10 * time.Second)
		b.answers("GET 9090/about/health", "", "200")
	})
}

func TestReturningWithOldData(t *testing.T) {
	inFleet(t, 2, func(t *testing.T, f *fleet) {
		a, b := f.machines[0], f.machines[1]
		f.found("client: {title: Old}\n")
		a.crash()
		b.answers("POST 9090/api/v1/settings/apply", "client: {title: New}", "200")
		time.Sleep(40 * time.Second)
		f.Network.Partition([]simnet.Site{a.machine.Host}, []simnet.Site{b.machine.Host})
		a.boot()
		a.answers("GET 8080/config.js", "", "200", "Old")
		f.Network.Heal()
		for range 500 {
			time.Sleep(20 * time.Millisecond)
			synctest.Wait()
			if len(a.cluster.Gossiped()) > 1 && a.gate.Err() == nil && a.current().Client.Title == "Old" {
				t.Fatal("the node serves by its old rules beside a peer")
			}
		}
		a.answers("GET 8080/config.js", "", "200", "New")
	})
}

func TestFoundingThatHasVanishedReleasesItsNewcomer(t *testing.T) {
	for _, state := range []string{`{"founding": 4096}`, `{"source": "abcdefghij"}`} {
		t.Run("", func(t *testing.T) {
			inFleet(t, 2, func(t *testing.T, f *fleet) {
				a, b := f.machines[0], f.machines[1]
				a.save("client: {title: First}\n").boot()
				testfile.WriteAll(t, filepath.Join(b.machine.Data, "cluster.json"), state)
				b.boot(a)
				b.restarts(a)
				f.converge("First", time.Second)
			})
		})
	}
}

func TestFounderOutlastsASeedWithAnotherSecret(t *testing.T) {
	inFleet(t, 2, func(_ *testing.T, f *fleet) {
		a, b := f.machines[0], f.machines[1]
		a.withLogin("First").boot(a, b)
		time.Sleep(5 * time.Second)
		a.reboot(a, b)
		b.machine.WriteSecrets(identity.NewSecret().Reveal())
		b.boot()
		time.Sleep(10 * time.Second)
		a.answers("GET 9090/about/health", "", "200")
	})
}

func TestClosedGateEndsOnlyStreamsOutsideMeetings(t *testing.T) {
	inFleet(t, 1, func(t *testing.T, f *fleet) {
		f.found("")
		m, options := f.machines[0], xmpptest.Options{Dial: f.Outside.DialContext}
		inside := xmpptest.Dial(t, m.machine.WebSocket(), options).Authenticate().Bind()
		outside := xmpptest.Dial(t, m.machine.WebSocket(), options).Authenticate().Bind()
		enter := func(c *xmpptest.Client) {
			c.Send(fmt.Sprintf(`<presence to="reef@conference.localhost/%.8s" xmlns="jabber:client">`+
				`<x xmlns="http://jabber.org/protocol/muc"/></presence>`, c.Session().JID))
			time.Sleep(5 * time.Second)
		}
		enter(inside)
		m.gate.Set("test", errors.New("closed"))
		enter(inside)
		enter(outside)
		if inside.Ended() || !outside.Ended() {
			t.Errorf("ended inside: %t, outside: %t", inside.Ended(), outside.Ended())
		}
	})
}

func TestFoundingWithAppliedRulesOutlastsAJoin(t *testing.T) {
	inFleet(t, 2, func(_ *testing.T, f *fleet) {
		single, trial := f.machines[0], f.machines[1]
		trial.save("max-room-size: 5\n").boot()
		single.save("").boot()
		single.answers("POST 9090/api/v1/settings/apply", "store-rooms: nobody", "200")
		single.reboot(trial)
		time.Sleep(3 * time.Second)
		single.is("serves true, 1 alive, 1 problems, 0 rooms, board ")
	})
}
