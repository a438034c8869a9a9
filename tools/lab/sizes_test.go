//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// sizes has the second guest look at the first in a small and in a large window in turn: it gets what it looks at, and no decoder stumbles.
// -lab.sizes=25 does it so many times, -lab.loss=0.02 while so much of what the second is sent gets lost.
func (m *meeting) sizes(times int) {
	m.Helper()
	if *sizesFlag > 0 {
		times = *sizesFlag
	}
	loss := *lossFlag
	m.lose(loss)
	defer m.lose(0)
	p := m.pages[1]
	before := m.received(p)
	if loss > 0 {
		defer m.longestFreeze(p)()
	}
	for range times {
		m.look(p, 180, 5*time.Second)
		m.look(p, 720, 5*time.Second)
	}
	after := m.received(p)
	m.Logf("%d times small and large: %d pictures of %d decoded, %d dropped, %d PLI, %.1f s frozen", times,
		after.FramesDecoded-before.FramesDecoded, after.FramesReceived-before.FramesReceived, after.Dropped-before.Dropped,
		after.PLIs-before.PLIs, after.FreezeSeconds-before.FreezeSeconds)
	if n := after.PLIs - before.PLIs; n != 0 && loss == 0 {
		m.Errorf("the decoder stumbled: %d PLI", n)
	}
}

// longestFreeze watches a page, and returns what logs the longest time that it was without a new picture since.
func (m *meeting) longestFreeze(p *lab.Page) (tell func()) {
	m.Helper()
	if err := p.Eval(watch, nil); err != nil {
		m.Fatal(err)
	}
	return func() {
		var seen pulse
		if err := p.Eval(feel, &seen); err != nil {
			m.Fatal(err)
		}
		for _, gap := range seen.Gaps {
			m.Logf("without a new picture for %.0f ms at most", gap)
		}
	}
}

// lose loses so much of what the second guest is sent.
func (m *meeting) lose(share float64) {
	m.Helper()
	if err := m.lab.Change("hub", place(2), func(i *wan.Impairment) { i.Loss = share }); err != nil {
		m.Fatal(err)
	}
}

// look has a page ask for cameras in a height, and waits until it shows so many lines.
func (m *meeting) look(p *lab.Page, height int, within time.Duration) {
	m.Helper()
	const ask = `(height) => {
		atollLab.outgoing = (text) => text.includes('ReceiverVideoConstraints')
			? JSON.stringify({ colibriClass: 'ReceiverVideoConstraints', lastN: 1, defaultConstraints: { maxHeight: height }, constraints: {} }) : text;
		const channel = atollLab.sockets.find((s) => s.url.includes('/colibri-ws/') && s.readyState === 1);
		channel.send(JSON.stringify({ colibriClass: 'ReceiverVideoConstraints' }));
		return 1;
	}`
	if err := p.Eval(fmt.Sprintf("(%s)(%d)", ask, height), nil); err != nil {
		m.Fatal(err)
	}
	begun := time.Now()
	if err := p.Wait(fmt.Sprintf("[...document.querySelectorAll('[data-endpoint]:not([data-local]) video')].some((v) => v.videoHeight === %d)", height), within); err != nil {
		m.Fatalf("%d lines: %v", height, err)
	}
	m.Logf("%d lines after %v", height, time.Since(begun).Round(ms))
}
