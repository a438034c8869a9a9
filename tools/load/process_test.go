package load_test

import (
	"context"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
)

// Pdeathsig fires when the parent's starting thread exits, not the parent process.
func TestProcessOutlivesTheThreadThatStartedIt(t *testing.T) {
	// Two at once, because one of them may run on the main thread, which never exits.
	var children [2]*load.Process
	var locked, ended sync.WaitGroup
	locked.Add(len(children))
	for i := range children {
		ended.Go(func() {
			runtime.LockOSThread() // the thread ends with the goroutine
			locked.Done()
			locked.Wait()
			var err error
			if children[i], err = load.Spawn("sleeper", nil, "sleep", "60"); err != nil {
				t.Error(err)
			}
		})
	}
	ended.Wait()
	late, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	for _, p := range children {
		if p == nil {
			continue
		}
		select {
		case <-p.Ended():
			t.Error("it ended with the thread: ", p.Failure())
		case <-late.Done():
		}
		if err := p.Stop(); err != nil {
			t.Error(err)
		}
	}
}
