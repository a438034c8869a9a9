package lectures

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestPausedTimeIsLeftOut(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, w *cluster) {
		host := w.join(0, "hall")
		w.join(2, "hall")
		speak := func(tone int32, d time.Duration) {
			host.tone.Store(tone)
			time.Sleep(d)
			host.tone.Store(silent)
			time.Sleep(100 * time.Millisecond)
		}
		host.ask("start")
		time.Sleep(2 * time.Second)
		speak(lecture, 5*time.Second)

		host.ask("pause")
		speak(aside, 3*time.Second)
		w.Machines[2].Kill()
		if time.Sleep(time.Minute); tier.Long() {
			time.Sleep(time.Hour)
		}
		if list := w.list(0); len(list) != 1 || list[0].State != "recording" || w.announced() > 0 {
			t.Errorf("during the pause, %v is listed and %d are announced", list, w.announced())
		}
		speak(aside, time.Second)

		host.ask("resume")
		speak(lecture, 5*time.Second)
		host.ask("pause")
		speak(aside, 2*time.Second)
		host.ask("stop")
		time.Sleep(5 * time.Second)
		if w.announced() != 1 {
			t.Errorf("%d files are announced after the end", w.announced())
		}

		w.Machines[2].Start()
		time.Sleep(time.Minute)
		files := w.listen(1, w.list(1)[0])
		if got := files[0]; len(files) != 1 || w.announced() != 1 || got[aside] > 0 || got[lecture] < 10*time.Second-maxLost || got[silent] > 13*time.Second {
			t.Errorf("%d are announced, and the files have %v", w.announced(), files)
		}
	})
}
