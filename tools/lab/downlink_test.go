//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// clipLoop is the unit of windows whose bitrates are compared: every loop of a clip has the same bytes.
const clipLoop = clipSeconds * time.Second

// TestJitter delays the packets of a 720p camera by 0 to 60 ms, in order and without loss or a rate limit. The viewer keeps 90 % of the
// bitrate that it had before.
func TestJitter(t *testing.T) {
	atBothNodes(t, func(t *testing.T, senders string) {
		c := newCall(t, senders, fullScreen)
		speaker := c.replay(c.speakingMicrophone(), simulcast(720)...)
		c.pin(speaker)
		c.awaitHeight(speaker, 720)
		c.follow("settling", 2*time.Second)
		measure(t, c.lab, func() (problems problemList) {
			control := c.follow("control", clipLoop)
			c.impairDownlink(func(i *wan.Impairment) { i.Jitter = 60 * ms })
			got := c.follow("jitter", 4*clipLoop)
			t.Logf("RESULT %s: %.0f kbit/s of video, %.0f %% of the control's %.0f; %dp at the end, %d fps, longest freeze %v",
				t.Name(), got.video, 100*got.video/control.video, control.video, got.heights, got.fps, got.freeze)
			if control.video < 1350 {
				problems.add("the control has %.0f kbit/s of a camera's 1500", control.video)
			}
			if got.video < 0.9*control.video {
				problems.add("%.0f kbit/s of video, want 90 %% of %.0f", got.video, control.video)
			}
			return problems
		})
		c.checkPlacement(1)
	})
}

// TestDownlinkBesideTCP shares the viewer's bottleneck with a CUBIC download, from its slow start on. Of two cameras with 0.7 Mbit/s
// together, 0.6 Mbit/s arrive and neither freezes for more than a second.
func TestDownlinkBesideTCP(t *testing.T) {
	atBothNodes(t, func(t *testing.T, senders string) {
		for _, mbps := range []int{20, 5} {
			t.Run(fmt.Sprintf("%dMbps", mbps), func(t *testing.T) { besideDownload(t, senders, mbps*1_000_000) })
		}
	})
}

func besideDownload(t *testing.T, senders string, capacity int) {
	const minVideo = 600 // kbit/s
	c := newCall(t, senders, lab.Window{Width: 880, Height: 1000})
	c.limitDownlink(capacity)
	large, small := c.replay(c.speakingMicrophone(), simulcast(360)...), c.replay(c.speakingMicrophone(), simulcast(180)...)
	c.awaitHeight(large, 360)
	c.awaitHeight(small, 180)
	c.follow("settling", 2*time.Second)
	measure(t, c.lab, func() (problems problemList) {
		control := c.follow("control", clipLoop)
		var downloaded atomic.Int64
		defer c.download(c.lab.Node(viewerRegion), c.lab.Client(lab.Home(viewerRegion)), "cubic", &downloaded)()
		got := c.follow("beside CUBIC", 35*time.Second)
		link, download := float64(capacity)/1000, float64(8*downloaded.Load())/1000/got.seconds
		t.Logf("RESULT %s: %.0f kbit/s of video, longest freeze %v (control: %.0f, %v); the download has %.0f kbit/s, %.0f %% of the link, which is %.0f %% full and drops %d packets",
			t.Name(), got.video, got.freeze, control.video, control.freeze, download, 100*download/link, 100*got.wire/link, got.drops)
		if control.video < minVideo || control.freeze > time.Second || len(control.fps) != 2 {
			problems.add("the control has %.0f kbit/s, videos of %d fps and a freeze of %v", control.video, control.fps, control.freeze)
		}
		if got.wire < 0.9*link || download < 0.5*link || got.drops == 0 {
			problems.add("the download does not fill the link and its queue")
		}
		if got.video < minVideo {
			problems.add("%.0f kbit/s of video, want %d", got.video, minVideo)
		}
		if got.freeze > time.Second {
			problems.add("a camera freezes for %v, want 1 s at most", got.freeze)
		}
		return problems
	})
	c.checkPlacement(2)
}

// TestDropTo300 narrows a downlink with two cameras and two speakers from 5 Mbit/s to 300 kbit/s. Unlike in TestRecovery, the cameras
// keep their frame rate on a busy machine. After 2 s the pinned one has 10 fps and no audio is lost, and it returns to 720p.
func TestDropTo300(t *testing.T) {
	atBothNodes(t, func(t *testing.T, senders string) {
		c := newCall(t, senders, fullScreen)
		c.impairDownlink(func(i *wan.Impairment) { i.Rate, i.Queue = 5_000_000, 60_000 })
		speaker := c.replay(c.speakingMicrophone(), simulcast(720)...)
		c.replay(c.speakingMicrophone(), simulcast(180)...)
		c.pin(speaker)
		c.awaitHeight(speaker, 720)
		c.follow("settling", 2*time.Second)
		measure(t, c.lab, func() (problems problemList) {
			c.impairDownlink(func(i *wan.Impairment) { i.Rate, i.Queue = 300_000, 30_000 })
			c.follow("drop", 2*time.Second)
			var fps []int
			audioLost := 0
			for range 12 {
				got := c.follow("congested", time.Second)
				fps, audioLost = append(fps, slices.Max(append(got.fps, 0))), audioLost+got.audioLost
			}
			c.impairDownlink(func(i *wan.Impairment) { i.Rate, i.Queue = 5_000_000, 60_000 })
			widened := time.Now()
			c.awaitHeight(speaker, 720)
			recovery := time.Since(widened)
			t.Logf("RESULT %s: %d fps, %d audio packets lost; 720p after %.1f s", t.Name(), fps, audioLost, recovery.Seconds())
			if slices.Min(fps) > 20 {
				problems.add("the downlink was not limited")
			}
			if slices.Min(fps) < 10 || audioLost > 0 || recovery > 10*time.Second {
				problems.add("want 10 fps, no audio lost and 720p within 10 s")
			}
			return problems
		})
	})
}

// TestMutedClass adds 39 muted people to a speaker, on a downlink of 1 Mbit/s. The viewer keeps 90 % of the video and loses no audio.
func TestMutedClass(t *testing.T) {
	const muted = 39
	atBothNodes(t, func(t *testing.T, senders string) {
		c := newCall(t, senders, fullScreen)
		c.limitDownlink(1_000_000)
		speaker := c.replay(c.speakingMicrophone(), simulcast(720)...)
		c.pin(speaker)
		c.awaitHeight(speaker, 180)
		c.follow("settling", 10*time.Second)
		measure(t, c.lab, func() (problems problemList) {
			control := c.follow("the speaker alone", 2*clipLoop)
			for range muted {
				c.replay(mutedMicrophone)
			}
			c.follow("settling", 5*time.Second)
			got := c.follow("with the muted", 2*clipLoop)
			sent := got.seconds / audioFrame.Seconds()
			t.Logf("RESULT %s: %.0f kbit/s of video, %.0f %% of the control's %.0f; %.0f audio packets/s, %d lost; of the speaker's %.0f, %d arrive and %.1f %% is concealed",
				t.Name(), got.video, 100*got.video/control.video, control.video, float64(got.audioPackets)/got.seconds, got.audioLost,
				sent, got.speakerPackets, 100*got.speakerConcealed)
			if control.video < 400 {
				problems.add("the control has %.0f kbit/s, though 360p with 500 fits", control.video)
			}
			if got.video < 0.9*control.video {
				problems.add("%.0f kbit/s of video, want 90 %% of %.0f", got.video, control.video)
			}
			// What a node drops and renumbers is not lost to the browser. The margin is the queue's delay at the window's ends.
			if got.audioLost > 0 || float64(got.speakerPackets) < 0.99*sent {
				problems.add("%d audio packets are lost, and %d of the speaker's %.0f arrive", got.audioLost, got.speakerPackets, sent)
			}
			return problems
		})
		c.checkPlacement(1 + muted)
	})
}

// stillSlide makes a page share a slide that never changes. Like a captured screen, it repeats its frame once a second.
const stillSlide = `navigator.mediaDevices.getDisplayMedia = async () => {
	const canvas = Object.assign(document.createElement('canvas'), { width: 1280, height: 720 });
	const pen = canvas.getContext('2d', { alpha: false });
	const paint = () => {
		pen.fillStyle = 'white';
		pen.fillRect(0, 0, canvas.width, canvas.height);
		pen.fillStyle = 'black';
		pen.font = '32px sans-serif';
		for (let line = 1; line <= 12; line++) pen.fillText(line + '. A slide has a large keyframe, and then almost nothing to send.', 60, 54 * line);
	};
	const stream = canvas.captureStream();
	paint();
	setInterval(paint, 1000);
	return stream;
}`

// TestSparseVideo sends very little over a perfect downlink for a minute. The node must not take that for the downlink's capacity.
func TestSparseVideo(t *testing.T) {
	atBothNodes(t, func(t *testing.T, senders string) {
		t.Run("cameras", func(t *testing.T) {
			const cameras = 5
			c := newCall(t, senders, lab.Window{Width: 800, Height: 600})
			for range cameras {
				c.replay(microphone{}, encoding{height: 90, fps: 3, bitrate: 12_000, temporalLayers: 1})
			}
			c.staysUnconstrained(cameras)
		})
		t.Run("slide", func(t *testing.T) {
			c := newCall(t, senders, fullScreen)
			presenter := c.joinMuted(2, c.lab.Client(senders), senders, small)
			c.eval(presenter, stillSlide, nil)
			if err := presenter.page.Click("[data-testid=share]"); err != nil {
				t.Fatal(err)
			}
			c.staysUnconstrained(1)
		})
	})
}

// staysUnconstrained checks that the node reports no video as reduced or suspended, from the viewer's join until a minute after the
// videos have arrived.
func (c *call) staysUnconstrained(videos int) {
	c.Helper()
	c.await(fmt.Sprintf("atollLab.arrived() >= %d", videos))
	measure(c.T, c.lab, func() (problems problemList) {
		got := c.follow("sparse", time.Minute)
		constrained := slices.DeleteFunc(slices.Clone(got.statuses), func(s downlinkStatus) bool { return len(s.Reduced)+len(s.Suspended) == 0 })
		c.Logf("RESULT %s: %d of %d reports name reduced or suspended video; %.0f kbit/s of video, %.0f on the wire, %d fps, longest freeze %v",
			c.Name(), len(constrained), len(got.statuses), got.video, got.wire, got.fps, got.freeze)
		if len(got.statuses) == 0 || len(got.fps) != videos {
			problems.must("%d reports and %d moving videos arrive, want some and %d", len(got.statuses), len(got.fps), videos)
		}
		if len(constrained) > 0 {
			problems.add("the node reports %+v", constrained)
		}
		return problems
	})
	c.checkPlacement(videos)
}
