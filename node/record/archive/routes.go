package archive

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/record/render"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

const (
	routePrefix = "/api/v1/recordings/"
	// maxDownloads is for all links together. One recording may take half, so that one link cannot block the others.
	maxDownloads = 512
)

// The files of a recording.
const (
	fileInfo     = "info.json"
	fileWebM     = "video.webm"
	fileMP4      = "video.mp4"
	fileChapters = "speakers.vtt"
	fileCaptions = "captions.vtt"
	fileTimeline = "timeline.jsonl"
)

// ServeHTTP serves the public routes.
func (a *Archive) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Access-Control-Allow-Origin", "*") // the player follows a redirect to another node
	header.Set("Access-Control-Expose-Headers", "Retry-After, Content-Range")
	header.Set("Cache-Control", "no-store")
	if r.Method == http.MethodOptions {
		header.Set("Access-Control-Allow-Headers", "Range, If-Range, Cache-Control, Pragma")
		w.WriteHeader(http.StatusNoContent)
		return
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		header.Set("Allow", "GET, HEAD")
		http.Error(w, "want GET", http.StatusMethodNotAllowed)
		return
	}
	token, name, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, routePrefix), "/")
	g, err := LibraryOf(a).Verify(time.Now(), token)
	q := request{id: g.ID, name: name, token: token, grant: g}
	if err == nil {
		err = q.check(a.cfg.Guard, "")
	}
	switch {
	case err != nil:
		refuseLink(w, err)
	case !a.admit(g.ID):
		retryLater(w, http.StatusServiceUnavailable, "too many downloads at this node")
	default:
		defer a.dismiss(g.ID)
		a.serve(w, r, q)
	}
}

// check lets the operator pass.
func (q request) check(guard Guard, jid string) error {
	if guard == nil || q.token == "" {
		return nil
	}
	room, _, _ := strings.Cut(jid, "@")
	return guard.Check(q.grant, room)
}

func refuseLink(w http.ResponseWriter, err error) {
	switch {
	case errors.Is(err, sharelink.ErrNeedsLogin):
		w.Header().Set("WWW-Authenticate", "Bearer")
		http.Error(w, err.Error(), http.StatusUnauthorized)
	case errors.Is(err, sharelink.ErrInvalid), errors.Is(err, sharelink.ErrRevoked):
		http.Error(w, err.Error(), http.StatusForbidden)
	case errors.Is(err, sharelink.ErrDeleted):
		http.Error(w, err.Error(), http.StatusNotFound)
	case errors.Is(err, sharelink.ErrExpired):
		http.Error(w, err.Error(), http.StatusGone)
	default:
		retryLater(w, http.StatusServiceUnavailable, err.Error())
	}
}

func (a *Archive) admit(id string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.downloads[""] >= maxDownloads || a.downloads[id] >= maxDownloads/2 {
		return false
	}
	a.downloads[""]++
	a.downloads[id]++
	return true
}

func (a *Archive) dismiss(id string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.downloads[""]--
	a.downloads[id]--
	if a.downloads[id] == 0 {
		delete(a.downloads, id)
	}
}

// ServeFile serves a file of a recording to the operator, by its name in the public routes. A node outside the room's regions answers 421.
func (a *Archive) ServeFile(w http.ResponseWriter, r *http.Request, id, name string) {
	a.serve(w, r, request{id: id, name: name})
}

type request struct {
	id, name string
	token    string // empty for the operator
	grant    sharelink.Grant
}

func (a *Archive) serve(w http.ResponseWriter, r *http.Request, q request) {
	header := w.Header()
	header.Set("Cache-Control", "no-store")
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("X-Robots-Tag", "noindex")
	if !catalog.ValidID(q.id) || !slices.Contains([]string{fileInfo, fileWebM, fileMP4, fileChapters, fileCaptions, fileTimeline}, q.name) {
		http.Error(w, "there is no such file", http.StatusNotFound)
		return
	}
	// A copy may be replaced between finding and opening it.
	err := a.respond(w, r, q)
	if err != nil {
		a.locator.forget(q.id)
		err = a.respond(w, r, q)
	}
	if err != nil {
		a.cfg.Log.Debug("cannot serve a recording", "recording", q.id, "error", err)
		retryLater(w, http.StatusServiceUnavailable, "the recording cannot be read at the moment")
	}
}

func retryLater(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Retry-After", "2")
	http.Error(w, text, status)
}

// respond has written nothing if it fails.
func (a *Archive) respond(w http.ResponseWriter, r *http.Request, q request) error {
	holder := q.grant.Holder
	if a.cfg.SourceOf != nil {
		holder = a.cfg.SourceOf(holder)
	}
	s, err := a.locator.locate(r.Context(), query{q.id, holder})
	switch {
	case err != nil:
		return err
	case s.revoked:
		refuseLink(w, sharelink.ErrRevoked)
		return nil
	case s.deleted[q.id], len(s.copies)+len(s.withheld)+len(s.absent)+len(s.unreadable) == 0:
		http.Error(w, ErrNotFound.Error(), http.StatusNotFound)
		return nil
	case len(s.copies)+len(s.withheld)+len(s.absent) == 0:
		return errors.New(s.unreadable[q.id])
	case len(s.copies)+len(s.withheld) == 0:
		retryLater(w, http.StatusServiceUnavailable, "a node that may have the recording does not answer")
		return nil
	case len(s.copies) == 0:
		a.redirect(w, r, q, s.inside)
		return nil
	}
	if area := a.cfg.Cluster.Policy().Area(s.copies[0].Room); !area.Has(a.cfg.Self) {
		a.redirect(w, r, q, a.namesIn(area))
		return nil
	}
	if err := q.check(a.cfg.Guard, s.copies[0].Room); err != nil {
		refuseLink(w, err)
		return nil
	}
	e := a.describe(s.copies)
	if q.token != "" { // the name is the room's link for guests
		e.Room = ""
	}
	best, _, finished := reconcile.Best(s.copies)
	name, tag := attachmentName(e, q.name), r.URL.Query().Get("copy")
	if other, isKept := keptCopy(s.copies, best, tag); isKept {
		best, name = other, strings.TrimSuffix(name, path.Ext(name))+"-"+tag+path.Ext(name)
		e.Started = best.Started
		e.Duration = best.Duration()
		e.Bytes = best.Bytes
	}
	f := file{name: name, tag: best.Tag}
	if q.name != fileInfo && r.Method == http.MethodGet {
		w = auditedResponse{w, func() { a.cfg.Audit.Record(a.access(r, q, e.JID)) }}
	}
	switch {
	case r.URL.Query().Has("copy") && (tag != best.Tag || !finished):
		http.Error(w, "the recording has no such copy", http.StatusNotFound)
		return nil
	case q.name == fileInfo:
		a.serveInfo(w, q, e, s, a.exports.offersOf(best.Record))
		return nil
	case e.State == Recording:
		retryLater(w, http.StatusConflict, ErrRecording.Error())
		return nil
	case !finished:
		retryLater(w, http.StatusServiceUnavailable, "the recording is being finished")
		return nil
	case q.name == fileMP4:
		return a.exports.serveMP4(w, r, f, s.copies, best.Record)
	case q.name == fileWebM && a.exports.converts(best.Record) && !a.exports.hasFailed(best.Record):
		f.contentType = catalog.Video.ContentType()
		return a.exports.serveExport(w, r, f, s.copies, best.Record, render.WebM)
	case q.name == fileChapters, q.name == fileCaptions:
		text, err := a.webVTT(r.Context(), s.copies, best.Record, q.name)
		if err != nil {
			return err
		}
		f.contentType = catalog.Chapters.ContentType()
		f.size = int64(len(text))
		f.open = func(offset int64) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(text[offset:])), nil }
	default:
		kind := catalog.Kind(path.Ext(q.name))
		f.contentType = kind.ContentType()
		f.size = best.Size(kind)
		f.open = func(offset int64) (io.ReadCloser, error) {
			return a.open(r.Context(), s.copies, best.Record, kind, offset)
		}
	}
	return f.serve(w, r)
}

// keptCopy returns the copy with a tag, if that is one beside the main one.
func keptCopy(copies []reconcile.Copy, main reconcile.Copy, tag string) (reconcile.Copy, bool) {
	for _, c := range reconcile.Beside(main, copies) {
		if c.Tag == tag {
			return c, true
		}
	}
	return reconcile.Copy{}, false
}

// webVTT takes turns, because it holds a whole timeline in memory, whose length the participants decide.
func (a *Archive) webVTT(ctx context.Context, copies []reconcile.Copy, r catalog.Record, name string) (text []byte, err error) {
	err = a.timelines.do(ctx, func() error {
		events, err := a.events(ctx, copies, r)
		if name == fileCaptions {
			text = timeline.Captions(events, r.Duration())
		} else {
			text = timeline.Chapters(events, r.Duration())
		}
		return err
	})
	return text, err
}

// playable reports whether one finished copy has all of the recording.
func playable(s survey) bool {
	_, whole, _ := reconcile.Best(s.copies)
	return whole && !reconcile.Busy(s.copies)
}

func (a *Archive) serveInfo(w http.ResponseWriter, q request, e Entry, s survey, o offers) {
	if playable(s) {
		e.State = Ready
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(struct { // the client has gone
		ID      string    `json:"id"`
		Room    string    `json:"room"`
		Title   string    `json:"title,omitempty"`
		State   State     `json:"state"`
		Started time.Time `json:"started"`
		Seconds float64   `json:"seconds"`
		Bytes   int64     `json:"bytes"`
		Expires time.Time `json:"expires,omitzero"`
		offers
		Copies []Copy `json:"copies,omitempty"`
	}{
		e.ID, e.Room, e.Title, e.State, e.Started.Truncate(time.Second), e.Duration.Truncate(time.Millisecond).Seconds(),
		e.Bytes, q.grant.Expires, o, e.Copies,
	})
}

// redirect sends the client to a live node inside the room's regions, if possible to one that has a name.
func (a *Archive) redirect(w http.ResponseWriter, r *http.Request, q request, inside []identity.Name) {
	const refusal = "the room is bound to regions that this node is not in"
	var named, unnamed string
	for _, m := range a.membersNamed(inside...) {
		switch {
		case m.Self || m.State != member.Alive:
			continue
		case q.token == "":
			http.Error(w, refusal+"; ask node "+string(m.Name), http.StatusMisdirectedRequest)
			return
		case r.URL.Scheme == "https" && m.HTTPS != 0:
			unnamed = ipOrigin("https", m, m.HTTPS)
		case r.URL.Scheme != "https" && m.HTTP != 0:
			unnamed = ipOrigin("http", m, m.HTTP)
		}
		named = cmp.Or(named, a.origin(m))
	}
	origin := cmp.Or(named, unnamed)
	if origin == "" {
		retryLater(w, http.StatusServiceUnavailable, refusal+", and no node there can be reached")
		return
	}
	target := url.URL{Path: routePrefix + q.token + "/" + q.name, RawQuery: r.URL.RawQuery}
	http.Redirect(w, r, origin+target.String(), http.StatusTemporaryRedirect)
}

// attachmentName returns a file name of letters, digits, hyphens and an extension.
func attachmentName(e Entry, file string) string {
	room, _ := url.PathUnescape(e.Room) // empty if it is malformed
	label := cmp.Or(e.Title, mapper.PublicTitle(room), "recording")
	words := strings.FieldsFunc(label, func(c rune) bool { return !unicode.In(c, unicode.Letter, unicode.Digit, unicode.Mark) })
	name := []rune(strings.Join(words, "-"))
	ending := path.Ext(file)
	if file == fileCaptions { // the chapters have the same extension
		ending = "-" + file
	}
	return strings.TrimPrefix(string(name[:min(len(name), 48)])+e.Started.UTC().Format("-2006-01-02-1504"), "-") + ending
}
