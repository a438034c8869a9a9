package phone

import (
	"context"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/gateway/phone/caller"
	"github.com/atoll-mesh/atoll/node/gateway/phone/menu"
	"github.com/atoll-mesh/atoll/node/gateway/phone/pin"
	"github.com/atoll-mesh/atoll/node/gateway/phone/prompt"
	"github.com/atoll-mesh/atoll/node/gateway/sip"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

const callerNumber = "+493055501234"

var pins = pin.Generator{Keys: identity.FixedKeys([]byte("key")), Stored: func(time.Time, string) (stored.Room, bool) { return stored.Room{}, false }}

// rig is a service at a node with the room "a". It stands in for that room.
type rig struct {
	*testing.T
	service  *Service
	draining chan struct{}
	log      strings.Builder

	mu     sync.Mutex // the test holds it, except while time passes
	events []string   // the prompts, and what the room is asked
	joined caller.Config
	status caller.Status
	spoken []rtp.Header
	tickAt time.Time
}

func run(t *testing.T, test func(*rig)) {
	// Each prompt is one frame, whose constant level tells which it is.
	const header = "RIFF....WAVEfmt \x10\x00\x00\x00\x01\x00\x01\x00\x40\x1f\x00\x00......\x08\x00data...."
	dir := t.TempDir()
	for i, p := range menu.Prompts {
		testfile.WriteAll(t, filepath.Join(dir, "it", string(p)), header+string(slices.Repeat([]byte{byte(132 + 4*i)}, 159)))
	}
	prompts, err := prompt.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		r := &rig{T: t, draining: make(chan struct{})}
		r.service = New(Config{
			Finder:     &Finder{Cluster: peers{}, PINs: pins, Names: func() []string { return []string{"a"} }},
			NumberKeys: identity.FixedKeys([]byte("new"), []byte("old")), Prompts: prompts, Draining: r.draining,
			Log: slog.New(slog.NewTextHandler(&r.log, &slog.HandlerOptions{Level: slog.LevelDebug})),
		})
		r.service.join = func(cfg caller.Config) participant {
			r.locked(func() { r.joined = cfg })
			r.note("join " + cfg.Room)
			return r
		}
		r.locked(func() { test(r) })
		synctest.Wait()
		want(t, "the number is logged", strings.Contains(r.log.String(), callerNumber[1:]), false)
	})
}

func want[T any](t testing.TB, what string, got, want T) {
	t.Helper()
	if !cmp.Equal(got, want, cmp.AllowUnexported(finding{})) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func (r *rig) locked(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *rig) pass(d time.Duration) {
	r.mu.Unlock()
	defer r.mu.Lock()
	time.Sleep(d)
	synctest.Wait()
}

func (r *rig) wantEvents(within time.Duration, events ...string) {
	r.Helper()
	r.pass(within)
	want(r, "events", r.events, events)
	r.events = nil
}

// place sets the caller's status, and skips the prompts that follow.
func (r *rig) place(status caller.Status) {
	r.status = status
	r.pass(time.Second)
	r.events = nil
}

func (r *rig) note(event string)  { r.locked(func() { r.events = append(r.events, event) }) }
func (r *rig) Tick(now time.Time) { r.locked(func() { r.tickAt = now }) }
func (r *rig) ToggleMute()        { r.note("toggle mute") }
func (r *rig) ToggleHand()        { r.note("toggle hand") }
func (r *rig) Leave(broken bool)  { r.note(map[bool]string{false: "leave", true: "break off"}[broken]) }

func (r *rig) Status() (status caller.Status) {
	r.locked(func() { status = r.status })
	return status
}

func (r *rig) Speak(_ time.Time, packet []byte) {
	var h rtp.Header
	if _, err := h.Unmarshal(packet); err != nil {
		r.Error(err)
	}
	r.locked(func() { r.spoken = append(r.spoken, h) })
}

type testLine struct {
	isHungUp atomic.Bool
	rig      *rig
	life     context.Context
	end      context.CancelCauseFunc
	audio    chan sip.Frame
	digits   chan byte
	isHeld   atomic.Bool
	lost     atomic.Uint64
	stall    atomic.Int64 // how long the next Send takes
	peaks    []int16      // of the frames that were sent; the rig's lock guards it
}

func (r *rig) call(room string) *testLine {
	l := &testLine{rig: r, audio: make(chan sip.Frame, 1), digits: make(chan byte, 16)}
	l.life, l.end = context.WithCancelCause(r.Context())
	go func() {
		r.service.Serve(Call{Line: l, SampleRate: 8000, Trunk: "pbx", Language: "it", Number: callerNumber, Name: "Ann", Room: room})
		l.isHungUp.Store(true)
	}()
	r.pass(0)
	return l
}

func (l *testLine) Audio() <-chan sip.Frame { return l.audio }
func (l *testLine) Digits() <-chan byte     { return l.digits }
func (l *testLine) OnHold() bool            { return l.isHeld.Load() }
func (l *testLine) Stats() sip.Stats        { return sip.Stats{Lost: l.lost.Load()} }
func (l *testLine) Done() <-chan struct{}   { return l.life.Done() }
func (l *testLine) Err() error              { return context.Cause(l.life) }

func (l *testLine) Send(pcm []int16) {
	l.rig.locked(func() { l.peaks = append(l.peaks, slices.Max(pcm)) })
	if level := (slices.Min(pcm[100:140]) + 512) / 1024; level > 0 {
		l.rig.note(string(menu.Prompts[level-1]))
	}
	time.Sleep(time.Duration(l.stall.Swap(0)))
}

func (l *testLine) press(keys string) {
	for _, key := range []byte(keys) {
		l.digits <- key
	}
	l.rig.pass(0)
}

func (l *testLine) enterPIN(room string) { l.press(pins.Of(time.Now(), room) + "#") }

func (l *testLine) speak(index int64) {
	l.audio <- sip.Frame{Index: index}
	l.rig.pass(0)
}
