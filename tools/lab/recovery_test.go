//go:build lab && long && linux

package lab_test

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/picture"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// rembOnly makes a browser one that knows REMB and no transport-wide feedback.
const rembOnly = `(() => {
	const set = RTCPeerConnection.prototype.setRemoteDescription;
	RTCPeerConnection.prototype.setRemoteDescription = function ({ type, sdp }) {
		return set.call(this, { type, sdp: sdp.replace(/^a=extmap.*transport-wide.*\r\n/gm, '').replaceAll('transport-cc', 'goog-remb') });
	};
})()`

// TestRecovery drops a downlink from 5 Mbit/s to 300 kbit/s for 20 s, -lab.falls times, and judges every second. The highest layer must
// return within 10 s afterwards. With -lab.remb the receiver sends only REMB.
func TestRecovery(t *testing.T) {
	n := *fallsFlag
	viewer := guest{engine: *engineFlag, window: lab.Window{Width: 1280, Height: 900}, media: noisy(180)}
	if *rembFlag {
		viewer.script = rembOnly
	}
	m := meet(t, []guest{{media: noisy(720), window: small}, {media: noisy(180), window: small}, viewer}, codecParameter())
	if err := m.pages[0].Eval(keepResolution, nil); err != nil {
		t.Fatal(err)
	}
	m.shapeDownlink(5_000_000, 60_000)
	m.stage(m.pages[2], m.pages[0])
	for range n {
		time.Sleep(4 * time.Second)
		measure(t, m.lab, func() problemList {
			_, control := m.follow3("before", 4*time.Second)
			m.shapeDownlink(300_000, 30_000)
			congested, others := m.follow3("congested", 20*time.Second)
			m.shapeDownlink(5_000_000, 60_000)
			back, _ := m.follow3("back", 10*time.Second)
			problems := congested.at300kbps(t)
			if before := mean(control.fps); before == 0 || mean(others.fps) < 0.9*before {
				problems.add("another guest has %.0f fps, %.0f before", mean(others.fps), before)
			}
			if !slices.Contains(back.heights, 720) {
				problems.add("the highest layer is not back within 10 s: %d", back.heights)
			}
			return problems
		})
	}
}

// small is the window of a guest who only sends: it is cheap to paint.
var small = lab.Window{Width: 480, Height: 400}

// noisy is a camera that fills its encoder. With noise in all rows, two cores encode only a few frames of 720p.
func noisy(height int) lab.Media {
	return lab.Media{Format: picture.Format{Width: height * 16 / 9, Height: height, FPS: 24, Noise: true, NoiseRows: 48}}
}

// stage has a page pin the camera of another, and waits for 720p.
func (m *meeting) stage(viewer, speaker *lab.Page) {
	m.Helper()
	var endpoint string
	if err := speaker.Eval("document.querySelector('[data-endpoint][data-local]').dataset.endpoint", &endpoint); err != nil {
		m.Fatal(err)
	}
	if err := viewer.Eval(`document.querySelector('[data-endpoint="`+endpoint+`"]').dispatchEvent(new MouseEvent('dblclick'))`, nil); err != nil {
		m.Fatal(err)
	}
	if err := viewer.Wait(`document.querySelector('[data-endpoint="`+endpoint+`"] video').videoHeight === 720`, 45*time.Second); err != nil {
		m.Fatal(err)
	}
}

// perSecond is what a page received in each second.
type perSecond struct {
	fps       []int // of the camera with the most
	heights   []int // of the largest video that moves
	concealed []int // ms, of the worst audio stream
}

// at300kbps checks the seconds after a downlink fell to 300 kbit/s: video after 2 s, and audio after the first second. A single second
// has a wider limit than the mean, because the browsers saturate the cores.
func (c perSecond) at300kbps(t testing.TB) (problems problemList) {
	if len(c.fps) < 3 {
		problems.add("statistics cover only %d s", len(c.fps))
		return problems
	}
	problems.check(t, tier.AtLeast("mean fps", mean(c.fps[2:]), 9, 10))
	problems.check(t, tier.AtLeast("fps in the worst second", float64(slices.Min(c.fps[2:])), 3, 10))
	problems.check(t, tier.AtMost("ms of audio concealed per second", mean(c.concealed[1:]), 50, 50))
	problems.check(t, tier.AtMost("ms of audio concealed in the worst second", float64(slices.Max(c.concealed[1:])), 400, 200))
	return problems
}

// follow3 returns what the third guest receives for d, and the second.
func (m *meeting) follow3(when string, d time.Duration) (third, second perSecond) {
	m.Helper()
	reports := m.judge(d)
	third, second = perSecondOf(reports[2]), perSecondOf(reports[1])
	m.Logf("%s: %+v; the first camera takes %.0f a second", when, third, reports[0].SentFPS())
	return third, second
}

// perSecondOf reads the report of one of three participants.
func perSecondOf(r lab.Report) (c perSecond) {
	for k, now := range r.Stats[1:] {
		fps, height, whole := 0, 0, false
		for _, s := range now.Inbound {
			for _, was := range r.Stats[k].Inbound {
				span := s.Timestamp - was.Timestamp
				if was.SSRC != s.SSRC || span < 500 {
					continue
				}
				if n := s.FramesDecoded - was.FramesDecoded; n > 0 {
					fps, height = max(fps, int(float64(n)*1000/span+0.5)), max(height, s.Height)
				}
				whole = true
			}
		}
		if whole {
			c = perSecond{append(c.fps, fps), append(c.heights, height), append(c.concealed, int(1000*now.Concealed(r.Stats[k], 2)))}
		}
	}
	return c
}

func mean(values []int) (sum float64) {
	for _, v := range values {
		sum += float64(v) / float64(len(values))
	}
	return sum
}
