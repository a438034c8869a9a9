//go:build lab && long && linux

package lab_test

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// The round trips to the joiner's node are so long that CPU time hardly counts.
const joinRTT, senderRTT = 1500 * ms, 600 * ms

// hidePage spares the painting, for which a real device has a GPU.
const hidePage = "void (document.body.style.visibility = 'hidden')"

// timeJoin clicks Join, and returns the milliseconds until audio is played and until a remote video has a frame.
const timeJoin = `(async () => {
	const began = performance.now();
	const until = async (holds) => {
		while (!holds() && performance.now() - began < 20000) await new Promise((done) => setTimeout(done, 10));
		return performance.now() - began;
	};
	const plays = (r) => r.track.kind === 'audio' && r.getSynchronizationSources().length > 0;
	const videos = () => [...document.querySelectorAll('[data-endpoint]:not([data-local]) video')];
	document.querySelector('[data-testid=join]').click();
	const audio = until(() => atollLab.connections[0]?.getReceivers().some(plays));
	const video = until(() => videos().some((v) => v.videoWidth > 0));
	return { audio: await audio, video: await video };
})()`

// TestJoinRoundTrips bounds the time from the click on Join to the first audio and video, over TLS. Video takes one
// round trip more, to the sender, whose camera is paused because nobody watches it.
func TestJoinRoundTrips(t *testing.T) {
	atBothNodes(t, func(t *testing.T, senders string) {
		m := newMesh(t, lab.Topology{
			Regions: []lab.Region{{Name: viewerRegion}, {Name: "us"}},
			Links:   []lab.Link{{A: viewerRegion, B: "us", Impairment: wan.Impairment{Delay: senderRTT / 2}}},
		})
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		_, err := m.cluster.Start(viewerRegion, "--https", ":443")
		must(err)
		if senders != viewerRegion {
			_, err = m.cluster.Start(senders)
			must(err)
		}
		sender := m.visitor(1, "us", slowCamera)
		joiner := m.visitor(2, viewerRegion, smallCamera)
		must(m.cluster.Await(t.Context(), 30*time.Second))
		origins := map[string]string{
			viewerRegion: "https://" + m.lab.Node(viewerRegion).Addr().String(),
			"us":         lab.Origin(m.lab.Node("us")),
		}
		if senders != viewerRegion { // a node asks the first page since its start for its features
			m.enterBy(joiner, origins[viewerRegion], "earlier")
			m.leave(joiner)
		}
		m.enterBy(sender, origins[senders], syntheticRoom)
		must(sender.page.Eval(hidePage, nil))
		// A listener makes the sender's media start, and brings the room to the joiner's node.
		m.subscribeAll(m.joinSynthetic(viewerRegion, participant.Config{Network: m.lab.Client(viewerRegion)}), 0)
		joiner.page, err = joiner.browser.Open(origins[viewerRegion] + "/" + syntheticRoom +
			"#userInfo.displayName=%22joiner%22&config.startWithVideoMuted=true")
		must(err)
		must(joiner.page.Eval(hidePage, nil))
		must(joiner.page.Wait("atollLab.sockets[0]?.readyState === WebSocket.OPEN", 30*time.Second))
		must(sender.page.Wait(`atollLab.connections[0]?.connectionState === 'connected' &&
			atollLab.connections[0].getSenders()[1].getParameters().encodings.every((e) => !e.active)`, 30*time.Second))
		time.Sleep(time.Second + senderRTT) // the node sees the pause, and the prejoin screen logs in
		must(m.lab.ChangeBoth(lab.Home(viewerRegion), viewerRegion, func(i *wan.Impairment) { i.Delay = joinRTT / 2 }))

		var took struct{ Audio, Video float64 }
		must(joiner.page.Eval(timeJoin, &took))
		rtt := float64(joinRTT.Milliseconds())
		video := 1 + (took.Video-float64(senderRTT.Milliseconds()))/rtt
		tier.AtMost("round trips to the first audio", took.Audio/rtt, 4.8, 4.8).Report(t)
		tier.AtMost("round trips to the first video", video, 5.8, 5.8).Report(t)
	})
}
