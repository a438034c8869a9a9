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
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/render"
	"github.com/atoll-mesh/atoll/node/record/timeline"
)

const (
	// The export that was used last is kept whatever its size.
	maxExportBytes  = 4 << 30
	maxExports      = 64
	exportLifetime  = 24 * time.Hour // since its last use
	failureLifetime = time.Minute
)

// exports makes one file at a time and caches the results. There is no queue: clients ask again, and the first after an export starts the next.
type exports struct {
	archive *Archive

	mu      sync.Mutex
	files   map[exportKey]*export
	running bool
}

type exportKey struct {
	id, tag string
	kind    render.Kind
}

type export struct {
	name    string // of the file
	cancel  context.CancelFunc
	done    bool
	err     error
	size    int64
	expires time.Time
}

func (x *exports) path(e *export) string {
	return filepath.Join(x.archive.spool.TempDir(), e.name)
}

// converts reports whether this node makes the WebM file of a copy, because the stored one lacks an encoder's video.
func (x *exports) converts(r catalog.Record) bool {
	if r.Tracks.Foreign() && x.archive.canExport() {
		return true
	}
	return r.Tracks.Only(bitstream.AV1) && x.archive.store() != nil
}

// hasFailed reports whether the WebM file of a copy could not be made a moment ago. The stored one then has at least the audio.
func (x *exports) hasFailed(r catalog.Record) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	e := x.files[exportKey{r.ID, r.Tag, render.WebM}]
	return e != nil && e.err != nil && time.Now().Before(e.expires)
}

// offers is the part of info.json that says which files a copy gives at this node.
type offers struct {
	MP4       bool   `json:"mp4"`
	Grid      bool   `json:"grid,omitempty"`
	Converted bool   `json:"converted,omitempty"`
	Play      string `json:"play"`
}

func (x *exports) offersOf(r catalog.Record) offers {
	o := offers{MP4: x.archive.canExport(), Grid: x.archive.canExport() && r.Tracks.Grid, Converted: x.converts(r), Play: fileWebM}
	if o.MP4 && r.Tracks.Only(bitstream.H264) {
		o.Play = fileMP4
	}
	return o
}

func (x *exports) serveMP4(w http.ResponseWriter, r *http.Request, f file, copies []reconcile.Copy, record catalog.Record) error {
	f.contentType = "video/mp4"
	switch layout := r.URL.Query().Get("layout"); {
	case !x.archive.canExport():
		http.Error(w, "this node exports no MP4", http.StatusNotImplemented)
	case layout == "" || layout == "speaker":
		return x.serveExport(w, r, f, copies, record, render.MP4)
	case layout != "grid":
		http.Error(w, "want the layout speaker or grid", http.StatusBadRequest)
	case !record.Tracks.Grid:
		http.Error(w, "the recording has no grid, because it never had two videos at once", http.StatusNotFound)
	default:
		f.name = strings.TrimSuffix(f.name, ".mp4") + "-grid.mp4"
		return x.serveExport(w, r, f, copies, record, render.Grid)
	}
	return nil
}

func (x *exports) serveExport(w http.ResponseWriter, r *http.Request, f file, copies []reconcile.Copy, record catalog.Record, kind render.Kind) error {
	switch e := x.get(exportKey{record.ID, record.Tag, kind}, copies, record); {
	case !e.done:
		retryLater(w, http.StatusAccepted, "the file is being made")
	case e.err != nil:
		http.Error(w, "the export has failed; the node's log has the cause", http.StatusInternalServerError)
	default:
		// two exports of one copy may differ
		f.tag = e.name
		f.size = e.size
		f.open = func(offset int64) (io.ReadCloser, error) {
			file, err := os.Open(x.path(&e))
			if err != nil {
				x.remove(record.ID)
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
func (x *exports) get(key exportKey, copies []reconcile.Copy, r catalog.Record) export {
	x.trim()
	x.mu.Lock()
	defer x.mu.Unlock()
	if e := x.files[key]; e != nil {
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
	ctx, cancel := context.WithCancel(a.running)
	e := &export{name: rand.Text() + ".mp4", cancel: cancel}
	if key.kind == render.WebM {
		e.name = rand.Text() + string(catalog.Video)
	}
	x.files[key] = e
	x.running = true
	a.workers.Go(func() {
		defer cancel()
		x.run(ctx, key, e, copies, r)
	})
	return export{}
}

func (x *exports) run(ctx context.Context, key exportKey, e *export, copies []reconcile.Copy, r catalog.Record) {
	size, err := x.convert(ctx, key.kind, x.path(e), copies, r)
	if err != nil && ctx.Err() == nil {
		x.archive.cfg.Log.Warn("cannot export a recording", "recording", r.ID, "as", key.kind, "error", err)
	}
	x.mu.Lock()
	x.running = false
	e.done = true
	e.size = size
	e.err = err
	e.expires = time.Now().Add(exportLifetime)
	if err != nil {
		e.expires = time.Now().Add(failureLifetime)
	}
	unwanted := err != nil || x.files[key] != e
	x.mu.Unlock()
	if unwanted {
		x.discard(e)
	}
	x.trim()
}

func (x *exports) convert(ctx context.Context, kind render.Kind, name string, copies []reconcile.Copy, r catalog.Record) (size int64, err error) {
	a := x.archive
	if err := errors.Join(a.spool.Fits(2*(r.Bytes+r.TracksBytes)), os.MkdirAll(filepath.Dir(name), 0o700)); err != nil {
		return 0, err
	}
	// ffmpeg reads for a long time, and a connection to a peer or a bucket would not survive its pauses.
	src, closeFiles, err := a.downloadMedia(ctx, copies, r)
	if err != nil {
		return 0, err
	}
	defer closeFiles()
	if kind != render.WebM {
		events, err := a.events(ctx, copies, r)
		if err != nil {
			return 0, err
		}
		src.Captions = timeline.Cues(events, r.Duration())
	}
	if kind == render.WebM && r.Tracks.Only(bitstream.AV1) {
		err = render.CopyAV1(ctx, src, name)
	} else {
		err = a.cfg.Export.Export(ctx, kind, src, name)
	}
	if err != nil {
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
	keys := slices.SortedFunc(maps.Keys(x.files), func(a, b exportKey) int { return x.files[b].expires.Compare(x.files[a].expires) })
	var total int64
	for i, key := range keys {
		e := x.files[key]
		total += e.size
		isStale := !now.Before(e.expires) || i >= maxExports
		needsSpace := total > maxExportBytes || crowded
		isEvicted := needsSpace && i > 0 && e.err == nil
		if e.done && (isStale || isEvicted) {
			delete(x.files, key)
			removed = append(removed, e)
		}
	}
	x.mu.Unlock()
	for _, e := range removed {
		x.discard(e)
	}
}

// remove removes all exports of a recording.
func (x *exports) remove(id string) {
	var removed []*export
	x.mu.Lock()
	for key, e := range x.files {
		if key.id == id {
			delete(x.files, key)
			removed = append(removed, e)
		}
	}
	x.mu.Unlock()
	for _, e := range removed {
		x.discard(e)
	}
}

func (x *exports) discard(e *export) {
	e.cancel()
	_ = os.Remove(x.path(e)) // it may not exist, and goes at the next start at the latest
}
