package store

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/tools/testrpc"
)

// memory is an in-memory data folder.
type memory struct {
	mu    sync.Mutex
	files map[string][]byte
}

func (m *memory) Read(name string) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if contents, ok := m.files[name]; ok {
		return contents, nil
	}
	return nil, fs.ErrNotExist
}

func (m *memory) Write(name string, contents []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.files[name] = contents
	return nil
}

// cluster delivers requests between stores after a delay.
type cluster struct {
	mu       sync.Mutex
	nodes    map[identity.Name]*Store
	requests atomic.Int32
}

type view struct {
	*cluster
	self identity.Name
}

func (s view) Peers() (all []member.Member) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(s.nodes)) {
		if name != s.self {
			all = append(all, member.Member{Name: name})
		}
	}
	return all
}

func (s view) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	return testrpc.Peers(s.respond).Do(peer, req)
}

func (s view) respond(ctx context.Context, peer member.Member, request []byte) ([]byte, error) {
	if len(request) > 15<<10 {
		return nil, errors.New("too large")
	}
	s.mu.Lock()
	other, ok := s.nodes[peer.Name]
	s.requests.Add(1)
	s.mu.Unlock()
	select {
	case <-time.After(50 * time.Millisecond):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if !ok {
		return nil, errors.New("gone")
	}
	answer, _ := testrpc.Post(ctx, other.Serve, s.self, request)
	return answer, nil
}

func (c *cluster) open(t *testing.T, name identity.Name, folder *memory) *Store {
	t.Helper()
	k, err := Open(Config{Self: name, Folder: folder, Cluster: view{c, name}, OnChange: func() {}, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes[name] = k
	return k
}

func TestEntriesReachAllNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{nodes: map[identity.Name]*Store{}}
		ctx, cancel := context.WithCancel(t.Context())
		folders := map[identity.Name]*memory{}
		var running sync.WaitGroup
		start := func(name identity.Name) *Store {
			if folders[name] == nil {
				folders[name] = &memory{files: map[string][]byte{}}
			}
			k := c.open(t, name, folders[name])
			running.Go(func() { k.Run(ctx) })
			return k
		}
		a, b := start("a"), start("b")
		large := strings.Repeat("x", 9000)
		for _, name := range []string{"one", "two", "three"} {
			if err := a.Write(name, large); err != nil {
				t.Fatal(err)
			}
		}
		if missed := a.Broadcast(ctx); len(missed) > 0 {
			t.Errorf("missed %v", missed)
		}
		has := func(k *Store, name string) bool {
			var got string
			return k.Read(name, &got) && got == large
		}
		if !has(b, "one") || !has(b, "two") || !has(b, "three") {
			t.Error("the peer lacks entries after the broadcast")
		}
		late := start("c")
		time.Sleep(5 * time.Second)
		if !has(late, "one") || !has(late, "two") || !has(late, "three") || !late.Synced() {
			t.Error("a node that joins later lacks entries")
		}
		// In an idle cluster each node sends one request every ten seconds.
		c.requests.Store(0)
		time.Sleep(time.Minute)
		if requests := c.requests.Load(); requests > 3*7 {
			t.Errorf("%d requests in an idle minute", requests)
		}
		cancel()
		running.Wait()

		// All nodes restart at once.
		c.nodes = map[identity.Name]*Store{}
		if !has(c.open(t, "b", folders["b"]), "two") {
			t.Error("a restart of all nodes lost an entry")
		}
		folders["b"].files[File] = []byte("{")
		if has(c.open(t, "b", folders["b"]), "two") {
			t.Error("an entry was read from a corrupt file")
		}
	})
}

func TestBroadcastReportsUnreachablePeers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{nodes: map[identity.Name]*Store{}}
		a := c.open(t, "a", &memory{files: map[string][]byte{}})
		b := c.open(t, "b", &memory{files: map[string][]byte{}})
		a.cfg.Cluster = withDeadPeer{view{c, "a"}}
		if err := a.Write("x", 1); err != nil {
			t.Fatal(err)
		}
		if missed := a.Broadcast(t.Context()); !slices.Equal(missed, []identity.Name{"gone"}) {
			t.Errorf("missed %v", missed)
		}
		if n := 0; !b.Read("x", &n) || n != 1 {
			t.Error("the live peer lacks the entry")
		}
		if _, mine := testrpc.Post(t.Context(), a.Serve, "b", []byte(`{"from":"b","probes":[]}`)); mine {
			t.Error("the store handled another package's request")
		}
	})
}

// withDeadPeer adds a member that does not respond.
type withDeadPeer struct{ view }

func (d withDeadPeer) Peers() []member.Member {
	return append(d.view.Peers(), member.Member{Name: "gone"})
}

// fullDisk is a folder whose writes fail while it is full.
type fullDisk struct {
	memory
	full atomic.Bool
}

func (d *fullDisk) Write(name string, contents []byte) error {
	if d.full.Load() {
		return fs.ErrPermission
	}
	return d.memory.Write(name, contents)
}

func TestFailedSaveIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{nodes: map[identity.Name]*Store{}}
		disk := &fullDisk{memory: memory{files: map[string][]byte{File: []byte("broken")}}}
		k := c.open(t, "a", &disk.memory)
		if kept, _ := disk.Read(File + ".broken"); string(kept) != "broken" {
			t.Errorf("the copy of the broken file is %q", kept)
		}
		k.cfg.Folder = disk
		disk.full.Store(true)
		if err := k.Write("x", 1); err != nil {
			t.Fatal(err)
		}
		disk.full.Store(false)
		go k.Run(t.Context())
		time.Sleep(2 * tickInterval)
		if n := 0; !c.open(t, "a", &disk.memory).Read("x", &n) || n != 1 {
			t.Error("the entry is lost at the next start")
		}
	})
}
