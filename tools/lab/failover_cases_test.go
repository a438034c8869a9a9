//go:build lab && long && linux

package lab_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// newRegion starts nodes in one region. A meeting at one of them is at no other.
func newRegion(t *testing.T, sites []string, flags ...string) *failoverRig {
	t.Helper()
	r := newFailoverRig(t, siblingDelay, sites...)
	r.startWithURLs(append(flags, "--region", "eu", "--gather", "off")...)
	return r
}

var twoSites, threeSites = []string{"a", "b"}, []string{"a", "b", "c"}

// TestFailoverAfterIdling leaves the warm paths unused for longer than ICE consent lasts.
func TestFailoverAfterIdling(t *testing.T) {
	r := newRegion(t, twoSites)
	r.meet(r.lab.Client(lab.Home("a")))
	r.hidePages()
	r.trials(machineVanished, nearBars, func() { time.Sleep(38 * time.Second) })
}

func TestFailoverEncrypted(t *testing.T) {
	eachMode(t, func(t *testing.T, mode failureMode) {
		r := newRegion(t, twoSites)
		r.meet(r.lab.Client(lab.Home("a")), newSecret().parameter())
		r.trials(mode, nearBars, func() {})
		r.measureSome(4*time.Second, r.people, r.checkMeeting(r.people, 7))
	})
}

// TestFailoverTwice lets the next node fail 10 s after the first.
func TestFailoverTwice(t *testing.T) {
	eachMode(t, func(t *testing.T, mode failureMode) {
		r := newRegion(t, threeSites)
		r.meet(r.lab.Client(lab.Home("a")))
		r.failTwice(mode)
	})
}

// TestFailoverOfStockClientTwice is TestFailoverTwice for lib-jitsi-meet, which gets its next standby only once it has resumed.
func TestFailoverOfStockClientTwice(t *testing.T) {
	library := stock(t)
	eachMode(t, func(t *testing.T, mode failureMode) {
		r := meetStockClient(t, library, threeSites)
		started := time.Now()
		r.judgeCells(stockBar, func(cells cells) {
			for range *killsFlag {
				r.awaitArmed()
				first := r.fail(r.homeOf(r.stock, failoverRoom), mode)
				time.Sleep(time.Until(first.at.Add(9700 * ms)))
				cells.add(first.victims, r.missed(first.at))
				next := r.successor(r.stock, first)
				time.Sleep(time.Until(first.at.Add(10 * time.Second)))
				second := r.fail(next, mode)
				time.Sleep(3 * stockBar)
				r.awaitAudio()
				cells.add(second.victims, r.missed(second.at))
				r.logTimeline(r.stock, first.at)
				r.repair(first, second) // Chromium would wait for minutes at one of two silent addresses
				r.replaceHangingChannel(second)
				r.awaitResumed(second)
			}
		})
		r.checkNobodyLeft(started)
	})
}

// TestFailoverThroughTURN is TestFailoverTwice with the first visitor in a network that blocks UDP. The second failure needs a list of TURN
// servers from after the first. The other visitor has UDP, or it might lose its relay in the same failure, as in TestFailoverOfRelay.
func TestFailoverThroughTURN(t *testing.T) {
	for _, engine := range []string{"chromium", "firefox"} {
		t.Run(engine, func(t *testing.T) {
			eachMode(t, func(t *testing.T, mode failureMode) {
				r := newRelayedRegion(t, engine)
				r.joinAtFirst(func(v *visitor, origin string) { r.join(v, origin) })
				r.awaitVideo(r.people...)
				r.awaitArmed()
				r.relayOf(r.people[0])
				r.failTwice(mode)
			})
		})
	}
}

// newRelayedRegion starts three nodes with TURN, a browser without UDP, and Chromium with UDP.
func newRelayedRegion(t *testing.T, engine string) *failoverRig {
	t.Helper()
	r := newRegion(t, threeSites, "--turn", ":3478")
	r.must(r.lab.BlockUDP(lab.Home("a"), true))
	r.launch(r.lab.NATClient(lab.Home("a")), engine)
	r.launch(r.lab.Client(lab.Home("a")), "chromium")
	return r
}

// viaThirdNode makes a page take another node's TURN server in place of the first that it is offered, until atollLab.takeOffered.
const viaThirdNode = `((nodes) => {
	const { setConfiguration } = RTCPeerConnection.prototype;
	atollLab.takeOffered = () => Object.assign(RTCPeerConnection.prototype, { setConfiguration }) && null;
	RTCPeerConnection.prototype.setConfiguration = function (config) {
		const [server] = config.iceServers, named = (url) => nodes.find((ip) => url.includes(ip));
		const first = named(server.urls[0]), third = nodes.find((ip) => !server.urls.some((url) => named(url) === ip));
		setConfiguration.call(this, { ...config, iceServers: [{ ...server, urls: server.urls.map((url) => url.replace(first, third)) }] });
	};
})(%s)`

// TestFailoverOfRelay lets the node of a visitor's relay vanish, while the node that serves the visitor lives. The other visitor has UDP.
func TestFailoverOfRelay(t *testing.T) {
	const bar = 1500 * ms // an ICE restart, with a new allocation over TCP
	for _, engine := range []string{"chromium", "firefox"} {
		for _, at := range []string{"standby", "third"} {
			t.Run(engine+"_"+at, func(t *testing.T) {
				r := newRelayedRegion(t, engine)
				relayed := r.people[0]
				r.joinAtFirst(func(v *visitor, origin string) {
					r.open(v, origin)
					if v == relayed && at == "third" {
						ips, _ := json.Marshal([]any{r.lab.Node("a").Addr(), r.lab.Node("b").Addr(), r.lab.Node("c").Addr()}) // addresses always marshal
						r.must(v.page.Eval(fmt.Sprintf(viaThirdNode, ips), nil))
					}
					r.clickJoin(v)
				})
				r.awaitVideo(r.people...)
				r.awaitArmed()
				r.must(relayed.page.Eval("atollLab.takeOffered?.()", nil))
				measure(t, r.lab, func() (problems problemList) {
					relay := r.relayOf(relayed)
					if relay == r.holder() {
						t.Fatal("the relay is at the visitor's own node")
					}
					d := r.fail(relay, machineVanished)
					time.Sleep(bar)
					r.awaitResumed(d)
					missed := r.missed(d.at)[relayed]
					t.Logf("RESULT %s: audio %v, video later by %v", t.Name(), missed.audio, missed.videoLag)
					if missed.audio > bar || missed.videoLag > maxVideoLag {
						problems.add("audio is back after %v and video %v later, want %v and %v at most", missed.audio, missed.videoLag, bar, maxVideoLag)
					}
					r.checkNobodyLeft(d.at)
					return problems
				})
			})
		}
	}
}

// relayOf returns the node whose TURN server carries a visitor's media.
func (r *failoverRig) relayOf(v *visitor) *lab.Member {
	r.Helper()
	var address string
	r.must(v.page.Eval(`atollLab.connections.at(-1).getStats().then((stats) => {
		const all = [...stats.values()];
		const pair = all.find((s) => s.selected) ?? stats.get(all.find((s) => s.selectedCandidatePairId).selectedCandidatePairId);
		return stats.get(pair.localCandidateId).address;
	})`, &address))
	k := slices.IndexFunc(r.cluster.Members, func(m *lab.Member) bool { return r.lab.Node(m.Region).Addr().String() == address })
	if k < 0 {
		r.Fatalf("%v sends from %q, which is no node", v, address)
	}
	r.Logf("%v has its relay at %s", v, r.cluster.Members[k].Region)
	return r.cluster.Members[k]
}

func (r *failoverRig) failTwice(mode failureMode) {
	r.Helper()
	r.hidePages()
	started := time.Now()
	r.judgeCells(nearBars[mode], func(cells cells) {
		for range *killsFlag {
			repaired := time.Now()
			r.awaitArmed()
			r.logTimeline(r.people[0], repaired.Add(-2*time.Second))
			first := r.fail(r.holder(), mode)
			r.awaitResumed(first)
			next := r.successor(r.people[0], first)
			time.Sleep(time.Until(first.at.Add(10 * time.Second)))
			cells.add(first.victims, r.missed(first.at))
			second := r.fail(next, mode)
			r.awaitResumed(second)
			cells.add(second.victims, r.missed(second.at))
			r.repair(first, second)
		}
	})
	r.checkNobodyLeft(started)
}

// inBackground makes a page believe that it is hidden, and delays its timers to the next second, as browsers do in a silent background tab.
// An automated browser has no background of its own.
const inBackground = `(() => {
	const { setTimeout: after, clearTimeout: cancel } = window, timers = new Map();
	let hidden = false, lastID = 1e9;
	const start = (repeats) => (run, delay = 0, ...args) => {
		const id = ++lastID;
		const arm = () => timers.set(id, after(fire, hidden ? Math.ceil((Date.now() + delay) / 1000) * 1000 - Date.now() : delay));
		const fire = () => { repeats ? arm() : timers.delete(id); run(...args); };
		arm();
		return id;
	};
	const stop = (id) => { cancel(timers.get(id) ?? id); timers.delete(id); };
	Object.assign(window, { setTimeout: start(false), setInterval: start(true), clearTimeout: stop, clearInterval: stop });
	atollLab.hide = () => {
		hidden = true;
		window.requestAnimationFrame = () => 0;
		Object.defineProperties(document, { hidden: { value: true }, visibilityState: { value: 'hidden' } });
		document.dispatchEvent(new Event('visibilitychange'));
	};
})()`

// TestFailoverInSilence measures the time until the stream has resumed, if everybody is muted and every tab is in the background.
func TestFailoverInSilence(t *testing.T) {
	eachMode(t, func(t *testing.T, mode failureMode) {
		r := newRegion(t, twoSites)
		r.launch(r.lab.Client(lab.Home("a")), "chromium", "firefox")
		r.muted = true
		r.joinAtFirst(func(v *visitor, origin string) {
			r.open(v, origin, "config.startWithAudioMuted=true", "config.startWithVideoMuted=true")
			r.must(v.page.Eval(inBackground, nil))
			r.clickJoin(v)
		})
		r.awaitArmed()
		started := time.Now()
		for _, v := range r.people {
			r.must(v.page.Eval("atollLab.hide()", nil))
		}
		time.Sleep(5 * time.Second) // the connections are idle
		measure(t, r.lab, func() (problems problemList) {
			resumed := map[*visitor][]time.Duration{}
			for range *killsFlag {
				r.awaitArmed()
				d := r.fail(r.holder(), mode)
				r.awaitResumed(d)
				for _, v := range d.victims {
					var at int64
					r.must(v.page.Eval("atollLab.last.resumed", &at))
					resumed[v] = append(resumed[v], time.UnixMilli(at).Sub(d.at).Round(ms))
				}
				r.repair(d)
			}
			for v, times := range resumed {
				t.Logf("RESULT %s, %s: resumed after %s", t.Name(), r.client(v), describeTimes(times))
				if p95 := percentile(times, 0.95); p95 > time.Second {
					problems.add("%s: the p95 of the time until it has resumed is %v, want 1s at most", r.client(v), p95)
				}
			}
			return problems
		})
		r.checkNobodyLeft(started)
		for _, v := range r.people {
			r.must(v.page.Eval(`document.querySelector('[data-testid=mute]').click()`, nil))
		}
		r.awaitAudio()
	})
}

// TestFailoverKeepsMeeting checks what must be whole afterwards: chat that was sent during the failure, the roles, and the recording.
func TestFailoverKeepsMeeting(t *testing.T) {
	eachMode(t, func(t *testing.T, mode failureMode) {
		store := t.TempDir()
		r := newRegion(t, twoSites, "--recordings", store, "--record", failoverRoom)
		r.meet(r.lab.Client(lab.Home("a")))
		for _, v := range r.people {
			r.must(v.page.Wait("document.querySelector('.recording-mark')", stepTimeout))
		}
		started := time.Now()
		var lines []string
		for round := range *killsFlag {
			r.awaitArmed()
			for _, v := range r.people {
				lines = append(lines, fmt.Sprintf("round %d from %s.", round, name(v.number)))
				r.must(v.page.Fill(r.openChat(v), lines[len(lines)-1]))
			}
			d := r.fail(r.holder(), mode)
			for _, v := range r.people {
				r.must(v.page.Press(testID("chat-input"), "Enter"))
			}
			r.awaitResumed(d)
			r.repair(d)
			time.Sleep(5 * time.Second) // the restarted node records again
		}
		for k, v := range r.people {
			for _, line := range lines {
				r.must(v.page.Wait(chatCount(line)+" === 1", stepTimeout))
			}
			r.closeChat(v)
			r.must(v.page.Wait(fmt.Sprintf("!!document.querySelector('[data-testid=leave][aria-haspopup]') === %t", k == 0), time.Second)) // a moderator's menu
		}
		r.checkNobodyLeft(started)
		lasted := time.Since(started)
		r.leave(r.people[1])
		r.must(hangUp(r.people[0].page))
		r.must(r.people[0].page.Click("text=Stop it and leave"))
		r.checkRecording(store, lasted)
	})
}

// checkRecording checks that there is one recording, which has lasted long enough, and in which the tones never pause for more than a second.
func (r *failoverRig) checkRecording(store string, atLeast time.Duration) {
	r.Helper()
	var list struct{ Recordings []struct{ State string } }
	r.must(lab.Eventually(r.Context(), time.Minute, func(ctx context.Context) error {
		body, err := r.lab.Node("a").Get(ctx, "http://127.0.0.1:9090/api/v1/recordings")
		if err == nil && (json.Unmarshal(body, &list) != nil || len(list.Recordings) != 1 || list.Recordings[0].State != "ready") {
			err = fmt.Errorf("the recordings are %s, want one that is ready", body)
		}
		return err
	}))
	files, err := filepath.Glob(filepath.Join(store, "*", "*.webm"))
	r.must(err)
	var seconds float64
	var file string
	for _, candidate := range files { // the parts stay until they have been joined
		out, err := exec.Command("ffprobe", "-v", "error", "-show_entries", "format=duration", "-of", "csv=p=0", candidate).Output()
		if length, _ := strconv.ParseFloat(strings.TrimSpace(string(out)), 64); err == nil && length > seconds {
			seconds, file = length, candidate
		}
	}
	if seconds < atLeast.Seconds() {
		r.Fatalf("the longest of %q lasts %.1f s, want %v", files, seconds, atLeast)
	}
	// Gaps in the timestamps become silence. The ends are left out, when only one is there or nobody.
	out, err := exec.Command("ffmpeg", "-nostats", "-i", file, "-vn", "-af", "aresample=async=1,"+
		fmt.Sprintf("atrim=1:%.1f,silencedetect=n=-50dB:d=0.1", seconds-1), "-f", "null", "-").CombinedOutput()
	r.must(err)
	var pauses []float64
	for _, after := range strings.Split(string(out), "silence_duration: ")[1:] {
		pause, err := strconv.ParseFloat(strings.Fields(after)[0], 64)
		r.must(err)
		pauses = append(pauses, pause)
	}
	r.Logf("RESULT %s: the recording lasts %.1f s, and pauses for %.2f s", r.Name(), seconds, pauses)
	if len(pauses) > 0 && slices.Max(pauses) > 1 {
		r.Errorf("the recording pauses for %.2f s, want 1 s at most", pauses)
	}
}

// TestFailoverWithoutCause cuts the link between the two nodes of a region, and heals it. That moves nobody. Neither the fence nor the
// ICE restart that arms the standby again loses audio.
func TestFailoverWithoutCause(t *testing.T) {
	r := newRegion(t, twoSites)
	r.meet(r.lab.Client(lab.Home("a")))
	r.awaitArmed()
	holder, started := r.holder(), time.Now()
	served := r.servedBy(holder)
	measure(t, r.lab, func() (problems problemList) {
		for range *killsFlag {
			for _, step := range []struct {
				name string
				do   func()
			}{
				{"cut", func() { r.must(r.lab.Partition("a", "b")); time.Sleep(4 * time.Second) }},
				{"armed again", func() { r.must(r.lab.Heal("a", "b")); r.awaitArmed() }},
			} {
				from, before := time.Now(), r.lostAudio()
				step.do()
				missed, lost := r.missed(from)[r.people[0]].audio, r.lostAudio()-before
				t.Logf("RESULT %s, %s: the longest gap in audio is %v, and %d packets are lost", t.Name(), step.name, missed, lost)
				if missed > maxCalmGap || lost > 0 {
					problems.add("%s: the longest gap in audio is %v and %d packets are lost, want %v at most and none", step.name, missed, lost, maxCalmGap)
				}
				for _, v := range r.people {
					r.logTimeline(v, from)
				}
			}
		}
		return problems
	})
	if now := r.servedBy(holder); len(now) != len(served) {
		t.Errorf("the node serves %v, before %v", now, served)
	}
	for _, v := range r.people {
		r.must(v.page.Wait("atollLab.last.resumed === 0 && atollLab.connections.length === 1", time.Second))
	}
	r.checkNobodyLeft(started)
}

// lostAudio returns how many audio packets all visitors have lost so far.
func (r *failoverRig) lostAudio() (sum int) {
	r.Helper()
	for _, v := range r.people {
		var lost int
		r.must(v.page.Eval("atollLab.streams().then(({ inbound }) => inbound.reduce((n, s) => n + (s.kind === 'audio' ? s.packetsLost : 0), 0))", &lost))
		sum += lost
	}
	return sum
}
