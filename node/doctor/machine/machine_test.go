package machine

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestCausesAreSaid takes from a node what it needs for a quarter of an hour: the log names the cause when it begins and while it lasts.
func TestCausesAreSaid(t *testing.T) {
	for name, c := range map[string]struct {
		open, write error
		text        string
		lines       int
	}{
		"all is well":            {nil, nil, "", 0},
		"no descriptors":         {syscall.EMFILE, syscall.EMFILE, "no file descriptors are left", 2},
		"none on the machine":    {syscall.ENFILE, syscall.ENFILE, "no file descriptors are left", 2},
		"a full disk":            {nil, syscall.ENOSPC, "no space left on device", 2},
		"a disk that only reads": {nil, syscall.EROFS, "read-only file system", 2},
	} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			w := New(func() error { return wrap(c.write) }, slog.New(slog.NewTextHandler(&out, nil)))
			w.open = func() error { return wrap(c.open) }
			now := time.Unix(1_800_000_000, 0)
			for range 15 * 60 {
				w.look(now)
				now = now.Add(time.Second)
			}
			if lines := strings.Count(out.String(), "\n"); lines != c.lines || strings.Count(out.String(), c.text) < lines {
				t.Errorf("want %d lines with %q, got\n%s", c.lines, c.text, &out)
			}
			s := w.State()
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

func TestTheClockIsSet(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	for step, said := range map[time.Duration]bool{0: false, 5 * time.Millisecond: false, time.Second: true, -2 * time.Hour: true} {
		var out bytes.Buffer
		w := New(nil, slog.New(slog.NewTextHandler(&out, nil)))
		w.write = func() error { return nil }
		w.clock(now, step)
		if got := strings.Contains(out.String(), "clock was set") && strings.Contains(out.String(), "ahead="+step.String()); got != said {
			t.Errorf("a step of %v: %q", step, &out)
		}
		if s := w.State(); s.ClockStepped.Equal(now) != said || said && s.ClockStep != step {
			t.Errorf("a step of %v: %+v", step, s)
		}
	}
}
