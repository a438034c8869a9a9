//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestEncryptedFrames has Chromium and Firefox meet at two nodes, and measures what encryption costs at 360p.
func TestEncryptedFrames(t *testing.T) {
	p := newDuo(t, true, lab.Media{Screen: 9})
	p.verify("first key", p.exchangeFirstKeys)
	p.checkMedia()
	for _, height := range []int{360, 180, 360} {
		for _, v := range p.people {
			(&meeting{T: t}).requestHeight(v.page, height, 20*time.Second)
		}
	}
	for _, v := range p.people {
		p.verify("costs", func() problemList { return p.costs(v) })
	}

	for _, v := range p.people {
		p.must(v.page.Eval("atollLab.outgoing = undefined", nil))
	}
	for _, v := range p.people {
		p.must(v.page.Click("[data-testid=share]"))
		viewer := p.other(v)
		p.must(viewer.page.Wait("document.querySelector('[data-screen]:not([data-local]) video')?.videoWidth", 20*time.Second))
		if shown, err := viewer.page.Shows(9); err != nil || !shown {
			t.Errorf("%v does not see the screen of %v: %v", viewer, v, err)
		}
		p.must(v.page.Click("[data-testid=share]"))
	}
	p.wantNothingFound("eu", "fr")
}

func (p *duo) exchangeFirstKeys() (problems problemList) {
	p.joinBoth("frames", p.secret, p.secret)
	p.awaitVideo(p.people...)
	for _, v := range p.people {
		p.must(v.page.Wait("atollLab.keysAt.length", time.Second))
		var keyAt int64
		p.must(v.page.Eval("atollLab.keysAt[0]", &keyAt))
		after := time.UnixMilli(keyAt).Sub(p.taps[v.home].bridgeOpened())
		p.Logf("RESULT %v has the other's key %v after its bridge channel opened", v, after.Round(ms))
		if limit := 500*ms + 2*duoRTT; after > limit {
			problems.quality("%v has the key after %v, want %v at most", v, after, limit)
		}
	}
	return problems
}

// costs measures one direction, with the viewer's camera off: both directions at 360p fill two cores.
func (p *duo) costs(sender *visitor) (problems problemList) {
	viewer := p.other(sender)
	p.must(viewer.page.Click("[data-testid=camera]"))
	time.Sleep(2 * time.Second)
	sent, _ := p.framesAlone(sender)
	_, received := p.framesAlone(viewer)
	p.must(viewer.page.Click("[data-testid=camera]"))
	for v, frames := range map[*visitor][]frameRecord{sender: sent, viewer: received} {
		way, limit := v.String()+" decrypts", 2.0
		if v == sender {
			way = v.String() + " encrypts"
		}
		if v.home == "fr" { // Firefox runs each WebCrypto call on another thread, which may have to wait for a core
			limit = 15
		}
		for _, kind := range []string{"audio", "video"} {
			var elapsed []float64
			maxAdded := 0
			for _, f := range frames {
				if f.Kind == kind && f.Passed {
					elapsed, maxAdded = append(elapsed, f.Took), max(maxAdded, f.Added, -f.Added)
				}
			}
			if len(elapsed) < 50 {
				problems.must("%s %d frames of %s", way, len(elapsed), kind)
				continue
			}
			slices.Sort(elapsed)
			median, p95 := elapsed[len(elapsed)/2], elapsed[len(elapsed)*95/100]
			p.Logf("RESULT %s %d frames of %s: median %.2f ms, p95 %.2f ms, at most %d bytes added", way, len(elapsed), kind, median, p95, maxAdded)
			if maxAdded < 17 || maxAdded > 27 {
				problems.must("%s %s with %d more bytes, want a header and a tag of 27 at most", way, kind, maxAdded)
			}
			problems.check(p, tier.AtMost(fmt.Sprintf("%s %s, ms (median)", way, kind), median, 2, 2))
			problems.check(p, tier.AtMost(fmt.Sprintf("%s %s, ms (p95)", way, kind), p95, limit, 2))
		}
	}
	return problems
}

// framesAlone returns 8 s of frames, during which v's browser has a core whenever it wants one, as on a machine of its own.
// Firefox runs each WebCrypto call on another thread, so the time in its transform would otherwise be that of the run queue.
func (p *duo) framesAlone(v *visitor) (sent, received []frameRecord) {
	p.setNice(v, -15)
	defer p.setNice(v, browserNice)
	from := time.Now()
	return p.frames(v, from, from.Add(8*time.Second))
}

// TestEncryptedKeyChanges has the nodes tell their pages of participants who come and go. Those never acknowledge a key,
// which is the slowest case.
func TestEncryptedKeyChanges(t *testing.T) {
	p := newDuo(t, true, smallCamera)
	p.joinBoth("changes", p.secret, p.secret)
	p.checkMedia()
	p.verify("40 changes", p.changeKeysOften)
	for _, v := range p.people {
		p.verify("late key", func() problemList { return p.deliverKeyLate(v) })
	}
	p.verify("leave among 50", p.leaveAmongFifty)
}

func (p *duo) injectBoth(stanza string) {
	p.Helper()
	for _, tap := range p.taps {
		tap.inject(stanza)
	}
}

// keyframes returns how many keyframes a page has decoded, and how many it has asked for.
func (p *duo) keyframes(v *visitor) (n [2]int) {
	p.Helper()
	var streams lab.Streams
	p.must(v.page.Eval("atollLab.streams()", &streams))
	for _, s := range streams.Inbound {
		n[0], n[1] = n[0]+s.KeyFrames, n[1]+s.PLIs
	}
	return n
}

// watchStalls records the longest time for which a page's main thread did not run. Key messages pass that thread; frames do not.
const watchStalls = `(() => {
	let last = performance.now();
	atollLab.stall = 0;
	setInterval(() => { atollLab.stall = Math.max(atollLab.stall, performance.now() - last); last = performance.now(); }, 20);
})()`

func (p *duo) changeKeysOften() (problems problemList) {
	for _, v := range p.people {
		p.must(v.page.Eval(watchStalls, nil))
	}
	before := [][2]int{p.keyframes(p.people[0]), p.keyframes(p.people[1])}
	from := time.Now()
	to := from.Add(10 * time.Second)
	for k := range 44 {
		time.Sleep(time.Until(from.Add(time.Duration(k) * 220 * ms)))
		endpoint := fmt.Sprintf("f%07x", k)
		p.injectBoth(p.secret.arrival(p.room, endpoint))
		time.Sleep(100 * ms)
		p.injectBoth(removal(p.room, endpoint))
	}
	for k, v := range p.people {
		sent, received := p.frames(v, from, to)
		keys := make(map[string]bool)
		for _, f := range sent {
			keys[f.KID] = true
		}
		lost, after := len(sent)+len(received)-countFrames(sent, hasPassed)-countFrames(received, hasPassed), p.keyframes(v)
		decoded, asked := after[0]-before[k][0], after[1]-before[k][1]
		var stall float64
		p.must(v.page.Eval("atollLab.stall", &stall))
		p.Logf("RESULT %v changes its key %d times in 10 s; drops %d of %d frames, decodes %d keyframes and asks for %d; its page stalls for at most %.0f ms",
			v, len(keys)-1, lost, len(sent)+len(received), decoded, asked, stall)
		if len(keys) <= 40 || len(received) < 400 {
			problems.add("%v uses %d keys and receives %d frames", v, len(keys), len(received))
		}
		if lost+decoded+asked > 0 {
			problems.add("%v drops %d frames, decodes %d keyframes and asks for %d; want none", v, lost, decoded, asked)
		}
	}
	return problems
}

func isKeyMessage(message string) bool { return strings.Contains(message, "atoll-e2ee") }

// deliverKeyLate withholds the other's new key from v until v has been without a picture for a while.
func (p *duo) deliverKeyLate(v *visitor) (problems problemList) {
	const withheld = 3 * time.Second
	var latest func() error
	tap, senders := p.taps[v.home], p.taps[p.other(v).home]
	tap.setEditor(func(s *tappedSocket, toPage bool, message string) string {
		if !toPage || !isKeyMessage(message) {
			return message
		}
		latest = func() error { return s.inject(p.Context(), message) }
		return ""
	})
	senders.inject(p.secret.arrival(p.room, "e0000001"))
	senders.inject(removal(p.room, "e0000001"))
	var released time.Time
	done := make(chan error, 1)
	time.AfterFunc(withheld, func() {
		tap.setEditor(nil)
		released = time.Now()
		if latest == nil {
			done <- fmt.Errorf("no key was sent to %v", v)
			return
		}
		done <- latest()
	})
	videos := p.judge(withheld+3*time.Second, []*visitor{v})[0].Remote()
	p.must(<-done)
	if len(videos) != 1 {
		p.Fatalf("%v shows %d videos", v, len(videos))
	}
	gap, back := videos[0].Gap(released.Add(-time.Second), released), videos[0].Gap(released, released.Add(2*time.Second))
	p.Logf("RESULT %v has a picture %v after a late key", v, back)
	if gap < time.Second {
		problems.must("%v has pictures without the key", v)
	}
	if back > time.Second {
		problems.add("%v has a picture %v after the key, want 1 s at most", v, back)
	}
	return problems
}

func (p *duo) leaveAmongFifty() (problems problemList) {
	for k := range 49 {
		p.injectBoth(p.secret.arrival(p.room, fmt.Sprintf("d%07x", k)))
	}
	for _, v := range p.people { // a page that is still drawing the arrivals would learn of the leave late
		p.must(v.page.Wait("document.querySelector('[data-testid=present]').innerText === '51'", 30*time.Second))
	}
	time.Sleep(2 * time.Second)
	left := time.Now()
	p.injectBoth(removal(p.room, "d0000000"))
	for _, v := range p.people {
		sent, _ := p.frames(v, left.Add(-time.Second), left.Add(3*time.Second))
		generation := func(f frameRecord) string { return f.KID[8:10] }
		first := slices.IndexFunc(sent, func(f frameRecord) bool { return generation(f) != generation(sent[0]) })
		if first < 0 {
			problems.must("%v keeps its key in %d frames", v, len(sent))
			continue
		}
		after := time.UnixMilli(sent[first].At).Sub(left)
		p.Logf("RESULT %v uses a new key %v after a leave among 50", v, after.Round(ms))
		if after < 0 || after > 2*time.Second {
			problems.add("%v uses a new key after %v, want 2 s at most", v, after)
		}
	}
	return problems
}

// TestEncryptedMoves drains each node, and restarts the cluster. The bars are those of TestDrain. TestFailoverEncrypted kills a node.
func TestEncryptedMoves(t *testing.T) {
	p := newDuo(t, false, smallCamera)
	p.joinBoth("moves", p.secret, p.secret)
	p.checkMedia()
	eu, fr := p.cluster.Member("eu"), p.cluster.Member("fr")
	restart := func(nodes ...*lab.Member) {
		for _, node := range nodes {
			<-node.Process.Exited()
			p.must(node.Restart())
		}
		p.must(p.cluster.Await(t.Context(), 15*time.Second))
	}
	for _, v := range p.people {
		p.must(v.page.Eval(watchStatsScript, nil))
	}
	started := time.Now()
	for _, node := range []*lab.Member{eu, fr} { // Chromium moves, then both
		p.verify("drained", func() problemList { return p.drain(node) })
		restart(node)
	}

	p.checkRosterStable(started, p.people...)
	p.chat("moved", p.people...)

	eu.Kill()
	fr.Kill()
	restart(eu, fr)
	for _, v := range p.people {
		p.must(v.page.Wait(fmt.Sprintf("(own => own && own.dataset.endpoint !== %q)(document.querySelector('[data-phase=joined] [data-endpoint][data-local]'))", v.endpoint), 40*time.Second))
		p.awaitJoined(v)
	}
	p.checkMedia()
	if status, err := p.homeOf(p.people[0], p.room).Room(t.Context(), p.room); err != nil || !status.Encrypted {
		t.Errorf("after the restart the room is %+v, %v", status, err)
	}
}

func (p *duo) drain(node *lab.Member) (problems problemList) {
	const window = 5 * time.Second
	p.readStats()
	time.Sleep(window)
	control, at := p.readStats(), time.Now()
	out, err := exec.Command("ip", "netns", "exec", p.lab.Node(node.Region).Name, p.cluster.Program, "drain", "--deadline", "30s").CombinedOutput()
	if err != nil || !strings.Contains(string(out), " 0 re-invited, 0 without media, 0 left") {
		problems.add("atoll drain says %q, %v", out, err)
	}
	time.Sleep(time.Until(at.Add(window)))
	for k, now := range p.readStats() {
		v, before := p.people[k], control[k]
		lost, gap, was := now.Lost-before.Lost, now.Gaps[p.other(v).endpoint], before.Gaps[p.other(v).endpoint]
		p.Logf("RESULT %s is drained: %v loses %d packets, and is without a new picture for %.0f ms, before for %.0f ms", node.Region, v, lost, gap, was)
		if now.Connections != 1 || now.Ended || !slices.Equal(now.DTLS, []string{"connected"}) {
			problems.add("%v: %d connections, DTLS was %v, ended %v", v, now.Connections, now.DTLS, now.Ended)
		}
		if lost != 0 || gap == 0 || gap > was+2*frameInterval.Seconds()*1000 {
			problems.quality("%v loses %d packets, and is without a new picture for %.0f ms, before for %.0f ms", v, lost, gap, was)
		}
	}
	return problems
}
