package machine

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// A resource is missing for 15 minutes. The cause is logged at the start and again while it lasts.
func TestCausesAreLogged(t *testing.T) {
	for name, c := range map[string]struct {
		open, write error
		text        string
		lines       int
	}{
		"all is well":         {nil, nil, "", 0},
		"no descriptors":      {syscall.EMFILE, syscall.EMFILE, "no file descriptors are left", 2},
		"none on the machine": {syscall.ENFILE, syscall.ENFILE, "no file descriptors are left", 2},
		"a full disk":         {nil, syscall.ENOSPC, "no space left on device", 2},
		"a read-only disk":    {nil, syscall.EROFS, "read-only file system", 2},
	} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			m := New(func() error { return wrap(c.write) }, slog.New(slog.NewTextHandler(&out, nil)))
			m.open = func() error { return wrap(c.open) }
			synctest.Test(t, func(*testing.T) {
				for range 15 * 60 {
					m.checkResources(time.Now())
					time.Sleep(time.Second)
				}
			})
			if lines := strings.Count(out.String(), "\n"); lines != c.lines || strings.Count(out.String(), c.text) < lines {
				t.Errorf("want %d lines with %q, got\n%s", c.lines, c.text, &out)
			}
			s := m.State()
			if got := !s.FilesExhausted.IsZero(); got != (c.open != nil) {
				t.Errorf("no files: %v", s.FilesExhausted)
			}
			if got := s.DiskErr != nil; got != (c.open == nil && c.write != nil) {
				t.Errorf("disk: %v", s.DiskErr)
			}
		})
	}
}

func wrap(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("open x: %w", err)
}

func TestClockStep(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	for step, logged := range map[time.Duration]bool{0: false, 5 * time.Millisecond: false, time.Second: true, -2 * time.Hour: true} {
		var out bytes.Buffer
		m := New(nil, slog.New(slog.NewTextHandler(&out, nil)))
		m.write = func() error { return nil }
		m.checkClock(now, step)
		if got := strings.Contains(out.String(), "clock was set") && strings.Contains(out.String(), "ahead="+step.String()); got != logged {
			t.Errorf("a step of %v: %q", step, &out)
		}
		if s := m.State(); s.ClockStepped.Equal(now) != logged || logged && s.ClockStep != step {
			t.Errorf("a step of %v: %+v", step, s)
		}
	}
}
