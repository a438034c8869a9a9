package archive

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
)

const (
	// The export that was used last is kept whatever its size.
	maxExportBytes  = 4 << 30
	maxExports      = 64
	exportLifetime  = 24 * time.Hour // since its last use
	failureLifetime = time.Minute
)

// exports makes one MP4 at a time and caches the results. There is no queue: clients ask again, and the first after an export starts the next.
type exports struct {
	archive *Archive

	mu      sync.Mutex
	files   map[string]*export // by ID
	running bool
}

type export struct {
	tag, name string // of the copy, and of the file
	cancel    context.CancelFunc
	done      bool
	err       error
	size      int64
	expires   time.Time
}

func (x *exports) path(e *export) string {
	return filepath.Join(x.archive.spool.TempDir(), e.name+".mp4")
}

func (a *Archive) serveMP4(w http.ResponseWriter, r *http.Request, f file, copies []reconcile.Copy, record catalog.Record) error {
	if !a.canExport() {
		http.Error(w, "this node exports no MP4", http.StatusNotImplemented)
		return nil
	}
	switch e := a.exports.get(copies, record); {
	case !e.done:
		retryLater(w, http.StatusAccepted, "the MP4 is being made")
	case e.err != nil:
		http.Error(w, "the export has failed; the node's log has the cause", http.StatusInternalServerError)
	default:
		f.tag, f.contentType, f.size = e.name, "video/mp4", e.size // two exports of one copy may differ
		f.open = func(offset int64) (io.ReadCloser, error) {
			file, err := os.Open(a.exports.path(&e))
			if err != nil {
				a.exports.remove(record.ID)
				return nil, err
			}
			return struct {
				io.Reader
				io.Closer
			}{io.NewSectionReader(file, offset, e.size-offset), file}, nil
		}
		return f.serve(w, r)
	}
	return nil
}

// get returns the state of a copy's export, which it starts if it can.
func (x *exports) get(copies []reconcile.Copy, r catalog.Record) export {
	x.trim()
	x.mu.Lock()
	defer x.mu.Unlock()
	if e := x.files[r.ID]; e != nil && e.tag == r.Tag {
		if e.err == nil {
			e.expires = time.Now().Add(exportLifetime)
		}
		return *e
	}
	a := x.archive
	a.mu.Lock()
	defer a.mu.Unlock()
	if x.running || a.running.Err() != nil {
		return export{}
	}
	replaced := x.files[r.ID]
	ctx, cancel := context.WithCancel(a.running)
	e := &export{tag: r.Tag, name: rand.Text(), cancel: cancel}
	x.files[r.ID], x.running = e, true
	a.workers.Go(func() {
		defer cancel()
		x.discard(replaced)
		x.run(ctx, e, copies, r)
	})
	return export{}
}

func (x *exports) run(ctx context.Context, e *export, copies []reconcile.Copy, r catalog.Record) {
	size, err := x.convert(ctx, x.path(e), copies, r)
	if err != nil && ctx.Err() == nil {
		x.archive.cfg.Log.Warn("cannot export a recording", "recording", r.ID, "error", err)
	}
	x.mu.Lock()
	x.running, e.done, e.size, e.err, e.expires = false, true, size, err, time.Now().Add(exportLifetime)
	if err != nil {
		e.expires = time.Now().Add(failureLifetime)
	}
	unwanted := err != nil || x.files[r.ID] != e
	x.mu.Unlock()
	if unwanted {
		x.discard(e)
	}
	x.trim()
}

func (x *exports) convert(ctx context.Context, name string, copies []reconcile.Copy, r catalog.Record) (size int64, err error) {
	a := x.archive
	if err := errors.Join(a.spool.Fits(2*r.Bytes), os.MkdirAll(filepath.Dir(name), 0o700)); err != nil {
		return 0, err
	}
	// ffmpeg reads for a long time, and a connection to a peer or a bucket would not survive its pauses.
	video, err := a.download(ctx, copies, r)
	if err != nil {
		return 0, err
	}
	defer func() { _ = video.Close() }()
	if err := a.cfg.Export.MP4(ctx, io.NewSectionReader(video, 0, r.Bytes), name); err != nil {
		return 0, err
	}
	info, err := os.Stat(name)
	if err != nil {
		return 0, err
	}
	if len(a.spool.Deleted(r.ID)) > 0 {
		return 0, ErrNotFound
	}
	return info.Size(), nil
}

// trim removes the exports that have expired, and the least recently used while there are too many.
func (x *exports) trim() {
	now, crowded := time.Now(), x.archive.spool.Ready() != nil
	var removed []*export
	x.mu.Lock()
	ids := slices.SortedFunc(maps.Keys(x.files), func(a, b string) int { return x.files[b].expires.Compare(x.files[a].expires) })
	var total int64
	for i, id := range ids {
		e := x.files[id]
		total += e.size
		if e.done && (!now.Before(e.expires) || i >= maxExports || i > 0 && e.err == nil && (total > maxExportBytes || crowded)) {
			delete(x.files, id)
			removed = append(removed, e)
		}
	}
	x.mu.Unlock()
	for _, e := range removed {
		x.discard(e)
	}
}

func (x *exports) remove(id string) {
	if x == nil {
		return
	}
	x.mu.Lock()
	e := x.files[id]
	delete(x.files, id)
	x.mu.Unlock()
	x.discard(e)
}

func (x *exports) discard(e *export) {
	if e != nil {
		e.cancel()
		_ = os.Remove(x.path(e)) // it may not exist, and goes at the next start at the latest
	}
}
