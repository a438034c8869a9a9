// Package watch reports changes of files by their content.
//
// A [Watcher] polls once a second and follows symbolic links, so it sees a file that is rewritten, renamed into place, swapped through a link as
// in Kubernetes, or replaced by one with the same or an older modification time. A file that disappears or becomes unreadable has changed too.
// A change is reported when the content has then stayed the same for three seconds, because its writer may not be done.
//
// Files of up to 64 KiB are hashed at every poll. Larger ones are hashed only when their inode, size or change time (ctime, which no program can
// set) differs from the last poll.
package watch

import (
	"crypto/sha256"
	"io"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

const (
	pollInterval = time.Second
	settlePolls  = 3
	maxSmallFile = 64 << 10

	// MaxDelay is the longest time from the last write to the report.
	MaxDelay = (settlePolls + 1) * pollInterval
)

// Watcher watches groups of files. Its methods are safe for concurrent use.
type Watcher struct {
	interval time.Duration
	wake     chan struct{}

	mu     sync.Mutex
	groups []*group
}

// New returns a watcher without files.
func New() *Watcher { return NewPolling(pollInterval) }

// NewPolling is New with another interval between polls. A change is reported after three intervals.
func NewPolling(interval time.Duration) *Watcher {
	return &Watcher{interval: interval, wake: make(chan struct{}, 1)}
}

// Add has Run call reload when one of the files changes. Call it before the files are first read, so that no change is missed.
// Calls of one reload function never overlap.
func (w *Watcher) Add(reload func(), paths ...string) {
	w.AddFunc(reload, func() []string { return paths })
}

// AddFunc is Add for a list of files that changes. Empty paths are skipped.
func (w *Watcher) AddFunc(reload func(), paths func() []string) {
	g := &group{paths: paths, reload: reload}
	g.seen = g.scan()
	g.reported = g.seen
	w.mu.Lock()
	defer w.mu.Unlock()
	w.groups = append(w.groups, g)
}

// Reload has Run call every reload function now, whether its files have changed or not. It does not wait for them.
func (w *Watcher) Reload() {
	for _, g := range w.snapshot() {
		g.forced.Store(true)
	}
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// Run polls until stop is closed, and returns when no reload function runs any more. A slow file or function delays no other.
func (w *Watcher) Run(stop <-chan struct{}) {
	var polls sync.WaitGroup
	defer polls.Wait()
	ticker := time.NewTicker(w.interval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-w.wake:
		case <-stop:
			return
		}
		for _, g := range w.snapshot() {
			if g.busy.CompareAndSwap(false, true) {
				polls.Go(func() {
					defer g.busy.Store(false)
					g.poll()
				})
			}
		}
	}
}

func (w *Watcher) snapshot() []*group {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.groups)
}

// group is the files that one function reads together, such as a certificate and its key.
type group struct {
	paths        func() []string
	reload       func()
	busy, forced atomic.Bool

	seen, reported []file
	stablePolls    int
}

func (g *group) poll() {
	forced := g.forced.Swap(false)
	current := g.scan()
	g.stablePolls++
	if !sameContent(current, g.seen) {
		g.stablePolls = 0
	}
	g.seen = current
	settled := g.stablePolls >= settlePolls && !sameContent(current, g.reported)
	if settled || forced && len(current) > 0 {
		g.reported = current
		g.reload()
	}
}

func (g *group) scan() []file {
	var files []file
	for _, path := range g.paths() {
		if path == "" {
			continue
		}
		var last file
		if i := len(files); i < len(g.seen) && g.seen[i].path == path {
			last = g.seen[i]
		}
		files = append(files, scanFile(path, last))
	}
	return files
}

type file struct {
	path   string
	digest [sha256.Size]byte // zero when the file cannot be read
	inode  inode
	// cached is set once two scans found the same inode: a write in the same tick of the kernel's clock as the first would not show in it.
	cached bool
}

type inode struct {
	number  uint64
	size    int64
	changed unix.Timespec
}

func sameContent(a, b []file) bool {
	return slices.EqualFunc(a, b, func(a, b file) bool { return a.path == b.path && a.digest == b.digest })
}

func scanFile(path string, last file) file {
	var stat unix.Stat_t
	if err := unix.Stat(path, &stat); err != nil || stat.Mode&unix.S_IFMT != unix.S_IFREG { // a pipe would block
		return file{path: path}
	}
	f := file{path: path, inode: inode{stat.Ino, stat.Size, stat.Ctim}}
	f.cached = f.inode == last.inode && stat.Size > maxSmallFile
	if f.cached && last.cached {
		return last
	}
	opened, err := os.Open(path)
	if err != nil {
		return file{path: path}
	}
	defer func() { _ = opened.Close() }()
	hash := sha256.New()
	if _, err := io.Copy(hash, opened); err != nil {
		return file{path: path}
	}
	hash.Sum(f.digest[:0])
	return f
}
