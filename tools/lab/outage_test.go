//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// outageWindow is how long [mesh.follow] measures.
const outageWindow = 12 * time.Second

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
