//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// switchSizes has the second guest request the first one's video small and large in turn. It must get each size without
// sending a PLI. -lab.sizes sets the number of rounds, and -lab.loss the loss on its downlink.
func (m *meeting) switchSizes(times int) {
	m.Helper()
	if *sizesFlag > 0 {
		times = *sizesFlag
	}
	loss := *lossFlag
	m.setDownlinkLoss(loss)
	defer m.setDownlinkLoss(0)
	p := m.pages[1]
	before := m.inboundVideo(p)
	if loss > 0 {
		defer m.longestFreeze(p)()
	}
	for range times {
		m.requestHeight(p, 180, 5*time.Second)
		m.requestHeight(p, 720, 5*time.Second)
	}
	after := m.inboundVideo(p)
	m.Logf("%d times small and large: %d of %d frames decoded, %d dropped, %d PLI, %.1f s frozen", times,
		after.FramesDecoded-before.FramesDecoded, after.FramesReceived-before.FramesReceived, after.Dropped-before.Dropped,
		after.PLIs-before.PLIs, after.FreezeSeconds-before.FreezeSeconds)
	if n := after.PLIs - before.PLIs; n != 0 && loss == 0 {
		m.Errorf("the decoder sent %d PLIs", n)
	}
}

// longestFreeze starts watching a page, and returns a function that logs its longest freeze since.
func (m *meeting) longestFreeze(p *lab.Page) (report func()) {
	m.Helper()
	if err := p.Eval(watchStatsScript, nil); err != nil {
		m.Fatal(err)
	}
	return func() {
		var seen mediaStats
		if err := p.Eval(readStatsScript, &seen); err != nil {
			m.Fatal(err)
		}
		for _, gap := range seen.Gaps {
			m.Logf("longest freeze: %.0f ms", gap)
		}
	}
}

// setDownlinkLoss sets the loss on the second guest's downlink.
func (m *meeting) setDownlinkLoss(share float64) {
	m.Helper()
	if err := m.lab.Change("hub", place(2), func(i *wan.Impairment) { i.Loss = share }); err != nil {
		m.Fatal(err)
	}
}

// requestHeight has a page request cameras at a height, and waits until it shows that height.
func (m *meeting) requestHeight(p *lab.Page, height int, within time.Duration) {
	m.Helper()
	const ask = `(height) => {
		atollLab.outgoing = (text) => text.startsWith('{"colibriClass":"ReceiverVideoConstraints"')
			? JSON.stringify({ colibriClass: 'ReceiverVideoConstraints', lastN: 1, defaultConstraints: { maxHeight: height }, constraints: {} }) : text;
		const channel = atollLab.sockets.find((s) => s.url.includes('/colibri-ws/') && s.readyState === 1);
		channel.send(JSON.stringify({ colibriClass: 'ReceiverVideoConstraints' }));
		return 1;
	}`
	if err := p.Eval(fmt.Sprintf("(%s)(%d)", ask, height), nil); err != nil {
		m.Fatal(err)
	}
	started := time.Now()
	if err := p.Wait(fmt.Sprintf("[...document.querySelectorAll('[data-endpoint]:not([data-local]) video')].some((v) => v.videoHeight === %d)", height), within); err != nil {
		m.Fatalf("%dp: %v", height, err)
	}
	m.Logf("%dp after %v", height, time.Since(started).Round(ms))
}
