//go:build lab && linux

package lab_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/emulator"
	"github.com/atoll-mesh/atoll/tools/lab/picture"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// oneWayBetween are the delays of [fourRegions] in the direction of the alphabet.
var oneWayBetween = map[[2]string]time.Duration{{"eu", "us"}: 40 * ms, {"ap", "eu"}: 110 * ms, {"ap", "us"}: 75 * ms}

func between(a, b string) time.Duration { return oneWayBetween[[2]string{min(a, b), max(a, b)}] }

// TestThreeNodes is a meeting of three at three nodes, which a fourth joins at a node that did not exist when it began.
func TestThreeNodes(t *testing.T) {
	m := newMesh(t, fourRegions())
	for _, region := range []string{"eu", "us", "ap"} {
		if _, err := m.cluster.Start(region); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.cluster.Await(t.Context(), 10*time.Second); err != nil {
		t.Fatal(err)
	}
	const room = "files"
	for k, region := range []string{"eu", "us", "ap"} {
		m.visitor(uint8(k+1), region, slowCamera)
	}
	late := m.latecomer(4, "sa", lab.Media{Format: picture.Format{Width: 320, Height: 180, FPS: 10}})
	for _, v := range m.people {
		m.enter(v, m.cluster.Member(v.home), room)
	}
	m.awaitVideo(m.people...)
	m.measureSome(6*time.Second, m.people, m.checkMeeting(m.people, 14))
	m.chat("good morning", m.people...)
	m.roundTrips()
	m.panel(m.people[1], room)
	m.checkRoutes(room)
	if tier.Long() {
		m.carriedOnce(room)
	}
	m.unwanted(m.people[2], room)
	t.Logf("excused detours: %d of at most %d %v", len(m.detours), detourBudget, m.detours)
	if err := m.checkDetourBudget(); err != nil {
		t.Error(err)
	}
	m.fourth(late, room)
	if !tier.Long() {
		return
	}

	for _, v := range m.people {
		v.browser.Close()
	}
	m.people = nil
	m.clocks()
}

// roundTrips checks what the nodes have measured.
func (m *mesh) roundTrips() {
	m.Helper()
	for _, a := range m.cluster.Members {
		for _, b := range m.cluster.Members {
			if a == b {
				continue
			}
			l, err := m.linkWhenUp(a, b)
			if err != nil {
				m.Error(err)
				continue
			}
			want := 2 * float64(between(a.Region, b.Region).Milliseconds())
			m.Logf("%s to %s: %+v", a.Region, b.Region, l)
			if !l.Control || !l.Media || l.RTT < want || tier.Long() && (l.RTT > want+30 || l.Loss > 0.02) {
				m.Errorf("%s to %s: %+v, want it up with a round trip of %.0f to %.0f ms", a.Region, b.Region, l, want, want+30)
			}
		}
	}
}

// linkWhenUp returns the state of a link, outside the outages that a stalling machine causes.
func (m *mesh) linkWhenUp(from, to *lab.Member) (l lab.LinkStatus, err error) {
	err = lab.Eventually(m.Context(), 5*time.Second, func(ctx context.Context) (err error) {
		if l, err = from.Link(ctx, to); err == nil && !l.Up {
			err = fmt.Errorf("%s to %s is down: %+v", from.Region, to.Region, l)
		}
		return err
	})
	return l, err
}

// openNetwork opens the page's table of nodes and links.
func openNetwork(p *lab.Page) error {
	if err := p.Click("[data-testid=more]"); err != nil {
		return err
	}
	return p.Click("[data-testid=do-network]")
}

// panel checks that a page shows the nodes and links of the lab, and the routes that its node reports.
func (m *mesh) panel(v *visitor, room string) {
	m.Helper()
	if err := openNetwork(v.page); err != nil {
		m.Fatal(err)
	}
	if err := v.page.Wait("document.querySelectorAll('[data-testid=network-node]').length === 3", 10*time.Second); err != nil {
		m.Error(err)
	}
	texts := func(selector string) []string {
		texts, err := v.page.Texts(selector)
		if err != nil {
			m.Fatal(err)
		}
		return texts
	}
	m.Logf("the panel of %v: %q %q %q", v, texts("[data-testid=network-node]"), texts("[data-testid=network-link]"), texts("[data-testid=network-person]"))
	if n := len(texts("[data-testid=network-link]")); n != 3 {
		m.Errorf("%v is told of %d links, want 3", v, n)
	}
	for _, of := range m.people {
		// The panel is updated every 2 s.
		if err := lab.Eventually(m.Context(), 10*time.Second, func(ctx context.Context) error {
			want := []string{"You", of.home, "from you"}
			if of != v {
				s, err := source(ctx, m.cluster.Member(v.home), room, of.endpoint+"-v0")
				if err != nil {
					return err
				}
				want = []string{name(of.number), of.home, strings.Join(m.regions(s.Path), " → ")}
			}
			if got := texts(fmt.Sprintf("[data-of='%s'] :is(th, td)", of.endpoint)); !slices.Equal(got, want) {
				return fmt.Errorf("%v is told %q of %v, want %q", v, got, of, want)
			}
			return nil
		}); err != nil {
			m.Error(err)
		}
	}
	if err := v.page.Click("[data-testid=network-done]"); err != nil {
		m.Fatal(err)
	}
}

// traffic returns the bits that the network carried each second between regions while f ran.
func (m *mesh) traffic(f func()) map[emulator.Direction]float64 {
	before, started := m.lab.Network(), time.Now()
	f()
	after, span := m.lab.Network(), time.Since(started).Seconds()
	rates := map[emulator.Direction]float64{}
	for d, s := range after {
		rates[d] = 8 * float64(s.Stats.Bytes-before[d].Stats.Bytes) / span
	}
	return rates
}

// carriedOnce compares what the network carries from node to node with what the pages behind get: a second copy would show.
func (m *mesh) carriedOnce(room string) {
	m.Helper()
	const (
		more  = 110_000 // bit/s of heartbeats, acknowledgements and gossip, which take about 90,000
		slack = 1.25
	)
	rooms, err := m.rooms(m.Context(), room)
	if err != nil {
		m.Fatal(err)
	}
	var reports []lab.Report
	rates := m.traffic(func() { reports = m.judge(5*time.Second, m.people) })
	want := map[emulator.Direction]float64{}
	// The dominant speaker's audio also takes the backup path through the third node, which adds one copy to four of the six directions.
	backupAudio := 0.0
	for k, self := range m.people {
		to := m.cluster.Member(self.home)
		for _, of := range m.people {
			if of == self {
				continue
			}
			backupAudio = max(backupAudio, received(reports[k], of, "a0"))
			for _, kind := range []string{"a0", "v0"} {
				s, err := rooms[to.Name].Source(of.endpoint + "-" + kind)
				if err != nil {
					m.Fatal(err)
				}
				want[emulator.Direction{From: m.cluster.Region(s.Upstream), To: self.home}] += received(reports[k], of, kind)
			}
		}
	}
	for _, a := range m.people {
		for _, b := range m.people {
			if a == b {
				continue
			}
			d := emulator.Direction{From: a.home, To: b.home}
			m.Logf("from %s to %s: %.0f kbit/s for %.0f kbit/s of media", d.From, d.To, rates[d]/1000, want[d]/1000)
			if want[d] < 100_000 || rates[d] < want[d]/slack || rates[d] > slack*want[d]+more+backupAudio {
				m.Errorf("from %s to %s go %.0f kbit/s, for %.0f kbit/s of media", d.From, d.To, rates[d]/1000, want[d]/1000)
			}
		}
	}
}

// headers are the bytes around the payload of a packet of media between two nodes: IP, UDP, QUIC and RTP.
const headers = 80

// received returns the bits that a page got each second of somebody's microphone or camera, with the headers that they had between
// two nodes.
func received(r lab.Report, of *visitor, kind string) (rate float64) {
	track := ""
	for _, v := range r.Remote() {
		if kind == "v0" && v.Endpoint == of.endpoint && !v.Screen {
			track = v.Track
		}
	}
	for _, s := range r.Audios {
		if kind == "a0" && s.Endpoint == of.endpoint {
			track = s.Track
		}
	}
	first, last := r.Stats[0], r.Stats[len(r.Stats)-1]
	for _, begin := range first.Inbound {
		for _, end := range last.Inbound {
			if begin.Track == track && end.Track == track && begin.SSRC == end.SSRC && end.Timestamp > begin.Timestamp {
				bytes := end.BytesReceived - begin.BytesReceived + headers*(end.PacketsReceived-begin.PacketsReceived)
				rate += 8000 * float64(bytes) / (end.Timestamp - begin.Timestamp)
			}
		}
	}
	return rate
}

// unwanted lets everybody else refuse somebody's picture: it leaves that one's node no more, and comes back when it is wanted again.
func (m *mesh) unwanted(of *visitor, room string) {
	m.Helper()
	camera := of.endpoint + "-v0"
	want := func(height int) {
		for _, v := range m.people {
			if v == of {
				continue
			}
			say := fmt.Sprintf(`atollLab.sockets.filter((s) => s.url.includes('/colibri-ws') && s.readyState === 1).forEach((s) => s.send(JSON.stringify(
				{ colibriClass: 'ReceiverVideoConstraints', lastN: -1, defaultConstraints: { maxHeight: 360 }, constraints: { %q: { maxHeight: %d } } })))`, camera, height)
			if err := v.page.Eval(say, nil); err != nil {
				m.Fatal(err)
			}
		}
	}
	wait := func(nodes int) {
		m.Helper()
		// A node unsubscribes after 5 s without demand, and on a detour two nodes do so in turn.
		if err := lab.Eventually(m.Context(), 15*time.Second, func(ctx context.Context) error {
			var receivers []string
			for _, node := range m.cluster.Members {
				s, err := source(ctx, node, room, camera)
				if err != nil {
					return err
				}
				receivers = append(receivers, s.RelayedTo...)
			}
			if len(receivers) != nodes {
				return fmt.Errorf("%s goes to %v", camera, m.regions(receivers))
			}
			return nil
		}); err != nil {
			m.Errorf("with %d nodes that want it: %v", nodes, err)
		}
	}
	want(0)
	wait(0)
	rates := m.traffic(func() { time.Sleep(3 * time.Second) })
	for _, v := range m.people {
		if v == of {
			continue
		}
		rate := rates[emulator.Direction{From: of.home, To: v.home}]
		m.Logf("without the picture %.0f kbit/s go from %s to %s", rate/1000, of.home, v.home)
		// A detour to v's node carries the third camera in this direction.
		if rate > 300_000 && !m.mayDetour(m.cluster.Member(v.home), m.third(of, v)) {
			m.Errorf("%.0f kbit/s go from %s to %s, where nobody wants the picture", rate/1000, of.home, v.home)
		}
	}
	want(360)
	wait(len(m.people) - 1)
	time.Sleep(2 * time.Second) // a key frame
	m.measureSome(5*time.Second, m.people, m.checkMeeting(m.people, 14))
}

// third returns the node at which neither of two visitors is.
func (m *mesh) third(a, b *visitor) *lab.Member {
	return m.cluster.Members[slices.IndexFunc(m.cluster.Members, func(n *lab.Member) bool { return n.Region != a.home && n.Region != b.home })]
}

// fourth adds a node and a participant there. Nothing else is told of them.
func (m *mesh) fourth(v *visitor, room string) {
	m.Helper()
	started := time.Now()
	before := slices.Clone(m.people)
	node, err := m.cluster.Start("sa")
	if err != nil {
		m.Fatal(err)
	}
	if err := m.cluster.Await(m.Context(), 10*time.Second); err != nil {
		m.Error(err)
	}
	m.Logf("the fourth node is one of the cluster after %.1f s", time.Since(started).Seconds())
	m.people = append(m.people, v)
	started = time.Now()
	m.enter(v, node, room)
	m.awaitVideo(m.people...)
	m.Logf("the fourth participant sees and is seen after %.1f s", time.Since(started).Seconds())
	m.measureSome(8*time.Second, m.people, m.checkMeeting(m.people, 9))
	m.chat("welcome", m.people...)
	for _, other := range before {
		if events := m.rosterEvents(other, started); len(events) != 1 || !events[0].Joined || events[0].Of != v.endpoint {
			m.Errorf("%v saw %+v come and go, want the fourth alone", other, events)
		}
	}
	for _, n := range m.cluster.Members {
		select {
		case <-n.Process.Exited():
			m.Errorf("the node in %s has ended", n.Region)
		default:
		}
	}
}

// clocks meets once more, with pictures that tell their age.
func (m *mesh) clocks() {
	m.Helper()
	for k, region := range []string{"eu", "us", "ap"} {
		m.enter(m.visitor(uint8(k+1), region, lab.Media{Clock: true, Format: smallCamera.Format}), m.cluster.Member(region), "clocks")
	}
	m.awaitVideo(m.people...)
	time.Sleep(3 * time.Second) // receivers begin with longer buffers than they need
	m.measureSome(10*time.Second, m.people, func(reports []lab.Report) (problems problemList) {
		for k, self := range m.people {
			if n := len(reports[k].Remote()); n != len(m.people)-1 {
				problems.add("%v sees %d others", self, n)
			}
			for _, v := range reports[k].Remote() {
				of := m.people[max(int(labelled(v.Label, m.people)), 1)-1]
				age, ok := v.Latency()
				way := between(of.home, self.home)
				m.Logf("%v sees %v: median %v of %d, %.0f fps; the link takes %v", self, of, age, len(v.Samples), v.FPS(), way)
				if !ok || age < way {
					problems.add("%v: frames of %v are %v old (%v), want %v or more", self, of, age, ok, way)
				}
				what := fmt.Sprintf("%v: age of the frames of %v beyond the link, ms", self, of)
				problems.check(m, tier.AtMost(what, float64((age-way)/ms), float64(maxPipelineDelay/ms), float64(maxPipelineDelay/ms)))
				if who, ok := v.Colour(1, 2, 3); !ok || who != of.number || of == self {
					problems.add("%v: the tile %q has the colour %v of %d (%v)", self, v.Label, v.Mean, who, ok)
				}
			}
		}
		return problems
	})
}
