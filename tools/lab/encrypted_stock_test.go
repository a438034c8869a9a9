//go:build lab && long && linux

package lab_test

import (
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// TestEncryptedStockClient has lib-jitsi-meet switch Jitsi's encryption on and off. The page would play that ciphertext as loud noise.
func TestEncryptedStockClient(t *testing.T) {
	const isTold = `[...document.querySelectorAll('.notice')].some((n) => n.innerText.includes("Jitsi's end-to-end encryption"))`
	library := stock(t)
	p := newDuo(t, false, smallCamera, "--origins", stockOrigin)
	p.room = "jitsi"
	sender, viewer := p.people[0], p.people[1]
	enter := func() {
		p.openAndJoin(viewer, viewer.home, nil)
		p.awaitJoined(viewer)
	}
	wantPlayed := func() {
		p.must(viewer.page.Wait("!"+isTold, 10*time.Second))
		p.must(viewer.page.WaitVideos(1, 20*time.Second))
		time.Sleep(3 * time.Second) // a keyframe arrives
		r := p.judge(3*time.Second, []*visitor{viewer})[0]
		sees := slices.ContainsFunc(r.Remote(), func(v lab.Video) bool { id, _ := v.Identity(); return id == sender.number && v.FPS() > 0 })
		hears := slices.ContainsFunc(r.Audios, func(s lab.Audio) bool { return s.Remote && s.Playing && s.Hears(sender.number) })
		if !sees || !hears {
			t.Errorf("without encryption, the page sees the stock client: %v, and hears it: %v", sees, hears)
		}
	}
	wantSilence := func() {
		p.must(viewer.page.Wait(isTold, 10*time.Second))
		time.Sleep(3 * time.Second) // the library restarts its media session
		p.wantNothingPlayed(viewer)
	}

	enter()
	p.openStockWith(sender, library, url.Values{"node": {p.cluster.Member(sender.home).Origin()}, "room": {p.room}, "e2ee": {""}, "codec": {"VP8"}})
	p.awaitStock(sender)
	wantPlayed()
	p.must(sender.page.Eval("stock.encrypt(true)", nil))
	wantSilence()
	enter()
	wantSilence()
	p.must(sender.page.Eval("stock.encrypt(false)", nil))
	wantPlayed()
}
