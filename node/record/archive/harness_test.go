package archive

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/node/record/webm"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

const (
	testID   = "20000101T000000Z-3fa94c01be27"
	testRoom = "[team]standup@conference.example.org"
	// picture is in every video frame.
	picture = "a confidential picture"
)

// cluster is archives on a simulated network in virtual time. Tasks are function calls.
type cluster struct {
	t       *testing.T
	network *simnet.Network
	secret  identity.Secret

	transferred atomic.Int64 // bytes of all responses
	failsReads  atomic.Bool  // no node can fetch a file from another

	mu      sync.Mutex
	nodes   []*node
	policy  *binding.Policy
	stored  []Entry
	deleted []Entry
}

type node struct {
	*Archive
	cluster *cluster
	host    *simnet.Host
	cfg     Config
	server  *web.Server
	running sync.WaitGroup

	// Guarded by cluster.mu.
	member  member.Member
	answers bool
	apart   bool // in a partition of its own
}

func inCluster(t *testing.T, test func(t *testing.T, c *cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, network: simnet.New(1), secret: identity.NewSecret()}
		defer func() {
			for _, n := range c.nodes {
				n.kill()
			}
			c.network.Close()
			time.Sleep(time.Minute)
		}()
		test(t, c)
	})
}

// add starts a node, which has a folder of its own unless change says otherwise.
func (c *cluster) add(change ...func(*Config)) *node {
	c.mu.Lock()
	i := len(c.nodes)
	n := &node{cluster: c, host: c.network.Host(fmt.Sprintf("10.0.0.%d", i+1))}
	name := identity.Name(strings.Repeat(string(rune('a'+i)), 10))
	n.member = member.Member{Name: name, Addr: netip.AddrPortFrom(n.host.Addr(), 7946), Meta: member.Meta{HTTP: 8080}, State: member.Dead}
	c.nodes = append(c.nodes, n)
	c.mu.Unlock()
	note := func(entries *[]Entry) func(Entry) {
		return func(e Entry) {
			c.mu.Lock()
			defer c.mu.Unlock()
			*entries = append(*entries, e)
		}
	}
	n.cfg = Config{
		Settings: Settings{Store: Location{Folder: c.t.TempDir()}, Site: "https://example.org"}, Spool: c.t.TempDir(), Domain: "example.org",
		OnStored: note(&c.stored), OnDeleted: note(&c.deleted),
		Self: name, Keyring: identity.NewKeyring(c.secret), Cluster: n, Network: hostNetwork{n.host}, Log: slog.New(slog.NewTextHandler(c.t.Output(), nil)),
	}
	for _, f := range change {
		f(&n.cfg)
	}
	n.start()
	return n
}

func in(store Location) func(*Config) { return func(cfg *Config) { cfg.Store = store } }

func (c *cluster) events() (stored, deleted []Entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.stored), slices.Clone(c.deleted)
}

func (n *node) update(f func()) {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	f()
}

func (n *node) start() {
	a, err := Open(n.cfg)
	if err != nil {
		n.cluster.t.Fatal(err)
	}
	l, err := n.host.Listen("tcp", ":8080")
	if err != nil {
		n.cluster.t.Fatal(err)
	}
	server := web.NewServer(web.Public(web.Config{Log: n.cfg.Log}, web.Services{Recordings: a}), nil, false, n.cfg.Log)
	n.Archive, n.server = a, server
	n.update(func() { n.member.State, n.answers = member.Alive, true; n.member.Started++ })
	n.running.Go(func() { _ = server.Serve(l) })
	n.running.Go(func() { a.Run(context.Background()) })
}

// kill ends the node without letting it store anything.
func (n *node) kill() {
	n.update(func() { n.member.State, n.answers = member.Dead, false })
	n.mu.Lock()
	n.abort()
	n.mu.Unlock()
	n.host.Kill()
	_ = n.server.Shutdown(n.alive)
	n.running.Wait()
	n.workers.Wait()
}

// shutDown stops the node as a drain does.
func (n *node) shutDown() {
	if err := n.Close(n.cluster.t.Context()); err != nil {
		n.cluster.t.Error(err)
	}
	n.kill()
	n.update(func() { n.member.State = member.Left })
}

func (n *node) Members() (members []member.Member) {
	n.update(func() {
		for _, other := range n.cluster.nodes {
			m := other.member
			if m.Self = other == n; !m.Self && (n.apart || other.apart) {
				m.State = member.Dead
			}
			members = append(members, m)
		}
	})
	return members
}

func (n *node) Policy() (p *binding.Policy) {
	n.update(func() { p = n.cluster.policy })
	return p
}

func (n *node) Do(peer member.Member, r *http.Request) (*http.Response, error) {
	var t task
	_ = json.NewDecoder(r.Body).Decode(&t)
	body, err := n.stream(r.Context(), peer, t)
	return &http.Response{StatusCode: http.StatusOK, Body: body}, err
}

func (n *node) stream(ctx context.Context, peer member.Member, request task) (io.ReadCloser, error) {
	var to *Archive
	n.update(func() {
		if p := n.cluster.nodes[slices.IndexFunc(n.cluster.nodes, func(p *node) bool { return p.member.Name == peer.Name })]; p.answers {
			to = p.Archive
		}
	})
	if to == nil {
		sleep(ctx, 5*time.Second, nil)
		return nil, os.ErrDeadlineExceeded
	}
	if request.Op == opRead && n.cluster.failsReads.Load() {
		return nil, io.ErrUnexpectedEOF
	}
	body, _ := json.Marshal(request)
	w := httptest.NewRecorder()
	sleep(ctx, 20*time.Millisecond, nil)
	to.servePeer(w, httptest.NewRequestWithContext(ctx, http.MethodPost, "/", bytes.NewReader(body)), n.cfg.Self)
	sleep(ctx, 20*time.Millisecond, nil)
	if w.Code != http.StatusOK {
		return nil, errors.New(w.Body.String())
	}
	n.cluster.transferred.Add(int64(w.Body.Len()))
	return io.NopCloser(w.Body), ctx.Err()
}

type hostNetwork struct{ *simnet.Host }

func (h hostNetwork) Listen(network, address string) (net.Listener, error) {
	return h.Host.Listen(network, address)
}

func (h hostNetwork) ListenPacket(network, address string) (net.PacketConn, error) {
	return h.Host.ListenPacket(network, address)
}

// recorder writes a part with a keyframe each second.
type recorder struct {
	t      *testing.T
	part   *Part
	writer *webm.Writer
	start  time.Time
	frame  []byte
}

func (n *node) record(id string) *recorder { return n.recordRoom(id, testRoom) }

func (n *node) recordRoom(id, room string) *recorder {
	t := n.cluster.t
	t.Helper()
	part, err := n.Create(id, room)
	if err != nil {
		t.Fatal(err)
	}
	lines := timeline.Append(nil, timeline.Event{Kind: timeline.Joined, Participant: "478dfae7", Name: "Ada Lovelace"})
	lines = timeline.Append(lines, timeline.Event{Kind: timeline.Spoke, Participant: "478dfae7"})
	if err := part.Write(nil, lines); err != nil {
		t.Fatal(err)
	}
	return &recorder{t: t, part: part, writer: webm.NewWriter(time.Now()), start: time.Now(), frame: []byte(picture)}
}

// flush writes everything up to now.
func (r *recorder) flush() { r.flushTo(time.Since(r.start)) }

func (r *recorder) flushTo(length time.Duration) {
	r.t.Helper()
	for r.writer.Duration() < length {
		if at := r.writer.Duration(); at%time.Second == 0 {
			r.writer.Video(at, r.frame, true)
		}
		r.writer.Audio([]byte(webm.Silence))
	}
	r.writer.Flush()
	if err := r.part.Write(r.writer.Take(), nil); err != nil {
		r.t.Fatal(err)
	}
}

func (r *recorder) close(ended bool) {
	r.t.Helper()
	r.flush()
	if err := r.part.Close(ended); err != nil {
		r.t.Fatal(err)
	}
}

// recordFor records a whole recording at the nodes.
func recordFor(d time.Duration, id string, nodes ...*node) {
	var recorders []*recorder
	for _, n := range nodes {
		recorders = append(recorders, n.record(id))
	}
	pass(d)
	for _, r := range recorders {
		r.close(true)
	}
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// get requests a file by a fresh link. headers are pairs of name and value.
func (n *node) get(id, name string, headers ...string) *httptest.ResponseRecorder {
	return getFrom(n.Archive, routePrefix+n.Link(time.Now(), id).Token+"/"+name, headers...)
}

func getFrom(handler http.Handler, target string, headers ...string) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest(http.MethodGet, target, nil), httptest.NewRecorder()
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	handler.ServeHTTP(w, r)
	return w
}

func wantStatus(t *testing.T, w *httptest.ResponseRecorder, status int) {
	t.Helper()
	if w.Code != status {
		t.Fatalf("status %d %.80q, want %d", w.Code, w.Body, status)
	}
}

func (n *node) info(id string) (info map[string]any) {
	t := n.cluster.t
	t.Helper()
	w := n.get(id, fileInfo)
	wantStatus(t, w, http.StatusOK)
	if err := json.Unmarshal(w.Body.Bytes(), &info); err != nil {
		t.Fatal(err)
	}
	return info
}

// wantVideo fetches the recording at a node, and checks the wall-clock time that the file holds.
func (n *node) wantVideo(id string, want time.Duration) []byte {
	t := n.cluster.t
	t.Helper()
	w := n.get(id, fileWebM)
	wantStatus(t, w, http.StatusOK)
	video := w.Body.Bytes()
	intervals, err := webm.Coverage(io.NewSectionReader(bytes.NewReader(video), 0, int64(len(video))))
	if err != nil {
		t.Fatal(err)
	}
	var got time.Duration
	for _, i := range intervals {
		got += i.To.Sub(i.From)
	}
	if (got - want).Abs() > 2*webm.AudioFrame {
		t.Fatalf("the video at node %s has %v, want %v", n.self, got, want)
	}
	return video
}

// files returns the files with an extension below the folders.
func files(t *testing.T, extension string, dirs ...string) (names []string) {
	t.Helper()
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(dirs))) {
		err := filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error {
			if filepath.Ext(name) == extension {
				names = append(names, name)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return names
}

// wantFiles counts the videos in the folders and in the spools of all nodes.
func (c *cluster) wantFiles(stored, spooled int) {
	c.t.Helper()
	var folders, spools []string
	for _, n := range c.nodes {
		if spools = append(spools, n.cfg.Spool); n.cfg.Store.Folder != "" {
			folders = append(folders, n.cfg.Store.Folder)
		}
	}
	if inFolders, inSpools := files(c.t, ".webm", folders...), files(c.t, ".webm", spools...); len(inFolders) != stored || len(inSpools) != spooled {
		c.t.Fatalf("stored %q and spooled %q, want %d and %d", inFolders, inSpools, stored, spooled)
	}
}

func (c *cluster) wantEvents(stored, deleted int) {
	c.t.Helper()
	if s, d := c.events(); len(s) != stored || len(d) != deleted {
		c.t.Fatalf("announced as stored %+v and as deleted %+v, want %d and %d", s, d, stored, deleted)
	}
}

func (n *node) listing() Listing {
	n.cluster.t.Helper()
	listing, err := n.List(n.cluster.t.Context())
	if err != nil {
		n.cluster.t.Fatal(err)
	}
	return listing
}

// withEachFolder runs a test with three nodes that have a folder each, and with three that share one.
func withEachFolder(t *testing.T, test func(t *testing.T, c *cluster, a, b, third *node)) {
	for _, name := range []string{"local", "shared"} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				var change []func(*Config)
				if name == "shared" {
					change = append(change, in(Location{Folder: t.TempDir()}))
				}
				test(t, c, c.add(change...), c.add(change...), c.add(change...))
			})
		})
	}
}
