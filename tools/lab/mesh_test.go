//go:build lab && linux

package lab_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// mesh is a cluster and its participants. Visitor k, counted from 1, has the test pattern and tone of participant k.
type mesh struct {
	*testing.T
	lab        *lab.Lab
	cluster    *lab.Cluster
	origins    []string // of all present and possible nodes
	people     []*visitor
	stockHomes []string // homes that serve the stock client's page
	detours    []string // the links whose avoidance mayDetour has excused
}

// visitor is a participant with a browser, in the home region of a node.
type visitor struct {
	number   uint8 // from 1
	home     string
	device   bool   // its video carries no identity
	endpoint string // in the present room
	browser  *lab.Browser
	page     *lab.Page
}

func (v *visitor) String() string { return fmt.Sprintf("%s of %s", name(v.number), v.home) }

// homeDelay is the one-way delay between a home and its node.
const homeDelay = ms

// fourRegions is the usual three, and one more.
func fourRegions() lab.Topology {
	t := lab.Mesh()
	t.Regions = append(t.Regions, lab.Region{Name: "sa"})
	for region, delay := range map[string]time.Duration{"us": 60 * ms, "eu": 95 * ms, "ap": 130 * ms} {
		t.Links = append(t.Links, lab.Link{A: region, B: "sa", Impairment: wan.Impairment{Delay: delay}})
	}
	return t
}

// newMesh opens a lab, starts a node in each region, and waits until all know each other.
func newMesh(t *testing.T, topology lab.Topology, regions ...string) *mesh {
	t.Helper()
	topology.Seed = 1
	m := &mesh{T: t, lab: lab.New(t, topology.WithHomes(homeDelay))}
	for _, r := range topology.Regions {
		m.origins = append(m.origins, lab.Origin(m.lab.Node(r.Name)))
	}
	var err error
	if m.cluster, err = m.lab.Cluster(program(t)); err != nil {
		t.Fatal(err)
	}
	started := time.Now()
	for _, region := range regions {
		if _, err := m.cluster.Start(region); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.cluster.Await(t.Context(), 10*time.Second); err != nil {
		t.Fatal(err)
	}
	t.Logf("%d nodes know each other %.1f s after the start of the first", len(regions), time.Since(started).Seconds())
	return m
}

// visitor starts a browser at the home of a region.
func (m *mesh) visitor(number uint8, region string, media lab.Media) *visitor {
	m.Helper()
	v := m.latecomer(number, region, media)
	m.people = append(m.people, v)
	return v
}

// latecomer starts the browser of a visitor who joins later. Starting it during a meeting would take five times as long.
func (m *mesh) latecomer(number uint8, region string, media lab.Media) *visitor {
	m.Helper()
	media.Participant = number
	b, err := m.lab.Browser(m.lab.Client(lab.Home(region)), lab.BrowserOptions{
		Media: forTier(media), Secure: m.origins, Window: lab.Window{Width: 800, Height: 600},
	})
	if err != nil {
		m.Fatal(err)
	}
	return &visitor{number: number, home: region, browser: b}
}

// enter joins a visitor through a node's page. parameters are added to the page's URL.
func (m *mesh) enter(v *visitor, node *lab.Member, room string, parameters ...string) {
	m.Helper()
	m.enterBy(v, node.Origin(), room, parameters...)
}

// enterBy is enter by any origin.
func (m *mesh) enterBy(v *visitor, origin, room string, parameters ...string) {
	m.Helper()
	m.requestEntry(v, origin, room, parameters...)
	m.awaitJoined(v)
}

func (m *mesh) requestEntry(v *visitor, origin, room string, parameters ...string) {
	m.Helper()
	var err error
	link := fmt.Sprintf(`%s/%s#userInfo.displayName=%%22%s%%22`, origin, room, name(v.number))
	v.page, err = v.browser.Open(strings.Join(append([]string{link}, parameters...), "&"))
	if err != nil {
		m.Fatal(err)
	}
	if err := v.page.Click("[data-testid=join]"); err != nil { // a link alone starts no camera
		m.Fatal(err)
	}
}

// awaitJoined waits until a visitor's join has completed.
func (m *mesh) awaitJoined(v *visitor) {
	m.Helper()
	const own = "document.querySelector('[data-phase=joined] [data-endpoint][data-local]')"
	if err := v.page.Wait(own, 20*time.Second); err != nil {
		m.Fatal(err)
	}
	if err := v.page.Eval(own+".dataset.endpoint", &v.endpoint); err != nil {
		m.Fatal(err)
	}
	if err := v.page.Eval(followRoster, nil); err != nil {
		m.Fatal(err)
	}
}

// hangUp clicks Leave. For a moderator that button opens a menu, which also offers to end the meeting.
func hangUp(page *lab.Page) error {
	var opensMenu bool
	if err := page.Eval("!!document.querySelector('[data-testid=leave][aria-haspopup]')", &opensMenu); err != nil {
		return err
	}
	if err := page.Click("[data-testid=leave]"); err != nil || !opensMenu {
		return err
	}
	return page.Click("[data-testid=do-leave]")
}

// leave lets a visitor hang up. Its browser stays.
func (m *mesh) leave(v *visitor) {
	m.Helper()
	if err := hangUp(v.page); err != nil {
		m.Fatal(err)
	}
	if err := v.page.Wait("document.querySelector('[data-testid=ending]')", 10*time.Second); err != nil {
		m.Fatal(err)
	}
	if err := v.page.Close(); err != nil {
		m.Fatal(err)
	}
}

// awaitVideo waits until everybody receives video from everybody else.
func (m *mesh) awaitVideo(people ...*visitor) {
	m.Helper()
	for _, v := range people {
		if err := v.page.WaitVideos(len(people)-1, 30*time.Second); err != nil {
			m.Fatalf("%v: %v", v, err)
		}
	}
}

// followRoster makes a page record joins and leaves, as its remote tiles show them.
const followRoster = `(() => {
	const tiles = () => new Set([...document.querySelectorAll('[data-endpoint]:not([data-local])')].map((e) => e.dataset.endpoint));
	let before = tiles();
	atollLab.roster = [];
	new MutationObserver(() => {
		const now = tiles();
		for (const of of before) if (!now.has(of)) atollLab.roster.push({ of, came: false, at: Date.now() });
		for (const of of now) if (!before.has(of)) atollLab.roster.push({ of, came: true, at: Date.now() });
		before = now;
	}).observe(document.body, { childList: true, subtree: true, attributes: true, attributeFilter: ['data-endpoint'] });
})()`

// rosterEvent is a join or a leave that a page has shown.
type rosterEvent struct {
	Of     string `json:"of"` // endpoint
	Joined bool   `json:"came"`
	At     int64  `json:"at"` // ms
}

// rosterEvents returns a page's roster events since a time.
func (m *mesh) rosterEvents(v *visitor, since time.Time) (events []rosterEvent) {
	m.Helper()
	if err := v.page.Eval("atollLab.roster", &events); err != nil {
		m.Fatal(err)
	}
	return slices.DeleteFunc(events, func(t rosterEvent) bool { return t.At < since.UnixMilli() })
}

func (m *mesh) checkRosterStable(since time.Time, people ...*visitor) {
	m.Helper()
	for _, v := range people {
		if events := m.rosterEvents(v, since); len(events) != 0 {
			m.Errorf("%v saw the joins and leaves %+v, want none", v, events)
		}
	}
}

// measureSome applies a verdict to one window of some pages.
func (m *mesh) measureSome(window time.Duration, people []*visitor, verdict verdict) {
	m.Helper()
	if len(m.people) > 2 { // three browsers can saturate two cores
		defer m.preferAudio()()
	}
	measure(m.T, m.lab, func() problemList { return verdict(m.judge(window, people)) })
}

// haveMedia reports whether each of some has audio and moving video from all others.
func (m *mesh) haveMedia(some, all []*visitor) bool {
	m.Helper()
	for k, report := range m.judge(time.Second, some) {
		heard, seen := 0, 0
		for _, s := range report.Audios {
			if s.Remote && s.Playing && slices.ContainsFunc(all, func(of *visitor) bool { return of != some[k] && s.Hears(of.number) }) {
				heard++
			}
		}
		for _, v := range report.Remote() {
			if v.FPS() > 3 {
				seen++
			}
		}
		if heard != len(all)-1 || seen != len(all)-1 {
			return false
		}
	}
	return true
}

// judge judges some pages in the same window.
func (m *mesh) judge(window time.Duration, people []*visitor) []lab.Report {
	m.Helper()
	reports, errs := make([]lab.Report, len(people)), make([]error, len(people))
	var judging sync.WaitGroup
	for k, v := range people {
		judging.Go(func() { reports[k], errs[k] = v.page.Judge(window) })
	}
	judging.Wait()
	for _, err := range errs {
		if err != nil {
			m.Fatal(err)
		}
	}
	return reports
}

// labelled returns whose name a tile shows, 0 for nobody's.
func labelled(label string, people []*visitor) uint8 {
	for _, v := range people {
		if strings.Contains(label, name(v.number)) {
			return v.number
		}
	}
	return 0
}

// checkMeeting checks that everybody sees and hears everybody else exactly once, in a correctly labelled tile, and in the long
// tier at the senders' [frameRate].
func (m *mesh) checkMeeting(people []*visitor, fps float64) verdict {
	return func(reports []lab.Report) (problems problemList) {
		for k, self := range people {
			seen, heard := map[uint8]int{}, map[uint8]int{}
			for _, v := range reports[k].Remote() {
				number := labelled(v.Label, people)
				at := slices.IndexFunc(people, func(p *visitor) bool { return p.number == number })
				if at < 0 {
					continue
				}
				of := people[at]
				seen[of.number]++
				id, sure := v.Identity()
				sent := reports[at].SentFPS()
				m.Logf("%v sees %v: identity %d (%.2f of %d), %dx%d, %.0f fps, %.1f received of %.1f, %d lost, %d NACKs, %d PLIs, %d keyframes", self, of,
					id, sure, len(v.Samples), v.Width, v.Height, v.FPS(), v.Received, sent, v.Last.PacketsLost, v.Last.NACKs, v.Last.PLIs, v.Last.KeyFrames)
				if !of.device {
					problems.identity(fmt.Sprintf("%v: the tile of %v", self, of), v, of.number)
				}
				problems.moving(fmt.Sprintf("%v: the tile of %v", self, of), v, 10)
				problems.check(m, frameRate(fmt.Sprintf("%v: %v", self, of), v.FPS(), sent, fps))
			}
			for _, s := range reports[k].Audios {
				of := labelled(s.Label, people)
				if of == 0 || !s.Remote || !s.Playing {
					continue
				}
				heard[of]++
				for _, other := range people {
					if got, want := s.Hears(other.number), other.number == of; got != want {
						problems.add("%v: in the audio of %s hears the tone of %d: %v, want %v; %s", self, name(of), other.number, got, want, describeAudio(reports[k], s))
					}
				}
			}
			for _, other := range people {
				want := 1
				if other == self {
					want = 0
				}
				if n := other.number; seen[n] != want || heard[n] != want {
					problems.must("%v sees %s %d times and hears it %d times, want %d", self, name(n), seen[n], heard[n], want)
				}
			}
		}
		return problems
	}
}

// describeAudio tells audio that did not arrive from audio that a browser short of CPU played badly.
func describeAudio(r lab.Report, s lab.Audio) string {
	var packets []int
	for _, stats := range r.Stats {
		if i := slices.IndexFunc(stats.Inbound, func(in lab.Inbound) bool { return in.Track == s.Track }); i >= 0 {
			packets = append(packets, stats.Inbound[i].PacketsReceived)
		}
	}
	strongest := make([]float64, len(s.Spectra))
	for i, peaks := range s.Spectra {
		if len(peaks) > 0 {
			strongest[i] = peaks[0][0]
		}
	}
	return fmt.Sprintf("packets received %d, strongest tones %.0f Hz", packets, strongest)
}

// openChat opens a visitor's chat and returns the selector of its input.
func (m *mesh) openChat(v *visitor) (input string) {
	m.Helper()
	input = "[data-testid=chat-input]"
	var open bool
	if err := v.page.Eval(fmt.Sprintf("!!document.querySelector(%q)", input), &open); err != nil {
		m.Fatal(err)
	}
	if !open {
		if err := v.page.Click("[data-testid=chat]"); err != nil {
			m.Fatal(err)
		}
	}
	return input
}

// closeChat closes a visitor's chat. In a window this narrow it hides the video, which is then not requested.
func (m *mesh) closeChat(v *visitor) {
	m.Helper()
	if err := v.page.Click("[data-testid=chat]"); err != nil {
		m.Fatal(err)
	}
}

// chat has everybody send a unique message, and checks that all receive each exactly once.
func (m *mesh) chat(topic string, people ...*visitor) {
	m.Helper()
	line := func(of *visitor) string { return fmt.Sprintf("%s from %s.", topic, name(of.number)) }
	for _, v := range people {
		input := m.openChat(v)
		if err := v.page.Fill(input, line(v)); err != nil {
			m.Fatal(err)
		}
		if err := v.page.Press(input, "Enter"); err != nil {
			m.Fatal(err)
		}
	}
	count := func(of *visitor) string {
		return fmt.Sprintf(`[...document.querySelectorAll('[data-testid=chat-body]')].filter((b) => b.innerText.includes(%q)).length`, line(of))
	}
	for _, v := range people {
		for _, of := range people {
			if err := v.page.Wait(count(of)+" > 0", 10*time.Second); err != nil {
				m.Errorf("%v does not read %q: %v", v, line(of), err)
			}
		}
	}
	for _, v := range people {
		for _, of := range people {
			var n int
			if err := v.page.Eval(count(of), &n); err != nil {
				m.Fatal(err)
			}
			if n != 1 {
				m.Errorf("%v reads %q %d times", v, line(of), n)
			}
		}
		m.closeChat(v)
	}
}

// gaps returns the longest freeze between two times, by receiver and sender.
func gaps(people []*visitor, reports []lab.Report, from, to time.Time) map[[2]uint8]time.Duration {
	found := map[[2]uint8]time.Duration{}
	for k, self := range people {
		for _, v := range reports[k].Remote() {
			if of := labelled(v.Label, people); of != 0 {
				pair := [2]uint8{self.number, of}
				found[pair] = max(found[pair], v.Gap(from, to))
			}
		}
	}
	return found
}

const (
	// leadTime is the part of a window before the event.
	leadTime = 1500 * ms
	// followTime is the part after it.
	followTime = 6 * time.Second
)

// gapsAround measures some pages while an event happens, and returns their longest freezes from then on.
func (m *mesh) gapsAround(people []*visitor, happens func()) (at time.Time, longest map[[2]uint8]time.Duration) {
	m.Helper()
	var reports []lab.Report
	var watching sync.WaitGroup
	watching.Go(func() { reports = m.judge(leadTime+followTime, people) })
	time.Sleep(leadTime)
	at = time.Now()
	happens()
	watching.Wait()
	return at, gaps(people, reports, at, at.Add(followTime-500*ms))
}

// checkFreezes reports the videos that froze for more than limit beyond their longest freeze in the control.
func (m *mesh) checkFreezes(people []*visitor, control, during map[[2]uint8]time.Duration, limit time.Duration) (problems problemList) {
	for _, self := range people {
		for _, of := range people {
			pair := [2]uint8{self.number, of.number}
			if self == of {
				continue
			}
			m.Logf("%v: the video of %v froze for %v, in the window before for %v", self, of, during[pair], control[pair])
			// A missing video has no entry.
			if gap, ok := during[pair]; !ok || control[pair] > limit || gap > control[pair]+limit {
				problems.add("%v: the video of %v froze for %v (seen: %v), in the window before for %v", self, of, gap, ok, control[pair])
			}
		}
	}
	return problems
}

// homeOf returns the node that serves a visitor.
func (m *mesh) homeOf(v *visitor, room string) *lab.Member {
	m.Helper()
	for _, node := range m.cluster.Members {
		status, err := node.Room(m.Context(), room)
		if err != nil {
			continue // it knows no such room
		}
		for _, p := range status.Participants {
			if p.ID == v.endpoint && p.Node == node.Name {
				m.Logf("%v is at %s", v, node.Region)
				return node
			}
		}
	}
	m.Fatalf("%v is at no node", v)
	return nil
}
