//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// deviceState is what a page has done in a window.
type deviceState struct {
	Notice         bool
	Sent, Received int     // heights
	Played, Spoken float64 // audio, in percent of the window
}

// watchDevice counts the samples that were played, because a browser that misses its deadlines conceals nothing.
const watchDevice = `(async (ms) => {
	const before = await atollLab.connections.at(-1).getStats();
	await new Promise((done) => setTimeout(done, ms));
	const state = { notice: document.querySelector('[data-testid=weak]').textContent.includes('Your device'), sent: 0 };
	for (const s of (await atollLab.connections.at(-1).getStats()).values()) {
		const perSecond = (key) => 1000 * (s[key] - before.get(s.id)?.[key]) / (s.timestamp - before.get(s.id)?.timestamp);
		if (perSecond('framesEncoded') > 0) state.sent = Math.max(state.sent, s.frameHeight ?? 0);
		if (perSecond('framesDecoded') > 0) state.received = Math.max(state.received ?? 0, s.frameHeight);
		if (s.totalSamplesReceived) state.played = (perSecond('totalSamplesReceived') - perSecond('concealedSamples')) / 480;
		if (s.type === 'media-source' && s.kind === 'audio') state.spoken = 100 * perSecond('totalSamplesDuration');
	}
	return state;
})(%d)`

func (c *call) deviceState(window time.Duration) (s deviceState) {
	c.Helper()
	c.eval(c.viewer, fmt.Sprintf(watchDevice, window.Milliseconds()), &s)
	return s
}

func (c *call) awaitDevice(what string, limit time.Duration, holds func(deviceState) bool) {
	c.Helper()
	began := time.Now()
	for s := c.deviceState(time.Second); !holds(s); s = c.deviceState(time.Second) {
		if time.Since(began) > limit {
			c.Fatalf("no %s within %v: %+v", what, limit, s)
		}
	}
	c.Logf("RESULT %s after %.0f s", what, time.Since(began).Seconds())
}

// TestSlowDevice holds a browser to a part of the CPU time that its call needs, and releases it.
func TestSlowDevice(t *testing.T) {
	c := newCall(t, viewerRegion, lab.Window{Width: 1920, Height: 1080})
	c.replay(c.speakingMicrophone(), simulcast(720)...)
	c.replay(microphone{}, simulcast(720)...)
	c.subscribeAll(c.joinSynthetic(c.senders, participant.Config{}), 720)
	c.leave(c.viewer)
	c.enter(c.viewer, c.cluster.Member(viewerRegion), syntheticRoom,
		"config.videoQuality.enableAdaptiveMode=true", "config.resolution=540")
	c.eval(c.viewer, hidePage, nil)
	full := func(s deviceState) bool { return !s.Notice && s.Sent == 540 && s.Received == 720 }
	c.awaitDevice("full video", 30*time.Second, full)
	c.setNice(c.viewer, 19, "Audio", "WebRTC_W") // a real device runs audio threads first
	limit := func(cores float64) {
		t.Logf("the browser may use %.2f cores", cores)
		err := c.lab.LimitCPU(c.lab.Client(lab.Home(viewerRegion)), cores)
		if err != nil {
			t.Fatal(err)
		}
	}

	limit(0.7 * c.coresOf(c.browserPIDs()...)) // with the least video it still needs over half
	c.awaitDevice("relief", 30*time.Second, func(s deviceState) bool { return s.Notice })
	time.Sleep(20 * time.Second) // for the second level
	held := c.deviceState(10 * time.Second)
	t.Logf("RESULT while held: %+v", held)
	if !held.Notice || held.Sent == 0 || held.Sent > 360 || held.Received == 0 || held.Received > 360 {
		t.Error("want the notice, and small video in both directions")
	}
	tier.AtLeast("audio played, in percent", held.Played, 98, 99).Report(t)
	tier.AtLeast("audio captured, in percent", held.Spoken, 98, 99).Report(t)

	limit(float64(runtime.NumCPU()))
	c.awaitDevice("full video again", 90*time.Second, full)
}
