//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/emulator"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// followFrames gives a page atollLab.sample(), which returns a [sample]. It times the decoded frames itself, because the browser's
// statistics only sum up freezes, and only those that have ended.
const followFrames = `(() => {
	const videos = new Map();
	async function follow(track, video) {
		const frames = new MediaStreamTrackProcessor({ track }).readable.getReader();
		for (let next; !(next = await frames.read()).done; next.value.close()) {
			const now = performance.now();
			video.gap = Math.max(video.gap, now - (video.last ?? now));
			video.last = now;
		}
	}
	atollLab.sample = async () => {
		for (const { track } of atollLab.connections.flatMap((c) => c.getReceivers())) {
			if (track.kind !== 'video' || videos.has(track)) continue;
			videos.set(track, { gap: 0 });
			follow(track, videos.get(track));
		}
		const { inbound } = await atollLab.streams();
		const now = performance.now();
		let gap = 0;
		for (const video of videos.values()) {
			gap = Math.max(gap, video.gap, now - (video.last ?? now));
			video.gap = 0;
		}
		return { now, inbound, gap, statuses: atollLab.statuses };
	};
})()`

// sample is the state of the viewer and its downlink at a moment.
type sample struct {
	Now      float64 // ms
	Inbound  []lab.Inbound
	Gap      float64          // ms: the longest that a video was without a new frame since the last sample
	Statuses []downlinkStatus // all so far
	link     wan.Stats
}

// downlinkStatus is the bridge channel's ConnectionStats.
type downlinkStatus struct {
	Estimate  int      `json:"estimatedDownlinkBandwidth"`
	Reduced   []string `json:"reducedSources"`
	Suspended []string `json:"suspendedSources"`
}

// windowStats is what the viewer received between two samples. Bitrates are in kbit/s.
type windowStats struct {
	seconds float64
	video   float64 // payload without RTX, which may be a probe
	rtx     float64
	wire    float64 // everything that left the downlink, with headers
	drops   int     // by the downlink's queue

	heights   []int // of each video that moved
	fps       []int
	freeze    time.Duration
	keyframes int
	videoLost int

	audioPackets, audioLost int
	speakerPackets          int     // of the audio stream with the most bytes
	speakerConcealed        float64 // share of that stream

	statuses []downlinkStatus // since the viewer joined
}

func (s sample) since(before sample) windowStats {
	r := windowStats{
		seconds: (s.Now - before.Now) / 1000, freeze: time.Duration(s.Gap) * ms, statuses: s.Statuses,
		drops: int(s.link.Overflow - before.link.Overflow),
	}
	kbps := func(bytes int) float64 { return float64(8*bytes) / 1000 / r.seconds }
	r.wire = kbps(int(s.link.Bytes - before.link.Bytes))
	speakerBytes := 0
	for _, now := range s.Inbound {
		var was lab.Inbound
		if at := slices.IndexFunc(before.Inbound, func(i lab.Inbound) bool { return i.SSRC == now.SSRC }); at >= 0 {
			was = before.Inbound[at]
		}
		bytes, packets, lost := now.BytesReceived-was.BytesReceived, now.PacketsReceived-was.PacketsReceived, max(0, now.PacketsLost-was.PacketsLost)
		if now.Kind == "audio" {
			r.audioPackets += packets
			r.audioLost += lost
			if bytes > speakerBytes {
				speakerBytes, r.speakerPackets = bytes, packets
				r.speakerConcealed = float64(now.Concealed-was.Concealed) / float64(max(1, now.Samples-was.Samples))
			}
			continue
		}
		r.video += kbps(bytes - (now.RTXBytes - was.RTXBytes))
		r.rtx += kbps(now.RTXBytes - was.RTXBytes)
		r.keyframes += now.KeyFrames - was.KeyFrames
		r.videoLost += lost
		if frames := now.FramesDecoded - was.FramesDecoded; frames > 0 {
			r.heights, r.fps = append(r.heights, now.Height), append(r.fps, int(float64(frames)/r.seconds+0.5))
		}
	}
	return r
}

const timelineHeader = "  s  video   rtx   wire drops  height      fps         freeze  keys lost | audio/s lost concealed | the node's last report"

func (r windowStats) timelineRow(second int) string {
	report := "none"
	if len(r.statuses) > 0 {
		last := r.statuses[len(r.statuses)-1]
		report = fmt.Sprintf("#%d: %d kbit/s, %d reduced, %d suspended", len(r.statuses), last.Estimate/1000, len(last.Reduced), len(last.Suspended))
	}
	return fmt.Sprintf("%3d %6.0f %5.0f %6.0f %5d  %-11s %-11s %6.2f %5d %4d | %7.0f %4d %7.0f %% | %s", second, r.video, r.rtx, r.wire, r.drops,
		fmt.Sprint(r.heights), fmt.Sprint(r.fps), r.freeze.Seconds(), r.keyframes, r.videoLost,
		float64(r.audioPackets)/r.seconds, r.audioLost, 100*r.speakerConcealed, report)
}

func (c *call) sample() (s sample) {
	c.Helper()
	c.eval(c.viewer, "atollLab.sample()", &s)
	s.link = c.lab.Network()[emulator.Direction{From: viewerRegion, To: lab.Home(viewerRegion)}].Stats
	return s
}

// follow returns what the viewer receives in a window, and logs it second by second.
func (c *call) follow(phase string, window time.Duration) windowStats {
	c.Helper()
	first := c.sample()
	started, last, longestGap, rows := time.Now(), first, 0.0, []string{timelineHeader}
	for second := 1; second <= int(window/time.Second); second++ {
		time.Sleep(time.Until(started.Add(time.Duration(second) * time.Second)))
		now := c.sample()
		rows = append(rows, now.since(last).timelineRow(second))
		last, longestGap = now, max(longestGap, now.Gap)
	}
	c.Logf("%s:\n%s", phase, strings.Join(rows, "\n"))
	last.Gap = longestGap
	return last.since(first)
}
