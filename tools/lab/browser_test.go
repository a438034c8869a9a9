//go:build lab && long && linux

package lab_test

import (
	"net"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

const loopParticipant = 5

// openLoopPage opens, in region eu, a page from region us that calls itself with the media of participant 5.
func openLoopPage(t *testing.T, l *lab.Lab, engine string, clock bool) *lab.Page {
	t.Helper()
	listener, err := l.Node("us").Listen(net.JoinHostPort(l.Node("us").Addr().String(), "8080"))
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.FileServer(http.Dir("testdata")), ReadHeaderTimeout: time.Second}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	origin := "http://" + listener.Addr().String()
	b, err := l.Browser(l.Client("eu"), lab.BrowserOptions{
		Engine: engine, Media: lab.Media{Participant: loopParticipant, Clock: clock}, Secure: []string{origin},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Log("browser", b.Version)
	p, err := b.Open(origin + "/loop.html")
	if err != nil {
		t.Fatal(err)
	}
	if err := p.WaitVideos(1, 20*time.Second); err != nil {
		t.Fatal(err)
	}
	return p
}

// judge returns the page's remote video and audio.
func judge(t *testing.T, p *lab.Page) (lab.Video, lab.Audio) {
	t.Helper()
	r, err := p.Judge(4 * time.Second)
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Videos) != 2 || len(r.Remote()) != 1 || len(r.Audios) != 2 {
		t.Fatalf("judged %d videos, %d of them remote, and %d audio tracks; want 2, 1, 2", len(r.Videos), len(r.Remote()), len(r.Audios))
	}
	v := r.Remote()[0]
	if v.Label != "Far end" {
		t.Errorf("label %q, want the text of the tile", v.Label)
	}
	at := slices.IndexFunc(r.Audios, func(s lab.Audio) bool { return s.Remote })
	if at < 0 || v.Endpoint != "0000000a" || r.Audios[at].Endpoint != v.Endpoint {
		t.Fatalf("video of %q, audio %+v: want endpoint 0000000a", v.Endpoint, r.Audios)
	}
	return v, r.Audios[at]
}

func TestJudgeOfAnIdentity(t *testing.T) {
	t.Run("chromium", func(t *testing.T) { judgeIdentity(t, "chromium") })
	t.Run("firefox", func(t *testing.T) { judgeIdentity(t, "firefox") })
}

func judgeIdentity(t *testing.T, engine string) {
	p := openLoopPage(t, lab.New(t, pair(wan.Impairment{Delay: 20 * ms})), engine, false)
	v, s := judge(t, p)
	id, share := v.Identity()
	t.Logf("%dx%d identity %d (%.2f of %d), %v fps, mean %v", v.Width, v.Height, id, share, len(v.Samples), v.Decoded, v.Mean)
	if id != loopParticipant || share < 0.9 || len(v.Samples) < 30 {
		t.Errorf("identity %d in %.2f of %d samples, want %d", id, share, len(v.Samples), loopParticipant)
	}
	if who, ok := v.Colour(1, 2, 3, 4, 5, 6, 7, 8); !ok || who != loopParticipant {
		t.Errorf("colour %v is that of %d, %v; want %d", v.Mean, who, ok, loopParticipant)
	}
	if v.FPS() < 20 || v.FPS() > 33 {
		t.Errorf("%v frames a second, want about 30", v.FPS())
	}
	if !s.Hears(loopParticipant) || s.Hears(loopParticipant+1) || s.Hears(loopParticipant-1) || !s.Playing {
		t.Errorf("hears 4, 5, 6: %v %v %v, playing %v; reads %v", s.Hears(loopParticipant-1), s.Hears(loopParticipant), s.Hears(loopParticipant+1), s.Playing, s.Spectra)
	}

	// The judge must notice when the tracks stop.
	if err := p.Eval("local.getTracks().forEach((t) => t.stop())", nil); err != nil {
		t.Fatal(err)
	}
	if err := p.Wait("new Promise((r) => setTimeout(r, 1000, true))", 20*time.Second); err != nil {
		t.Fatal(err)
	}
	if v, s = judge(t, p); v.FPS() > 1 || s.Hears(loopParticipant) {
		t.Errorf("after the end: %v frames a second, hears %v", v.FPS(), s.Hears(loopParticipant))
	}
}

// TestPageWithClock measures latency, and then exercises the Page methods.
func TestPageWithClock(t *testing.T) {
	for _, engine := range []string{"chromium", "firefox"} {
		t.Run(engine, func(t *testing.T) {
			p := openLoopPage(t, lab.New(t, pair(wan.Impairment{Delay: 20 * ms})), engine, true)
			t.Run("judge", func(t *testing.T) { judgeClock(t, p) })
			t.Run("steps", func(t *testing.T) { pageSteps(t, p) })
		})
	}
}

func judgeClock(t *testing.T, p *lab.Page) {
	v, s := judge(t, p)
	direct, ok := v.Latency()
	t.Logf("%dx%d median %v, %v fps, mean %v, hears %v", v.Width, v.Height, direct, v.Decoded, v.Mean, s.Hears(loopParticipant))
	if !ok || direct <= 0 || direct > 200*ms {
		t.Errorf("latency %v, %v; want above 0 and at most 200 ms", direct, ok)
	}
	if who, ok := v.Colour(1, 2, 3, 4, 5, 6, 7, 8); !ok || who != loopParticipant {
		t.Errorf("colour %v is that of %d, %v; want %d", v.Mean, who, ok, loopParticipant)
	}
	if v.FPS() < 20 || !s.Hears(loopParticipant) {
		t.Errorf("%v frames a second, hears %v", v.FPS(), s.Hears(loopParticipant))
	}

	// The judge must measure a jitter buffer target of 400 ms.
	if err := p.Eval("b.getReceivers().forEach((r) => (r.jitterBufferTarget = 400))", nil); err != nil {
		t.Fatal(err)
	}
	if err := p.Wait("new Promise((r) => setTimeout(r, 3000, true))", 20*time.Second); err != nil {
		t.Fatal(err)
	}
	v, _ = judge(t, p)
	held, ok := v.Latency()
	t.Logf("held back: median %v", held)
	if !ok || held < direct+250*ms || held > direct+600*ms {
		t.Errorf("latency %v when held back for 400 ms, %v before", held, direct)
	}
}

func pageSteps(t *testing.T, p *lab.Page) {
	for _, err := range []error{p.Fill("[data-testid=field]", "hello"), p.Click(`role=button[name="Again"]`)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if got, err := p.Texts(".said"); err != nil || !slices.Equal(got, []string{"hello", "second"}) {
		t.Errorf("texts %q, %v", got, err)
	}
	if err := p.Wait("document.querySelector('.said').textContent === 'hello'", time.Second); err != nil {
		t.Error(err)
	}
	if err := p.Wait("false", 300*ms); err == nil {
		t.Error("waited for something false without an error")
	}
	if err := p.Eval("nothing.here", nil); err == nil {
		t.Error("a broken expression gave no error")
	}
	if err := p.Screenshot(t.TempDir() + "/page.png"); err != nil {
		t.Error(err)
	}
	if !slices.Contains(p.Console(), lab.ConsoleLine{Type: "warning", Text: "clicked"}) {
		t.Errorf("console %v lacks the warning", p.Console())
	}
	if err := p.Close(); err != nil {
		t.Error(err)
	}
}
