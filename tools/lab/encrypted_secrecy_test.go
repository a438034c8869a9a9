//go:build lab && long && linux

package lab_test

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httputil"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/fake/oidc"
	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// TestEncryptedMarkers searches all that the nodes receive and log for markers in frames and chat, and for the secret.
// The same search finds the markers of a meeting in clear.
func TestEncryptedMarkers(t *testing.T) {
	p := newDuo(t, true, smallCamera)
	talk := func() {
		p.checkMedia()
		for _, v := range p.people {
			p.sendChat(v, nil, chatMarker+name(v.number))
			p.sendChat(v, p.other(v), privateMarker+name(v.number))
		}
		for _, v := range p.people {
			from := name(p.other(v).number)
			p.must(v.page.Wait(reads(chatMarker+from)+" && "+reads(privateMarker+from), 10*time.Second))
		}
	}
	p.room = "markers"
	for _, v := range p.people {
		far := p.other(v).home
		// A browser that has just started measures too coarsely for 40 ms.
		p.must(p.lab.ChangeBoth(lab.Home(v.home), far, func(i *wan.Impairment) { i.Delay = 75 * ms }))
		p.openAndJoin(v, far, p.secret)
		p.awaitJoined(v)
		var origin string
		p.must(v.page.Eval("location.origin", &origin))
		if home := p.homeOf(v, p.room).Region; home != v.home || origin != p.cluster.Member(far).Origin() {
			t.Errorf("%v is served by %s with the page of %s, want the near node and the page that it opened", v, home, origin)
		}
	}
	talk()
	p.wantNothingFound("eu", "fr")

	p.joinBoth("control", nil, nil)
	talk()
	for region := range p.taps {
		if got, want := p.found(region), []string{audioMarker, videoMarker, chatMarker, privateMarker}; !slices.Equal(got, want) {
			t.Errorf("in clear, the node of %s has %q, want %q", region, got, want)
		}
	}
}

// TestEncryptedLogIn logs in at an OpenID provider. The meeting is still encrypted afterwards, and neither the node nor
// the provider has seen the secret.
func TestEncryptedLogIn(t *testing.T) {
	binary := tappedProgram(t)
	p := &duo{mesh: newMesh(t, lab.Topology{Regions: []lab.Region{{Name: "eu"}}}), secret: newSecret()}
	host := p.lab.Node("eu")
	front := newTap(t, host)
	p.cluster.Program, p.taps = binary, map[string]*tap{"eu": front}

	listener, err := host.Listen("127.0.0.1:9000")
	p.must(err)
	t.Cleanup(func() { _ = listener.Close() })
	id := oidc.New(t, "http://127.0.0.1:9000")
	id.Claims = map[string]any{"name": "Ann", "groups": []string{"/teachers"}}
	go func() {
		_ = http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			request, _ := httputil.DumpRequest(r, true)
			front.keep(request)
			id.ServeHTTP(w, r)
		}))
	}()
	clientSecret := filepath.Join(t.TempDir(), "secret")
	p.must(os.WriteFile(clientSecret, []byte(oidc.Secret), 0o600))
	node, err := p.cluster.Start("eu", "--http", hiddenHTTP, "--log", "debug", "--login", fmt.Sprintf(
		`{"openid": {"name": "School", "issuer": %q, "client-id": %q, "client-secret-file": %q}, "rooms": {"moderate": "teachers"}}`, id.URL, oidc.ClientID, clientSecret))
	p.must(err)

	for _, engine := range []string{"chromium", "firefox"} {
		b, err := p.lab.Browser(host, lab.BrowserOptions{Engine: engine, Media: lab.Media{Participant: 1}})
		p.must(err)
		page, err := b.Open("http://localhost:8080/" + engine + "#" + p.secret.parameter())
		p.must(err)
		for _, button := range []string{"join", "log-in", "log-in-at", "join"} {
			p.must(page.Click("[data-testid=" + button + "]"))
		}
		p.must(page.Wait("document.querySelector('[data-phase=joined] [data-local] [aria-label=Moderator]')", 20*time.Second))
		if status, err := node.Room(t.Context(), engine); err != nil || !status.Encrypted {
			t.Errorf("%s: the room is %+v, %v", engine, status, err)
		}
		signalling, _ := front.take()
		if !bytes.Contains(signalling, []byte("code_challenge=")) || !bytes.Contains(signalling, []byte(p.secret.check())) {
			t.Errorf("%s: the tap lacks the login, or the join with the link's check value", engine)
		}
		front.keep(signalling)
		p.wantNothingFound("eu")
		b.Close()
	}
}

// TestEncryptedRemoval tells one page that the other was removed, while the nodes go on forwarding to that one. A third
// participant acknowledges no key, so that the new one is used as late as possible.
func TestEncryptedRemoval(t *testing.T) {
	p := newDuo(t, true, smallCamera)
	for _, removed := range p.people {
		p.joinBoth(fmt.Sprint("removal", removed.number), p.secret, p.secret)
		p.checkMedia()
		stays := p.other(removed)
		tap := p.taps[stays.home]
		tap.inject(p.secret.arrival(p.room, "f0000001"))
		tap.setEditor(func(_ *tappedSocket, toPage bool, message string) string {
			if toPage && strings.HasPrefix(message, "<presence") && strings.Contains(message, "/"+removed.endpoint+`"`) {
				return ""
			}
			return message
		})
		time.Sleep(time.Second)
		at := time.Now()
		tap.inject(removal(p.room, removed.endpoint))
		p.sendChat(stays, nil, chatMarker)
		p.must(stays.page.Wait(reads(chatMarker), 10*time.Second))
		time.Sleep(time.Until(at.Add(2500 * ms))) // with what was in the jitter buffer
		p.wantNothingPlayed(removed)

		_, fed := p.frames(removed, at, time.Now())
		var last time.Duration
		late := map[string]int{}
		for _, f := range fed {
			after := time.UnixMilli(f.At).Sub(at)
			if f.Passed {
				last = after
			}
			if after > 2*time.Second {
				late[f.Kind]++
			}
		}
		t.Logf("RESULT %v decrypts its last frame %v after its removal; after 2 s it is fed %v frames", removed, last.Round(ms), late)
		if last > 2*time.Second || late["audio"] < 50 || late["video"] == 0 {
			t.Errorf("%v decrypts a frame after %v, and is fed %v after 2 s", removed, last, late)
		}
		p.openChat(removed)
		var read bool
		p.must(removed.page.Eval(reads(chatMarker), &read))
		if read {
			t.Errorf("%v reads a message sent after its removal", removed)
		}
		tap.setEditor(nil)
	}
}

func (p *duo) setMedia(mode string) {
	for _, tap := range p.taps {
		tap.setMedia(mode)
	}
}

// TestEncryptedReplay has the nodes forward earlier frames in place of new ones: frames in clear from a meeting before,
// and encrypted ones of this meeting.
func TestEncryptedReplay(t *testing.T) {
	p := newDuo(t, true, smallCamera)
	record := func() {
		p.setMedia("record")
		time.Sleep(2 * time.Second)
		p.setMedia("forward")
	}
	play := func(what string, isForged func(v *visitor, f frameRecord) bool) {
		from := time.Now()
		p.setMedia("play")
		time.Sleep(1500 * ms) // jitter buffers and concealment run out
		for k, r := range p.judge(3*time.Second, p.people) {
			if v := p.people[k]; slices.ContainsFunc(r.Audios, func(s lab.Audio) bool { return s.Remote && s.Hears(p.other(v).number) }) {
				t.Errorf("%v hears %s", v, what)
			}
		}
		p.setMedia("forward")
		to := time.Now()
		for _, v := range p.people {
			_, received := p.frames(v, from, to)
			forged := slices.DeleteFunc(received, func(f frameRecord) bool { return !isForged(v, f) })
			videos, played := countFrames(forged, func(f frameRecord) bool { return f.Kind == "video" }), countFrames(forged, hasPassed)
			t.Logf("RESULT %v plays %d of %d %s, of which %d are video", v, played, len(forged), what, videos)
			if played > 0 || videos < 10 || len(forged)-videos < 100 {
				t.Errorf("%v plays %d of %d %s, of which %d are video", v, played, len(forged), what, videos)
			}
		}
		p.checkMedia()
	}
	p.joinBoth("clear", nil, nil)
	p.awaitVideo(p.people...)
	record()

	p.joinBoth("replay", p.secret, p.secret)
	p.checkMedia()
	play("frames in clear", func(v *visitor, f frameRecord) bool { return !strings.HasPrefix(f.KID, p.other(v).endpoint) })

	from := time.Now()
	record()
	seen, to := make(map[[2]string]bool), time.Now()
	for _, v := range p.people {
		_, received := p.frames(v, from, to)
		for _, f := range received {
			seen[[2]string{f.KID, f.Counter}] = true
		}
	}
	play("replayed frames", func(_ *visitor, f frameRecord) bool { return seen[[2]string{f.KID, f.Counter}] })
}

var mappedSSRC = regexp.MustCompile(`"(ssrc|rtx)":\d+`)

// TestEncryptedUnannouncedStreams has the nodes send frames in clear on other SSRCs than they announce. A browser may
// decode such a stream without a receiver's transform, and play it without an element.
func TestEncryptedUnannouncedStreams(t *testing.T) {
	p := newDuo(t, true, smallCamera)
	p.setMedia("record") // from the first keyframe on
	p.joinBoth("clear", nil, nil)
	p.awaitVideo(p.people...)
	time.Sleep(time.Second) // a short loop repeats its keyframe often
	p.setMedia("play")
	for _, tap := range p.taps {
		next := 1000
		tap.setEditor(func(_ *tappedSocket, toPage bool, message string) string {
			if !toPage || !strings.Contains(message, "SourcesMap") {
				return message
			}
			return mappedSSRC.ReplaceAllStringFunc(message, func(field string) string {
				next++
				return fmt.Sprint(field[:strings.Index(field, ":")+1], next)
			})
		})
	}
	p.joinBoth("unannounced", p.secret, p.secret)
	const totals = `(async () => {
		const total = { energy: 0, frames: 0, bytes: 0 };
		for (const s of (await atollLab.connections[0].getStats()).values()) {
			if (s.type === 'candidate-pair') total.bytes += s.bytesReceived ?? 0;
			if (s.type === 'inbound-rtp') { total.energy += s.totalAudioEnergy ?? 0; total.frames += s.framesDecoded ?? 0; }
		}
		return total;
	})()`
	for _, v := range p.people {
		p.must(v.page.Wait("atollLab.keysAt.length && atollLab.connections[0]?.connectionState === 'connected'", 20*time.Second))
		p.wantNothingPlayed(v)
		p.wantNothingPlayed(v) // a browser takes its time before it adopts a stream
		var total struct{ Energy, Frames, Bytes float64 }
		p.must(v.page.Eval(totals, &total))
		t.Logf("RESULT %v receives %.0f bytes, and decodes %.0f frames and audio with an energy of %g", v, total.Bytes, total.Frames, total.Energy)
		if total.Bytes < 30_000 || total.Frames > 0 || total.Energy > 0 {
			t.Errorf("%v has %+v, want packets that it does not decode", v, total)
		}
	}
}

var (
	proofElement = regexp.MustCompile(`<e2ee [^>]*>(</e2ee>)?`)
	proofKey     = regexp.MustCompile(` key="[\w-]+"`)
	proofCheck   = regexp.MustCompile(` check="[\w-]+"`)
)

// TestEncryptedStrangers has nodes refuse clients without the key, and then lie so that these get in.
func TestEncryptedStrangers(t *testing.T) {
	p := newDuo(t, true, smallCamera)
	chromium, firefox := p.people[0], p.people[1]
	for k, c := range []struct {
		first, second linkSecret
		told          string
	}{
		{p.secret, nil, "ask for the whole link"}, {p.secret, newSecret(), "another key"}, {nil, p.secret, "without encryption"},
	} {
		first, second := p.people[k%2], p.people[1-k%2]
		p.room = fmt.Sprint("refusal", k)
		p.openAndJoin(first, first.home, c.first)
		p.awaitJoined(first)
		p.openAndJoin(second, second.home, c.second)
		p.must(second.page.Wait(fmt.Sprintf("document.querySelector('[data-testid=ending]')?.innerText.includes(%q) && atollLab.connections.length === 0", c.told), 10*time.Second))
	}

	lie := func(room string, edit func(toPage bool, presence string) string, secrets ...linkSecret) {
		for _, v := range p.people {
			p.must(v.page.Close())
			v.page = nil
		}
		for _, tap := range p.taps {
			tap.discard()
			tap.setEditor(func(_ *tappedSocket, toPage bool, message string) string {
				if !toPage && isKeyMessage(message) {
					t.Errorf("%s: a page sends a key to a stranger", room)
				}
				if strings.HasPrefix(message, "<presence") {
					return edit(toPage, message)
				}
				return message
			})
		}
		p.joinBoth(room, secrets...)
		for k, v := range p.people {
			p.must(v.page.Wait("atollLab.connections.some((c) => c.connectionState === 'connected')", 20*time.Second))
			if secrets[k] != nil {
				p.must(v.page.Wait("document.body.innerText.includes('do not have the key of your link')", 10*time.Second))
				p.sendChat(v, nil, chatMarker)
				p.closeChat(v)
			}
		}
		for k, v := range p.people {
			if secrets[k] == nil {
				continue
			}
			p.wantNothingPlayed(v)
			sent, received := p.frames(v, time.Time{}, time.Now().Add(-meterDelay))
			t.Logf("RESULT %s: %v sends %d frames, and plays %d of %d", room, v, len(sent), countFrames(received, hasPassed), len(received))
			if len(sent) < 100 || countFrames(received, hasPassed) > 0 {
				t.Errorf("%s: %v sends %d frames, and plays %d", room, v, len(sent), countFrames(received, hasPassed))
			}
			p.wantNothingFound(v.home)
		}
	}
	ownKey := ` key="` + newPublicKey() + `"`
	lie("swapped-keys", func(toPage bool, presence string) string {
		if !toPage {
			return presence
		}
		return proofKey.ReplaceAllString(presence, ownKey)
	}, p.secret, p.secret)
	lie("another-secret", func(_ bool, presence string) string {
		return proofCheck.ReplaceAllString(presence, ` check="`+p.secret.check()+`"`)
	}, p.secret, newSecret())
	for _, keyed := range []*visitor{chromium, firefox} {
		secrets := make([]linkSecret, 2)
		secrets[keyed.number-1] = p.secret
		lie(fmt.Sprint("said-to-be-clear", keyed.number), func(_ bool, presence string) string { return proofElement.ReplaceAllString(presence, "") }, secrets...)
		if status, err := p.cluster.Member(keyed.home).Room(t.Context(), p.room); err != nil || status.Encrypted {
			t.Errorf("the node takes the room for %+v, %v", status, err)
		}
	}
}
