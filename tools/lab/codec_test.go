//go:build lab && long && linux

package lab_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/picture"
)

// TestCodecs sends 720p between two Chromium in every codec, selected by the page's URL. VP8 and AV1 are end-to-end
// encrypted. With -lab.engine=firefox the receiver is Firefox, which may send less.
func TestCodecs(t *testing.T) {
	// Two stacked tiles are large enough for the page to request 720p. At 30 fps, two such encoders would saturate two cores.
	camera := guest{
		media:  lab.Media{Format: picture.Format{Width: 1280, Height: 720, FPS: 20}, Screen: screenShown},
		window: lab.Window{Width: 880, Height: 1000},
	}
	for _, codec := range []string{"VP8", "VP9", "AV1", "H264"} {
		t.Run(codec, func(t *testing.T) {
			camera.media.E2EE = codec == "VP8" || codec == "AV1"
			viewer := camera
			viewer.engine = *engineFlag
			m := meet(t, []guest{camera, viewer}, fmt.Sprintf("config.videoQuality.codecPreferenceOrder=[%%22%s%%22]", codec))
			// A sender with a low initial bandwidth estimate starts small, and steps up every ten seconds.
			for k, p := range m.pages {
				if k == 0 && viewer.engine != "" {
					continue
				}
				if err := p.Wait("[...document.querySelectorAll('[data-endpoint]:not([data-local]) video')].every((v) => v.videoHeight === 720)",
					45*time.Second); err != nil {
					t.Error(err)
				}
			}
			m.measureAll(6*time.Second, func(reports []lab.Report) problemList {
				problems := m.checkMedia(func(guest, guest) float64 { return 15 })(reports)
				for k, report := range reports {
					self := name(uint8(k + 1))
					if k == 0 && viewer.engine != "" {
						continue
					}
					for _, v := range report.Remote() {
						if s := v.Last; s.Codec != codec || s.Height != 720 {
							problems.add("%s decodes %s at %dp, want %s at 720p", self, s.Codec, s.Height, codec)
						}
					}
					for _, s := range report.Stats[len(report.Stats)-1].Outbound {
						if s.Kind == "video" {
							t.Logf("%s sends %s %dx%d %s, active %v, limited by %s, encoder at %.0f kbit/s, network %.0f kbit/s, %d PLI, %d keyframes",
								self, s.Codec, s.Width, s.Height, s.Scalability, s.Active, s.Limitation, s.Target/1000, s.Estimate/1000, s.PLIs, s.KeyFrames)
						}
					}
				}
				return problems
			})
			if codec != "H264" { // Chromium sends one encoding of it
				m.switchSizes(3)
			}
			if viewer.engine == "" {
				m.switchSources(8)
			}
			if camera.media.E2EE {
				for _, p := range m.pages {
					if err := p.Wait("atollLab.sealed > 1000", time.Second); err != nil {
						t.Errorf("not encrypted: %v", err)
					}
				}
			}
		})
	}
}

// switchSources makes the second guest alternate between the first one's camera and screen in a single slot, so the SSRC
// stays while its source changes. The decoder must not need a PLI.
func (m *meeting) switchSources(times int) {
	m.Helper()
	sender, receiver := m.pages[0], m.pages[1]
	const look = `(source) => {
		const wanted = { colibriClass: 'ReceiverVideoConstraints', lastN: 1, selectedSources: [source], defaultConstraints: { maxHeight: 720 } };
		atollLab.outgoing = (text) => text.startsWith('{"colibriClass":"ReceiverVideoConstraints"')
			? JSON.stringify(wanted) : text;
		const channel = atollLab.sockets.find((s) => s.url.includes('/colibri-ws/') && s.readyState === 1);
		channel.send(JSON.stringify({ colibriClass: 'ReceiverVideoConstraints' }));
		return 1;
	}`
	var endpoint string
	if err := receiver.Eval("document.querySelector('[data-endpoint]:not([data-local])').dataset.endpoint", &endpoint); err != nil {
		m.Fatal(err)
	}
	sources := []string{endpoint + "-v0", endpoint + "-v1"}
	shown := []uint8{1, screenShown}
	see := func(which int) time.Duration {
		m.Helper()
		started := time.Now()
		if err := receiver.Eval(fmt.Sprintf("(%s)(%q)", look, sources[which]), nil); err != nil {
			m.Fatal(err)
		}
		if err := lab.Eventually(m.Context(), 10*time.Second, func(context.Context) error {
			yes, err := receiver.Shows(shown[which])
			if err == nil && !yes {
				err = fmt.Errorf("%s is not shown", sources[which])
			}
			return err
		}); err != nil {
			m.Fatal(err)
		}
		return time.Since(started)
	}
	see(0)
	if err := sender.Click("[data-testid=share]"); err != nil {
		m.Fatal(err)
	}
	if err := sender.Wait("document.querySelector('[data-testid=share]').ariaPressed === 'true'", 10*time.Second); err != nil {
		m.Fatal(err)
	}
	see(1)
	before := m.inboundVideo(receiver)
	var elapsed []time.Duration
	for k := range times {
		elapsed = append(elapsed, see(k%2))
		time.Sleep(200 * ms) // play some frames
	}
	after := m.inboundVideo(receiver)
	slices.Sort(elapsed)
	m.Logf("%d switches, time to first frame: median %v, longest %v", times, elapsed[times/2], elapsed[times-1])
	m.Logf("meanwhile %d of %d frames decoded, %d dropped, %d keyframes, %d PLI, %d packets lost, %.1f s frozen",
		after.FramesDecoded-before.FramesDecoded, after.FramesReceived-before.FramesReceived, after.Dropped-before.Dropped,
		after.KeyFrames-before.KeyFrames, after.PLIs-before.PLIs, after.PacketsLost-before.PacketsLost, after.FreezeSeconds-before.FreezeSeconds)
	if before.SSRC != after.SSRC {
		m.Errorf("SSRC %d became %d: nothing was switched", before.SSRC, after.SSRC)
	}
	if n := after.PLIs - before.PLIs; n != 0 {
		m.Errorf("the decoder sent %d PLIs in %d switches", n, times)
	}
	if keys := after.KeyFrames - before.KeyFrames; keys < times {
		m.Errorf("%d keyframes for %d switches", keys, times)
	}
}

// inboundVideo returns the only video stream that a page currently receives.
func (m *meeting) inboundVideo(p *lab.Page) lab.Inbound {
	m.Helper()
	r, err := p.Judge(2 * time.Second)
	if err != nil {
		m.Fatal(err)
	}
	first, last := r.Stats[0].Inbound, r.Stats[len(r.Stats)-1].Inbound
	var moving []lab.Inbound
	for k, s := range last {
		if s.Kind == "video" && k < len(first) && s.FramesDecoded > first[k].FramesDecoded {
			moving = append(moving, s)
		}
	}
	if len(moving) != 1 {
		m.Fatalf("%d videos are decoded, want 1: %+v", len(moving), last)
	}
	return moving[0]
}
