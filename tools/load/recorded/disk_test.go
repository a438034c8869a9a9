//go:build load && linux

package recorded_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/actor"
)

const (
	inNamespace  = "RECORDING_TEST_NAMESPACE"
	maxTold      = 5 * time.Second
	maxPowerLoss = 10 * time.Second
)

// TestMain runs the tests in a mount namespace if it may, so that their mounts end with them.
func TestMain(m *testing.M) {
	if os.Getenv(inNamespace) == "" {
		runtime.LockOSThread() // the death signal follows the thread
		cmd := exec.Command("/proc/self/exe", os.Args[1:]...)
		cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), inNamespace+"=1"), os.Stdout, os.Stderr
		cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
		if cmd.Start() == nil {
			_ = cmd.Wait()
			os.Exit(cmd.ProcessState.ExitCode())
		}
	}
	m.Run()
}

func mount(t *testing.T, args ...string) (folder string) {
	t.Helper()
	if os.Getenv(inNamespace) == "" {
		t.Skip("mounting needs root")
	}
	folder = t.TempDir()
	if out, err := exec.Command("mount", append(args, folder)...).CombinedOutput(); err != nil {
		t.Skipf("this kernel does not mount %v: %v: %s", args, err, out)
	}
	t.Cleanup(func() { command(t, "umount", folder) })
	return folder
}

// ext4 returns an empty file system in a file.
func ext4(t *testing.T) (image string) {
	t.Helper()
	image = filepath.Join(t.TempDir(), "disk")
	command(t, need(t, "mkfs.ext4"), "-q", "-E", "lazy_itable_init=0", image, "1G")
	return image
}

// fill takes all the free space of a disk.
func fill(t *testing.T, disk string) (mend func()) {
	ballast, err := os.Create(filepath.Join(disk, "ballast"))
	check(t, err)
	for block := make([]byte, 1<<20); err == nil; {
		_, err = ballast.Write(block)
	}
	check(t, ballast.Close())
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
	return func() { check(t, os.Remove(ballast.Name())) }
}

// freeze blocks all writes to a disk. A shell thaws it when its input ends, even if the test is killed or interrupted.
func freeze(t *testing.T, disk string) (mend func()) {
	cmd := exec.Command("sh", "-c", `"$0" -f "$1" && { echo; read -r _; "$0" -u "$1"; }`, need(t, "fsfreeze"), disk)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	in, err := cmd.StdinPipe()
	check(t, err)
	out, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	mend = sync.OnceFunc(func() {
		_ = in.Close()
		_ = cmd.Wait()
	})
	t.Cleanup(mend)
	if _, err := out.Read(make([]byte, 1)); err != nil {
		t.Skip("this kernel does not freeze the file system")
	}
	return mend
}

// The disk holds the node's data and the store.
func TestDiskFails(t *testing.T) {
	t.Run("full", func(t *testing.T) { diskFails(t, mount(t, "-t", "tmpfs", "-o", "size=256m", "tmpfs"), fill) })
	t.Run("stalled", func(t *testing.T) { diskFails(t, mount(t, "-o", "loop", ext4(t)), freeze) })
}

func diskFails(t *testing.T, disk string, fail func(*testing.T, string) (mend func())) {
	n := loneNode(t, disk)
	m := meet(t, 0, n, n, n)
	m.record()
	m.until(12 * time.Second)
	var before []actor.Reception
	for _, a := range m.Actors {
		before = append(before, a.Reception())
	}
	mend := fail(t, disk)
	failed := time.Now()
	off, err := m.Told(t.Context(), "off")
	check(t, err)
	t.Logf("everybody is told after %v, with the reason %q", off.At.Sub(failed).Round(time.Millisecond), off.Failure)
	if off.At.Sub(failed) > maxTold || off.Failure == "" {
		t.Errorf("want a failure within %v", maxTold)
	}
	time.Sleep(time.Until(failed.Add(12 * time.Second)))
	for role, a := range m.Actors {
		if err := undisturbed(t, before[role], a.Reception(), time.Since(failed)); err != nil {
			t.Errorf("%s: %v", actor.Roles[role].Name, err)
		}
	}
	mend()
	m.ready(n, 0)
	m.End()
	// What waited in memory may be lost, or be written after all.
	m.truth.Recorded.To, m.truth.MayLose = off.At, off.At.Sub(failed)+maxCrashLoss
	m.judge(m.download(n, "video.webm"))
}

// undisturbed checks what an actor has received of two others.
func undisturbed(t *testing.T, before, after actor.Reception, during time.Duration) error {
	t.Helper()
	packets, lost := after.Packets-before.Packets, after.Lost-before.Lost
	var longest time.Duration
	for _, o := range after.Outages[len(before.Outages):] {
		longest = max(longest, o.Length())
	}
	t.Logf("%d packets arrived and %d were lost; the longest outage was %v", packets, lost, longest)
	// Two microphones and two cameras send at least 150 packets a second.
	if lost > 0 || longest > time.Second || float64(packets) < 150*during.Seconds() {
		return fmt.Errorf("the meeting was disturbed for %v", during.Round(time.Second))
	}
	return nil
}

// A copy of a mounted image holds what has reached the disk, and nothing of the page cache above it.
func TestPowerLoss(t *testing.T) {
	image := ext4(t)
	n := loneNode(t, mount(t, "-o", "loop,commit=600", image))
	m := meet(t, loss, n, n)
	m.record()
	m.until(19800 * time.Millisecond) // shortly before an fsync is due
	m.truth.Recorded.To, m.truth.MayLose = time.Now(), maxPowerLoss
	n.Kill()
	command(t, "cp", "--sparse=always", image, image+"-after")
	m.End()
	after := loneNode(t, mount(t, "-o", "loop", image+"-after"))
	m.ready(after, 0)
	m.judge(m.download(after, "video.webm"))
}
