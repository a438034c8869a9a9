package history

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/data/seglog"
)

func TestChecks(t *testing.T) {
	now := time.Date(2026, 3, 4, 10, 0, 0, 0, time.UTC)
	for want, change := range map[string]func(*seglog.Stats){
		"[]": func(h *seglog.Stats) { h.Records = 0 },
		"ok calls: 9 records take 1 MB of 500 MB }":                                      func(h *seglog.Stats) { h.Dropped, h.LastDrop = 1, now.Add(-25*time.Hour) },
		"of 22 MB, a third of the volume":                                                func(h *seglog.Stats) { h.Capacity = 22e6 },
		"warn calls: 3 records were lost, the last 1m0s ago: full":                       func(h *seglog.Stats) { h.Dropped, h.LastDrop, h.DropErr = 3, now.Add(-time.Minute), errors.New("full") },
		"warn calls: 2 records are damaged":                                              func(h *seglog.Stats) { h.Damaged = 2 },
		"the last 2h0m0s, so records are deleted before their time raise calls-max-size": func(h *seglog.Stats) { h.EvictedUntil, h.Bytes = h.Oldest, 490e6 },
		"enlarge the volume":                                                             func(h *seglog.Stats) { h.EvictedUntil, h.Capacity = h.Oldest, 2e6 },
		"ok calls: 9 records":                                                            func(h *seglog.Stats) { h.EvictedUntil, h.Bytes = now.Add(-h.Retention), 490e6 },
		"ok calls: 9 records take 1 MB":                                                  func(h *seglog.Stats) { h.EvictedUntil = h.Oldest },
		"warn calls: records were lost 2h0m0s ago":                                       func(h *seglog.Stats) { h.LastDrop = h.Oldest },
		"fail calls: 2 records are not saved: full":                                      func(h *seglog.Stats) { h.Waiting, h.WaitErr = 2, errors.New("full") },
		"fail calls: records cannot be read or deleted: denied":                          func(h *seglog.Stats) { h.Err = errors.New("denied") },
	} {
		h := seglog.Stats{Records: 9, Bytes: 1e6, Capacity: 500e6, Oldest: now.Add(-2 * time.Hour)}
		h.Limits = seglog.Limits{MaxSize: 500e6, Retention: 24 * time.Hour}
		change(&h)
		if got := Checks(now, "calls", h); len(got) > 1 || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("got %v, want %q", got, want)
		}
	}
}
