// Package machine notices what a machine takes from a node that runs. People who are in a meeting stay in it; the log and the doctor
// name the cause of what else goes wrong:
//
//	files  no file descriptor is left: nobody new gets in, and the admin API does not answer
//	disk   nothing can be written to the data folder
//	clock  it was set by a second or more, or stood still with the machine: nodes refuse clocks that differ by a minute
//
// What lasts is said every ten minutes.
package machine

import (
	"errors"
	"log/slog"
	"os"
	"sync"
	"syscall"
	"time"
)

const (
	lookEvery  = time.Second
	writeEvery = time.Minute
	sayEvery   = 10 * time.Minute
	leastStep  = time.Second
)

// State is what was noticed. A zero time stands for never.
type State struct {
	FilesExhausted time.Time     // when there was no file descriptor, last
	DiskErr        error         // why nothing can be written now
	ClockStepped   time.Time     // when the clock was set, last, by the new time
	ClockStep      time.Duration // how far ahead
}

// Monitor looks after one machine. Use [New].
type Monitor struct {
	open  func() error // takes a file descriptor and gives it back
	write func() error // writes to the data folder and deletes it again
	log   *slog.Logger

	saidFiles, saidDisk time.Time // these and what follows are Run's alone
	wrote               time.Time
	last                time.Time

	mu    sync.Mutex
	state State
}

// New returns a Watch that tries with write whether the data folder takes anything.
func New(write func() error, log *slog.Logger) *Monitor {
	return &Monitor{open: openNothing, write: write, log: log}
}

func openNothing() error {
	f, err := os.Open(os.DevNull)
	if err != nil {
		return err
	}
	return f.Close()
}

// Run looks every second until stop is closed.
func (w *Monitor) Run(stop <-chan struct{}) {
	ticker := time.NewTicker(lookEvery)
	defer ticker.Stop()
	w.last = time.Now()
	for {
		select {
		case <-ticker.C:
		case <-stop:
			return
		}
		now := time.Now()
		// Differences of times go by the monotonic clock, unless Round takes it off.
		w.clock(now, now.Round(0).Sub(w.last.Round(0))-now.Sub(w.last))
		w.last = now
		w.look(now)
	}
}

// clock takes how far the clock went ahead of the time that passed since it was looked at last.
func (w *Monitor) clock(now time.Time, step time.Duration) {
	if step.Abs() < leastStep {
		return
	}
	w.log.Warn("the machine's clock was set, or the machine was suspended", "ahead", step.Round(time.Millisecond))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.state.ClockStepped, w.state.ClockStep = now, step
}

func (w *Monitor) look(now time.Time) {
	if err := w.open(); spent(err) {
		if due(&w.saidFiles, now) {
			w.log.Error("no file descriptors are left: nobody new gets in; raise the limit of open files (LimitNOFILE, ulimit -n)", "limit", limit(), "error", err)
		}
		w.mu.Lock()
		w.state.FilesExhausted = now
		w.mu.Unlock()
		return // nothing can be written either
	}
	if !w.wrote.IsZero() && now.Sub(w.wrote) < writeEvery {
		return
	}
	w.wrote = now
	if err := w.write(); err != nil && !spent(err) && due(&w.saidDisk, now) {
		w.log.Error("nothing can be written to the data folder; meetings go on", "error", err)
	}
}

// spent reports whether err says that the process or the machine has no file descriptors left.
func spent(err error) bool { return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) }

// due reports whether something that was said at last is to be said again.
func due(last *time.Time, now time.Time) bool {
	if !last.IsZero() && now.Sub(*last) < sayEvery {
		return false
	}
	*last = now
	return true
}

// limit returns how many files the process may have open, 0 when that is not known.
func limit() uint64 {
	var l syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &l); err != nil {
		return 0
	}
	return uint64(l.Cur)
}

// State returns what was noticed, and tries the disk now.
func (w *Monitor) State() State {
	err := w.write()
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.state
	if !spent(err) {
		s.DiskErr = err
	}
	return s
}
