//go:build lab && long && linux

package lab_test

import (
	"net/url"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// TestStockClientOverBOSH has lib-jitsi-meet meet the web client of another node over BOSH, and then takes its node away.
// Both have audio, video and chat afterwards, and the other sees nobody leave.
func TestStockClientOverBOSH(t *testing.T) {
	library := stock(t)
	for how, remove := range map[string]func(*mesh, *lab.Member){"drained": (*mesh).drainToExit, "killed": func(_ *mesh, node *lab.Member) { node.Kill() }} {
		t.Run(how, func(t *testing.T) {
			const room = "bosh"
			m := newStockMesh(t)
			a := m.visitor(1, "us", lab.Media{})
			m.openStockWith(a, library, url.Values{"node": {"https://" + zoneName}, "room": {room}, "bosh": {""}})
			m.awaitStock(a)
			elsewhere := "ap"
			if m.homeOf(a, room).Region == elsewhere { // lib-jitsi-meet stays at whichever node the domain led to
				elsewhere = "us"
			}
			b := m.visitor(2, elsewhere, lab.Media{})
			m.enterBy(b, "https://"+zoneName, room)
			m.talkOverBOSH(a, b, "before")
			time.Sleep(3 * time.Second) // the session is replicated
			home := m.homeOf(a, room)
			if home == m.homeOf(b, room) {
				t.Fatal("both are at one node")
			}
			started := time.Now()
			remove(m, home)
			m.talkOverBOSH(a, b, "after")
			m.homeOf(a, room)
			m.logStockEvents(a, started)
			m.checkRosterStable(started, b)
			var intact bool
			const check = `!stock.conference.xmpp.connection.isUsingWebSocket && !stock.events.some((e) => /FAILED|DISCONNECTED|USER_LEFT/.test(e.what))`
			if err := a.page.Eval(check, &intact); err != nil || !intact {
				t.Errorf("lib-jitsi-meet has not kept its BOSH session and the other participant: %v", err)
			}
		})
	}
}

// drainToExit drains a node whose only participant must move with its media, and waits for the end of its process.
func (m *mesh) drainToExit(node *lab.Member) {
	m.Helper()
	out, err := exec.Command("ip", "netns", "exec", m.lab.Node(node.Region).Name, program(m.T), "drain", "--deadline", "30s").CombinedOutput()
	m.Logf("atoll drain: %s", out)
	if err != nil || !strings.Contains(string(out), " 0 without media, 0 left") {
		m.Errorf("atoll drain: %v", err)
	}
	select {
	case <-node.Process.Exited():
	case <-time.After(15 * time.Second):
		m.Fatal("the drained node has not exited")
	}
}

// mediaFlows returns the frames that a page decodes in two seconds, and the energy of the audio that it plays.
const mediaFlows = `(async () => {
	const count = async () => {
		const sum = { frames: 0, energy: 0 };
		for (const c of atollLab.connections) if (c.connectionState !== 'closed') for (const s of (await c.getStats()).values()) {
			if (s.type === 'inbound-rtp') { sum.frames += s.framesDecoded ?? 0; sum.energy += s.totalAudioEnergy ?? 0; }
		}
		return sum;
	};
	const before = await count();
	await new Promise((done) => setTimeout(done, 2000));
	const after = await count();
	return { Frames: after.frames - before.frames, Energy: after.energy - before.energy };
})()`

// talkOverBOSH checks chat, audio and video in both directions between lib-jitsi-meet and the web client.
func (m *mesh) talkOverBOSH(stock, web *visitor, word string) {
	m.Helper()
	m.typeChat(web, word)
	if err := stock.page.Wait(`stock.events.some((e) => e.what === 'reads `+word+`')`, 30*time.Second); err != nil {
		m.logStockEvents(stock, time.Time{})
		m.Fatal(err)
	}
	if err := stock.page.Eval(`stock.say('answer `+word+`')`, nil); err != nil {
		m.Fatal(err)
	}
	m.openChat(web)
	if err := web.page.Wait(`document.body.innerText.includes('answer `+word+`')`, 15*time.Second); err != nil {
		m.Fatal(err)
	}
	m.closeChat(web)
	for _, v := range []*visitor{stock, web} {
		var got struct{ Frames, Energy float64 }
		for deadline := time.Now().Add(20 * time.Second); got.Frames < 10 || got.Energy <= 0; {
			if time.Now().After(deadline) {
				m.logStockEvents(stock, time.Time{})
				m.Fatalf("%s: %v has %+v in 2 s, want video and audio", word, v, got)
			}
			if err := v.page.Eval(mediaFlows, &got); err != nil {
				m.Fatal(err)
			}
		}
		m.Logf("%s: %v decoded %.0f frames and audio of energy %.3f in 2 s", word, v, got.Frames, got.Energy)
	}
}
