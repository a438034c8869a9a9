//go:build lab && linux

package lab_test

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/picture"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// pulse is what a page knows of its media connection and of the pictures that it gets, by the browser's own count.
type pulse struct {
	Connections int                `json:"connections"`
	Lost        int                `json:"lost"`     // RTP packets, of all that is received
	Received    int                `json:"received"` // the same
	DTLS        []string           `json:"dtls"`     // states since the page was told to watch
	Rooms       []estimate         `json:"rooms"`    // of Chromium
	Gaps        map[string]float64 `json:"gaps"`     // longest time in ms between two pictures of somebody
	Ended       bool               `json:"ended"`
}

// estimate is how many bit/s a browser believes that it can send.
type estimate struct{ At, Room float64 } // ms since 1970

// lowest returns the lowest estimate until a moment.
func (p pulse) lowest(until time.Time) float64 {
	low := 0.
	for _, e := range p.Rooms {
		if e.At <= float64(until.UnixMilli()) && (low == 0 || e.Room < low) {
			low = e.Room
		}
	}
	return low
}

const frame = time.Second / 30 // of the cameras

// watch makes a page note four times a second how regularly its browser shows the pictures of the others, and what it believes
// that it can send, and write down the states of its DTLS transport. The browser counts the pictures, the time between them and its
// square, also while the page's own thread is busy. The longest of n times with the mean a and the variance v is at most
// a + sqrt((n - 1) v).
const watch = `(() => {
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

const feel = `(async () => {
	const p = { connections: atollLab.connections.filter((c) => c.connectionState !== 'closed').length, lost: 0, received: 0,
		dtls: [...new Set(atollLab.dtls)], gaps: atollLab.gaps, rooms: atollLab.rooms, ended: !!document.querySelector('[data-testid=ending]') };
	for (const c of atollLab.connections) for (const s of (await c.getStats()).values()) {
		if (s.type === 'inbound-rtp') { p.lost += s.packetsLost ?? 0; p.received += s.packetsReceived ?? 0; }
	}
	atollLab.gaps = {}; atollLab.rooms = [];
	return p;
})()`

// TestDrain drains a node with six participants who talk: two in Chromium, one in Firefox, three without a browser. They go on at the
// other node of the cluster: no packet is lost, no picture comes two frames later than in the window before, no estimate falls to less
// than nine tenths, no new handshake, nobody leaves, and the node ends by itself. The short lab has no bars on loss, gaps, estimates and time.
//
// The cameras are small, for two cores that three browsers share with all nodes and wires, and Firefox has its own: the lab's is painted
// by the page, whose thread is busy when a new transport is negotiated, as no real camera is.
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
			Media: forTier(lab.Media{Participant: v.number, Device: v.device, Format: picture.Format{Width: 320, Height: 180, FPS: 30}}),
		})
		if err != nil {
			t.Fatal(err)
		}
		m.people = append(m.people, v)
	}
	for _, v := range m.people {
		m.enter(v, from, room)
	}
	m.met(m.people...)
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
		if err := v.page.Eval(watch, nil); err != nil {
			t.Fatal(err)
		}
	}
	to := start("fr") // only now: a page on a full machine may find the far node the nearer one; and it follows to a node that it never heard of
	if err := m.cluster.Await(t.Context(), 10*time.Second); err != nil {
		t.Fatal(err)
	}
	time.Sleep(5 * time.Second) // estimates and buffers settle
	wrong, load := m.drains(from, to, listeners)
	report(t, load, wrong)
	m.judged(5*time.Second, m.people, m.meet(m.people, 10))
}

// drains drains a node while the machine is watched, and returns what is not as it was in the window before. What no machine can be
// the reason of is an error.
func (m *mesh) drains(from, to *lab.Member, listeners []*listener) (wrong complaints, load lab.Load) {
	m.Helper()
	const window = 8 * time.Second
	m.feel()
	time.Sleep(window)
	control := m.feel()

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
	var took float64
	var moved, anew, without, left int
	if _, err := fmt.Sscanf(string(out), "drained in %f s: %d moved, %d re-invited, %d without media, %d left", &took, &moved, &anew, &without, &left); err != nil {
		m.Fatalf("atoll drain says %q: %v", out, err)
	}
	if moved != 6 || left != 0 {
		wrong.add("%d moved, %d were invited anew, %d moved without media, %d were left; want 6 moved", moved, anew, without, left)
	}
	if moving := took - 3; moving > 5 {
		wrong.quality("moving everybody took %.1f s, want 5 s at most", moving)
	}
	select {
	case <-from.Process.Exited():
		if err := from.Process.Err(); err != nil {
			m.Errorf("the drained node ended with %v", err)
		}
	case <-time.After(15 * time.Second):
		m.Fatal("the drained node has not ended")
	}
	for range listeners {
		if err := <-followed; err != nil {
			m.Error(err)
		}
	}

	over := at.Add(time.Duration(took * float64(time.Second)))
	for k, p := range m.feel() {
		v, before := m.people[k], control[k]
		m.Logf("%v lost %d of %d packets, and %d before; believes that it can send %.0f kbit/s at least, before %.0f", v,
			p.Lost-before.Lost, p.Received-before.Received, before.Lost, p.lowest(over)/1000, before.lowest(at)/1000)
		if p.Connections != 1 || p.Ended || len(p.DTLS) != 1 || p.DTLS[0] != "connected" {
			wrong.add("%v: %d connections, DTLS was %v, ended %v; want the one that it had, connected all the time", v, p.Connections, p.DTLS, p.Ended)
		}
		if p.Received <= before.Received {
			wrong.must("%v received nothing during the drain", v)
		}
		if lost := p.Lost - before.Lost; lost != 0 {
			wrong.quality("%v lost %d packets of %d", v, lost, p.Received-before.Received)
		}
		for _, other := range m.people {
			gap, was := p.Gaps[other.endpoint], before.Gaps[other.endpoint]
			if other == v {
				continue
			}
			m.Logf("%v was without a new picture of %v for %.0f ms, in the window before for %.0f ms", v, other, gap, was)
			if gap == 0 || was == 0 || gap > was+2*frame.Seconds()*1000 {
				wrong.quality("%v was without a new picture of %v for %.0f ms, in the window before for %.0f ms", v, other, gap, was)
			}
		}
		if was := before.lowest(at); p.lowest(over) < 0.9*was || !v.device && was == 0 {
			wrong.quality("%v believes that it can send %.0f kbit/s, before %.0f", v, p.lowest(over)/1000, was/1000)
		}
	}
	line := fmt.Sprintf("still here at %d", at.Unix())
	m.chat(line, m.people...)
	listeners[0].says(m.T, line, listeners...)
	var open int
	for _, v := range m.people {
		if err := v.page.Eval("atollLab.sockets.filter((s) => s.url.includes('/colibri-ws') && s.readyState === 1).length", &open); err != nil || open != 1 {
			m.Errorf("%v has %d bridge channels open, %v", v, open, err)
		}
	}
	m.nobodyCameOrWent(at, m.people...)
	for _, l := range listeners {
		if gone := l.departures(at); len(gone) != 0 {
			m.Errorf("a listener saw %+v leave", gone)
		}
	}
	return wrong, load
}

// feel asks every page for its pulse since it was asked last.
func (m *mesh) feel() (all []pulse) {
	m.Helper()
	for _, v := range m.people {
		var p pulse
		if err := v.page.Eval(feel, &p); err != nil {
			m.Fatalf("%v: %v", v, err)
		}
		all = append(all, p)
	}
	return all
}
