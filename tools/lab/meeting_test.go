//go:build lab && linux

package lab_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// screenShown is the participant number of a shared screen's test pattern.
const screenShown = 9

// TestMeetingOfEveryClient mixes four clients: file and canvas cameras, NAT, IPv6 only, Chromium and Firefox.
func TestMeetingOfEveryClient(t *testing.T) {
	// Cameras and pages are small: four browsers at 360p saturate two cores, and without a GPU painting a large page
	// costs more than decoding.
	window, camera := lab.Window{Width: 800, Height: 600}, smallCamera
	m := meet(t, []guest{
		{window: window, media: lab.Media{Format: camera.Format, Screen: screenShown}},
		{window: window, media: camera, nat: true},
		{window: window, media: camera, v6: true},
		{window: window, media: camera, engine: "firefox"},
	})
	limit := func(from, to guest) float64 {
		if from.engine == "firefox" || to.engine == "firefox" {
			return 15
		}
		return 20
	}
	m.measureAll(10*time.Second, m.checkMedia(limit))
	m.transports()
	m.chat("hello")
	m.share()
}

// transports checks that the NAT and IPv6-only guests really use those paths.
func (m *meeting) transports() {
	m.Helper()
	// A pair that is being checked again is for a moment not "succeeded".
	const selected = `(async () => {
		for (let tries = 0; tries < 50; tries++) {
			for (const c of atollLab.connections) {
				if (c.connectionState !== 'connected') continue;
				const stats = await c.getStats();
				for (const s of stats.values()) {
					if (s.type === 'candidate-pair' && s.nominated && s.state === 'succeeded') return stats.get(s.remoteCandidateId).address;
				}
			}
			await new Promise((done) => setTimeout(done, 100));
		}
		return 'nowhere';
	})()`
	for k, g := range m.guests {
		var address string
		if err := m.pages[k].Eval(selected, &address); err != nil {
			m.Error(err)
			continue
		}
		hub := m.lab.Node("hub")
		m.Logf("%s sends its media to %s", name(uint8(k+1)), address)
		if g.v6 && address != hub.Addr6().String() || !g.v6 && address != hub.Addr().String() && address != hub.Addr6().String() {
			m.Errorf("%s (%+v) sends its media to %s", name(uint8(k+1)), g, address)
		}
	}
}

// share has the first guest share its screen, which everybody must see next to its camera.
func (m *meeting) share() {
	m.Helper()
	if err := m.pages[0].Click("[data-testid=share]"); err != nil {
		m.Fatal(err)
	}
	for _, p := range m.pages[1:] {
		if err := p.Wait("[...document.querySelectorAll('[data-screen] video')].some((v) => v.videoWidth > 0)", 20*time.Second); err != nil {
			m.Error(err)
		}
	}
	m.measureAll(6*time.Second, func(reports []lab.Report) (problems problemList) {
		for k, report := range reports[1:] {
			self := name(uint8(k + 2))
			screens, cameras := 0, 0
			for _, v := range report.Remote() {
				id, share := v.Identity()
				want := m.labelled(v.Label)
				if !v.Screen {
					cameras++
				} else {
					screens++
					m.Logf("%s sees a screen of %q: identity %d (%.2f of %d), %dx%d, %.0f fps", self, v.Label, id, share, len(v.Samples), v.Width, v.Height, v.FPS())
					if want != 1 {
						problems.add("%s: %q shares a screen, want %s", self, v.Label, name(1))
					}
					want = screenShown
				}
				problems.identity(fmt.Sprintf("%s: the tile %q (screen %v)", self, v.Label, v.Screen), v, want)
				problems.moving(fmt.Sprintf("%s: the tile %q (screen %v)", self, v.Label, v.Screen), v, 5)
			}
			if screens != 1 || cameras != len(m.guests)-1 {
				problems.must("%s sees %d screens and %d cameras, want 1 and %d", self, screens, cameras, len(m.guests)-1)
			}
		}
		return problems
	})
}
