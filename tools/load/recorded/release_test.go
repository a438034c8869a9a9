//go:build load && linux

package recorded_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/release"
)

const released = "../../../" + release.Program

// TestRecordingOfTheLastRelease upgrades a node that has stored a recording, and one that was killed while it wrote one.
func TestRecordingOfTheLastRelease(t *testing.T) {
	if _, err := os.Stat(released); err != nil {
		t.Skipf("make recording-test builds it: %v", err)
	}
	for _, state := range []string{"stored", "spooled"} {
		t.Run(state, func(t *testing.T) {
			clips(t)
			disk := t.TempDir()
			started, err := load.StartNode(t.Context(), released, flagsFor(disk)...)
			check(t, err)
			old := node{started, disk}
			t.Cleanup(func() { _ = old.Stop() }) // it has ended before
			m := meet(t, 0, old, old)
			m.record()
			m.until(20 * time.Second)
			if state == "stored" {
				m.stop()
				oneFile(t, old)
			} else {
				m.truth.Recorded.To, m.truth.MayLose = time.Now(), 5*time.Second
			}
			old.Kill()
			m.End()

			n := loneNode(t, disk, "--ffmpeg", need(t, "ffmpeg"))
			m.ready(n, 0)
			oneFile(t, n)
			if list := command(t, binary(t), "recordings", "list", "--admin", strings.TrimPrefix(n.Admin, "http://")); strings.Count(list, "play@") != 1 {
				t.Errorf("the list is %s", list)
			}
			m.seek(m.judge(m.download(n, "video.webm")))
			m.seek(m.judgeTranscoded(m.download(n, "video.mp4")))
			m.download(n, grid)
		})
	}
}
