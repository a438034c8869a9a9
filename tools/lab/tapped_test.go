//go:build lab && long && linux

package lab_test

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// hiddenHTTP is where a tapped node listens, so that nothing reaches it but through its tap.
const hiddenHTTP = "127.0.0.1:8081"

//go:embed testdata/framemeter.js
var frameMeter string

// tappedProgram builds the node with testdata/mediatap.go between SRTP and the SFU.
func tappedProgram(t *testing.T) string {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	root, err := filepath.Abs("../..")
	check(err)
	folder, original := t.TempDir(), filepath.Join(root, "node/edge/transport.go")
	source, err := os.ReadFile(original)
	check(err)
	for _, kind := range []string{"RTP", "RTCP"} {
		call := []byte("t.receiver." + kind + "(plain,")
		if n := bytes.Count(source, call); n != 1 {
			t.Fatalf("%s has %d calls of %s, want 1", original, n, call)
		}
		source = bytes.Replace(source, call, []byte("t.receiver."+kind+"(tap"+kind+"(plain),"), 1)
	}
	patched, overlay, program := filepath.Join(folder, "transport.go"), filepath.Join(folder, "overlay.json"), filepath.Join(folder, "atoll")
	files, err := json.Marshal(map[string]any{"Replace": map[string]string{
		original: patched, filepath.Join(root, "node/edge/mediatap.go"): filepath.Join(root, "tools/lab/testdata/mediatap.go"),
	}})
	check(err)
	check(os.WriteFile(patched, source, 0o600))
	check(os.WriteFile(overlay, files, 0o600))
	if out, err := exec.Command("go", "-C", root, "build", "-overlay", overlay, "-o", program, "./node/cmd/atoll").CombinedOutput(); err != nil {
		t.Fatalf("build the test node: %v: %s", err, out)
	}
	return program
}

// tap stands in front of a node of [tappedProgram]. Together they are a node that keeps all that it receives and can
// lie to its pages. It also puts testdata/framemeter.js into the page's worker.
type tap struct {
	t    *testing.T
	host *lab.Namespace

	mu       sync.Mutex
	received []byte // requests and messages
	edit     editor
	xmpp     *tappedSocket // the latest that sent a presence; pages at other nodes open standby sockets here
	bridge   *tappedSocket
}

// editor returns what to pass on instead of a WebSocket message, "" for nothing.
type editor func(s *tappedSocket, toPage bool, message string) string

type tappedSocket struct {
	page   *websocket.Conn
	opened time.Time

	mu                     sync.Mutex
	injected, acknowledged int // stanzas
}

func newTap(t *testing.T, host *lab.Namespace) *tap {
	t.Helper()
	listener, err := host.Listen(":8080")
	if err != nil {
		t.Fatal(err)
	}
	p := &tap{t: t, host: host}
	server := &http.Server{Handler: p, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	return p
}

func (p *tap) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	request, err := httputil.DumpRequest(r, true)
	if err != nil {
		return // the page has gone
	}
	p.keep(request)
	switch {
	case r.Header.Get("Upgrade") != "":
		p.relay(w, r)
	case r.URL.Path == "/framemeter.js":
		w.Header().Set("Content-Type", "text/javascript")
		_, _ = io.WriteString(w, frameMeter+"addEventListener('rtctransform', ({ transformer: t }) => t.readable.pipeTo(t.writable).catch(() => {}));")
	default:
		proxy := httputil.ReverseProxy{Transport: p.host.HTTP().Transport, ModifyResponse: addFrameMeter, Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host = "http", hiddenHTTP
			r.Out.Header.Del("Accept-Encoding")
		}}
		proxy.ServeHTTP(w, r)
	}
}

func addFrameMeter(r *http.Response) error {
	if !strings.Contains(r.Request.URL.Path, "/worker-") || r.StatusCode != http.StatusOK {
		return nil
	}
	r.Header.Del("Content-Length")
	r.ContentLength, r.Body = -1, struct {
		io.Reader
		io.Closer
	}{io.MultiReader(strings.NewReader(frameMeter), r.Body), r.Body}
	return nil
}

func (p *tap) relay(w http.ResponseWriter, r *http.Request) {
	protocols := strings.Fields(r.Header.Get("Sec-Websocket-Protocol"))
	node, _, err := websocket.Dial(r.Context(), "ws://"+hiddenHTTP+r.URL.RequestURI(), &websocket.DialOptions{ //nolint:bodyclose // the library closes it
		HTTPClient: p.host.HTTP(), Host: r.Host, Subprotocols: protocols, HTTPHeader: http.Header{"Origin": r.Header["Origin"]},
	})
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer func() { _ = node.CloseNow() }()
	page, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: protocols, InsecureSkipVerify: true})
	if err != nil {
		return
	}
	defer func() { _ = page.CloseNow() }()
	s := &tappedSocket{page: page, opened: time.Now()}
	if strings.Contains(r.URL.Path, "colibri") {
		p.mu.Lock()
		p.bridge = s
		p.mu.Unlock()
	}
	ctx, cancel := context.WithCancel(r.Context())
	go func() {
		defer cancel()
		p.copy(ctx, s, page, node)
	}()
	p.copy(ctx, s, node, page)
}

func (p *tap) copy(ctx context.Context, s *tappedSocket, from, to *websocket.Conn) {
	from.SetReadLimit(1 << 20)
	for {
		kind, data, err := from.Read(ctx)
		if err != nil {
			return
		}
		message, toPage := string(data), to == s.page
		if !toPage {
			p.keep(data)
			message = s.discountInjected(message)
		}
		p.mu.Lock()
		if !toPage && strings.HasPrefix(message, "<presence") {
			p.xmpp = s
		}
		if p.edit != nil {
			message = p.edit(s, toPage, message)
		}
		p.mu.Unlock()
		if message != "" && to.Write(ctx, kind, []byte(message)) != nil {
			return
		}
	}
}

var acknowledgement = regexp.MustCompile(`^<a [^>]*\bh="(\d+)"`)

// discountInjected keeps the page from acknowledging more stanzas than the node has sent (XEP-0198).
func (s *tappedSocket) discountInjected(message string) string {
	found := acknowledgement.FindStringSubmatch(message)
	if found == nil {
		return message
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	handled, _ := strconv.Atoi(found[1])
	s.acknowledged = max(s.acknowledged, handled-s.injected)
	return fmt.Sprintf(`<a xmlns="urn:xmpp:sm:3" h="%d"/>`, s.acknowledged)
}

func (s *tappedSocket) inject(ctx context.Context, message string) error {
	s.mu.Lock()
	s.injected++
	s.mu.Unlock()
	return s.page.Write(ctx, websocket.MessageText, []byte(message))
}

// inject sends a stanza to the page that sent the latest presence.
func (p *tap) inject(stanza string) {
	p.t.Helper()
	p.mu.Lock()
	s := p.xmpp
	p.mu.Unlock()
	if err := s.inject(p.t.Context(), stanza); err != nil {
		p.t.Fatal(err)
	}
}

// setEditor returns when the previous editor has seen its last message.
func (p *tap) setEditor(edit editor) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.edit = edit
}

func (p *tap) bridgeOpened() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.bridge.opened
}

func (p *tap) keep(data []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.received = append(p.received, data...)
}

// take returns the requests and messages, and the RTP and RTCP, that the node has received since the last call.
func (p *tap) take() (signalling, media []byte) {
	media = p.askNode("/received")
	p.mu.Lock()
	defer p.mu.Unlock()
	signalling, p.received = p.received, nil
	return signalling, media
}

// discard forgets what the node has received, once the last packets of closed pages have arrived.
func (p *tap) discard() {
	p.t.Helper()
	p.take()
	for range 20 {
		time.Sleep(250 * time.Millisecond)
		_, media := p.take()
		if len(media) == 0 {
			return
		}
	}
	p.t.Fatal("the media of closed pages does not end")
}

// setMedia makes the node record its pages' frames, play those instead of new ones, or just forward.
func (p *tap) setMedia(mode string) { p.askNode("/mode/" + mode) }

func (p *tap) askNode(path string) []byte {
	p.t.Helper()
	body, err := p.host.Get(p.t.Context(), "http://127.0.0.1:9191"+path)
	if err != nil {
		p.t.Fatal(err)
	}
	return body
}
