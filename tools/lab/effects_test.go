//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// TestEffectsInFirefox checks that blur and noise suppression start in Firefox. The web client's own tests measure them, in Chromium.
func TestEffectsInFirefox(t *testing.T) {
	small := lab.Window{Width: 640, Height: 480}
	m := meet(t, []guest{{engine: "firefox", window: small}, {window: small}})
	sender, receiver := m.pages[0], m.pages[1]
	const sent = "atollLab.connections.at(-1).getSenders().slice(0, 2).map(({ track }) => track)"
	if err := sender.Eval("void (window.plain = "+sent+")", nil); err != nil {
		t.Fatal(err)
	}
	for _, id := range []string{"more", "do-devices", "blur", "noise-suppression", "devices-done"} {
		if err := sender.Click(fmt.Sprintf("[data-testid=%s]", id)); err != nil {
			t.Fatal(err)
		}
	}
	if err := sender.Wait(sent+".every((track) => track && !plain.includes(track))", 30*time.Second); err != nil {
		t.Fatal(err)
	}
	if err := receiver.WaitVideos(1, 30*time.Second); err != nil {
		t.Fatal(err)
	}
	report, err := receiver.Judge(5 * time.Second)
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range report.Videos {
		if !v.Remote {
			continue
		}
		t.Logf("%.0f frames/s, colour %v", v.Received, v.Mean)
		if v.Received == 0 || max(v.Mean[0], v.Mean[1], v.Mean[2]) < 100 {
			t.Error("the blurred video is frozen or black")
		}
	}
	if notices, err := sender.Texts("[data-notice=blur], [data-notice=noise]"); err != nil || len(notices) > 0 {
		t.Errorf("notices %q: %v", notices, err)
	}
}
