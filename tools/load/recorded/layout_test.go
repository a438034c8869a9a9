//go:build load && linux

package recorded_test

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/actor"
	"github.com/atoll-mesh/atoll/tools/load/recorded/judge"
)

const (
	grid = "video.mp4?layout=grid"
	// The shares of a picture that a role's colour has at least if it is shown small or large.
	small, large = 0.005, 0.15
)

// wantAreas checks that a picture has at least that much of each role, and nothing of the others.
func wantAreas(t *testing.T, film *judge.Film, at time.Duration, want [len(actor.Roles)]float64) {
	t.Helper()
	got, err := film.Areas(t.Context(), at)
	check(t, err)
	for role, least := range want {
		if got[role] < least || least == 0 && got[role] >= small {
			t.Errorf("at %v the roles have %.3f of the picture, want at least %v", at, got, want)
			return
		}
	}
}

func TestLayouts(t *testing.T) {
	n := loneNode(t, t.TempDir(), "--ffmpeg", need(t, "ffmpeg"))
	m := meet(t, 0, n, n, n)
	m.record()
	m.share(3*time.Second, 11*time.Second)
	m.until(15 * time.Second)
	m.stop()
	m.End()
	m.ready(n, 0)
	if info, err := m.link(n).Ready(t.Context()); err != nil || !info.Grid || info.Converted || info.Play != "video.webm" {
		t.Errorf("the recording is %+v, want a grid, and the stored file to play: %v", info, err)
	}

	// The second actor presents, also while the third speaks.
	film, _ := m.judgeTranscoded(m.download(n, "video.mp4"))
	for _, at := range []time.Duration{5 * time.Second, 10 * time.Second} {
		wantAreas(t, film, at, [...]float64{0, small, 0, large})
	}
	wantAreas(t, film, 3*time.Second/2, [...]float64{large, 0, 0, 0})

	film = m.decode(m.download(n, grid))
	for _, at := range []time.Duration{2 * time.Second, 14 * time.Second} {
		wantAreas(t, film, at, [...]float64{small, small, small, 0})
	}
	if want := m.truth.Recorded.Length(); (film.Length - want).Abs() > time.Second {
		t.Errorf("the grid lasts %v, want %v", film.Length, want)
	}
}
