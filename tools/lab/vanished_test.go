//go:build lab && linux

package lab_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// cutOff makes a machine drop all packets silently.
const cutOff = `nft 'add table inet vanished
	add chain inet vanished in { type filter hook input priority 0; policy drop; }
	add chain inet vanished out { type filter hook output priority 0; policy drop; }'`

// failureModes are the failures of a node's process and of its machine, each with its repair.
var failureModes = []struct {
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

// TestNodeVanished removes the node of one of two participants, by its process or its machine, -lab.kills times. The
// nodes have no names unless -lab.names is set. The participant must continue at another node within seconds, and
// nobody may see it leave.
func TestNodeVanished(t *testing.T) {
	for _, mode := range failureModes {
		t.Run(mode.name, func(t *testing.T) {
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
			m.awaitVideo(m.people...)
			for left := *killsFlag; left > 0; left-- {
				time.Sleep(3 * time.Second) // the session is replicated
				home := m.homeOf(m.people[0], "vanished")
				started, load := m.follow(func() error { return mode.vanish(m, home) })
				for _, v := range m.people {
					m.checkRecovered(v, started, load, maxOutage, maxOutage)
				}
				m.checkRosterStable(started, m.people...)
				if left == 1 {
					break
				}
				if err := mode.back(m, home); err != nil {
					t.Fatal(err)
				}
				if err := m.cluster.Await(t.Context(), 15*time.Second); err != nil {
					t.Fatal(err)
				}
			}
			m.measureSome(4*time.Second, m.people, m.checkMeeting(m.people, 10))
			m.chat("vanished", m.people...)
		})
	}
}

const (
	// maxOutage bounds the loss of audio or video, in both directions, for a participant whose node is gone.
	maxOutage = 5 * time.Second
	// outageWindow is the length of the measurement.
	outageWindow = 12 * time.Second
)

// follow has the pages record when audio and video return after something happens. It returns when that was, and the load meanwhile.
func (m *mesh) follow(happens func() error) (started time.Time, load lab.Load) {
	m.Helper()
	for _, v := range m.people {
		if err := v.page.Eval(followReturn, nil); err != nil {
			m.Fatal(err)
		}
	}
	time.Sleep(time.Second)
	load, err := m.lab.Load(func() {
		started = time.Now()
		if err := happens(); err != nil {
			m.Fatal(err)
		}
		time.Sleep(outageWindow)
	})
	if err != nil {
		m.Fatal(err)
	}
	return started, load
}

// checkRecovered checks that a visitor has audio and video again, and in the long tier how soon.
func (m *mesh) checkRecovered(v *visitor, started time.Time, load lab.Load, audio, video time.Duration) {
	m.Helper()
	back := m.logRecovery(v, started)
	var problems problemList
	for kind, limit := range map[string]time.Duration{"sound": audio, "pictures": video} {
		switch after, ok := back[kind]; {
		case !ok:
			problems.add("%v: %s did not stop and return", v, kind)
		case after > limit:
			problems.quality("%v has %s again after %v, want %v at most", v, kind, after, limit)
		}
	}
	report(m.T, load, problems)
}

// logRecovery logs a page's events, and returns when audio and video came back.
func (m *mesh) logRecovery(v *visitor, started time.Time) map[string]time.Duration {
	m.Helper()
	var events []struct {
		At   int64  `json:"at"` // ms
		What string `json:"what"`
		Back string `json:"back"` // the kind of media that came back
	}
	if err := v.page.Eval("atollLab.returned", &events); err != nil {
		m.Fatal(err)
	}
	var phases strings.Builder
	back := map[string]time.Duration{}
	for _, e := range events {
		after := time.UnixMilli(e.At).Sub(started)
		fmt.Fprintf(&phases, "\n%6.2f s: %s", after.Seconds(), e.What)
		if e.Back != "" && after > 0 {
			back[e.Back] = after
		}
	}
	m.Logf("%v:%s", v, phases.String())
	return back
}

// followReturn makes a page record when audio or video resumes after a stop of half a second, and its socket and
// connection events meanwhile.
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
