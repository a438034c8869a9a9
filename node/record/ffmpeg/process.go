package ffmpeg

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	niceness       = 10 // a tenth of the node's share of a contended processor
	maxStderrBytes = 2 << 10
)

var (
	errExited  = errors.New("ffmpeg has ended")
	errStalled = errors.New("ffmpeg does not keep up with its input")
	errHung    = errors.New("ffmpeg did not end in time")
)

// inherited are the variables that ffmpeg gets. The node's others may hold secrets, or name a proxy.
var inherited = []string{"PATH", "LD_LIBRARY_PATH", "HOME", "TMPDIR"}

// timeouts says how long a process may take to read what one Write gives it, and to exit after the end of its input.
type timeouts struct{ read, exit time.Duration }

// job describes one run of ffmpeg.
type job struct {
	path     string
	args     []string
	stdout   io.Writer // may be nil
	isUrgent bool      // it keeps the node's priority
	timeouts timeouts
	extra    *os.File // may be nil; its file descriptor 3
	release  func()   // may be nil; called once, when the process has ended or could not start
}

// process is a running ffmpeg, and the writer of its input.
type process struct {
	timeouts timeouts
	stdin    *os.File
	cancel   context.CancelCauseFunc
	done     chan struct{}
	err      error // valid once done is closed
}

func start(ctx context.Context, j job) (*process, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	p := &process{timeouts: j.timeouts, cancel: cancel, done: make(chan struct{})}
	started := make(chan struct{})
	go func() {
		defer close(p.done)
		defer cancel(nil)
		p.err = p.run(ctx, j, started)
		if j.release != nil {
			j.release()
		}
	}()
	select {
	case <-started:
	case <-p.done:
		if p.stdin == nil {
			return nil, fmt.Errorf("start ffmpeg: %w", p.err)
		}
	}
	return p, nil
}

func (p *process) run(ctx context.Context, j job, started chan<- struct{}) error {
	// The kernel sends Pdeathsig when the thread that started the child ends, so no other goroutine may have it.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	input, stdin, err := os.Pipe()
	if err != nil {
		return err
	}
	defer func() { _ = stdin.Close() }()
	var stderr tail
	cmd := exec.CommandContext(ctx, j.path, append([]string{"-nostdin", "-hide_banner", "-nostats", "-loglevel", "error"}, j.args...)...) //nolint:gosec // the operator names it
	cmd.Stdin = input
	cmd.Stdout = j.stdout
	cmd.Stderr = &stderr
	cmd.Env = slices.DeleteFunc(os.Environ(), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return !slices.Contains(inherited, name)
	})
	// A group of its own covers the children of a wrapper script, and keeps a terminal's Ctrl-C for the node.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 5 * time.Second
	if j.extra != nil {
		cmd.ExtraFiles = []*os.File{j.extra}
	}
	err = cmd.Start()
	_ = input.Close()
	if err != nil {
		return err
	}
	if !j.isUrgent {
		_ = syscall.Setpriority(syscall.PRIO_PGRP, cmd.Process.Pid, niceness) // a sandbox may forbid it
	}
	p.stdin = stdin
	close(started)

	if err = cmd.Wait(); err == nil || errors.Is(err, exec.ErrWaitDelay) {
		return nil
	}
	if err = context.Cause(ctx); err == nil {
		err = fmt.Errorf("ffmpeg failed (%s)", cmd.ProcessState)
	}
	if message := stderr.text(); message != "" {
		return fmt.Errorf("%w: %s", err, message)
	}
	return err
}

// Write passes input on. If that fails, the process has ended.
func (p *process) Write(b []byte) (int, error) {
	_ = p.stdin.SetWriteDeadline(time.Now().Add(p.timeouts.read)) // fails only if the write does
	n, err := p.stdin.Write(b)
	if err == nil {
		return n, nil
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		p.kill(errStalled)
	}
	return n, cmp.Or(p.Close(), errExited)
}

// Close ends the input and waits for the process. It may be called again, and beside Write.
func (p *process) Close() error {
	_ = p.stdin.Close()
	select {
	case <-p.done:
	case <-time.After(p.timeouts.exit):
		p.kill(errHung)
	}
	return p.err
}

func (p *process) kill(why error) {
	p.cancel(why)
	<-p.done
}

// tail keeps the end of what is written to it.
type tail struct {
	kept []byte
	cut  bool
}

func (t *tail) Write(b []byte) (int, error) {
	t.kept = append(t.kept, b...)
	if extra := len(t.kept) - maxStderrBytes; extra > 0 {
		t.kept = slices.Delete(t.kept, 0, extra)
		t.cut = true
	}
	return len(b), nil
}

// text returns the lines as one.
func (t *tail) text() string {
	kept := t.kept
	if t.cut { // the first line has lost its start
		_, kept, _ = bytes.Cut(kept, []byte("\n"))
	}
	text := strings.ToValidUTF8(string(kept), "?")
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r < ' ' }), "; ")
}
