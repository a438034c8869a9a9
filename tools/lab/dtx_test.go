//go:build lab && long && linux

package lab_test

import (
	"testing"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// TestDTX counts the audio packets of the web client in Chromium and in Firefox.
func TestDTX(t *testing.T) {
	r := newRegion(t, twoSites)
	r.meet(r.lab.Client(lab.Home("a")))
	r.hidePages()
	r.checkSilence()
	const toggle = `document.querySelector('[data-testid=mute]').click()`
	r.wantAudioRate("muted", toggle, 3, 8)
	r.wantAudioRate("unmuted", toggle, 40, 60)
}

// TestDTXOfStockClient counts those of lib-jitsi-meet, which is not configured for DTX.
func TestDTXOfStockClient(t *testing.T) {
	meetStockClient(t, stock(t), twoSites).checkSilence()
}

func (r *failoverRig) checkSilence() {
	r.Helper()
	r.wantAudioRate("silent", "void (atollLab.microphone.gain.value = 0)", 3, 8)
	r.wantAudioRate("speaking", "void (atollLab.microphone.gain.value = 0.2)", 40, 60)
}

// wantAudioRate runs a script in every page, and checks how many audio packets each then sends per second.
func (r *failoverRig) wantAudioRate(state, script string, least, most float64) {
	r.Helper()
	const measureRate = `void (window.audioRate = (async () => {
		const readAfter = async (ms) => {
			await new Promise((resolve) => setTimeout(resolve, ms));
			const all = await atollLab.connections.at(-1).getStats();
			return [...all.values()].find((s) => s.type === 'outbound-rtp' && s.kind === 'audio');
		};
		const before = await readAfter(1200);
		const after = await readAfter(2500);
		return (1000 * (after.packetsSent - before.packetsSent)) / (after.timestamp - before.timestamp);
	})())`
	for _, v := range r.people {
		r.must(v.page.Eval(script, nil))
		r.must(v.page.Eval(measureRate, nil))
	}
	for _, v := range r.people {
		var rate float64
		r.must(v.page.Eval("window.audioRate", &rate))
		r.Logf("RESULT %s, %s: %.1f packets/s", r.client(v), state, rate)
		if rate < least || rate > most {
			r.Errorf("%s, %s: want %v to %v packets/s", r.client(v), state, least, most)
		}
	}
}
