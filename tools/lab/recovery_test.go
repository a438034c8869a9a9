//go:build lab && long && linux

package lab_test

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/picture"
)

// rembAlone makes a browser one that knows REMB and no transport-wide feedback.
const rembAlone = `(() => {
	const set = RTCPeerConnection.prototype.setRemoteDescription;
	RTCPeerConnection.prototype.setRemoteDescription = function ({ type, sdp }) {
		return set.call(this, { type, sdp: sdp.replace(/^a=extmap.*transport-wide.*\r\n/gm, '').replaceAll('transport-cc', 'goog-remb') });
	};
})()`

// TestRecovery follows a line second by second that falls from 5 Mbit/s to 300 kbit/s for 20 s, as often as -lab.falls says: ten
// pictures a second after 2 s, whole sound after the first, the full size within 10 s of its return. -lab.remb leaves the receiver REMB alone.
func TestRecovery(t *testing.T) {
	n := *fallsFlag
	viewer := guest{engine: *engineFlag, window: lab.Window{Width: 1280, Height: 900}, media: noisy(180)}
	if *rembFlag {
		viewer.script = rembAlone
	}
	m := meet(t, []guest{{media: noisy(720), window: small}, {media: noisy(180), window: small}, viewer}, preferred())
	m.shape(5_000_000, 60_000)
	m.stage(m.pages[2], m.pages[0])
	for range n {
		time.Sleep(4 * time.Second)
		_, control := m.follow3("before", 4*time.Second)
		m.shape(300_000, 30_000)
		thin, others := m.follow3("thin", 20*time.Second)
		m.shape(5_000_000, 60_000)
		back, _ := m.follow3("back", 11*time.Second)
		if least := slices.Min(thin.pictures[2:]); least < 10 {
			t.Errorf("%d pictures in a second", least)
		}
		if most, usual := slices.Max(thin.concealed[1:]), mean(thin.concealed[1:]); most > 200 || usual > 50 {
			t.Errorf("%.0f ms of a sound concealed each second, %d in one", usual, most)
		}
		if mean(others.pictures) < 0.9*mean(control.pictures) {
			t.Errorf("another guest has %.0f pictures a second, %.0f before", mean(others.pictures), mean(control.pictures))
		}
		full := func(lines int) bool { return lines > 360 } // a sender short of processor time makes 540 of 720
		for k := 0; k < 6 && !slices.ContainsFunc(back.lines, full); k++ {
			more, _ := m.follow3("back", 20*time.Second)
			back.lines = append(back.lines, more.lines...)
		}
		if after := slices.IndexFunc(back.lines, full); after < 0 || after >= 10 {
			t.Errorf("the highest encoding is back in second %d of %d (0: in none)", after+1, len(back.lines))
		}
	}
}

// small is the window of a guest who is there to be seen: pictures in it cost the machine little.
var small = lab.Window{Width: 480, Height: 400}

// noisy is a camera with so many lines that fills its encoder.
func noisy(lines int) lab.Media {
	return lab.Media{Format: picture.Format{Width: lines * 16 / 9, Height: lines, FPS: 24, Noise: true}}
}

// stage has a page pin the camera of another, and waits until that has 720 lines.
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

// course is what a page received, by the second.
type course struct {
	pictures  []int // of the camera with the most
	lines     []int // of the largest that moves
	concealed []int // ms, of the sound with the most
}

// follow3 returns what the third guest receives for d, and the second.
func (m *meeting) follow3(when string, d time.Duration) (third, second course) {
	m.Helper()
	reports := m.judge(d)
	third, second = courseOf(reports[2]), courseOf(reports[1])
	m.Logf("%s: %+v; the first camera takes %.0f a second", when, third, reports[0].Sent())
	return third, second
}

func courseOf(r lab.Report) (c course) {
	for k, now := range r.Stats[1:] {
		pictures, lines, concealed, whole := 0, 0, 0, false
		for _, s := range now.Inbound {
			for _, was := range r.Stats[k].Inbound {
				span := s.Timestamp - was.Timestamp
				if was.SSRC != s.SSRC || span < 500 {
					continue
				}
				if n := s.FramesDecoded - was.FramesDecoded; n > 0 {
					pictures, lines = max(pictures, int(float64(n)*1000/span+0.5)), max(lines, s.Height)
				}
				concealed, whole = max(concealed, (s.Concealed-was.Concealed)/48), true
			}
		}
		if whole {
			c = course{append(c.pictures, pictures), append(c.lines, lines), append(c.concealed, concealed)}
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
