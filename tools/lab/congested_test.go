//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// TestThinLine lowers the downlink of one of three participants from 5 Mbit/s to 300 kbit/s in the tile view. One video
// keeps 10 fps, audio stays intact, and only that page warns. Both videos move again when the bandwidth returns.
func TestThinLine(t *testing.T) {
	viewer := guest{engine: *engineFlag, window: lab.Window{Width: 880, Height: 1000}, media: noisy(180)}
	m := meet(t, []guest{{media: noisy(720), window: small}, {media: noisy(180), window: small}, viewer}, codecParameter())
	m.shapeDownlink(5_000_000, 60_000)
	time.Sleep(*beforeFlag)
	measure(t, m.lab, func() problemList {
		m.shapeDownlink(300_000, 30_000)
		congested, _ := m.follow3("congested", *thinFlag)
		return congested.at300kbps(t)
	})
	m.awaitDownlinkWarning(0, "", time.Second)
	m.awaitDownlinkWarning(2, "Your connection is weak", time.Second)
	m.shapeDownlink(5_000_000, 60_000)
	time.Sleep(10 * time.Second) // the limit for a recovery
	measure(t, m.lab, func() (problems problemList) {
		if moving, _ := m.received3("back", 4*time.Second); moving < 2 {
			problems.add("%d videos move after the bandwidth has returned, want 2", moving)
		}
		return problems
	})
	m.awaitDownlinkWarning(2, "", 30*time.Second)
}

// shapeDownlink sets the rate and the queue size in bytes of the third guest's downlink.
func (m *meeting) shapeDownlink(rate int64, queue int) {
	m.Helper()
	if err := m.lab.Change("hub", place(3), func(i *wan.Impairment) { i.Rate, i.Queue = rate, queue }); err != nil {
		m.Error(err)
	}
}

// codecParameter returns the URL parameter that selects the codec of -lab.codec, VP8 by default.
func codecParameter() string {
	return fmt.Sprintf("config.videoQuality.codecPreferenceOrder=[%%22%s%%22]", *codecFlag)
}

// awaitDownlinkWarning waits until the page of guest k+1 shows the given warning about its own connection, or none for "".
func (m *meeting) awaitDownlinkWarning(k int, words string, timeout time.Duration) {
	m.Helper()
	const own = `(document.querySelector('[data-testid="weak"] p:not(.hidden)')?.textContent ?? "")`
	shown := fmt.Sprintf(`%s.startsWith(%q)`, own, words)
	if words == "" {
		shown = own + ` === ""`
	}
	if err := m.pages[k].Wait(shown, timeout); err != nil {
		said, _ := m.pages[k].Texts(`[data-testid="weak"] p`)
		m.Errorf("%s: want the connection warning %q, got %q: %v", name(uint8(k+1)), words, said, err)
	}
}

// received3 returns how many videos the third guest decodes at 10 fps or more, and the concealed share of its worst audio stream.
func (m *meeting) received3(when string, d time.Duration) (moving int, concealed float64) {
	m.Helper()
	for k, r := range m.judge(d) {
		if k == 2 {
			m.Logf("%s: %+v", when, perSecondOf(r))
			concealed = r.Stats[len(r.Stats)-1].Concealed(r.Stats[0], len(m.guests)-1)
		}
		first, last := r.Stats[0].Inbound, r.Stats[len(r.Stats)-1].Inbound
		for i, s := range last {
			if i >= len(first) || first[i].SSRC != s.SSRC || s.Timestamp <= first[i].Timestamp {
				continue
			}
			was, seconds := first[i], (s.Timestamp-first[i].Timestamp)/1000
			var what string
			switch {
			case s.Kind == "video" && s.FramesReceived > 0:
				fps := float64(s.FramesDecoded-was.FramesDecoded) / seconds
				if k == 2 && fps >= 10 {
					moving++
				}
				what = fmt.Sprintf("%.0f fps of %d lines, %.0f kbit/s, %.1f s frozen", fps, s.Height,
					float64(8*(s.BytesReceived-was.BytesReceived))/seconds/1000, s.FreezeSeconds-was.FreezeSeconds)
			case s.Kind == "audio" && s.Samples > was.Samples:
				share := float64(s.Concealed-was.Concealed) / float64(s.Samples-was.Samples)
				what = fmt.Sprintf("%.1f %% of an audio stream concealed, %.0f ms late, %d NACKs", 100*share,
					1000*(s.BufferSeconds-was.BufferSeconds)/float64(s.BufferCount-was.BufferCount), s.NACKs-was.NACKs)
			default:
				continue
			}
			m.Logf("%s: %s has %s", when, name(uint8(k+1)), what)
		}
	}
	return moving, concealed
}
