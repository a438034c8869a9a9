// Package machine monitors the host of a running node. Participants stay in their meetings when these problems occur;
// the log and the doctor name the cause of whatever else fails:
//
//	files  no file descriptors are left: nobody can connect, and the admin API does not respond
//	disk   the data folder is not writable
//	clock  it stepped by a second or more, or the machine was suspended: nodes reject clocks that differ by a minute
//
// A persistent problem is logged every ten minutes.
package machine

import (
	"errors"
	"log/slog"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/time/rate"
)

const (
	checkInterval     = time.Second
	diskCheckInterval = time.Minute
	logInterval       = 10 * time.Minute
	minClockStep      = time.Second
)

// State holds the observed problems. A zero time means never.
type State struct {
	FilesExhausted time.Time     // when file descriptors last ran out
	DiskErr        error         // why the data folder is not writable now
	ClockStepped   time.Time     // when the clock last stepped, on the new clock
	ClockStep      time.Duration // positive is forward
}

// Monitor watches one machine. Use [New].
type Monitor struct {
	open  func() error // opens and closes a file descriptor
	write func() error // writes and deletes a file in the data folder
	log   *slog.Logger

	filesLog, diskLog    rate.Sometimes
	lastWrite, lastCheck time.Time // owned by Run

	mu    sync.Mutex
	state State
}

// New returns a Monitor that calls write to test whether the data folder is writable.
func New(write func() error, log *slog.Logger) *Monitor {
	return &Monitor{open: openNull, write: write, log: log, filesLog: rate.Sometimes{Interval: logInterval}, diskLog: rate.Sometimes{Interval: logInterval}}
}

func openNull() error {
	f, err := os.Open(os.DevNull)
	if err != nil {
		return err
	}
	return f.Close()
}

// Run checks the machine every second until stop is closed.
func (m *Monitor) Run(stop <-chan struct{}) {
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	m.lastCheck = time.Now()
	for {
		select {
		case <-ticker.C:
		case <-stop:
			return
		}
		now := time.Now()
		// Time differences use the monotonic clock, unless Round strips it.
		m.checkClock(now, now.Round(0).Sub(m.lastCheck.Round(0))-now.Sub(m.lastCheck))
		m.lastCheck = now
		m.checkResources(now)
	}
}

// checkClock records a clock step: how much further the wall clock moved than the monotonic one since the last check.
func (m *Monitor) checkClock(now time.Time, step time.Duration) {
	if step.Abs() < minClockStep {
		return
	}
	m.log.Warn("the machine's clock was set, or the machine was suspended", "ahead", step.Round(time.Millisecond))
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state.ClockStepped = now
	m.state.ClockStep = step
}

func (m *Monitor) checkResources(now time.Time) {
	if err := m.open(); outOfFiles(err) {
		m.filesLog.Do(func() {
			m.log.Error("no file descriptors are left: new clients cannot connect; raise the limit of open files (LimitNOFILE, ulimit -n)", "limit", fileLimit(), "error", err)
		})
		m.mu.Lock()
		m.state.FilesExhausted = now
		m.mu.Unlock()
		return // the disk cannot be tested without a descriptor
	}
	if !m.lastWrite.IsZero() && now.Sub(m.lastWrite) < diskCheckInterval {
		return
	}
	m.lastWrite = now
	if err := m.write(); err != nil && !outOfFiles(err) {
		m.diskLog.Do(func() { m.log.Error("cannot write to the data folder; meetings continue", "error", err) })
	}
}

// outOfFiles reports whether err means that the process or the machine has no file descriptors left.
func outOfFiles(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

// fileLimit returns the process's limit of open files, or 0 if it is unknown.
func fileLimit() uint64 {
	var l syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &l); err != nil {
		return 0
	}
	return uint64(l.Cur)
}

// State tests the disk and returns the observed problems.
func (m *Monitor) State() State {
	err := m.write()
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.state
	if !outOfFiles(err) {
		s.DiskErr = err
	}
	return s
}
