//go:build lab && linux

package lab_test

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// mediaStats holds a page's own statistics of its media connection and received video.
type mediaStats struct {
	Connections int                `json:"connections"`
	Lost        int                `json:"lost"`     // RTP packets of all streams
	Received    int                `json:"received"` // RTP packets of all streams
	DTLS        []string           `json:"dtls"`     // states since watchStatsScript ran
	Estimates   []estimate         `json:"rooms"`    // Chromium only
	Gaps        map[string]float64 `json:"gaps"`     // longest inter-frame delay in ms, by sender
	Ended       bool               `json:"ended"`
}

// estimate is a browser's send-side bandwidth estimate in bit/s.
type estimate struct{ At, Room float64 } // ms since 1970

// minEstimate returns the lowest estimate up to a time.
func (p mediaStats) minEstimate(until time.Time) float64 {
	low := 0.
	for _, e := range p.Estimates {
		if e.At <= float64(until.UnixMilli()) && (low == 0 || e.Room < low) {
			low = e.Room
		}
	}
	return low
}

const frameInterval = time.Second / 30 // of the cameras

// watchStatsScript samples inter-frame delays and the bandwidth estimate four times a second, and records DTLS state changes. The
// browser sums the frames, their delays and the squared delays even while the page's main thread is busy. The longest
// of n delays with mean a and variance v is at most a + sqrt((n - 1) v).
const watchStatsScript = `(() => {
	atollLab.gaps = {}; atollLab.dtls = []; atollLab.rooms = [];
	const of = {}, last = {};
	for (const v of document.querySelectorAll('video')) {
		const tile = v.closest('[data-endpoint]');
		if (!tile || tile.hasAttribute('data-local')) continue;
		for (const t of v.srcObject?.getVideoTracks() ?? []) of[t.id] = tile.dataset.endpoint;
	}
	const look = async () => {
		let room = 0;
		for (const c of atollLab.connections) for (const s of (await c.getStats()).values()) {
			if (s.type === 'candidate-pair' && s.nominated) room = Math.max(room, s.availableOutgoingBitrate ?? 0);
			const who = of[s.trackIdentifier];
			if (s.type !== 'inbound-rtp' || !who) continue;
			const now = { at: Date.now(), n: s.framesDecoded, sum: s.totalInterFrameDelay, squares: s.totalSquaredInterFrameDelay };
			const was = last[who] ??= now, n = now.n - was.n, mean = (now.sum - was.sum) / n;
			const gap = n > 0 ? 1000 * (mean + Math.sqrt((n - 1) * Math.max(0, (now.squares - was.squares) / n - mean * mean))) : now.at - was.at;
			if (n > 0) last[who] = now;
			atollLab.gaps[who] = Math.max(atollLab.gaps[who] ?? 0, gap);
		}
		if (room > 0) atollLab.rooms.push({ At: Date.now(), Room: room });
	};
	setInterval(look, 250);
	for (const c of atollLab.connections) for (const s of c.getSenders()) {
		if (!s.transport) continue;
		atollLab.dtls.push(s.transport.state);
		s.transport.onstatechange = () => atollLab.dtls.push(s.transport.state);
	}
})()`

const readStatsScript = `(async () => {
	const p = { connections: atollLab.connections.filter((c) => c.connectionState !== 'closed').length, lost: 0, received: 0,
		dtls: [...new Set(atollLab.dtls)], gaps: atollLab.gaps, rooms: atollLab.rooms, ended: !!document.querySelector('[data-testid=ending]') };
	for (const c of atollLab.connections) for (const s of (await c.getStats()).values()) {
		if (s.type === 'inbound-rtp') { p.lost += s.packetsLost ?? 0; p.received += s.packetsReceived ?? 0; }
	}
	atollLab.gaps = {}; atollLab.rooms = [];
	return p;
})()`

// TestDrain drains a node with six talking participants: two in Chromium, one in Firefox and three without a browser.
// They continue at the other node. No packet is lost, no freeze is 200 ms longer than in the window before, no
// estimate falls below 90 %, there is no new handshake, nobody leaves, and the node exits by itself. The short tier has
// no limits on loss, freezes, estimates and time.
//
// The cameras are small, because three browsers share two cores with the nodes and the emulator. Firefox uses its own
// fake camera: the lab's is painted by the page's main thread, which stalls during renegotiation as no real camera
// does.
func TestDrain(t *testing.T) {
	const link = 5 * ms
	m := newMesh(t, lab.Topology{
		Regions: []lab.Region{{Name: "eu"}, {Name: "fr"}}, Links: []lab.Link{{A: "eu", B: "fr", Impairment: wan.Impairment{Delay: link}}},
	})
	start := func(region string) *lab.Member {
		member, err := m.cluster.Start(region, "--node-url", lab.Origin(m.lab.Node(region)), "--origins", strings.Join(m.origins[:2], ","))
		if err != nil {
			t.Fatal(err)
		}
		return member
	}
	from := start("eu")
	const room = "drained"
	for k, engine := range []string{"chromium", "chromium", "firefox"} {
		v := &visitor{number: uint8(k + 1), home: "eu", device: engine == "firefox"}
		var err error
		v.browser, err = m.lab.Browser(m.lab.Client(lab.Home("eu")), lab.BrowserOptions{
			Engine: engine, Secure: m.origins, Window: lab.Window{Width: 640, Height: 480},
			Media: forTier(lab.Media{Participant: v.number, Device: v.device, Format: smallCamera.Format}),
		})
		if err != nil {
			t.Fatal(err)
		}
		m.people = append(m.people, v)
	}
	for _, v := range m.people {
		m.enter(v, from, room)
	}
	m.awaitVideo(m.people...)
	var listeners []*listener
	for range 3 {
		l, err := m.listen("eu", room, "")
		if err != nil {
			t.Fatal(err)
		}
		defer l.leave()
		listeners = append(listeners, l)
	}
	for _, v := range m.people {
		if err := v.page.Eval(watchStatsScript, nil); err != nil {
			t.Fatal(err)
		}
	}
	to := start("fr") // started late, because a page on a busy machine may measure it as nearer, and so that pages must follow to an unknown node
	if err := m.cluster.Await(t.Context(), 10*time.Second); err != nil {
		t.Fatal(err)
	}
	time.Sleep(5 * time.Second) // estimates and buffers settle
	problems, load := m.measureDrain(from, to, listeners)
	report(t, load, problems)
	m.measureSome(5*time.Second, m.people, m.checkMeeting(m.people, 10))
}

// measureDrain drains a node while measuring the load, and returns what got worse than in the window before. A fault that CPU
// starvation cannot explain fails the test directly.
func (m *mesh) measureDrain(from, to *lab.Member, listeners []*listener) (problems problemList, load lab.Load) {
	m.Helper()
	const window = 8 * time.Second
	m.readStats()
	time.Sleep(window)
	control := m.readStats()

	at := time.Now()
	followed := make(chan error, len(listeners))
	for _, l := range listeners {
		go func() {
			followed <- l.Follow(m.Context(), fmt.Sprintf("ws://%s/xmpp-websocket", strings.TrimPrefix(to.Origin(), "http://")))
		}()
	}
	var out []byte
	load, err := m.lab.Load(func() {
		var failed error
		out, failed = exec.Command("ip", "netns", "exec", m.lab.Node(from.Region).Name, program(m.T), "drain", "--deadline", "30s").CombinedOutput()
		if failed != nil {
			m.Errorf("atoll drain: %v", failed)
		}
		time.Sleep(time.Until(at.Add(window)))
	})
	if err != nil {
		m.Fatal(err)
	}
	m.Logf("atoll drain: %s", out)
	var elapsed float64
	var moved, reinvited, without, left int
	if _, err := fmt.Sscanf(string(out), "drained in %f s: %d moved, %d re-invited, %d without media, %d left", &elapsed, &moved, &reinvited, &without, &left); err != nil {
		m.Fatalf("atoll drain says %q: %v", out, err)
	}
	if moved != 6 || left != 0 {
		problems.add("%d moved, %d were re-invited, %d moved without media, %d were left; want 6 moved", moved, reinvited, without, left)
	}
	if moving := elapsed - 3; moving > 5 {
		problems.quality("moving everybody took %.1f s, want 5 s at most", moving)
	}
	select {
	case <-from.Process.Exited():
		if err := from.Process.Err(); err != nil {
			m.Errorf("the drained node exited with %v", err)
		}
	case <-time.After(15 * time.Second):
		m.Fatal("the drained node has not exited")
	}
	for range listeners {
		if err := <-followed; err != nil {
			m.Error(err)
		}
	}

	over := at.Add(time.Duration(elapsed * float64(time.Second)))
	for k, p := range m.readStats() {
		v, before := m.people[k], control[k]
		m.Logf("%v lost %d of %d packets, and %d before; its lowest estimate is %.0f kbit/s, before %.0f", v,
			p.Lost-before.Lost, p.Received-before.Received, before.Lost, p.minEstimate(over)/1000, before.minEstimate(at)/1000)
		if p.Connections != 1 || p.Ended || len(p.DTLS) != 1 || p.DTLS[0] != "connected" {
			problems.add("%v: %d connections, DTLS was %v, ended %v; want the one that it had, connected all the time", v, p.Connections, p.DTLS, p.Ended)
		}
		if p.Received <= before.Received {
			problems.must("%v received nothing during the drain", v)
		}
		if lost := p.Lost - before.Lost; lost != 0 {
			problems.quality("%v lost %d packets of %d", v, lost, p.Received-before.Received)
		}
		for _, other := range m.people {
			gap, was := p.Gaps[other.endpoint], before.Gaps[other.endpoint]
			if other == v {
				continue
			}
			m.Logf("%v: the video of %v froze for %.0f ms, in the window before for %.0f ms", v, other, gap, was)
			if gap == 0 || was == 0 {
				problems.quality("%v has no statistics of the video of %v", v, other)
			}
			problems.check(m, tier.AtMost(fmt.Sprintf("%v: additional freeze of the video of %v, ms", v, other), gap-was, 200, 2*frameInterval.Seconds()*1000))
		}
		if was := before.minEstimate(at); p.minEstimate(over) < 0.9*was || !v.device && was == 0 {
			problems.quality("%v estimates %.0f kbit/s, before %.0f", v, p.minEstimate(over)/1000, was/1000)
		}
	}
	line := fmt.Sprintf("still here at %d", at.Unix())
	m.chat(line, m.people...)
	listeners[0].checkChat(m.T, line, listeners...)
	var open int
	for _, v := range m.people {
		if err := v.page.Eval("atollLab.sockets.filter((s) => s.url.includes('/colibri-ws') && s.readyState === 1).length", &open); err != nil || open != 1 {
			m.Errorf("%v has %d bridge channels open, %v", v, open, err)
		}
	}
	m.checkRosterStable(at, m.people...)
	for _, l := range listeners {
		if gone := l.departures(at); len(gone) != 0 {
			m.Errorf("a listener saw %+v leave", gone)
		}
	}
	return problems, load
}

// readStats returns every page's statistics since the last call.
func (m *mesh) readStats() (all []mediaStats) {
	m.Helper()
	for _, v := range m.people {
		var p mediaStats
		if err := v.page.Eval(readStatsScript, &p); err != nil {
			m.Fatalf("%v: %v", v, err)
		}
		all = append(all, p)
	}
	return all
}
