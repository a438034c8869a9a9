package watch

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, path, text string, modified int64) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o700))
	must(t, os.WriteFile(path, []byte(text), 0o600))
	must(t, os.Chtimes(path, time.Time{}, time.Unix(modified, 0)))
}

func run(t *testing.T, paths ...string) (*Watcher, *atomic.Int32) {
	w, reloads := New(), new(atomic.Int32)
	w.Add(func() { reloads.Add(1) }, paths...)
	go w.Run(t.Context().Done())
	return w, reloads
}

func wait(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestChangesAreSeenByContent(t *testing.T) {
	for _, padding := range []string{"", strings.Repeat(" ", maxSmallFile)} {
		for name, c := range map[string]struct {
			change func(t *testing.T, dir, path string)
			want   int32
		}{
			"same time and size": {func(t *testing.T, _, path string) { write(t, path, "two"+padding, 100) }, 1},
			"older time":         {func(t *testing.T, _, path string) { write(t, path, "two"+padding, 1) }, 1},
			"same content":       {func(t *testing.T, _, path string) { write(t, path, "one"+padding, 200) }, 0},
			"deleted":            {func(t *testing.T, _, path string) { must(t, os.Remove(path)) }, 1},
			"link swapped": {func(t *testing.T, dir, _ string) {
				write(t, filepath.Join(dir, "v2", "file"), "two"+padding, 100)
				must(t, os.Symlink("v2", filepath.Join(dir, "..tmp")))
				must(t, os.Rename(filepath.Join(dir, "..tmp"), filepath.Join(dir, "..data")))
			}, 1},
		} {
			t.Run(name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					dir := t.TempDir()
					path := filepath.Join(dir, "file")
					write(t, filepath.Join(dir, "v1", "file"), "one"+padding, 100)
					must(t, os.Symlink("v1", filepath.Join(dir, "..data")))
					must(t, os.Symlink("..data/file", path))
					_, reloads := run(t, path)
					wait(5 * time.Second)
					passKernelTick(t, dir, path)
					c.change(t, dir, path)
					for _, d := range []time.Duration{MaxDelay, 10 * time.Second} {
						wait(d)
						if got := reloads.Load(); got != c.want {
							t.Errorf("%d reloads of a file of %d bytes, want %d", got, len(padding)+3, c.want)
						}
					}
				})
			})
		}
	}
}

// passKernelTick returns when a write gets a later change time than the file has. Virtual time does not move the kernel's clock.
func passKernelTick(t *testing.T, dir, path string) {
	probe := filepath.Join(dir, "probe")
	for {
		write(t, probe, "", 0)
		if scanFile(probe, file{}).inode.changed != scanFile(path, file{}).inode.changed {
			return
		}
	}
}

func TestFilesBeingWrittenWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cert, key := filepath.Join(t.TempDir(), "cert"), filepath.Join(t.TempDir(), "key")
		_, reloads := run(t, cert, key)
		for i := range 10 {
			write(t, []string{cert, key}[i%2], strings.Repeat("x", i), 1)
			wait(2 * time.Second)
		}
		if reloads.Load() != 0 {
			t.Error("files that still grow were reloaded")
		}
		wait(MaxDelay)
		if got := reloads.Load(); got != 1 {
			t.Errorf("%d reloads, want 1", got)
		}
	})
}

func TestReloadIsImmediateAndNotHeldUpBySlowFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "file")
		w, reloads := run(t, path)
		w.Add(func() { time.Sleep(time.Minute) }, path)
		w.Add(func() { t.Error("a group without files was reloaded") }, "")
		for want := range int32(2) {
			w.Reload()
			synctest.Wait()
			if got := reloads.Load(); got != want+1 {
				t.Errorf("%d reloads, want %d", got, want+1)
			}
		}
		wait(3 * time.Minute)
	})
}

func TestLargeFileIsNotReadAgain(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	write(t, path, strings.Repeat("x", maxSmallFile+1), 1)
	f := scanFile(path, scanFile(path, file{}))
	f.digest[0]++
	if scanFile(path, f).digest != f.digest {
		t.Error("an untouched file was hashed again")
	}
}
