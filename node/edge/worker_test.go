package edge

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// member is a forwarder in a room.
type member struct {
	forwarder
	room string
}

func (m member) Room() string { return m.room }

// A shard that gets twice the work that it can do runs all audio in order and soon, at the expense of video.
func TestOverloadedWorkerKeepsAudio(t *testing.T) {
	simulate(t, func(t *testing.T, e *simulatedEdge) {
		tr, _ := e.connect(forwarder{})
		var audio []int
		var slowest time.Duration
		forwarded := 0
		for i := range 1000 {
			posted := time.Now()
			tr.Shard().Post(func(dropped bool) {
				if !dropped {
					forwarded++
					time.Sleep(4 * time.Millisecond)
				}
			}, true)
			tr.Shard().Post(func(dropped bool) {
				if !dropped {
					audio = append(audio, i)
				}
				if i > 200 {
					slowest = max(slowest, time.Since(posted))
				}
			}, false)
			time.Sleep(2 * time.Millisecond)
		}
		if !e.Load()[1].Overloaded {
			t.Error("the queue is not overloaded")
		}
		time.Sleep(time.Second)
		synctest.Wait()
		if len(audio) != 1000 || !slices.IsSorted(audio) || slowest > maxVideoDelay+10*time.Millisecond {
			t.Errorf("%d audio tasks ran, the slowest after %v", len(audio), slowest)
		}
		if forwarded < 490 || forwarded+int(e.Stats().Shed) != 1000 {
			t.Errorf("%d video tasks ran, and %d were dropped", forwarded, e.Stats().Shed)
		}
		if q := e.Load()[1]; q.Overloaded || q.Delay != 0 || q.Busy < 2*time.Second {
			t.Errorf("afterwards: %+v", q)
		}
	})
}

func TestInboxIsBounded(t *testing.T) {
	simulate(t, func(t *testing.T, e *simulatedEdge) {
		tr, _ := e.connect(forwarder{})
		release := make(chan struct{})
		defer close(release)
		tr.Shard().Post(func(bool) { <-release }, false)
		synctest.Wait()
		for _, c := range []struct {
			video bool
			fit   int
		}{{true, maxVideoTasks}, {false, maxTasks - maxVideoTasks}} {
			refused := 0
			for range c.fit + 10 {
				tr.Shard().Post(func(dropped bool) {
					if dropped {
						refused++
					}
				}, c.video)
			}
			if refused != 10 {
				t.Errorf("video %v: %d tasks were refused, want 10", c.video, refused)
			}
		}
	})
}
