package archive

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

const (
	selfName, peerName = "aaaaaaaaaa", "bbbbbbbbbb"
	testTag            = "5d1c09be"
	// peerFile is the content of every file at the scripted peer.
	peerFile = `{"at":0,"kind":"said","participant":"478dfae7","id":"1","text":"Hello","seconds":1}` + "\n"
)

var refused, unanswered = reply{Failure: "refused"}, reply{unanswered: true}

// solo is one archive, whose only peer answers as the test says and without delay. Its loops wait for [solo.run].
type solo struct {
	*node
	t      *testing.T
	bodies atomic.Int32 // of the peer's answers that are not closed

	// Guarded by cluster.mu.
	peer    member.Member
	replies map[string]reply       // by operation
	asked   map[string][]time.Time // by operation
	last    task
	trail   []audit.Entry
}

func withPeer(t *testing.T, test func(t *testing.T, n *solo), change ...func(*Config)) {
	t.Helper()
	inCluster(t, func(t *testing.T, c *cluster) {
		dir := t.TempDir()
		n := &solo{node: &node{cluster: c, host: c.network.Host("10.0.0.1")}, t: t, replies: make(map[string]reply), asked: make(map[string][]time.Time)}
		n.peer = member.Member{Name: peerName, Addr: netip.MustParseAddrPort("10.0.0.2:7946"), Meta: member.Meta{RPC: true}, State: member.Alive}
		n.cfg = Config{
			Settings: Settings{Store: Location{Folder: filepath.Join(dir, "store")}}, Spool: filepath.Join(dir, "spool"), Domain: "example.org",
			Self: selfName, Keyring: identity.NewKeyring(c.secret), Cluster: n, Network: hostNetwork{n.host}, Log: slog.New(slog.DiscardHandler),
			Audit: func(entries ...audit.Entry) { n.update(func() { n.trail = append(n.trail, entries...) }) },
		}
		for _, f := range change {
			f(&n.cfg)
		}
		n.reopen()
		defer n.wantClosed(dir)
		defer n.crash()
		test(t, n)
	})
}

func (n *solo) wantClosed(dir string) {
	equal(n.t, "answers that are still open", n.bodies.Load(), 0)
	descriptors, _ := filepath.Glob("/proc/self/fd/*") // only on Linux
	for _, descriptor := range descriptors {
		if name, _ := os.Readlink(descriptor); strings.HasPrefix(name, dir) {
			n.t.Errorf("%s is still open", name)
		}
	}
}

func (n *solo) reopen() {
	var err error
	if n.Archive, err = Open(n.cfg); err != nil {
		n.t.Fatal(err)
	}
}

func (n *solo) run() {
	n.running.Go(func() { n.Run(n.t.Context()) })
	pass(0)
}

func (n *solo) crash() {
	pass(0)
	n.abort()
	n.running.Wait()
	n.workers.Wait()
	pass(0) // for the lookups that were abandoned
}

func (n *solo) Members() (members []member.Member) {
	n.update(func() { members = []member.Member{{Name: selfName, Self: true, State: member.Alive}, n.peer} })
	return members
}

func (n *solo) Do(peer member.Member, r *http.Request) (*http.Response, error) {
	var t task
	_ = json.NewDecoder(r.Body).Decode(&t)
	body, err := n.stream(r.Context(), peer, t)
	return &http.Response{StatusCode: http.StatusOK, Body: body}, err
}

func (n *solo) stream(ctx context.Context, _ member.Member, t task) (io.ReadCloser, error) {
	var r reply
	n.update(func() { r, n.last, n.asked[t.Op] = n.replies[t.Op], t, append(n.asked[t.Op], time.Now()) })
	body, _ := json.Marshal(r)
	switch {
	case r.unanswered:
		sleep(ctx, time.Minute, nil)
		return nil, os.ErrDeadlineExceeded
	case t.Op == opRead && r.Failure != "":
		return nil, ErrNotFound
	case t.Op == opRead:
		body = []byte(peerFile[t.Offset:])
	}
	n.bodies.Add(1)
	return countedBody{bytes.NewReader(body), &n.bodies}, nil
}

type countedBody struct {
	io.Reader
	open *atomic.Int32
}

func (b countedBody) Close() error {
	b.open.Add(-1)
	return nil
}

func (n *solo) answer(op string, r reply) {
	n.update(func() { n.replies[op] = r })
	n.locator.forget(testID)
}

// requests returns when the peer was given an operation since the last call.
func (n *solo) requests(op string) (times []time.Time) {
	pass(0)
	n.update(func() { times, n.asked[op] = n.asked[op], nil })
	return times
}

func (n *solo) wantRequests(op string, want int) {
	n.t.Helper()
	equal(n.t, "requests to "+op, len(n.requests(op)), want)
}

func (n *solo) wantPauses(op string, seconds ...float64) {
	n.t.Helper()
	var got []float64
	for times := n.requests(op); len(times) > 1; times = times[1:] {
		got = append(got, times[1].Sub(times[0]).Seconds())
	}
	equal(n.t, "seconds between requests to "+op, got, seconds)
}

// bind binds the test's room to the region eu.
func (n *solo) bind(ownRegion, peerRegion string) {
	registry := binding.NewRegistry(selfName, ownRegion, binding.Rules{{Pattern: "team/*", Regions: []string{"eu"}}})
	registry.SetPeers(map[identity.Name]binding.Peer{peerName: {Region: peerRegion, Member: true}})
	n.update(func() { n.cluster.policy = registry.Policy() })
}

func (n *solo) useBucket(f fault) *bucket {
	b, store := n.cluster.addBucket()
	b.set(f)
	wantError(n.t, n.Set(Settings{Store: store}), "")
	return b
}

func hanging(method string) fault {
	return func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == method {
			<-r.Context().Done()
		}
		return r.Method == method
	}
}

// part returns an open part of one second.
func (n *solo) part(id string) *recorder {
	r := n.record(id)
	r.flushTo(time.Second)
	return r
}

// keep puts a copy into the node's folder.
func (n *solo) keep(c reconcile.Copy) {
	record, _ := json.Marshal(c.Record)
	testfile.WriteAll(n.t, filepath.Join(n.cfg.Store.Folder, c.ID, c.Tag+".webm"), peerFile)
	testfile.WriteAll(n.t, filepath.Join(n.cfg.Store.Folder, c.ID, c.Tag+".json"), record)
}

func (n *solo) wantVideos(stored, spooled int) {
	n.t.Helper()
	pass(0)
	equal(n.t, "stored and spooled videos", []int{len(files(n.t, ".webm", n.cfg.Store.Folder)), len(files(n.t, ".webm", n.cfg.Spool))}, []int{stored, spooled})
}

// copyIn returns a copy of the peer's, which ended a minute before the test began.
func copyIn(state reconcile.State, change ...func(*reconcile.Copy)) reconcile.Copy {
	c := reconcile.Copy{State: state, Record: catalog.Record{
		Version: 1, ID: testID, Tag: testTag, Room: testRoom, Node: peerName, Parts: []string{testTag}, Generation: 1,
		Started: time.Date(1999, 12, 31, 23, 58, 0, 0, time.UTC), Milliseconds: 60_000, Bytes: int64(len(peerFile)), TimelineBytes: int64(len(peerFile)),
	}}
	for _, f := range change {
		f(&c)
	}
	return c
}

func anotherPart(c *reconcile.Copy) {
	c.Tag, c.Parts, c.Milliseconds = "00000002", []string{"00000002"}, 30_000
}

func anotherCluster(c *reconcile.Copy) { c.Node, c.Cluster = "zzzzzzzzzz", "0123456789ab" }

func having(copies ...reconcile.Copy) reply { return reply{Copies: copies} }

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty(), cmpopts.IgnoreUnexported(reply{})); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// wantError takes a pattern, or "" for no error.
func wantError(t *testing.T, err error, pattern string) {
	t.Helper()
	if (err == nil) != (pattern == "") || err != nil && !regexp.MustCompile(pattern).MatchString(err.Error()) {
		t.Errorf("got the error %v, want %q", err, pattern)
	}
}

func errorOf[T any](_ T, err error) error { return err }

func wantDuration(t *testing.T, want time.Duration, f func()) {
	t.Helper()
	start := time.Now()
	f()
	equal(t, "duration", time.Since(start), want)
}

func within(t *testing.T, timeout time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	t.Cleanup(cancel)
	return ctx
}
