package archive

import (
	"io"
	"maps"
	"mime"
	"net/http"
	"strings"
	"time"
)

// writeTimeout bounds each write, in place of the server's limit on a whole response. It is generous because a player
// stops reading while its buffer is full.
const writeTimeout = 2 * time.Minute

// file is a response body that can be read from any offset, at the cost of a request to a store or a peer.
type file struct {
	name, tag, contentType string
	size                   int64
	open                   func(offset int64) (io.ReadCloser, error)
}

// serve has written nothing if it fails.
func (f file) serve(w http.ResponseWriter, r *http.Request) error {
	if strings.Contains(r.Header.Get("Range"), ",") { // each range would open the file again
		r.Header.Del("Range")
	}
	response := &heldResponse{w: w, header: w.Header().Clone(), status: http.StatusOK}
	response.header.Set("Content-Type", f.contentType)
	response.header.Set("ETag", `"`+f.tag+`"`)
	response.header.Set("Cache-Control", "private, no-cache")
	if r.URL.Query().Has("download") {
		response.header.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": f.name}))
	}
	content := &lazyReader{file: f}
	defer content.close()
	http.ServeContent(response, r, "", time.Time{}, content)
	if content.err != nil && !response.sent {
		return content.err
	}
	response.send()
	return nil
}

// lazyReader opens its file at the first read. It seeks only before that, which is all that http.ServeContent needs for one range.
type lazyReader struct {
	file
	offset  int64
	content io.ReadCloser
	err     error
}

func (l *lazyReader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += l.offset
	case io.SeekEnd:
		offset += l.size
	}
	l.offset = offset
	return offset, nil
}

func (l *lazyReader) Read(p []byte) (n int, err error) {
	if l.content == nil {
		content, err := l.open(l.offset)
		if err != nil {
			l.err = err
			return 0, err
		}
		l.content = content
	}
	n, l.err = l.content.Read(p)
	return n, l.err
}

func (l *lazyReader) close() {
	if l.content != nil {
		_ = l.content.Close() // it was only read
	}
}

// heldResponse keeps the header back until there is a body, so that a file that cannot be opened gets an error status.
type heldResponse struct {
	w      http.ResponseWriter
	header http.Header
	status int
	sent   bool
}

func (h *heldResponse) Header() http.Header    { return h.header }
func (h *heldResponse) WriteHeader(status int) { h.status = status }

func (h *heldResponse) Write(p []byte) (int, error) {
	h.send()
	_ = http.NewResponseController(h.w).SetWriteDeadline(time.Now().Add(writeTimeout)) // not every writer has one
	return h.w.Write(p)
}

func (h *heldResponse) send() {
	if !h.sent {
		h.sent = true
		maps.Copy(h.w.Header(), h.header)
		h.w.WriteHeader(h.status)
	}
}
