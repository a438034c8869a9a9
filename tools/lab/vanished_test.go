//go:build lab && linux

package lab_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// cutOff has a machine vanish: it neither answers nor refuses.
const cutOff = `nft 'add table inet vanished
	add chain inet vanished in { type filter hook input priority 0; policy drop; }
	add chain inet vanished out { type filter hook output priority 0; policy drop; }'`

// ways are how a node can vanish, by its process or with its machine, and come back.
var ways = []struct {
	name         string
	vanish, back func(*mesh, *lab.Member) error
}{
	{
		"killed",
		func(_ *mesh, node *lab.Member) error { node.Kill(); return nil },
		func(_ *mesh, node *lab.Member) error { return node.Restart() },
	},
	{"cut off", cut(cutOff), cut("nft delete table inet vanished")},
}

func cut(script string) func(*mesh, *lab.Member) error {
	return func(m *mesh, node *lab.Member) error {
		_, err := m.lab.Node(node.Region).Run(m.Context(), "sh", "-c", script)
		return err
	}
}

// TestNodeVanished takes the node of one of two away, by its process or with its machine, as often as -lab.kills says. The nodes have no names, unless
// -lab.names is set. The participant goes on at another node within seconds, and nobody is seen to leave.
func TestNodeVanished(t *testing.T) {
	for _, way := range ways {
		t.Run(way.name, func(t *testing.T) {
			m := newMesh(t, lab.Mesh())
			for _, region := range []string{"eu", "us", "ap"} {
				var flags []string
				if *namesFlag {
					flags = []string{"--node-url", lab.Origin(m.lab.Node(region)), "--origins", strings.Join(m.origins, ",")}
				}
				if _, err := m.cluster.Start(region, flags...); err != nil {
					t.Fatal(err)
				}
			}
			if err := m.cluster.Await(t.Context(), 10*time.Second); err != nil {
				t.Fatal(err)
			}
			for k, region := range []string{"us", "eu"} {
				m.enter(m.visitor(uint8(k+1), region, lab.Media{}), m.cluster.Member(region), "vanished")
			}
			m.met(m.people...)
			for left := *killsFlag; left > 0; left-- {
				time.Sleep(3 * time.Second) // it is on record at another node
				home := m.homeOf(m.people[0], "vanished")
				began, load := m.follow(func() error { return way.vanish(m, home) })
				for _, v := range m.people {
					m.returned(v, began, load, soon, soon)
				}
				m.nobodyCameOrWent(began, m.people...)
				if left == 1 {
					break
				}
				if err := way.back(m, home); err != nil {
					t.Fatal(err)
				}
				if err := m.cluster.Await(t.Context(), 15*time.Second); err != nil {
					t.Fatal(err)
				}
			}
			m.judged(4*time.Second, m.people, m.meet(m.people, 10))
			m.chat("vanished", m.people...)
		})
	}
}

const (
	// soon is how long somebody may be without sound or pictures whose node is gone, and the others without theirs.
	soon = 5 * time.Second
	// absence is how long it is watched.
	absence = 12 * time.Second
)

// follow has the pages record when audio and video return after something happens. It returns when that was, and the load meanwhile.
func (m *mesh) follow(happens func() error) (began time.Time, load lab.Load) {
	m.Helper()
	for _, v := range m.people {
		if err := v.page.Eval(followReturn, nil); err != nil {
			m.Fatal(err)
		}
	}
	time.Sleep(time.Second)
	load, err := m.lab.Load(func() {
		began = time.Now()
		if err := happens(); err != nil {
			m.Fatal(err)
		}
		time.Sleep(absence)
	})
	if err != nil {
		m.Fatal(err)
	}
	return began, load
}

// returned checks that somebody has audio and video again, and in the long tier how soon.
func (m *mesh) returned(v *visitor, began time.Time, load lab.Load, audio, video time.Duration) {
	m.Helper()
	back := m.phases(v, began)
	var wrong complaints
	for kind, bar := range map[string]time.Duration{"sound": audio, "pictures": video} {
		switch after, ok := back[kind]; {
		case !ok:
			wrong.add("%v: %s did not stop and return", v, kind)
		case after > bar:
			wrong.quality("%v has %s again after %v, want %v at most", v, kind, after, bar)
		}
	}
	report(m.T, load, wrong)
}

// phases logs what a page wrote down, and returns when sound and pictures came again.
func (m *mesh) phases(v *visitor, began time.Time) map[string]time.Duration {
	m.Helper()
	var events []struct {
		At   int64  `json:"at"` // ms
		What string `json:"what"`
		Back string `json:"back"` // sound or pictures
	}
	if err := v.page.Eval("atollLab.returned", &events); err != nil {
		m.Fatal(err)
	}
	var phases strings.Builder
	back := map[string]time.Duration{}
	for _, e := range events {
		after := time.UnixMilli(e.At).Sub(began)
		fmt.Fprintf(&phases, "\n%6.2f s: %s", after.Seconds(), e.What)
		if e.Back != "" && after > 0 {
			back[e.Back] = after
		}
	}
	m.Logf("%v:%s", v, phases.String())
	return back
}

// followReturn makes a page write down when sound and pictures that had stopped for half a second begin again, and what its sockets and
// connections do meanwhile.
const followReturn = `(() => {
	const log = atollLab.returned = [];
	const say = (what, back = '') => log.push({ at: Date.now(), what, back });
	const Native = WebSocket;
	window.WebSocket = class extends Native {
		constructor(url, protocols) {
			super(url, protocols);
			const { host, pathname } = new URL(url);
			const name = pathname.split('/')[1] + ' at ' + host;
			say('dials ' + name);
			this.addEventListener('open', () => say('open: ' + name));
			this.addEventListener('close', () => say('closed: ' + name));
			this.addEventListener('message', ({ data }) => {
				const [known] = /^<(resumed|failed)|(session|transport)-(initiate|info)/.exec(data) || [];
				if (known) say(known.replace('<', '') + ' from ' + name);
			});
		}
	};
	const states = new Map(), last = {};
	setInterval(async () => {
		const sums = { sound: 0, pictures: 0 };
		for (const [k, c] of atollLab.connections.entries()) {
			if (states.get(k) !== c.connectionState) say('connection ' + k + ' is ' + c.connectionState);
			states.set(k, c.connectionState);
			if (c.connectionState === 'closed') continue;
			for (const s of (await c.getStats()).values()) {
				if (s.type !== 'inbound-rtp') continue;
				if (s.kind === 'audio') sums.sound += s.packetsReceived;
				else sums.pictures += s.framesDecoded || 0;
			}
		}
		for (const [kind, n] of Object.entries(sums)) {
			const before = last[kind] ||= { n, at: Date.now() };
			if (n < before.n) before.n = n; // a connection was closed
			if (n === before.n) continue;
			if (Date.now() - before.at > 500) say(kind + ' after ' + (Date.now() - before.at) + ' ms', kind);
			last[kind] = { n, at: Date.now() };
		}
	}, 100);
})()`
