//go:build load && linux

package recorded_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/recorded/judge"
)

const (
	drivers = "../../lab/browser"
	maxSeek = time.Second
)

// play has a browser seek in the file at a URL, and play it to the end.
func play(t *testing.T, browser, url string, length time.Duration, samples []sample) {
	if _, err := os.Stat(filepath.Join(drivers, "node_modules")); err != nil {
		t.Skipf("tools/lab/install.sh installs the browsers' drivers: %v", err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, need(t, "node"), filepath.Join(drivers, "play.mjs"), need(t, browser), filepath.Join(t.TempDir(), "profile"), url)
	for _, s := range samples {
		cmd.Args = append(cmd.Args, fmt.Sprint(s.Seconds))
	}
	var said bytes.Buffer
	cmd.Stderr, cmd.WaitDelay = &said, 10*time.Second
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // the driver then closes its browser
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %s", err, &said)
	}
	var seen struct {
		Duration, Ended float64
		Seeks           []struct {
			Milliseconds, Position float64
			Colour                 [3]uint8
		}
	}
	check(t, json.Unmarshal(out, &seen))
	if math.Abs(seen.Duration-length.Seconds()) > 0.2 || math.Abs(seen.Ended-length.Seconds()) > 0.2 {
		t.Errorf("the video is %.2f s long and ended at %.2f s, want %v", seen.Duration, seen.Ended, length)
	}
	var took []time.Duration
	for i, want := range samples {
		got := seen.Seeks[i]
		took = append(took, time.Duration(got.Milliseconds)*time.Millisecond)
		if role := judge.Recognize(got.Colour); role != want.role || math.Abs(got.Position-want.Seconds) > 0.1 || took[i] > maxSeek {
			t.Errorf("a seek to %.1f s shows role %d at %.1f s after %v, want role %d within %v", want.Seconds, role, got.Position, took[i], want.role, maxSeek)
		}
	}
	t.Logf("%.2f s long, played to %.2f s; seeks took %v", seen.Duration, seen.Ended, took)
}
